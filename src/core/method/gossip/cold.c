/*
 * COLD is the primal-dual form of NIDS, with references e_j that both ends of an edge update by the decoded difference.
 *
 *     y_i = x_i - step (grad f_i(x_i) + d_i)
 *     e_j <- e_j + C(y_j - e_j)                   for j = i and every neighbour j, which sends C(y_j - e_j)
 *     s_i = sum_j w_ij (e_i - e_j)
 *     d_i <- d_i + (dual / step) s_i              by default, dual = gossip for unbiased C
 *     x_i <- prox_{step r}(y_i - gossip s_i)
 *
 * Dyna-COLD compresses in a shrinking range: C = scale_k Q(. / scale_k). Each message has the least range that holds
 * y_j - e_j. The options decay and scale select the rule of the paper, scale_{k+1} = decay scale_k. Its decay comes from
 * mu, which is often far too pessimistic.
 *
 * If L is unknown, each node measures its own step size (measured_step.h). It then sends prox_{step r}(y_j) instead of y_j,
 * as PDFP does (Chen, Huang, Zhang, Inverse Problems 29(2), 2013), and an edge has the larger step size of its ends.
 *
 * Source: Zhang, You, Xie, "Innovation compression for communication-efficient distributed optimization with linear
 * convergence", IEEE TAC 68(11), 2023, arXiv:2105.06697.
 */
#include "core/method/gossip/gossiping.h"
#include "core/method/gossip/measured_step.h"

#include <math.h>

static const double STEP_MAX = 1.9; /* in units of 1 / L. A step size of 2 / L is unstable */

typedef struct {
    p2p_method_options common;
    double gossip, dual;
    double decay, scale; /* of the range */
    p2p_collective *e;
    p2p_duals *d;
    p2pi_measured_step step;
    int measures_scale; /* `initial` sets the scale */
} cold;

/* ---- a round */

static p2p_view
at_x(void *instance, p2p_context *m)
{
    const cold *self = instance;

    return p2pi_measured_step_ask(&self->step, m, p2p_view_of(m->x));
}

static p2p_status
send_after_prox(const cold *self, p2p_context *m)
{
    const float tag = p2pi_step_tag(m, 1);

    p2p_vec_copy(self->step.trial, p2p_view_of(m->g));
    p2p_tag(m, self->e, &tag);
    P2P_TRY(p2p_prox(m, m->step, self->step.trial));
    return p2p_send(m, self->e, p2p_view_of(self->step.trial));
}

/* y takes the place of the gradient. */
static p2p_status
send_y(void *instance, p2p_context *m)
{
    cold *self = instance;

    p2pi_measured_step_measure(&self->step, m, p2p_view_of(m->x));
    if (p2pi_measured_step_probes(&self->step))
        return P2P_OK;
    P2P_TRY(p2pi_measured_step_update(&self->step, m, p2p_view_of(m->x)));
    p2p_duals_guess(m, self->d, -1, p2p_view_of(m->g));
    p2p_vec_combine3(m->g, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g), -m->step, p2p_duals_sum(m, self->d));
    m->dual_gain = p2pi_step_is_measured(&self->step) ? self->dual : self->dual / m->step;
    return p2pi_step_is_measured(&self->step) ? send_after_prox(self, m) : p2p_send(m, self->e, p2p_view_of(m->g));
}

/* The weights of measured step sizes contain 1 / step. */
static p2p_status
update_d_and_x(void *instance, p2p_context *m)
{
    cold *self = instance;
    const p2p_view y = p2p_view_of(m->g);
    const double gossip = p2pi_step_is_measured(&self->step) ? self->gossip * m->step : self->gossip;

    if (p2pi_measured_step_probes(&self->step))
        return P2P_OK;
    P2P_TRY(p2p_laplacian_into(m, self->e, m->dual_gain, self->d, y, -gossip, m->x));
    p2pi_measured_step_hear(&self->step, m, self->e, 0);
    return p2p_prox(m, m->step, m->x);
}

/* ---- automatic parameters */

static bool
is_biased(p2pi_compressor_class loss)
{
    return loss == P2PI_CONTRACTIVE || loss == P2PI_ONE_BIT;
}

/*
 * The step size in units of 1 / L. With a biased compressor, coordinates of large curvature h contract at
 * 1 - dual gap / (gossip gap + step h), and flat ones at 1 - step mu. The square root balances the two rates. Other
 * compressors allow 2 / (L + mu) with a margin, but the noise of minibatches grows with the step size. With a
 * robust aggregator, the L of a node can exceed the agreed one.
 */
static double
step_factor(const cold *self, const p2p_setting *at, p2pi_compressor_class loss)
{
    const double L = at->smoothness, mu = at->convexity;

    if (is_biased(loss))
        return mu > 0 ? fmin(1, fmax(0.1, sqrt(self->dual * at->gap * L / mu))) : 1;
    const bool is_exact = at->batch == 0 && at->noisy_rounds == 0;

    return is_exact && L > 0 && !at->robust ? fmin(STEP_MAX, 2 / (1 + mu / L)) : 1;
}

/*
 * A dual below gossip damps the loop. With a biased compressor, the references lag by about 1 / delta rounds, and the
 * dual variable integrates this lag. dual = gossip would then need gossip of order delta step mu.
 *
 * With one bit per entry, a single large entry lags by 1 / delta rounds. It oscillates more and more if dual / gossip
 * exceeds about 2 delta, unless its curvature damps it. The search does not see this, so the ratio has a limit.
 */
static void
choose_dual(cold *self, const p2p_setting *at, const p2pi_tamed *c)
{
    const double limit = fmax(2 * c->delta, at->smoothness > 0 ? at->convexity / at->smoothness / 2 : 0);

    if (c->loss == P2PI_CONTRACTIVE)
        p2pi_if_auto(&self->dual, (p2pi_is_blind(c) ? c->delta * c->delta : fmax(c->delta, 0.02)) * self->gossip);
    else if (c->loss == P2PI_ONE_BIT && p2p_is_auto(self->dual))
        self->dual = fmin(p2p_auto_factor(self->dual) * fmin(0.04, 0.625 * limit), limit) * self->gossip;
    p2pi_if_auto(&self->dual, self->gossip);
}

static p2p_status
choose_gains(cold *self, p2p_context *m, p2pi_tamed *c)
{
    const bool automatic = p2p_is_auto(self->gossip);

    if (automatic)
        P2P_TRY(p2pi_need_figures(m, "gossip"));
    P2P_TRY(automatic ? p2pi_tame(m, c) : p2pi_compressor_class_of(m, c));
    if (is_biased(c->loss))
        p2pi_biased_gossip(m, c, &self->gossip);
    p2pi_if_auto(&self->gossip, c->error > 1.0 / 3 ? 0.2 : 0.5);
    choose_dual(self, m->setting, c);
    return P2P_OK;
}

static bool
knows_rate(const cold *self, const p2p_context *m)
{
    return m->setting->convexity > 0 && !p2pi_step_is_measured(&self->step);
}

/* With a robust aggregator, nodes may have different L and mu. They need the same decay, and adapt their ranges. */
static p2p_status
choose_decay(cold *self, p2p_context *m)
{
    if (m->setting->robust || !knows_rate(self, m)) {
        self->decay = 0.99;
        return P2P_OK;
    }
    self->decay = 1 - 0.7 * fmin(0.1, fmin(m->step * m->setting->convexity, self->dual * m->setting->gap));
    return p2pi_need_figures(m, "decay");
}

/* ---- start */

static p2p_status
start(cold *self, p2p_context *m, unsigned flags)
{
    p2p_collective_config e = { .size = sizeof e, .name = "e", .memory = P2P_REFERENCE, .rate = 1, .gain = 1 };

    P2P_TRY(p2pi_check_gains(m, self->gossip, self->dual));
    e.tags = (size_t)p2pi_step_is_measured(&self->step);
    e.flags = flags | (e.tags > 0 ? P2P_WEIGHTED : P2P_BY_RULE);
    if (e.tags > 0 && !(flags & P2P_WIDENS)) /* a range that shrinks with the rounds cannot restart */
        e.flags |= P2P_RESTARTS;
    P2P_TRY(p2p_open(m, &self->e, &e));
    return p2p_duals_new(m, "d", &self->d);
}

static p2p_status
cold_start(void *instance, p2p_context *m)
{
    cold *self = instance;
    p2pi_tamed c;

    p2pi_auto_schedule(m, &self->common);
    P2P_TRY(choose_gains(self, m, &c));
    P2P_TRY(
        p2pi_measured_step_start(&self->step, m, &self->common, step_factor(self, m->setting, c.loss), 2, STEP_MAX));
    if (!p2pi_step_is_measured(&self->step))
        m->separable = P2P_SEPARABLE_BY_ENTRIES;
    return start(self, m, c.flags);
}

static p2p_status
start_with_decay(cold *self, p2p_context *m)
{
    self->measures_scale = p2p_is_auto(self->scale);
    if (p2p_is_auto(self->decay))
        P2P_TRY(choose_decay(self, m));
    P2P_TRY(start(self, m, P2P_WIDENS));
    if (self->measures_scale)
        P2P_TRY(p2p_agree_max(m, &self->scale));
    return p2p_range(m, self->e, &self->scale, self->decay);
}

static p2p_status
dyna_cold_start(void *instance, p2p_context *m)
{
    cold *self = instance;

    p2pi_auto_schedule(m, &self->common);
    P2P_TRY(p2pi_measured_step_start(&self->step, m, &self->common, 1, 2, STEP_MAX));
    p2pi_if_auto(&self->dual, p2p_is_auto(self->gossip) ? 0.1 : self->gossip);
    p2pi_if_auto(&self->gossip, fmax(0.2, self->dual));
    if (p2p_is_auto(self->decay) && p2p_is_auto(self->scale) && !m->setting->robust)
        return start(self, m, P2P_OWN_RANGE);
    return start_with_decay(self, m);
}

static p2p_view
initial_point(void *instance, p2p_context *m)
{
    cold *self = instance;
    const p2p_view point = p2pi_measured_step_point(&self->step, m);

    if (p2pi_step_is_measured(&self->step) || !self->measures_scale)
        return point;
    m->draw = P2P_ALL_SAMPLES;
    return p2p_view_of(m->x);
}

/* The first range is the maximum of `scale` over the nodes. */
static void
initial(void *instance, p2p_context *m)
{
    cold *self = instance;
    p2p_view g = p2p_view_of(m->g);
    double step = m->step;

    if (p2pi_step_is_measured(&self->step)) {
        p2pi_measured_step_initial(&self->step, m);
        step = 10 * self->step.first.step;
        g = p2p_view_of(self->step.g);
    }
    if (self->measures_scale)
        self->scale = 2 * fmax(p2p_vec_norminf(p2p_view_of(m->x)), step * p2p_vec_norminf(g));
}

/* ---- the tables */

static const p2p_stage stages[] = { { at_x, send_y, NULL, update_d_and_x } };

#define STEP(limit) P2PI_OPTION_STEP("step size, below " limit)
#define GAINS P2PI_OPTIONS_GAINS(cold)
#define RANGE P2PI_OPTIONS_AUTO_SCHEDULE, P2PI_OPTIONS_RANGE(cold, "auto")
static const p2p_option cold_options[] = { STEP("2/L"), P2PI_OPTIONS_AUTO_SCHEDULE, GAINS, P2PI_OPTION_REGULARISER,
                                           P2PI_END };
static const p2p_option dyna_cold_options[] = { STEP("2/L"), GAINS, RANGE, P2PI_OPTION_REGULARISER, P2PI_END };

#define ROW(id, name, help, source, traits_, compressor_)                                                            \
    P2PI_METHOD(id, cold, e, name, help, source, id##_options,                                                       \
                .traits = P2P_METHOD_EXACT | P2P_METHOD_PROX | P2P_METHOD_PATIENT | P2PI_METHOD_SCALES | (traits_),  \
                .start = id##_start, .initial_point = initial_point, .initial = initial, .compressor = compressor_,  \
                P2PI_STAGES(stages))
ROW(cold, "cold", "COLD: exact and linear, with any contractive or unbiased compressor", "arXiv:2105.06697", 0, NULL);
ROW(dyna_cold, "dyna-cold", "Dyna-COLD: exact and linear, with one bit per entry in a shrinking range",
    "arXiv:2105.06697", P2P_METHOD_RANGE, "binary");
