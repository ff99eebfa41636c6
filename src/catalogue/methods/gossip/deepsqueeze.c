/*
 * DeepSqueeze compresses the model itself, with error feedback, and mixes the messages.
 *
 *     v = x - step g + r;  q = C(v) -> sent;  r <- v - q;  x <- x - step g - gossip sum_j w_ij (q_i - q_j)
 *
 * The compression error is proportional to the model and does not vanish. x ends in a neighbourhood of the optimum.
 *
 * Source: Tang et al., "DeepSqueeze: decentralization meets error-compensated compression", arXiv:1907.07346.
 */
#include "core/method/gossip/gossiping.h"

typedef struct {
    p2p_method_options common;
    double gossip;
    p2p_collective *q;
} deepsqueeze;

static p2p_status
deepsqueeze_send(void *instance, p2p_method_context *m)
{
    deepsqueeze *self = instance;

    p2p_vec_axpy(m->x, -m->step, p2p_view_of(m->g));
    return p2p_collective_send(m, self->q, p2p_view_of(m->x));
}

static p2p_status
deepsqueeze_receive(void *instance, p2p_method_context *m)
{
    deepsqueeze *self = instance;

    P2P_TRY(p2p_collective_own_message(m, self->q, m->g));
    p2p_vec_axpy(m->x, -self->gossip, p2p_view_of(m->g));
    return p2p_collective_receive_into(m, self->q, 1, p2p_view_of(m->x), self->gossip, m->x);
}

static p2p_status
deepsqueeze_start(void *instance, p2p_method_context *m)
{
    const double step_factor = 0.1;
    deepsqueeze *self = instance;
    p2pi_compression c;

    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    P2P_TRY(p2pi_auto_gossip(m, &c, &self->gossip));
    P2P_TRY(p2p_method_auto_step(m, step_factor, 2));
    if (c.flags & P2P_COLLECTIVE_SCALED) /* a random entry arrives late, and 1 / delta times too large */
        self->gossip *= c.delta;
    return p2p_collective_open(m, &self->q,
                               &(p2p_collective_config){ .name = "r",
                                                         .memory = P2P_MEMORY_ERROR_FEEDBACK,
                                                         .flags = P2P_COLLECTIVE_AGGREGATED | c.flags });
}

static const p2p_stage stages[] = { { p2pi_at_x, deepsqueeze_send, NULL, deepsqueeze_receive } };
static const p2p_option options[] = { P2PI_STEP, P2PI_OPTIONS_SCHEDULE, P2PI_OPTION_GOSSIP(deepsqueeze), P2PI_END };
P2PI_METHOD(deepsqueeze, deepsqueeze, q, "deepsqueeze",
            "DeepSqueeze: mixes the compressed model with error feedback; approximate", "arXiv:1907.07346", options,
            .start = deepsqueeze_start, P2PI_STAGES(stages));
