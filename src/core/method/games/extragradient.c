/*
 * The classical centralised methods for variational inequalities. All nodes hold the same x, P is the projection onto
 * the feasible set, and F is the mean of the nodes' operators F_i. R is the configured aggregator, which may tolerate
 * Byzantine nodes. Each evaluation of F or R is one all-reduce.
 *
 *     extragradient   h = P(x - step F(x));   x <- P(x - step F(h))
 *     popov           h = P(x - step g);      g <- F(h);  x <- P(x - step g)          initially g = F(x_0)
 *     frb             x <- P(x - step (2 F(x) - g));  g <- F(x)                       initially g = F(x_0)
 *     seg-ra          h = P(x - step R(F_i(x)));   x <- P(x - step2 R(F_i(h)))
 *     sgda-ra         v_i <- momentum v_i + (1 - momentum) F_i(x);   x <- P(x - step R(v_i))
 *
 * Initially v_i = F_i(x_0). m-sgda-ra is sgda-ra with positive momentum. A restart reinitialises g.
 *
 * Sources: Korpelevich, Ekonomika i Matematicheskie Metody 12, 1976; Popov, Mathematical Notes 28, 1980; Malitsky,
 * Tam, SIAM J. Optim. 2020, arXiv:1808.04162; with R: Tupitsa et al., NeurIPS 2023, arXiv:2311.04611.
 */
#include "core/method/automatic.h"
#include "core/method/restart.h"

typedef struct {
    p2p_method_options common;
    double step2, momentum;
    p2pi_restart restart;
    p2p_collective *all;
    bool has_step2; /* step2 was given explicitly; otherwise it follows the step size */
    p2p_vec h, g, v;
} basic;

/* ---- a round */

static p2p_status
send_operator(void *instance, p2p_method_context *m)
{
    return p2p_collective_send(m, ((basic *)instance)->all, p2p_view_of(m->g));
}

static p2p_status
end_round(basic *self, p2p_method_context *m, p2p_vec g)
{
    P2P_TRY(p2pi_prox_step(m, self->has_step2 ? self->step2 : m->step, g, m->x));
    p2pi_restart_end_round(&self->restart, m);
    return P2P_OK;
}

/* The last stage, which updates x. Only popov keeps the operator value for the next round. */
static p2p_status
whole_step(void *instance, p2p_method_context *m)
{
    basic *self = instance;
    const p2p_vec g = self->g.data != NULL ? self->g : m->g;

    P2P_TRY(p2p_collective_receive(m, self->all, g));
    return end_round(self, m, g);
}

/* ---- extragradient, seg-ra */

static p2p_view
extra_at_x(void *self, p2p_method_context *m)
{
    m->draw = 2 * m->round;
    return p2pi_at_x(self, m);
}

static p2p_status
extra_half_step(void *instance, p2p_method_context *m)
{
    basic *self = instance;

    P2P_TRY(p2p_collective_receive(m, self->all, m->g));
    return p2pi_prox_step(m, m->step, m->g, self->h);
}

static p2p_view
at_h(void *instance, p2p_method_context *m)
{
    const basic *self = instance;

    m->draw = self->g.data != NULL ? m->round + 1 : 2 * m->round + 1; /* popov draws one minibatch per round */
    return p2p_view_of(self->h);
}

/* ---- popov, frb */

/* Returns true in the first round and after a restart, when there is no previous operator value g. */
static bool
is_fresh(const basic *self, const p2p_method_context *m)
{
    return p2pi_restart_is_fresh(&self->restart, m);
}

static p2p_view
popov_at_x(void *self, p2p_method_context *m)
{
    m->draw = 0;
    return is_fresh(self, m) ? p2p_view_of(m->x) : P2P_NO_VECTOR;
}

static p2p_status
popov_send(void *self, p2p_method_context *m)
{
    return is_fresh(self, m) ? send_operator(self, m) : P2P_OK;
}

static p2p_status
popov_half_step(void *instance, p2p_method_context *m)
{
    basic *self = instance;

    if (is_fresh(self, m))
        P2P_TRY(p2p_collective_receive(m, self->all, self->g));
    return p2pi_prox_step(m, m->step, self->g, self->h);
}

static p2p_status
frb_step(void *instance, p2p_method_context *m)
{
    basic *self = instance;

    P2P_TRY(p2p_collective_receive(m, self->all, m->g));
    p2p_vec_combine(self->h, 2, p2p_view_of(m->g), -1, p2p_view_of(is_fresh(self, m) ? m->g : self->g));
    p2p_vec_copy(self->g, p2p_view_of(m->g));
    return end_round(self, m, self->h);
}

/* ---- sgda-ra, m-sgda-ra */

static p2p_status
sgda_send(void *instance, p2p_method_context *m)
{
    basic *self = instance;

    if (self->v.data == NULL)
        return send_operator(self, m);
    if (m->round == 0)
        p2p_vec_copy(self->v, p2p_view_of(m->g));
    p2p_vec_axpby(self->v, 1 - self->momentum, p2p_view_of(m->g), self->momentum);
    return p2p_collective_send(m, self->all, p2p_view_of(self->v));
}

/* ---- start */

/*
 * The automatic step size is factor / L, and one of limit / L or more causes a warning. P2P_COLLECTIVE_AGGREGATED in
 * `flags` selects R instead of the mean. Restarts periodically move x to the average of the iterates (restart.h).
 */
static p2p_status
start(basic *self, p2p_method_context *m, double factor, double limit, unsigned flags)
{
    P2P_TRY(p2p_method_auto_step(m, factor, limit));
    P2P_TRY(p2pi_open_plain(m, &self->all, P2P_ROUTE_ALL_REDUCE, flags));
    P2P_TRY(p2pi_restart_start(&self->restart, m, NULL));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->h);
}

static p2p_status
extra_start(void *self, p2p_method_context *m)
{
    const double step_factor = 0.7;
    return start(self, m, step_factor, 1, 0);
}

static p2p_status
seg_start(void *instance, p2p_method_context *m)
{
    const double step_factor = 0.3;
    basic *self = instance;
    p2p_status st = start(self, m, step_factor, 1, P2P_COLLECTIVE_AGGREGATED);

    self->has_step2 = !p2p_is_auto(self->step2);
    if (!self->has_step2)
        self->step2 = m->step;
    else if (self->step2 > m->step && self->step2 * m->setting->smoothness >= 1)
        p2p_method_warn(m, "method \"%s\": step2=%g is not below 1/L = %g: expect divergence", m->setting->method,
                        self->step2, 1 / m->setting->smoothness);
    return st;
}

/*
 * Start popov or frb, which reuse the previous operator value g. It is identical at all nodes (P2P_STATE_REPLICATED).
 */
static p2p_status
past_start(void *instance, p2p_method_context *m)
{
    basic *self = instance;

    P2P_TRY(start(self, m, 0.4, 0.5, 0));
    return p2p_state_vector(m, "g", P2P_STATE_REPLICATED, 0, &self->g);
}

/*
 * On a VI, descent-ascent spirals outwards unless step < 2 mu (1 - momentum) / (L^2 (1 + momentum)). `stable` is
 * three quarters of that bound, in units of 1 / L. With mu = 0, an automatic step size is refused unless the problem
 * has constraints or a regulariser.
 */
static p2p_status
start_descent_ascent(basic *self, p2p_method_context *m)
{
    const double L = m->setting->smoothness, mu = m->setting->convexity;
    const unsigned flags = p2p_problem_flags(m->problem);
    const bool vi = (flags & P2P_PROBLEM_VI) && L > 0;
    const double stable = vi && mu > 0 ? 1.5 * mu / L * (1 - self->momentum) / (1 + self->momentum) : INFINITY;

    if (vi && mu == 0 && !(flags & P2P_PROBLEM_PROX) && p2p_is_auto(m->step))
        return p2p_fail(P2P_ENOTSUP,
                        "method \"%s\": no step size is safe for a variational inequality that is not strongly "
                        "monotone; set step explicitly",
                        m->setting->method);
    return start(self, m, fmin(0.1, stable), 1, P2P_COLLECTIVE_AGGREGATED);
}

static p2p_status
sgda_start(void *instance, p2p_method_context *m)
{
    basic *self = instance;

    P2P_TRY(start_descent_ascent(self, m));
    if (self->momentum > 0)
        return p2p_state_vector(m, "v", P2P_STATE_LOCAL, 0, &self->v);
    return P2P_OK;
}

/* ---- options and vtables */

static const p2p_stage extra_stages[] = { { extra_at_x, send_operator, NULL, extra_half_step },
                                          { at_h, send_operator, NULL, whole_step } };
static const p2p_stage popov_stages[] = { { popov_at_x, popov_send, NULL, popov_half_step },
                                          { at_h, send_operator, NULL, whole_step } };
static const p2p_stage frb_stages[] = { { p2pi_at_x, send_operator, NULL, frb_step } };
static const p2p_stage sgda_stages[] = { { p2pi_at_x, sgda_send, NULL, whole_step } };

#define OPTIONS(limit) P2PI_OPTION_STEP("step size, below " limit), P2PI_OPTION_RESTART(basic), P2PI_END
#define SGDA_OPTIONS(value)                                                                                          \
    P2PI_STEP, P2PI_REAL("momentum", value, "0", "1)", "weight of the previous operator values", basic, momentum),   \
        P2PI_END
static const p2p_option extra_options[] = { OPTIONS("1/L") }, past_options[] = { OPTIONS("1/(2L)") };
static const p2p_option sgda_options[] = { SGDA_OPTIONS("0") }, m_sgda_options[] = { SGDA_OPTIONS("0.9") };
static const p2p_option seg_options[] = {
    P2PI_STEP, P2PI_POSITIVE("step2", "auto", "step size of the update; auto: step", basic, step2), P2PI_END
};

#define ROW(id, name, help, source, options, traits_, start_, stages_)                                               \
    P2PI_METHOD(id, basic, restart.x, name, help, source, options,                                                   \
                .traits = P2P_METHOD_VI | P2P_METHOD_PROX | (traits_), .start = start_, .compressor = "identity",    \
                P2PI_STAGES(stages_))
ROW(extragradient, "extragradient", "extragradient method for variational inequalities, with a parameter server",
    "Korpelevich, Ekonomika i Mat. Metody 1976", extra_options, P2P_METHOD_EXACT | P2P_METHOD_SEARCH, extra_start,
    extra_stages);
ROW(popov, "popov", "extragradient method with one operator evaluation per round, with a parameter server",
    "Popov, Math. Notes 1980", past_options, P2P_METHOD_EXACT | P2P_METHOD_SEARCH, past_start, popov_stages);
ROW(frb, "frb", "forward-reflected-backward method for variational inequalities, with a parameter server",
    "arXiv:1808.04162", past_options, P2P_METHOD_EXACT | P2P_METHOD_SEARCH, past_start, frb_stages);
ROW(sgda_ra, "sgda-ra", "gradient descent-ascent with a robust aggregator on the server", "arXiv:2311.04611",
    sgda_options, P2P_METHOD_ROBUST, sgda_start, sgda_stages);
ROW(m_sgda_ra, "m-sgda-ra", "sgda-ra with local momentum, for minibatches", "arXiv:2311.04611", m_sgda_options,
    P2P_METHOD_ROBUST, sgda_start, sgda_stages);
ROW(seg_ra, "seg-ra", "extragradient method with a robust aggregator on the server", "arXiv:2311.04611", seg_options,
    P2P_METHOD_ROBUST, seg_start, extra_stages);
