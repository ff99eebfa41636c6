/*
 * MSDA: Nesterov's method on the dual problem, with Chebyshev mixing.
 *
 *     x  = argmin f_i(x) - z'x             the gradient of the conjugate of f_i
 *     y' = z - eta (x - v)                 v is x after the hops
 *     z <- y' + momentum (y' - y);  y <- y'
 *
 * The paper assumes an oracle for x. Here, `local` accelerated gradient steps compute it from the previous x. y and z
 * are stored per edge, so their sums over the swarm stay zero if edges fail.
 *
 * Source: Scaman, Bach, Bubeck, Lee, Massoulie, ICML 2017, arXiv:1702.08704, Algorithm 2.
 */
#include "core/method/gossip/chebyshev.h"

typedef struct {
    p2p_method_options common;
    double mu;
    int64_t hops, local;
    p2pi_chebyshev mixing;
    p2p_duals *y, *z;
    p2p_vec v; /* the point of the next gradient, and then the vector of the hops */
} msda;

/* ---- a round */

/* Returns 1 / sqrt(L / mu), taking L = 1 / step. */
static double
local_rate(const msda *self, const p2p_method_context *m)
{
    return fmin(1, sqrt(m->step * self->mu));
}

static p2p_view
msda_point(void *instance, p2p_method_context *m)
{
    msda *self = instance;

    if (m->pass == 0 || m->pass == (size_t)self->local)
        p2p_vec_copy(self->v, p2p_view_of(m->x));
    return m->pass < (size_t)self->local ? p2p_view_of(self->v) : P2P_NO_VECTOR;
}

/*
 * The first `local` passes take Nesterov steps on f_i(x) - z'x, with the extrapolated point v. Later passes send v.
 */
static p2p_status
msda_send(void *instance, p2p_method_context *m)
{
    msda *self = instance;
    const double q = local_rate(self, m), momentum = (1 - q) / (1 + q);
    const p2p_vec next = m->g;

    if (m->pass >= (size_t)self->local)
        return p2p_collective_send(m, self->mixing.mix, p2p_view_of(self->v));
    p2p_vec_combine3(next, 1, p2p_view_of(self->v), -m->step, p2p_view_of(m->g), m->step, p2p_duals_sum(m, self->z));
    p2p_vec_combine(self->v, 1 + momentum, p2p_view_of(next), -momentum, p2p_view_of(m->x));
    p2p_vec_copy(m->x, p2p_view_of(next));
    return P2P_OK;
}

/* z <- y' + momentum (y' - y) and y <- y', where z holds y' on entry. mixing.d is scratch for the old y. */
static void
extrapolate(msda *self, p2p_method_context *m, double c)
{
    const double q = local_rate(self, m) * (1 - c) / (1 + c), momentum = (1 - q) / (1 + q);

    p2p_duals_blend(m, self->mixing.d, 0, self->y, 1);
    p2p_duals_blend(m, self->y, 0, self->z, 1);
    p2p_duals_blend(m, self->z, 1 + momentum, self->mixing.d, -momentum);
}

/*
 * Each hop applies its part of the dual step -eta (x - v), with eta = mu (1 + c^2) / (1 + c)^2 for the Chebyshev rate
 * c. The first `local` passes exchange nothing.
 */
static p2p_status
msda_receive(void *instance, p2p_method_context *m)
{
    msda *self = instance;
    const int64_t hop = (int64_t)m->pass - self->local;
    double c;

    if (hop < 0)
        return P2P_OK;
    P2P_TRY(p2pi_chebyshev_receive(&self->mixing, m, (size_t)hop, self->v));
    c = p2pi_chebyshev_rate(&self->mixing, self->hops);
    p2p_duals_blend(m, self->z, 1, self->mixing.d, -self->mu * (1 + c * c) / ((1 + c) * (1 + c)));
    if (hop + 1 == self->hops)
        extrapolate(self, m, c);
    return P2P_OK;
}

/* ---- start */

/* The dual momentum amplifies the error of x by sqrt(kappa), so the local steps must reduce it by more than that. */
static p2p_status
msda_start(void *instance, p2p_method_context *m)
{
    msda *self = instance;

    P2P_TRY(p2pi_need_all_samples(m));
    P2P_TRY(p2pi_accelerated_start(&self->mixing, m, &self->mu, &self->hops));
    P2P_TRY(p2p_method_auto_step(m, 1, 4.0 / 3));
    P2P_TRY(p2p_duals_new(m, "y", &self->y));
    P2P_TRY(p2p_duals_new(m, "z", &self->z));
    if (self->local == P2P_AUTO_INT)
        self->local = (int64_t)fmin(1e6, ceil((3 - log(local_rate(self, m))) / local_rate(self, m)));
    p2p_method_set_passes(m, (size_t)(self->local + self->hops));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->v);
}

/* ---- the tables */

static const p2p_stage stages[] = { { msda_point, msda_send, NULL, msda_receive } };

static const p2p_option options[] = {
    P2PI_OPTIONS_ACCELERATED(msda),
    P2PI_INT("local", "auto", "1", "1000000", "number of gradient steps on the local problem per round", msda, local),
    P2PI_END,
};

P2PI_METHOD(msda, msda, mixing, "msda",
            "MSDA: exact and accelerated on the dual, uncompressed; few messages, but many local gradients",
            "arXiv:1702.08704", options, .traits = P2P_METHOD_EXACT, .start = msda_start, .compressor = "identity",
            P2PI_STAGES(stages));
