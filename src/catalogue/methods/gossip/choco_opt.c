/*
 * choco-opt: each node applies one step of an arbitrary optimiser to its local model, followed by a CHOCO gossip step
 * with innovation compression.
 *
 *     z = x moved by the optimiser with g_i(x);  q_i = C(z - e_i) -> sent;  e_j <- e_j + q_j
 *     x = z + gossip sum_j w_ij (e_j - e_i)
 *
 * The moments of the optimiser are not sent. The reference vectors e start at 0, or with common=yes at the common
 * x_0.
 *
 * Source: Koloskova et al., ICLR 2020, arXiv:1907.09356.
 */
#include "core/method/gossip/gossiping.h"
#include "core/method/parallel/optimiser.h"

typedef struct {
    p2p_method_options common;
    double gossip;
    int64_t same_start;
    p2pi_optimiser_param rule;
    p2p_collective *e;
    p2p_vec origin; /* the references are stored relative to this point */
    p2pi_optimiser optimiser;
} choco_opt;

static p2p_status
choco_opt_send(void *instance, p2p_method_context *m)
{
    choco_opt *self = instance;

    p2pi_optimiser_step(&self->optimiser, m->x, m->g, m->step);
    p2p_vec_sub(m->g, p2p_view_of(m->x), p2p_view_of(self->origin));
    return p2p_collective_send(m, self->e, p2p_view_of(m->g));
}

static p2p_status
choco_opt_receive(void *instance, p2p_method_context *m)
{
    choco_opt *self = instance;

    return p2pi_consensus_step(m, self->e, self->gossip);
}

static p2p_status
choco_opt_start(void *instance, p2p_method_context *m)
{
    choco_opt *self = instance;
    p2pi_compression c;

    P2P_TRY(p2pi_auto_gossip(m, &c, &self->gossip));
    P2P_TRY(p2pi_optimiser_auto_step(&self->rule, m, 1));
    P2P_TRY(p2pi_open_references(m, "e", 1, c.flags, &self->e));
    P2P_TRY(p2p_state_vector(m, "origin", P2P_STATE_LOCAL, 0, &self->origin));
    if (self->same_start)
        p2p_vec_copy(self->origin, p2p_view_of(m->x));
    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    return p2pi_optimiser_start(&self->optimiser, m, &self->rule);
}

static const p2p_stage stages[] = { { p2pi_at_x, choco_opt_send, NULL, choco_opt_receive } };
static const p2p_option options[] = {
    P2PI_LR("auto"),
    P2PI_POSITIVE("gossip|gamma", "auto", "consensus step size, at most 1/beta", choco_opt, gossip),
    P2PI_BOOL("common", "no", "all nodes use the same initial point", choco_opt, same_start),
    P2PI_OPTIMISER_OPTIONS("heavy-ball", choco_opt, rule),
    P2PI_OPTIONS_SCHEDULE,
    P2PI_END
};
P2PI_METHOD(choco_opt, choco_opt, e, "choco-opt", "choco with any local optimiser, such as Adam", "arXiv:1907.09356",
            options, .traits = P2P_METHOD_ROBUST, .start = choco_opt_start, P2PI_STAGES(stages));
