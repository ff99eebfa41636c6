/* Compares gradients by random projections (Johnson and Lindenstrauss). See gradient_mark.h. */
#include "core/node/membership/gradient_mark.h"

#include "core/wire/short_hash.h"

#include <p2popt/random.h>

/* Share of the gradient's norm by which another machine or order of summation may change it. A choice. */
static const double rounding = 1e-4;
/* The error comes from a few samples, so it can be far too small. With this factor, that is rare. A choice. */
static const double error_factor = 100;

typedef struct {
    p2pi_gradient_mark held, returned;
} neighbour_marks;

struct p2pi_gradient_marks {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2pi_gradient_mark own;
    neighbour_marks of[];
};

p2pi_gradient_marks *
p2pi_gradient_marks_new(const p2pi_node_state *node, p2pi_outbox *outbox)
{
    return P2PI_COMPONENT(p2pi_gradient_marks, node, .outbox = outbox);
}

/* A member that takes over a seat has its own data, so the digest includes the serial number of the seat. */
static uint32_t
digest_of(const p2pi_node_state *node, p2p_view x)
{
    const uint32_t serial = node->values->seats > 0 ? p2pi_seats_serial(node->swarm, node->rank) : 0;
    p2pi_short_hash hash;

    p2pi_short_hash_begin(&hash);
    p2pi_short_hash_add(&hash, &serial, sizeof serial);
    p2pi_short_hash_add(&hash, x.data, x.dim * p2p_dtype_size(x.type));
    return (uint32_t)p2pi_short_hash_end(&hash, sizeof(uint32_t)) | 1;
}

/* In continuous mode, the data may change at any time. */
void
p2pi_gradient_marks_make(p2pi_gradient_marks *self, p2p_view x, p2p_view g, double error)
{
    p2p_random random = p2p_random_open(0, 0, 0, P2P_STREAM_INIT);
    double squares = 0;

    if (self->node->values->is_continuous)
        return;
    self->own = (p2pi_gradient_mark){ .point = digest_of(self->node, x) };
    for (size_t j = 0; j < g.dim; j++) {
        const double value = g.type == P2P_F32 ? ((const float *)g.data)[j] : ((const double *)g.data)[j];
        uint32_t weights;

        p2p_random_words(&random, 1, &weights);
        squares += value * value;
        for (size_t k = 0; k < P2PI_PROJECTIONS; k++) /* each byte gives a weight from about -2 to 2 */
            self->own.projections[k] += value * ((double)(weights >> 8 * k & 0xff) - 127.5) / 64;
    }
    self->own.tolerance = rounding * sqrt(squares) + error_factor * error;
}

void
p2pi_gradient_marks_send(const p2pi_gradient_marks *self, size_t i)
{
    uint8_t bytes[P2PI_CONTROL_MAX];

    if (self->own.point != 0 && self->node->sessions[i].greeted)
        p2pi_outbox_control(self->outbox, i, P2PI_MARK, 0, bytes, p2pi_gradient_mark_write(bytes, &self->own));
}

p2pi_change
p2pi_gradient_marks_take(p2pi_gradient_marks *self, const p2pi_node_message *message)
{
    p2pi_gradient_mark mark;

    if (p2pi_gradient_mark_read(message->payload, message->header.payload, &mark) != P2P_OK)
        return P2PI_INVALID;
    self->of[message->from].held = mark;
    return P2PI_NO_CHANGE;
}

p2pi_gradient_mark
p2pi_gradient_marks_held(const p2pi_gradient_marks *self, size_t i)
{
    return self->of[i].held;
}

void
p2pi_gradient_marks_return(p2pi_gradient_marks *self, size_t i, const p2pi_gradient_mark *mark)
{
    self->of[i].returned = *mark;
}

static bool
contradicts(const p2pi_gradient_mark *a, const p2pi_gradient_mark *b)
{
    for (size_t k = 0; k < P2PI_PROJECTIONS && a->point != 0 && a->point == b->point; k++)
        if (fabs(a->projections[k] - b->projections[k]) > a->tolerance + b->tolerance)
            return true;
    return false;
}

p2p_status
p2pi_gradient_marks_check(const p2pi_gradient_marks *self)
{
    size_t count = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        count += contradicts(&self->own, &self->of[i].returned);
    if (count <= p2pi_max_faulty(self->node))
        return P2P_OK;
    return p2p_fail(P2P_EREFUSED,
                    "node %u: its gradient at the initial point has changed since it took part in this run: expected "
                    "the same data and objective; to use others, start a new run at all sites",
                    self->node->rank);
}
