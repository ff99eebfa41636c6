/*
 * Automatic step size, gains and quantiser range for COLD and Dyna-COLD, which the paper leaves to the user. Here
 * delta is the compressor's contraction constant, and gap the spectral gap of the mixing matrix.
 *
 * Compressors are classed as lossless, unbiased, biased (P2PI_CONTRACTIVE) or biased with one bit per entry. An
 * oblivious one, such as randk, does not prefer large entries. The first rule that applies to a parameter wins.
 */
#include "core/method/gossip/cold_state.h"

#include <math.h>

/* These constants were chosen empirically, unless noted otherwise. */

/* In units of 1 / L. From this step size on, gradient descent diverges on a quadratic. */
static const double STEP_UNSTABLE = 2;
/* The largest automatic step size in units of 1 / L, with a margin to STEP_UNSTABLE. */
static const double STEP_MAX = 1.9;
/* The smallest automatic step size with a biased compressor, in units of 1 / L. */
static const double BIASED_STEP_MIN = 0.1;
/* gossip for a lossless or an unbiased compressor. With dual = gossip and no compression, this gives NIDS. */
static const double USUAL_GOSSIP = 0.5;
/* gossip for an unbiased compressor above P2PI_LARGE_ERROR. */
static const double LARGE_ERROR_GOSSIP = 0.2;
/* With one bit per entry, the automatic dual / gossip is at most this fraction of its limit (choose_dual). */
static const double ONE_BIT_LIMIT_SHARE = 0.625;
/* The search of first_step.h finds a tenth of the inverse curvature. The first range must hold the full step. */
static const double FIRST_STEP_GROWTH = 10;

static bool
is_biased(p2pi_compressor_class loss)
{
    return loss == P2PI_CONTRACTIVE || loss == P2PI_ONE_BIT;
}

/*
 * Returns the step size in units of 1 / L. With a biased compressor, coordinates of high curvature h contract at
 * 1 - dual gap / (gossip gap + step h) and flat ones at 1 - step mu, and the square root balances the two rates.
 * Other compressors allow 2 / (L + mu), with a margin. It stays at 1 / L with minibatches, whose noise grows with the
 * step size, and with a robust aggregator, where a node's L can exceed the agreed one. Tests: a_node_may_join_later,
 * cold_takes_shorter_steps_with_noise, tests/cli/cases/run-safe-parameters.
 */
static double
step_factor(const p2pi_cold *self, const p2p_run_info *at, p2pi_compressor_class loss)
{
    const double L = at->smoothness, mu = at->convexity;

    if (is_biased(loss))
        return mu > 0 ? fmin(1, fmax(BIASED_STEP_MIN, sqrt(self->dual * at->gap * L / mu))) : 1;
    const bool is_exact = at->batch == 0 && at->noisy_rounds == 0;

    return is_exact && L > 0 && !at->robust ? fmin(STEP_MAX, 2 / (1 + mu / L)) : 1;
}

/*
 * Choosing dual below gossip damps the feedback loop. With a biased compressor the references lag by about 1 / delta
 * rounds and the dual variable integrates this lag, so dual = gossip would require a gossip of order delta step mu.
 *
 * With one bit per entry, a single large entry lags by 1 / delta rounds. Unless its curvature damps it, it oscillates
 * with growing amplitude once dual / gossip exceeds about 2 delta. The automatic parameter search does not detect
 * this, so the ratio is capped. Tests: a_node_may_join_later, tests/cli/cases/run-gains-suit-the-compressor,
 * tests/cli/cases/run-safe-parameters.
 */
static void
choose_dual(const p2p_run_info *at, const p2pi_compression *c, double gossip, double *dual)
{
    const double limit = fmax(2 * c->delta, at->smoothness > 0 ? at->convexity / at->smoothness / 2 : 0);

    if (c->loss == P2PI_CONTRACTIVE)
        p2pi_if_auto(dual,
                     (p2pi_is_oblivious(c) ? c->delta * c->delta : fmax(c->delta, P2PI_DUAL_RATIO_MIN)) * gossip);
    else if (c->loss == P2PI_ONE_BIT && p2p_is_auto(*dual))
        *dual =
            fmin(p2p_auto_factor(*dual) * fmin(P2PI_ONE_BIT_DUAL_RATIO, ONE_BIT_LIMIT_SHARE * limit), limit) * gossip;
    p2pi_if_auto(dual, gossip);
}

/*
 * Compression error feeds back into later messages, so a large error makes the usual gossip unstable. Test:
 * tests/cli/cases/run-gains-suit-the-compressor.
 */
p2p_status
p2pi_cold_gains(p2p_method_context *m, double *gossip, double *dual, p2pi_compression *c)
{
    const bool automatic = p2p_is_auto(*gossip);

    if (automatic)
        P2P_TRY(p2pi_need_spectral_gap(m, "gossip"));
    /* Only with an automatic gossip is a high-variance compressor scaled down to a contractive one. */
    P2P_TRY(automatic ? p2pi_scaled_class_of(m, c) : p2pi_compressor_class_of(m, c));
    if (is_biased(c->loss))
        p2pi_biased_gossip(m, c, gossip);
    p2pi_if_auto(gossip, c->error > P2PI_LARGE_ERROR ? LARGE_ERROR_GOSSIP : USUAL_GOSSIP);
    choose_dual(m->setting, c, *gossip, dual);
    return P2P_OK;
}

p2p_status
p2pi_cold_parameters(p2pi_cold *self, p2p_method_context *m, unsigned *flags)
{
    p2pi_compression c;

    p2pi_auto_schedule(m, &self->common);
    P2P_TRY(p2pi_cold_gains(m, &self->gossip, &self->dual, &c));
    *flags = c.flags;
    return p2pi_measured_step_start(&self->step, m, &self->common, step_factor(self, m->setting, c.loss),
                                    STEP_UNSTABLE, STEP_MAX);
}

/* Returns true if choose_decay can compute the rate step mu, which needs a known mu and a fixed step size. */
static bool
knows_rate(const p2pi_cold *self, const p2p_method_context *m)
{
    return m->setting->convexity > 0 && !p2pi_step_is_measured(&self->step);
}

/*
 * The range must not shrink faster than the error, or the messages no longer fit into it. The error falls at the
 * lower of two rates: step mu for the optimisation, and dual times the spectral gap for the consensus.
 *
 * With a robust aggregator, nodes may have different L and mu, but they need the same decay. They take a fixed one,
 * and widen their ranges if it is too fast.
 * Test: robust_nodes_with_different_constants_have_one_decay.
 */
static p2p_status
choose_decay(p2pi_cold *self, p2p_method_context *m)
{
    if (m->setting->robust || !knows_rate(self, m)) {
        self->decay = P2PI_USUAL_DECAY;
        return P2P_OK;
    }
    self->decay = 1 - P2PI_DECAY_RATE_SHARE * fmin(P2PI_DECAY_RATE_MAX, fmin(m->step * m->setting->convexity,
                                                                             self->dual * m->setting->gap));
    return p2pi_need_spectral_gap(m, "decay");
}

/*
 * Fill in the automatic parameters. By default each message carries its own quantisation range
 * (P2P_COLLECTIVE_OWN_RANGE). If `decay` or `scale` is set, or the aggregator is robust, the range follows a common
 * schedule instead (P2P_COLLECTIVE_WIDENS).
 */
p2p_status
p2pi_dyna_cold_parameters(p2pi_cold *self, p2p_method_context *m, unsigned *flags)
{
    const bool has_own_range = p2p_is_auto(self->decay) && p2p_is_auto(self->scale) && !m->setting->robust;

    p2pi_auto_schedule(m, &self->common);
    P2P_TRY(p2pi_measured_step_start(&self->step, m, &self->common, 1, STEP_UNSTABLE, STEP_MAX));
    p2pi_if_auto(&self->dual, p2p_is_auto(self->gossip) ? P2PI_DYNA_DUAL : self->gossip);
    p2pi_if_auto(&self->gossip, fmax(P2PI_DYNA_GOSSIP, self->dual));
    *flags = has_own_range ? P2P_COLLECTIVE_OWN_RANGE : P2P_COLLECTIVE_WIDENS;
    if (has_own_range)
        return P2P_OK;
    self->measures_scale = p2p_is_auto(self->scale);
    return p2p_is_auto(self->decay) ? choose_decay(self, m) : P2P_OK;
}

/*
 * Returns the point at which p2pi_cold_initial needs a gradient, or an empty view if it needs none.
 * The first range needs the gradient at x_0 over all samples, even if the step size needs no search.
 * Test: the_first_range_does_not_depend_on_a_minibatch.
 */
p2p_view
p2pi_cold_initial_point(void *instance, p2p_method_context *m)
{
    p2pi_cold *self = instance;
    const p2p_view point = p2pi_measured_step_point(&self->step, m);

    if (p2pi_step_is_measured(&self->step) || !self->measures_scale)
        return point;
    m->draw = P2P_ALL_SAMPLES;
    return p2p_view_of(m->x);
}

/*
 * The first range is the maximum of `scale` over the nodes. It must cover both x_0 and the first gradient step.
 * During the step size search, m->g belongs to a trial point and self->step.g to x_0.
 */
void
p2pi_cold_initial(void *instance, p2p_method_context *m)
{
    p2pi_cold *self = instance;
    p2p_view g = p2p_view_of(m->g);
    double step = m->step;

    if (p2pi_step_is_measured(&self->step)) {
        p2pi_measured_step_initial(&self->step, m);
        step = FIRST_STEP_GROWTH * self->step.first.step;
        g = p2p_view_of(self->step.g);
    }
    if (self->measures_scale)
        self->scale = P2PI_RANGE_MARGIN * fmax(p2p_vec_norminf(p2p_view_of(m->x)), step * p2p_vec_norminf(g));
}
