/*
 * LEAD. Round 0 sends x uncompressed. Later rounds are similar to COLD, but the reference vector moves only by alpha
 * q:
 *
 *     round 0:  h = x -> sent;  x <- x - step grad f(x)
 *     then:     y = x - step (grad f(x) + d);  q = C(y - h) -> sent
 *               yh_j = h_j + q_j;  d <- d + gossip / (2 step) sum_j w_ij (yh_i - yh_j)
 *               h_j <- h_j + alpha q_j;  x <- prox_{step r}(x - step (grad f(x) + d))
 *
 * The paper stores W h as a running sum, whose rounding errors accumulate in d. This code computes the sum from the
 * reference vectors in each round, and stores d per edge, so that a run levels off at 3e-12 instead of 1e-9. The
 * paper allows any initial h.
 *
 * Sources: Liu, Li, Wang, Tang, Yan, "Linear convergent decentralized optimization with compression", ICLR 2021,
 * arXiv:2007.00232; the proximal step: Li, Liu, Tang, Yan, Yuan, "Decentralized composite optimization with
 * compression", arXiv:2108.04448.
 */
#include "core/method/gossip/gossiping.h"

#include <math.h>

typedef struct {
    p2p_method_options common;
    double gossip, alpha;
    p2p_collective *first, *later; /* both update the references h */
    p2p_vec y;
    p2p_duals *d;
} lead;

/* ---- a round */

/* z = x - step (g + d) */
static void
descend(lead *self, p2p_method_context *m, p2p_vec z)
{
    p2p_vec_combine3(z, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g), -m->step, p2p_duals_sum(m, self->d));
}

static p2p_status
lead_send(void *instance, p2p_method_context *m)
{
    lead *self = instance;

    if (m->round == 0)
        return p2p_collective_send_innovation(m, self->first, p2p_view_of(m->x));
    p2p_duals_guess(m, self->d, -1, p2p_view_of(m->g));
    descend(self, m, self->y);
    return p2p_collective_send(m, self->later, p2p_view_of(self->y));
}

static p2p_status
lead_receive(void *instance, p2p_method_context *m)
{
    lead *self = instance;
    const double gain = self->gossip / (2 * m->step);

    if (m->round > 0)
        P2P_TRY(p2p_collective_laplacian(m, self->later, gain, self->d, P2PI_UNWANTED(m)));
    descend(self, m, m->x);
    return p2p_method_prox(m, m->step, m->x);
}

/* ---- automatic parameters */

/* The dual integrates the compression error. If that is large, both gains shrink with delta = 1 / (1 + omega). */
static p2p_status
unbiased_gains(lead *self, p2p_method_context *m)
{
    p2pi_compression c;

    P2P_TRY(p2pi_compressor_class_of(m, &c));
    p2pi_if_auto(&self->gossip, c.loss == P2PI_HIGH_VARIANCE ? 0.5 * c.delta * c.delta : 1);
    p2pi_if_auto(&self->alpha, fmin(0.5, c.loss == P2PI_HIGH_VARIANCE ? c.delta : fmax(0.2, c.delta)));
    return P2P_OK;
}

static p2p_status
choose_parameters(lead *self, p2p_method_context *m)
{
    const p2p_compressor_constants *c;

    P2P_TRY(p2p_method_compressor_constants(m, NULL, 0, &c, NULL));
    if (c->traits & P2P_COMPRESSOR_UNBIASED)
        P2P_TRY(unbiased_gains(self, m));
    if (p2p_is_auto(self->gossip))
        return p2p_fail(P2P_ENOTSUP, "method \"lead\": gossip=auto requires an unbiased compressor such as qinf; "
                                     "with a biased one, set gossip to at most 0.1");
    p2pi_if_auto(&self->alpha, 0.5);
    return p2p_method_auto_step(m, 1, 2);
}

/* ---- start */

static p2p_status
lead_start(void *instance, p2p_method_context *m)
{
    p2p_collective_config config = { .name = "h",
                                     .compressor = "identity",
                                     .memory = P2P_MEMORY_REFERENCE,
                                     .rate = 1,
                                     .gain = 1,
                                     .flags = P2P_COLLECTIVE_AGGREGATED };
    lead *self = instance;

    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    P2P_TRY(choose_parameters(self, m));
    P2P_TRY(p2p_collective_open(m, &self->first, &config));
    config.of = self->first;
    config.compressor = NULL;
    config.rate = self->alpha;
    P2P_TRY(p2p_collective_open(m, &self->later, &config));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->y));
    return p2p_duals_new(m, "d", &self->d);
}

/* ---- the tables */

static const p2p_stage stages[] = { { p2pi_at_x, lead_send, NULL, lead_receive } };
static const p2p_option options[] = {
    P2PI_OPTION_STEP("step size, at most 2/(L + mu)"), P2PI_OPTIONS_SCHEDULE,
    P2PI_GAIN("gossip", "(0", "1", "consensus step size", lead, gossip),
    P2PI_GAIN("alpha", "(0", "1", "fraction of a message that is added to the reference vector", lead, alpha),
    P2PI_END
};
P2PI_METHOD(lead, lead, first, "lead", "LEAD: exact and linearly convergent, with an unbiased compressor",
            "arXiv:2007.00232", options, .traits = P2P_METHOD_EXACT | P2P_METHOD_PROX, .start = lead_start,
            P2PI_STAGES(stages));
