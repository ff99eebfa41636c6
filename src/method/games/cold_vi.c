/*
 * cold-vi and dyna-cold-vi are COLD and Dyna-COLD (gossip/cold.c) for games.
 */
#include "method/gossip/gossiping.h"
#include "method/restart.h"

#include <math.h>

typedef struct {
    p2p_method_options common;
    double gossip, dual;
    double decay, scale; /* of the range */
    p2pi_restart restart;
    p2p_collective *e;
    p2p_duals *d;
    p2p_vec last, ahead; /* only for games: F_i of the previous round, and the optimistic operator */
} cold_vi;

/* ---- a round */

/* y takes the place of the gradient. */
static p2p_status
send_y(void *instance, p2p_context *m)
{
    const cold_vi *self = instance;

    p2p_duals_guess(m, self->d, -1, p2p_view_of(m->g));
    p2p_vec_combine3(m->g, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g), -m->step, p2p_duals_sum(m, self->d));
    return p2p_send(m, self->e, p2p_view_of(m->g));
}

static p2p_status
update_d_and_x(void *instance, p2p_context *m)
{
    const cold_vi *self = instance;
    const p2p_view y = p2p_view_of(m->g);
    const p2p_status st = p2p_laplacian_into(m, self->e, self->dual / m->step, self->d, y, -self->gossip, m->x);

    return st == P2P_OK ? p2p_prox(m, m->step, m->x) : st;
}

/* ---- a round of a game */

/*
 * cold-vi and dyna-cold-vi replace the gradient by the optimistic operator 2 F_i(x_i^k) - F_i(x_i^{k-1}), in round 0 by
 * F_i(x_i^0). r is the set of the problem. Games with little or no strong monotonicity then converge.
 *
 * Source: Malitsky, Tam, "A forward-backward splitting method for monotone inclusions without cocoercivity", SIAM J.
 * Optim. 2020, arXiv:1808.04162.
 */
static p2p_status
game_send(void *instance, p2p_context *m)
{
    cold_vi *self = instance;
    const p2p_vec before = p2pi_restart_is_fresh(&self->restart, m) ? m->g : self->last;

    p2p_vec_combine(self->ahead, 2, p2p_view_of(m->g), -1, p2p_view_of(before));
    p2p_vec_copy(self->last, p2p_view_of(m->g));
    p2p_vec_copy(m->g, p2p_view_of(self->ahead));
    return send_y(self, m);
}

static p2p_status
game_receive(void *instance, p2p_context *m)
{
    cold_vi *self = instance;
    const p2p_status st = update_d_and_x(self, m);

    if (st == P2P_OK)
        p2pi_restart_end_round(&self->restart, m);
    return st;
}

/* ---- automatic parameters */

static int
is_biased(p2pi_compressor_class loss)
{
    return loss == P2PI_CONTRACTIVE || loss == P2PI_ONE_BIT;
}

/* The optimistic operator halves the stable step size, and compression reduces it further. */
static double
game_step_factor(const p2p_setting *at, p2pi_compressor_class loss)
{
    if (loss == P2PI_GENTLE)
        return at->convexity > 0 ? 0.2 : 0.4;
    return loss == P2PI_EXACT ? 0.4 : 0.1;
}

/*
 * A dual below gossip damps the loop. With a biased compressor, the references lag by about 1 / delta rounds, and the
 * dual variable integrates this lag. dual = gossip would then need gossip of order delta step mu.
 *
 * With one bit per entry, a single large entry lags by 1 / delta rounds. It oscillates more and more if dual / gossip
 * exceeds about 2 delta, unless its curvature damps it. The search does not see this, so the ratio has a limit.
 */
static void
choose_dual(cold_vi *self, const p2p_setting *at, const p2pi_tamed *c)
{
    const double limit = fmax(2 * c->delta, at->smoothness > 0 ? at->convexity / at->smoothness / 2 : 0);

    if (c->loss == P2PI_CONTRACTIVE)
        p2pi_if_auto(&self->dual, (p2pi_is_blind(c) ? c->delta * c->delta : fmax(c->delta, 0.02)) * self->gossip);
    else if (c->loss == P2PI_ONE_BIT && p2p_is_auto(self->dual))
        self->dual = fmin(p2p_auto_factor(self->dual) * fmin(0.04, 0.625 * limit), limit) * self->gossip;
    p2pi_if_auto(&self->dual, self->gossip);
}

/* No curvature damps the noise of a compressor in a game, so the gains are smaller. */
static void
choose_game_gains(cold_vi *self, const p2p_context *m, const p2pi_tamed *c)
{
    if ((c->flags & P2P_SCALED) || p2pi_is_blind(c)) {
        p2pi_if_auto(&self->gossip, 0.2 * c->delta / fmax(1, m->setting->beta));
        p2pi_if_auto(&self->dual, 0.1 * self->gossip);
    } else if (c->loss == P2PI_GENTLE && c->error > 0.2)
        p2pi_if_auto(&self->gossip, 0.2);
}

static p2p_status
choose_gains(cold_vi *self, p2p_context *m, p2pi_tamed *c)
{
    const int automatic = p2p_is_auto(self->gossip);
    p2p_status st;

    if ((automatic && (st = p2pi_need_figures(m, "gossip")) != P2P_OK) ||
        (st = automatic ? p2pi_tame(m, c) : p2pi_compressor_class_of(m, c)) != P2P_OK)
        return st;
    choose_game_gains(self, m, c);
    if (is_biased(c->loss))
        p2pi_biased_gossip(m, c, &self->gossip);
    p2pi_if_auto(&self->gossip, c->error > 1.0 / 3 ? 0.2 : 0.5);
    choose_dual(self, m->setting, c);
    return P2P_OK;
}

static p2p_status
choose_decay(cold_vi *self, p2p_context *m)
{
    const double mu = m->setting->convexity;

    /* With a robust aggregator, nodes may have different L and mu. They need the same decay, and adapt their ranges. */
    if (m->setting->robust) {
        self->decay = 0.99;
        return P2P_OK;
    }
    self->decay = mu > 0 ? 1 - 0.7 * fmin(0.1, fmin(m->step * mu, self->dual * m->setting->gap)) : 0.999;
    return p2pi_need_figures(m, "decay");
}

/* ---- start */

static p2p_status
start(cold_vi *self, p2p_context *m, unsigned flags)
{
    p2p_status st = p2pi_check_gains(m, self->gossip, self->dual);

    if (st != P2P_OK || (st = p2pi_open_references(m, "e", 1, flags, &self->e)) != P2P_OK ||
        (st = p2p_duals_new(m, "d", &self->d)) != P2P_OK)
        return st;
    return p2pi_restart_start(&self->restart, m, self->d);
}

static p2p_status
start_game(cold_vi *self, p2p_context *m, double factor)
{
    p2p_status st;

    if ((st = p2p_auto_step(m, factor, 0.5)) != P2P_OK ||
        (st = p2p_vector(m, "last", P2P_OWN, 0, &self->last)) != P2P_OK)
        return st;
    return p2p_vector(m, NULL, P2P_SCRATCH, 0, &self->ahead);
}

static p2p_status
start_with_range(cold_vi *self, p2p_context *m)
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
cold_vi_start(void *instance, p2p_context *m)
{
    cold_vi *self = instance;
    p2pi_tamed c;
    p2p_status st;

    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    if ((st = choose_gains(self, m, &c)) != P2P_OK ||
        (st = start_game(self, m, game_step_factor(m->setting, c.loss))) != P2P_OK)
        return st;
    return start(self, m, c.flags);
}

static p2p_status
dyna_cold_vi_start(void *self, p2p_context *m)
{
    p2p_status st = start_game(self, m, 0.1);

    return st == P2P_OK ? start_with_range(self, m) : st;
}

static p2p_view
initial_point(void *instance, p2p_context *m)
{
    cold_vi *self = instance;

    if (p2p_is_auto(self->scale))
        m->draw = P2P_ALL_SAMPLES;
    return p2p_is_auto(self->scale) || self->last.data != NULL ? p2p_view_of(m->x) : p2p_nothing;
}

/* The first range is the maximum of `scale` over the nodes. Only a node that joins late uses this value of `last`. */
static void
initial(void *instance, p2p_context *m)
{
    cold_vi *self = instance;

    if (p2p_is_auto(self->scale))
        self->scale = 2 * fmax(p2p_vec_norminf(p2p_view_of(m->x)), m->step * p2p_vec_norminf(p2p_view_of(m->g)));
    if (self->last.data != NULL)
        p2p_vec_copy(self->last, p2p_view_of(m->g));
}

/* ---- the tables */

static const p2p_stage game_stages[] = { { p2pi_at_x, game_send, NULL, game_receive } };

#define STEP(limit) P2PI_OPTION_STEP("step size, below " limit)
#define GAINS P2PI_OPTIONS_GAINS(cold_vi)
#define RANGE P2PI_OPTION_SLOWING("slowing", "0"), P2PI_OPTIONS_RANGE(cold_vi, "auto")
static const p2p_option cold_vi_options[] = { STEP("1/(2L)"), P2PI_DECAY, GAINS, P2PI_OPTION_RESTART(cold_vi),
                                              P2PI_END };
static const p2p_option dyna_cold_vi_options[] = { STEP("1/(2L)"), GAINS, RANGE, P2PI_END };

#define ROW(id, name, help, source, traits_, compressor_, stages_)                                                   \
    P2PI_METHOD(id, cold_vi, restart.x, name, help, source, id##_options,                                            \
                .traits = P2P_METHOD_EXACT | P2P_METHOD_PROX | (traits_), .start = id##_start,                       \
                .initial_point = initial_point, .initial = initial, .compressor = compressor_, P2PI_STAGES(stages_))
ROW(cold_vi, "cold-vi", "cold for games, with the optimistic operator", "arXiv:2105.06697; arXiv:1808.04162",
    P2P_METHOD_GAMES | P2P_METHOD_SEARCH, NULL, game_stages);
ROW(dyna_cold_vi, "dyna-cold-vi", "dyna-cold for games: one bit per entry in a shrinking range",
    "arXiv:2105.06697; arXiv:1808.04162", P2P_METHOD_GAMES | P2P_METHOD_SEARCH | P2P_METHOD_RANGE, "binary",
    game_stages);
