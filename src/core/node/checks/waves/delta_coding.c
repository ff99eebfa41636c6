/*
 * Delta coding of CHECK packets: a vector is sent as its difference from an evaluation point that the receiver
 * already holds. The coding is lossless and invisible to the other files, so no result depends on which point a
 * neighbour holds. PROTOCOL.md: "Convergence checks".
 *
 * Messages advertise the digest of their sender's point. If that information is out of date, as after a restart, the
 * receiver drops the coded message as if it were lost, and advertises its point again in the ensuing tree repair.
 *
 * The triangular factor at the end of a PRECOND is also compressed losslessly here (factor_code.h).
 *
 * The receiving functions return P2PI_NO_CHANGE to continue with the packet, and P2PI_UNNEEDED to drop it.
 *
 * It applies above 128 parameters, to ITERATES, POINT and the origin in PRECOND, if the code is shorter
 * (difference_code.h). The gradient in such a PRECOND uses the same code, relative to zero. All messages but END and
 * DATA_DIGESTS name the sender's point. The final check has its own coding.
 */
#include "core/compress/coding/difference_code.h"
#include "core/node/checks/waves/check_waves.h"
#include "core/preconditioner/factor_code.h"

#include <stdlib.h>
#include <string.h>

/* Offset and uncoded size of the delta-coded part of a payload. The offset is the same in both forms. */
typedef struct {
    size_t at, bytes;
} coded_part;

/* Returns the offset and size of the delta-coded bytes in a message whose body begins at `start`. */
static coded_part
part_of(const p2pi_checker *self, const p2pi_check_message *m, size_t start)
{
    if (m->wave == P2PI_WAVE_PRECOND)
        return (coded_part){ start + sizeof(p2pi_precond_head), 2 * self->node->dim * sizeof(double) };
    return (coded_part){ start, p2pi_check_vector_bytes(self) };
}

/* A sum of n iterates travels as its difference from n times the point. */
static p2pi_difference_reference
reference_of(const p2pi_check_message *m, p2p_view point)
{
    return (p2pi_difference_reference){ point, m->wave == P2PI_WAVE_ITERATES ? m->nodes : 1 };
}

static p2pi_packet *
new_packet(p2pi_checker *self, size_t len, const void *payload)
{
    const p2pi_header header = p2pi_outbox_header(self->outbox, P2PI_CHECK, self->node->round, len);

    return p2pi_outbox_packet(self->outbox, &header, payload);
}

/* Returns the size of the uncoded factor at the end of this message, or 0 if it has none. */
static size_t
factor_bytes(const p2pi_checker *self, const p2pi_check_message *m)
{
    const bool has_factor = m->wave == P2PI_WAVE_PRECOND && (m->flags & P2PI_HAS_HESSIAN);

    return has_factor && self->node->dim <= P2PI_MATRIX_DIM_MAX ? p2pi_triangle(self->node->dim) * sizeof(double) : 0;
}

/* ---- sending */

/*
 * Replace the packet by one in which the preconditioner's factor is compressed. The code is used only if it is
 * strictly shorter, so that the receiver can tell the two forms apart by their length.
 */
static void
shorten_factor(p2pi_checker *self, const p2pi_check_message *m, p2pi_packet **packet)
{
    const size_t len = (*packet)->len - P2PI_HEADER_BYTES, bytes = factor_bytes(self, m);
    p2pi_packet *scratch = bytes > 0 ? new_packet(self, len, (*packet)->bytes + P2PI_HEADER_BYTES) : NULL;

    if (scratch == NULL)
        return;
    uint8_t *payload = scratch->bytes + P2PI_HEADER_BYTES;
    const size_t coded = p2pi_factor_encode(self->node->dim, self->precond->factor, payload + len - bytes, bytes - 1);
    p2pi_packet *shorter = coded > 0 ? new_packet(self, len - bytes + coded, payload) : NULL;

    p2pi_packet_release(self->node, &scratch);
    if (shorter == NULL)
        return;
    p2pi_packet_release(self->node, packet);
    *packet = shorter;
}

/*
 * Encode the message's vector, or a preconditioner's origin and gradient. Returns the end, or NULL if it does not
 * fit. Entries that do not fit the given number of significant bits are sent in full, so the minimum of 1 is still
 * lossless for an unrounded vector. The gradient is coded against zero.
 */
static uint8_t *
write_code(const p2pi_checker *self, const p2pi_check_message *m, p2p_view point, uint8_t *out, const uint8_t *end)
{
    const p2pi_difference_reference from = reference_of(m, point);
    const p2p_view origin = { self->precond->origin, self->precond->dim, P2P_F64 };
    const p2p_view gradient = { self->precond->gradient, self->precond->dim, P2P_F64 };

    if (m->wave != P2PI_WAVE_PRECOND) {
        const p2p_view x = m->wave == P2PI_WAVE_POINT ? self->vectors.point : self->vectors.sum;

        return p2pi_difference_write(x, from, m->bits > 0 ? m->bits : 1, out, end);
    }
    out = p2pi_difference_write(origin, from, 1, out, end);
    if (out == NULL)
        return NULL;
    return p2pi_difference_write(gradient, (p2pi_difference_reference){ 0 }, p2pi_significant_bits(gradient), out,
                                 end);
}

/*
 * Returns a copy of `whole` that is delta-coded against `point`, or NULL if coding does not pay or memory runs out.
 */
static p2pi_packet *
short_packet(p2pi_checker *self, const p2pi_check_message *m, p2p_view point, const p2pi_packet *whole)
{
    const uint8_t *given = whole->bytes + P2PI_HEADER_BYTES;
    const size_t len = whole->len - P2PI_HEADER_BYTES;
    p2pi_packet *scratch = new_packet(self, len, NULL);
    p2pi_packet *packet = NULL;

    if (scratch == NULL)
        return NULL;
    uint8_t *payload = scratch->bytes + P2PI_HEADER_BYTES;
    const size_t start = p2pi_check_message_write(payload, m);
    const coded_part part = part_of(self, m, start);
    const size_t rest = len - part.at - part.bytes;
    uint8_t *end = write_code(self, m, point, payload + part.at, payload + part.at + part.bytes);

    if (end != NULL) {
        memcpy(payload + start, given + start, part.at - start);
        memcpy(end, given + len - rest, rest);
        packet = new_packet(self, (size_t)(end - payload) + rest, payload);
    }
    p2pi_packet_release(self->node, &scratch);
    return packet;
}

/*
 * Code against the point that the neighbour is known to hold, which for a child is the previous point until it
 * receives the new one. After sending POINT, we do not know which it holds until it tells us.
 */
static void
shorten_vectors(p2pi_checker *self, size_t i, const p2pi_check_message *m, p2pi_packet **packet)
{
    p2pi_check_message named = *m;
    p2pi_packet *shorter;

    named.reference = self->of[i].point;
    if (!p2pi_check_has_reference(m) || named.reference == 0)
        return;
    const bool has_present_point = named.reference == m->point_of_sender;

    if (m->wave == P2PI_WAVE_POINT)
        self->of[i].point = 0;
    if (!has_present_point && named.reference != p2pi_check_digest(self->vectors.former_point))
        return;
    shorter =
        short_packet(self, &named, has_present_point ? self->vectors.point : self->vectors.former_point, *packet);
    if (shorter == NULL)
        return;
    p2pi_packet_release(self->node, packet);
    *packet = shorter;
}

void
p2pi_check_shorten(p2pi_checker *self, size_t i, const p2pi_check_message *m, p2pi_packet **packet)
{
    if (p2pi_check_is_final(self)) {
        p2pi_final_shorten(self, i, m, packet);
        return;
    }
    if (m->wave == P2PI_WAVE_GRADIENTS)
        p2pi_trip_encode(self, i, m, packet);
    shorten_factor(self, m, packet);
    shorten_vectors(self, i, m, packet);
}

/* ---- receiving */

static p2pi_change
replace_packet(p2pi_checker *self, p2pi_node_message *message, p2pi_packet *whole)
{
    p2pi_packet_release(self->node, &message->packet);
    message->packet = whole;
    message->header.payload = whole->len - P2PI_HEADER_BYTES;
    message->payload = whole->bytes + P2PI_HEADER_BYTES;
    return P2PI_NO_CHANGE;
}

/* The inverse of write_code. Returns the end of the code, or NULL if it is malformed. */
static const uint8_t *
read_code(const p2pi_checker *self, const p2pi_check_message *m, const uint8_t *code, const uint8_t *end,
          uint8_t *out)
{
    const p2pi_difference_reference from = reference_of(m, self->vectors.point);
    const size_t dim = self->node->dim;

    if (m->wave != P2PI_WAVE_PRECOND)
        return p2pi_difference_read(code, end, from, (p2p_vec){ out, dim, self->node->type });
    code = p2pi_difference_read(code, end, from, (p2p_vec){ out, dim, P2P_F64 });
    if (code == NULL)
        return NULL;
    return p2pi_difference_read(code, end, (p2pi_difference_reference){ 0 },
                                (p2p_vec){ out + dim * sizeof(double), dim, P2P_F64 });
}

/*
 * Replace a received packet by one in which the coded part is decoded. The final length is known only once the code
 * has been read, so the packet is allocated for the worst case and then truncated. That is safe because it is never
 * sent.
 */
static p2pi_change
expand(p2pi_checker *self, p2pi_node_message *message, const p2pi_check_message *m, coded_part part)
{
    const uint8_t *payload = message->packet->bytes + P2PI_HEADER_BYTES;
    const uint8_t *end = message->packet->bytes + message->packet->len;
    p2pi_packet *whole = new_packet(self, (size_t)(end - payload) + part.bytes, NULL);

    if (whole == NULL)
        return P2PI_UNNEEDED;
    uint8_t *out = whole->bytes + P2PI_HEADER_BYTES;
    const uint8_t *rest = read_code(self, m, payload + part.at, end, out + part.at);

    if (rest == NULL) {
        p2pi_packet_release(self->node, &whole);
        return p2pi_because(P2PI_INVALID, "check with a difference that does not decode");
    }
    memcpy(out, payload, part.at);
    memcpy(out + part.at + part.bytes, rest, (size_t)(end - rest));
    whole->len = P2PI_HEADER_BYTES + part.at + part.bytes + (size_t)(end - rest);
    return replace_packet(self, message, whole);
}

/*
 * Note the sender's point and undo the delta coding. A message coded against a point that we do not hold would decode
 * to a wrong vector, and is dropped.
 * Test: a_difference_from_another_point_is_ignored.
 */
static p2pi_change
expand_vectors(p2pi_checker *self, p2pi_node_message *message, const p2pi_check_message *m, size_t start)
{
    if (!(m->flags & P2PI_NAMES_POINT) || !p2pi_check_sends_differences(self))
        return P2PI_NO_CHANGE;
    const coded_part part = part_of(self, m, start);

    self->of[message->from].point = m->point_of_sender;
    if (m->wave == P2PI_WAVE_GRADIENTS || m->reference == 0 || part.at > message->packet->len - P2PI_HEADER_BYTES)
        return P2PI_NO_CHANGE;
    if (m->reference != p2pi_check_digest(self->vectors.point))
        return P2PI_UNNEEDED;
    return expand(self, message, m, part);
}

/* Decode the factor of a PRECOND, if the packet is shorter than its uncoded form. `start` is the header length. */
static p2pi_change
expand_factor(p2pi_checker *self, p2pi_node_message *message, const p2pi_check_message *m, size_t start)
{
    const uint8_t *payload = message->packet->bytes + P2PI_HEADER_BYTES;
    const size_t len = message->packet->len - P2PI_HEADER_BYTES;
    const size_t whole_len = start + p2pi_precond_bytes(self->node->dim, true);
    const size_t at = whole_len - factor_bytes(self, m);
    const bool may_use_matrix = p2pi_judge_allows_matrix(self->judge);

    if (len <= at || len >= whole_len || !may_use_matrix)
        return P2PI_NO_CHANGE;
    double *column = malloc(self->node->dim * sizeof *column);
    p2pi_packet *whole = column != NULL ? new_packet(self, whole_len, NULL) : NULL;
    const bool is_valid = whole != NULL && p2pi_factor_decode(self->node->dim, payload + at, len - at,
                                                              whole->bytes + P2PI_HEADER_BYTES + at, column);

    free(column);
    if (whole == NULL) {
        p2pi_check_adopt_scales(self, payload + start);
        return P2PI_UNNEEDED;
    }
    memcpy(whole->bytes + P2PI_HEADER_BYTES, payload, at);
    if (is_valid)
        return replace_packet(self, message, whole);
    p2pi_packet_release(self->node, &whole);
    return p2pi_because(P2PI_INVALID, "preconditioner with a malformed, singular or non-finite factor");
}

/*
 * Decompress a received packet. A message with an invalid header or length is left for p2pi_check_unpack to reject.
 */
p2pi_change
p2pi_check_expand(p2pi_checker *self, p2pi_node_message *message)
{
    const size_t len = message->packet->len - P2PI_HEADER_BYTES;
    p2pi_check_message m;
    const size_t start = p2pi_check_message_read(message->packet->bytes + P2PI_HEADER_BYTES, len, &m);

    if (start == 0)
        return P2PI_NO_CHANGE;
    if (p2pi_check_is_final(self)) {
        p2pi_packet *whole = NULL;
        const p2pi_change failure = p2pi_final_decode(self, message, &m, start, &whole);

        return whole != NULL ? replace_packet(self, message, whole) : failure;
    }
    const p2pi_change change = expand_vectors(self, message, &m, start);

    if (m.wave == P2PI_WAVE_GRADIENTS && (m.flags & P2PI_IS_TRIP)) {
        p2pi_packet *whole = NULL;
        const p2pi_change failure = p2pi_trip_decode(self, message, m, start, &whole);

        return whole != NULL ? replace_packet(self, message, whole) : failure;
    }
    return change == P2PI_NO_CHANGE && factor_bytes(self, &m) > 0 ? expand_factor(self, message, &m, start) : change;
}
