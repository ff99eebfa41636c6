/*
 * Innovation compression for the gradient sums of a descent attempt (descent_attempts.h), with the code of gossip-lbfgs.
 * Both ends of a tree edge keep the sum that last crossed it as a reference, and the child sends only the change,
 * rounded to the grid that the root has chosen. The entries are first multiplied by the scales of the preconditioner,
 * so that one grid suits them whatever their units. No verdict rests on such a sum.
 *
 * An exact sum resets the reference. It is sent in the first trip of a leg, to a new parent, after a repair, and when
 * a sum is repeated. An innovation names its reference by a digest. If the parent holds another one, as after a
 * restart, it drops the message as if it were lost, and the ensuing tree repair collects exact terms.
 */
#include "core/node/checks/waves/check_waves.h"
#include "core/preconditioner/sketch/message_fields.h"

#include <p2popt/unstable/kernels.h>
#include <string.h>

/* Returns true if *v exists or could be allocated. Most runs never need these vectors. */
static bool
reserve(const p2pi_checker *self, p2p_vec *v)
{
    if (v->data == NULL)
        *v = vec(self->node->dim, p2pi_arena_try(self->node->arena, self->node->dim * sizeof(double)));
    return v->data != NULL;
}

/* Set `out` to x times the scales. */
static void
scale(const p2pi_checker *self, p2p_view x, p2p_vec out)
{
    p2p_vec_convert(out, x);
    for (size_t k = 0; k < out.dim; k++)
        ((double *)out.data)[k] *= p2pi_scale_value(self->precond->scales[k]);
}

/* The digest covers the preconditioner, because both ends must use the same scales. It is never 0. */
static uint32_t
digest_of(const p2pi_checker *self, p2p_vec reference)
{
    return (p2pi_check_digest(p2p_view_of(reference)) ^ self->precond->head->cycle << 1) | 1;
}

/* Returns a packet with the header m, the `bytes` bytes of the vector and the sites, or NULL without memory. */
static p2pi_packet *
new_packet(p2pi_checker *self, const p2pi_check_message *m, const void *vector, size_t bytes, const uint8_t *sites)
{
    uint8_t start[P2PI_CHECK_MESSAGE_MAX];
    const size_t len = p2pi_check_message_write(start, m), rest = p2pi_rank_set_bytes(self->node);
    const p2pi_header header = p2pi_outbox_header(self->outbox, P2PI_CHECK, self->node->round, len + bytes + rest);
    p2pi_packet *packet = p2pi_outbox_packet(self->outbox, &header, NULL);

    if (packet != NULL) {
        memcpy(packet->bytes + P2PI_HEADER_BYTES, start, len);
        memcpy(packet->bytes + P2PI_HEADER_BYTES + len, vector, bytes);
        memcpy(packet->bytes + P2PI_HEADER_BYTES + len + bytes, sites, rest);
    }
    return packet;
}

/*
 * Returns the innovation of the scaled sum as a packet, or NULL if the exact sum must be sent. That is also shorter if
 * the grid is as fine as the precision, which happens around a trial step with a huge gradient.
 */
static p2pi_packet *
innovation_packet(p2pi_checker *self, p2pi_check_message m, p2p_vec sum)
{
    p2pi_trip *trip = &self->trip;
    const double change = p2p_vec_distance(p2p_view_of(sum), p2p_view_of(trip->sent));

    if (!(change * p2p_dtype_epsilon(self->node->type) < self->point_request->spacing) || !p2pi_is_moderate(sum))
        return NULL;
    if (trip->code == NULL && (trip->code = p2pi_arena_try(self->node->arena, p2p_grid_bound(sum.dim))) == NULL)
        return NULL;
    m.reference = digest_of(self, trip->sent);
    const uint8_t *end = p2pi_field_put_innovation(trip->code, sum, trip->sent, self->point_request->spacing, sum);

    return new_packet(self, &m, trip->code, (size_t)(end - trip->code), self->sites);
}

void
p2pi_trip_encode(p2pi_checker *self, size_t i, const p2pi_check_message *m, p2pi_packet **packet)
{
    p2pi_trip *trip = &self->trip;
    const bool has_reference = trip->sent_at != 0 && trip->sent_at != m->check.timestamp && trip->sent_to == i;
    p2pi_packet *shorter = NULL;

    trip->sent_at = 0;
    if (!(m->flags & P2PI_IS_TRIP) || !reserve(self, &trip->sent) || !reserve(self, &trip->work))
        return;
    trip->sent_at = m->check.timestamp;
    trip->sent_to = i;
    scale(self, self->vectors.sum, trip->work);
    if (has_reference)
        shorter = innovation_packet(self, *m, trip->work);
    if (shorter == NULL) {
        scale(self, self->vectors.sum, trip->sent);
        return;
    }
    p2pi_packet_release(self->node, packet);
    *packet = shorter;
}

/* Read the vector of a trip into self->vectors.scratch, and update the reference `heard`. Returns false if it is malformed. */
static bool
read_sum(p2pi_checker *self, const p2pi_check_message *m, p2pi_field_reader in, p2p_vec heard)
{
    if (m->reference == 0) {
        if (in.left != p2pi_check_vector_bytes(self))
            return false;
        memcpy(self->vectors.scratch.data, in.at, in.left);
        scale(self, p2p_view_of(self->vectors.scratch), heard);
        return true;
    }
    p2pi_field_take_innovation(&in, heard, self->trip.work);
    for (size_t k = 0; k < heard.dim; k++)
        p2p_vec_set(self->vectors.scratch, k,
                    ((const double *)heard.data)[k] / p2pi_scale_value(self->precond->scales[k]));
    return !in.has_failed && in.left == 0;
}

/* The result has lost the flag P2PI_IS_TRIP, because a repair may forward it over an edge with another reference. */
p2pi_change
p2pi_trip_decode(p2pi_checker *self, const p2pi_node_message *message, p2pi_check_message m, size_t start,
                 p2pi_packet **out)
{
    const uint8_t *vector = message->packet->bytes + P2PI_HEADER_BYTES + start;
    const size_t len = message->packet->len - P2PI_HEADER_BYTES - start, rest = p2pi_rank_set_bytes(self->node);
    p2p_vec *heard = &self->of[message->from].heard;

    if (!p2pi_terms_allow_trips(self->judge) || len < rest)
        return p2pi_because(P2PI_INVALID, "check with the sum of a trip that is truncated or not allowed");
    if (!reserve(self, heard) || !reserve(self, &self->trip.work))
        return P2PI_UNNEEDED;
    if (m.reference != 0 && m.reference != digest_of(self, *heard))
        return P2PI_UNNEEDED;
    if (!read_sum(self, &m, (p2pi_field_reader){ vector, len - rest, false }, *heard))
        return p2pi_because(P2PI_INVALID, "check with the sum of a trip that does not decode");
    m.flags &= ~(uint32_t)P2PI_IS_TRIP;
    *out = new_packet(self, &m, self->vectors.scratch.data, p2pi_check_vector_bytes(self), vector + len - rest);
    return *out != NULL ? P2PI_NO_CHANGE : P2PI_UNNEEDED;
}
