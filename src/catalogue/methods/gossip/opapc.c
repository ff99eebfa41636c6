/*
 * OPAPC: a primal-dual method with Nesterov acceleration and Chebyshev mixing. A round has one gradient and T hops.
 *
 *     x_g = tau x + (1 - tau) x_f
 *     u   = (x - eta (g_i(x_g) - mu x_g + y)) / (1 + eta mu)
 *     v   = u after T hops (chebyshev.h)
 *     y  <- y + theta (u - v);  x' = u with the new y;  x_f <- x_g + 2 tau / (2 - tau) (x' - x);  x <- x'
 *
 * The paper's theorem gives all parameters, with 1 / step for L. y is stored per edge, so its sum over the swarm
 * stays zero if edges fail.
 *
 * Source: Kovalev, Salim, Richtarik, NeurIPS 2020, arXiv:2006.11773.
 */
#include "core/method/gossip/chebyshev.h"

typedef struct {
    p2p_method_options common;
    double mu;
    int64_t hops;
    p2pi_chebyshev mixing;
    p2p_duals *y;
    p2p_vec x_f, v;
    double tau, eta, theta; /* valid within a round */
} opapc;

/* ---- a round */

/* v holds x_g until the first hop. */
static p2p_view
opapc_point(void *instance, p2p_method_context *m)
{
    opapc *self = instance;
    const double c = p2pi_chebyshev_rate(&self->mixing, self->hops);

    if (m->pass > 0)
        return P2P_NO_VECTOR;
    self->tau = fmin(1, sqrt(m->step * self->mu) * (1 + c) / (2 * (1 - c)));
    self->eta = m->step / (4 * self->tau);
    self->theta = (1 + c * c) / (self->eta * (1 + c) * (1 + c));
    p2p_vec_combine(self->v, self->tau, p2p_view_of(m->x), 1 - self->tau, p2p_view_of(self->x_f));
    return p2p_view_of(self->v);
}

/* During the hops, x holds u, and x_f lacks the term of x'. */
static p2p_status
opapc_send(void *instance, p2p_method_context *m)
{
    opapc *self = instance;
    const double shrink = 1 / (1 + self->eta * self->mu);

    if (m->pass == 0) {
        p2p_vec_combine3(m->g, 1, p2p_view_of(m->g), -self->mu, p2p_view_of(self->v), 1, p2p_duals_sum(m, self->y));
        p2p_vec_combine(self->x_f, 1, p2p_view_of(self->v), -2 * self->tau / (2 - self->tau), p2p_view_of(m->x));
        p2p_vec_axpby(m->x, -shrink * self->eta, p2p_view_of(m->g), shrink);
        p2p_vec_copy(self->v, p2p_view_of(m->x));
    }
    return p2p_collective_send(m, self->mixing.mix, p2p_view_of(self->v));
}

/*
 * Each hop adds its part of theta (u - v) to y. After the last, substituting the new y gives x' = (1 - pull) u + pull
 * v.
 */
static p2p_status
opapc_receive(void *instance, p2p_method_context *m)
{
    opapc *self = instance;
    const double pull = self->eta * self->theta / (1 + self->eta * self->mu);

    P2P_TRY(p2pi_chebyshev_receive(&self->mixing, m, m->pass, self->v));
    p2p_duals_blend(m, self->y, 1, self->mixing.d, self->theta);
    if (m->pass + 1 == (size_t)self->hops) {
        p2p_vec_axpby(m->x, pull, p2p_view_of(self->v), 1 - pull);
        p2p_vec_axpy(self->x_f, 2 * self->tau / (2 - self->tau), p2p_view_of(m->x));
    }
    return P2P_OK;
}

/* ---- start */

static p2p_status
opapc_start(void *instance, p2p_method_context *m)
{
    opapc *self = instance;

    P2P_TRY(p2p_duals_new(m, "y", &self->y));
    P2P_TRY(p2pi_accelerated_start(&self->mixing, m, &self->mu, &self->hops));
    P2P_TRY(p2p_method_auto_step(m, 1, 4));
    P2P_TRY(p2pi_copy_of_x(m, "x-f", P2P_STATE_LOCAL, &self->x_f));
    p2p_method_set_passes(m, (size_t)self->hops);
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->v);
}

/* ---- the tables */

static const p2p_stage stages[] = { { opapc_point, opapc_send, NULL, opapc_receive } };

static const p2p_option options[] = { P2PI_OPTIONS_ACCELERATED(opapc), P2PI_END };

P2PI_METHOD(opapc, opapc, mixing, "opapc",
            "OPAPC: exact and accelerated, uncompressed; for ill-conditioned, strongly convex problems",
            "arXiv:2006.11773", options, .traits = P2P_METHOD_EXACT, .start = opapc_start, .compressor = "identity",
            P2PI_STAGES(stages));
