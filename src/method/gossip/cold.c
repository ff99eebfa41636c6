/*
 * COLD is the primal-dual form of NIDS, with references e_j that both ends of an edge update by the decoded difference.
 *
 *     y_i = x_i - step (grad f_i(x_i) + d_i)
 *     e_j <- e_j + C(y_j - e_j)                   for j = i and every neighbour j, which sends C(y_j - e_j)
 *     s_i = sum_j w_ij (e_i - e_j)
 *     d_i <- d_i + (dual / step) s_i              the paper has dual = gossip
 *     x_i <- prox_{step r}(y_i - gossip s_i)
 *
 * Dyna-COLD compresses in a shrinking range: C = scale_k Q(. / scale_k), with scale_{k+1} = decay scale_k.
 *
 * Source: Zhang, You, Xie, "Innovation compression for communication-efficient distributed optimization with linear
 * convergence", IEEE TAC 68(11), 2023, arXiv:2105.06697.
 */
#include "method/gossip/gossiping.h"

#include <math.h>

typedef struct {
    p2p_method_options common;
    double gossip, dual;
    double decay, scale; /* of the range */
    p2p_collective *e;
    p2p_duals *d;
} cold;

/* ---- a round */

/* y takes the place of the gradient. */
static p2p_status
send_y(void *instance, p2p_context *m)
{
    const cold *self = instance;

    p2p_duals_guess(m, self->d, -1, p2p_view_of(m->g));
    p2p_vec_combine3(m->g, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g), -m->step, p2p_duals_sum(m, self->d));
    m->dual_gain = self->dual / m->step;
    return p2p_send(m, self->e, p2p_view_of(m->g));
}

static p2p_status
update_d_and_x(void *instance, p2p_context *m)
{
    const cold *self = instance;
    const p2p_view y = p2p_view_of(m->g);
    const p2p_status st = p2p_laplacian_into(m, self->e, m->dual_gain, self->d, y, -self->gossip, m->x);

    return st == P2P_OK ? p2p_prox(m, m->step, m->x) : st;
}

/* ---- automatic parameters */

static int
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
    return at->batch == 0 && L > 0 && !at->robust ? fmin(1.9, 2 / (1 + mu / L)) : 1;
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
    const int automatic = p2p_is_auto(self->gossip);
    p2p_status st;

    if ((automatic && (st = p2pi_need_figures(m, "gossip")) != P2P_OK) ||
        (st = automatic ? p2pi_tame(m, c) : p2pi_compressor_class_of(m, c)) != P2P_OK)
        return st;
    if (is_biased(c->loss))
        p2pi_biased_gossip(m, c, &self->gossip);
    p2pi_if_auto(&self->gossip, c->error > 1.0 / 3 ? 0.2 : 0.5);
    choose_dual(self, m->setting, c);
    return P2P_OK;
}

static p2p_status
choose_decay(cold *self, p2p_context *m)
{
    const double mu = m->setting->convexity;

    /* With a robust aggregator, nodes may have different L and mu. They need the same decay, and adapt their ranges. */
    if (m->setting->robust) {
        self->decay = 0.99;
        return P2P_OK;
    }
    if (!(mu > 0))
        return p2p_fail(P2P_EINVAL,
                        "method \"dyna-cold\": decay=auto needs the strong convexity mu, which the problem "
                        "does not give; give a decay: 0.99 for quick problems, 0.997 for others");
    self->decay = 1 - 0.7 * fmin(0.1, fmin(m->step * mu, self->dual * m->setting->gap));
    return p2pi_need_figures(m, "decay");
}

/* ---- start */

static p2p_status
start(cold *self, p2p_context *m, unsigned flags)
{
    p2p_status st = p2pi_check_gains(m, self->gossip, self->dual);

    if (st != P2P_OK || (st = p2pi_open_references(m, "e", 1, flags, &self->e)) != P2P_OK)
        return st;
    return p2p_duals_new(m, "d", &self->d);
}

static p2p_status
start_with_range(cold *self, p2p_context *m)
{
    const unsigned flags = p2p_is_auto(self->decay) ? P2P_WIDENS : 0; /* the rate of the formula is an estimate */
    p2p_status st;

    p2pi_if_auto(&self->dual, p2p_is_auto(self->gossip) ? 0.1 : self->gossip);
    p2pi_if_auto(&self->gossip, fmax(0.2, self->dual));
    if ((p2p_is_auto(self->decay) && (st = choose_decay(self, m)) != P2P_OK) ||
        (st = start(self, m, flags)) != P2P_OK ||
        (p2p_is_auto(self->scale) && (st = p2p_agree_max(m, &self->scale)) != P2P_OK))
        return st;
    return p2p_range(m, self->e, &self->scale, self->decay);
}

static p2p_status
cold_start(void *self, p2p_context *m)
{
    p2pi_tamed c;
    p2p_status st;

    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    if ((st = choose_gains(self, m, &c)) != P2P_OK ||
        (st = p2p_auto_step(m, step_factor(self, m->setting, c.loss), 2)) != P2P_OK)
        return st;
    return start(self, m, c.flags | P2P_SUM_ONLY);
}

static p2p_status
dyna_cold_start(void *self, p2p_context *m)
{
    p2p_status st = p2p_auto_step(m, 1, 2);

    return st == P2P_OK ? start_with_range(self, m) : st;
}

static p2p_view
initial_point(void *instance, p2p_context *m)
{
    cold *self = instance;

    if (p2p_is_auto(self->scale))
        m->draw = P2P_ALL_SAMPLES;
    return p2p_is_auto(self->scale) ? p2p_view_of(m->x) : p2p_nothing;
}

/* The first range is the maximum of `scale` over the nodes. */
static void
initial(void *instance, p2p_context *m)
{
    cold *self = instance;

    if (p2p_is_auto(self->scale))
        self->scale = 2 * fmax(p2p_vec_norminf(p2p_view_of(m->x)), m->step * p2p_vec_norminf(p2p_view_of(m->g)));
}

/* ---- the tables */

static const p2p_stage stages[] = { { p2pi_at_x, send_y, NULL, update_d_and_x } };

#define STEP(limit) P2PI_OPTION_STEP("step size, below " limit)
#define GAINS P2PI_OPTIONS_GAINS(cold)
#define RANGE P2PI_OPTION_SLOWING("slowing", "0"), P2PI_OPTIONS_RANGE(cold, "auto")
static const p2p_option cold_options[] = { STEP("2/L"), P2PI_DECAY, GAINS, P2PI_OPTION_REGULARISER, P2PI_END };
static const p2p_option dyna_cold_options[] = { STEP("2/L"), GAINS, RANGE, P2PI_OPTION_REGULARISER, P2PI_END };

#define ROW(id, name, help, source, traits_, compressor_)                                                            \
    P2PI_METHOD(id, cold, e, name, help, source, id##_options,                                                       \
                .traits = P2P_METHOD_EXACT | P2P_METHOD_PROX | P2P_METHOD_PATIENT | (traits_), .start = id##_start,  \
                .initial_point = initial_point, .initial = initial, .compressor = compressor_, P2PI_STAGES(stages))
ROW(cold, "cold", "COLD: exact and linear, with any contractive or unbiased compressor", "arXiv:2105.06697", 0, NULL);
ROW(dyna_cold, "dyna-cold", "Dyna-COLD: exact and linear, with one bit per entry in a shrinking range",
    "arXiv:2105.06697", P2P_METHOD_RANGE, "binary");
