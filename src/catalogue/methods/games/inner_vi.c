/*
 * The inner problem of methods that exploit similar operators (inner_vi.h). One node, normally node 0, solves
 *
 *     F_0(u) + base + (u - c) / step = 0,   c = (1 - p) x + p w
 *
 * for its own operator F_0 and a snapshot w of x. It takes `local` extragradient steps of size eta with the
 * projection P. Each takes two passes of the round ("halves"): one to the extrapolated point h, and one to the next
 * u.
 */
#include "catalogue/methods/games/inner_vi.h"

#include <math.h>

/* ---- the passes of a round */

static p2p_view
half_point(void *instance, p2p_method_context *m)
{
    p2pi_inner_vi *self = instance;
    const size_t i = m->pass - self->before;

    if (i == 0)
        return p2p_view_of(m->x);
    return p2p_view_of(i % 2 == 0 ? self->u : self->h);
}

/* z = P(u - eta (F_0(at) + base + (at - c) / step)) */
static p2p_status
half_step(void *instance, p2p_method_context *m)
{
    p2pi_inner_vi *self = instance;
    const p2p_view at = half_point(self, m);
    const p2p_vec z = at.data == self->h.data ? self->u : self->h;

    if (m->pass == self->before) {
        p2p_vec_combine(self->c, 1 - self->p, p2p_view_of(m->x), self->p, p2p_view_of(self->w));
        p2p_vec_copy(self->u, p2p_view_of(m->x));
    }
    if (self->follows)
        self->eta = 1 / (m->setting->smoothness + 1 / m->step) / 2;
    p2p_vec_axpy(m->g, 1, p2p_view_of(self->base));
    p2p_vec_combine3(m->g, 1, p2p_view_of(m->g), 1 / m->step, at, -1 / m->step, p2p_view_of(self->c));
    p2p_vec_combine(z, 1, p2p_view_of(self->u), -self->eta, p2p_view_of(m->g));
    return p2p_method_prox(m, self->eta, z);
}

/* Returns the callbacks of this pass. The inner steps follow the method's first `before` stages. */
static const p2p_stage *
stage(const p2pi_inner_vi *self, const p2p_method_context *m)
{
    static const p2p_stage inner = { .send_point = half_point,
                                     .send = half_step,
                                     .receive_point = NULL,
                                     .receive = NULL },
                           idle = { .send_point = NULL, .send = NULL, .receive_point = NULL, .receive = NULL };
    const size_t halves = 2 * (size_t)self->local;

    if (m->pass < self->before)
        return &self->stages[m->pass];
    if (m->pass >= self->before + halves)
        return &self->stages[m->pass - halves];
    return p2pi_inner_solves(self, m) ? &inner : &idle;
}

static p2p_view
pass_point(void *instance, p2p_method_context *m)
{
    p2pi_inner_vi *self = instance;

    if (m->pass == 0)
        self->solver = self->lowest;
    return stage(self, m)->send_point != NULL ? stage(self, m)->send_point(self, m) : P2P_NO_VECTOR;
}

static p2p_status
pass_send(void *self, p2p_method_context *m)
{
    return stage(self, m)->send != NULL ? stage(self, m)->send(self, m) : P2P_OK;
}

static p2p_status
pass_receive(void *self, p2p_method_context *m)
{
    return stage(self, m)->receive != NULL ? stage(self, m)->receive(self, m) : P2P_OK;
}

/* ---- messages */

p2p_status
p2pi_inner_send(const p2pi_inner_vi *self, p2p_method_context *m, p2p_collective *c, p2p_vec x)
{
    return p2p_collective_send(m, c, p2pi_inner_solves(self, m) ? p2p_view_of(x) : P2P_NO_VECTOR);
}

/*
 * Copies the solver's vector to z, or sets `unsolved` if none arrived. The lowest rank heard solves the next round.
 */
p2p_status
p2pi_inner_receive(p2pi_inner_vi *self, p2p_method_context *m, p2p_collective *c, p2p_vec z)
{
    p2p_heard h;

    if (!p2p_collective_message(m, c, 0, &h) || (h.node != 0 && !m->root))
        return p2p_fail(P2P_ETIMEDOUT, "the root, node 0, has failed: a star topology cannot continue without it");
    self->lowest = h.node;
    self->unsolved = true;
    for (size_t i = 0; self->unsolved && p2p_collective_message(m, c, i, &h); i++)
        self->unsolved = h.v.data == NULL;
    if (!self->unsolved && h.node != m->setting->rank)
        p2p_vec_copy(z, h.v);
    return P2P_OK;
}

/* ---- automatic parameters */

/* The difference between the operators limits the outer step size. */
static p2p_status
choose_step(p2pi_inner_vi *self, p2p_method_context *m)
{
    p2pi_if_auto(&self->delta, m->setting->smoothness);
    if (p2p_is_auto(m->step) && !(self->delta > 0))
        return p2p_fail(P2P_EINVAL,
                        "method \"%s\": step=auto requires delta or the Lipschitz constant of the operators",
                        m->setting->method);
    return p2p_method_auto_step(m, 1 / (2 * self->delta), 0);
}

/*
 * The inner operator has the Lipschitz constant L + 1/step, whose inverse limits eta. The automatic number of steps
 * is proportional to its condition number 1 + L step.
 */
static p2p_status
choose_inner_steps(p2pi_inner_vi *self, p2p_method_context *m)
{
    const double steps_min = 5, steps_max = 1e6;
    const double L = m->setting->smoothness, limit = 1 / (L + 1 / m->step);

    if ((p2p_is_auto(self->eta) || self->local == P2P_AUTO_INT) && !(L > 0))
        return p2p_fail(P2P_EINVAL,
                        "method \"%s\": eta=auto and local=auto need the Lipschitz constant of the operators",
                        m->setting->method);
    if ((self->follows = p2p_is_auto(self->eta)))
        self->eta = limit / 2;
    else if (L > 0 && self->eta >= limit)
        p2p_method_warn(m, "method \"%s\": eta=%g is not below 1/(L + 1/step) = %g: expect divergence",
                        m->setting->method, self->eta, limit);
    /* Without strong monotonicity, the errors of the inner solutions accumulate. */
    if (self->local == P2P_AUTO_INT)
        self->local =
            (int64_t)fmin(steps_max, fmax(steps_min, ceil((m->setting->convexity > 0 ? 4 : 16) * (1 + L * m->step))));
    return P2P_OK;
}

/* ---- start */

p2p_status
p2pi_inner_start(p2pi_inner_vi *self, p2p_method_context *m, const p2p_stage *stages, size_t before, size_t after)
{
    p2p_vec *const scratch[] = { &self->base, &self->u, &self->c, &self->h };

    P2P_TRY(choose_step(self, m));
    P2P_TRY(choose_inner_steps(self, m));
    self->stages = stages;
    self->before = before;
    p2p_method_set_passes(m, before + 2 * (size_t)self->local + after);
    for (size_t i = 0; i < sizeof scratch / sizeof scratch[0]; i++)
        P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, scratch[i]));
    return p2p_state_vector(m, "w", P2P_STATE_REPLICATED, 0, &self->w);
}

/* ---- the tables */

const p2p_stage p2pi_inner_stages[] = { { pass_point, pass_send, NULL, pass_receive } };
