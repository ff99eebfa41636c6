/*
 * NEOLITHIC: Nesterov steps with R passes of compression each way. A pass compresses the remaining error.
 *
 *     passes(v):  q = 0; R times: q <- q + C(v - q)
 *     up          u_i = g_i(y) + e_i;  q_i = passes(u_i);  e_i <- u_i - q_i
 *     down        u = mean q_i + e;    q = passes(u);      e <- u - q
 *     all         x' = y - step q;     y = x' + momentum (x' - x)
 *
 * With an unbiased compressor there is no error feedback. Each pass is divided by 1 + omega and the sum by
 * 1 - (omega/(1 + omega))^R, which makes it unbiased. The R passes are R messages of a stage.
 *
 * Sources: Huang, Chen, Yin, Yuan, NeurIPS 2022, arXiv:2206.03665; He, Huang, Chen, Yin, Yuan, arXiv:2305.07612.
 */
#include "core/method/parallel/compose.h"

#include <math.h>

enum { PASSES_MAX = 6 };

/* The uplink or the downlink. */
typedef struct {
    bool biased;
    double pass_factor, sum_factor; /* both are 1 for a biased compressor */
    p2p_collective *pass[PASSES_MAX];
    p2p_vec e;
} pass_chain;

typedef struct {
    p2pi_compose base;
    int64_t passes;
    double momentum;
    pass_chain up, down;
    p2p_vec q, sum; /* y is base.w */
} neolithic;

/* ---- a round */

/* Send v + e and update e. v is overwritten. */
static p2p_status
send_passes(neolithic *self, p2p_method_context *m, const pass_chain *d, p2p_vec v)
{
    p2p_vec_axpy(v, 1, p2p_view_of(d->e));
    if (d->biased)
        p2p_vec_copy(d->e, p2p_view_of(v));
    p2p_vec_zero(self->sum);
    for (int64_t r = 0; r < self->passes; r++) {
        P2P_TRY(p2p_collective_send(m, d->pass[r], p2p_view_of(v)));
        P2P_TRY(p2p_collective_own_message(m, d->pass[r], self->q));
        p2p_vec_axpy(v, -d->pass_factor, p2p_view_of(self->q));
        p2p_vec_axpy(self->sum, 1, p2p_view_of(self->q));
    }
    if (d->biased)
        p2p_vec_axpy(d->e, -1, p2p_view_of(self->sum));
    return P2P_OK;
}

/* out = factor times the sum of the passes. */
static p2p_status
receive_passes(neolithic *self, p2p_method_context *m, const pass_chain *d, double factor)
{
    p2p_vec_zero(self->base.out);
    for (int64_t r = 0; r < self->passes; r++) {
        P2P_TRY(p2p_collective_receive(m, d->pass[r], self->q));
        p2p_vec_axpy(self->base.out, factor, p2p_view_of(self->q));
    }
    return P2P_OK;
}

static p2p_status
send_up(void *instance, p2p_method_context *m)
{
    neolithic *self = instance;

    return send_passes(self, m, &self->up, m->g);
}

static p2p_status
receive_up(void *instance, p2p_method_context *m)
{
    neolithic *self = instance;

    return m->root ? receive_passes(self, m, &self->up, self->up.sum_factor) : P2P_OK;
}

static p2p_status
send_down(void *instance, p2p_method_context *m)
{
    neolithic *self = instance;

    if (m->root)
        return send_passes(self, m, &self->down, self->base.out);
    for (int64_t r = 0; r < self->passes; r++)
        P2P_TRY(p2p_collective_send(m, self->down.pass[r], P2P_NO_VECTOR));
    return P2P_OK;
}

/* Completes the downlink and takes the Nesterov step: x' = y - step q, y = x' + momentum (x' - x). */
static p2p_status
receive_down(void *instance, p2p_method_context *m)
{
    neolithic *self = instance;
    const p2p_vec y = self->base.w, next = self->q;

    P2P_TRY(receive_passes(self, m, &self->down, 1));
    p2p_vec_combine(next, 1, p2p_view_of(y), -m->step * self->down.sum_factor, p2p_view_of(self->base.out));
    p2p_vec_combine(y, 1 + self->momentum, p2p_view_of(next), -self->momentum, p2p_view_of(m->x));
    p2p_vec_copy(m->x, p2p_view_of(next));
    return P2P_OK;
}

/* ---- automatic parameters */

/* Set Nesterov's momentum for a strongly convex f, and return the step size times L. */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    neolithic *self = instance;
    const double s = sqrt(p2pi_step_ahead(&self->base, at, 0.25) * at->convexity);

    (void)c;
    p2pi_if_auto(&self->momentum, at->convexity > 0 && at->smoothness > 0 ? (1 - s) / (1 + s) : 0);
    return 0.25;
}

/* ---- start */

static p2p_status
open_passes(pass_chain *d, p2p_method_context *m, p2p_collective_config config, int64_t passes)
{
    const p2p_compressor_constants *c;
    double omega;

    P2P_TRY(p2p_method_compressor_constants(m, config.compressor, 0, &c, NULL));
    d->biased = !(c->traits & P2P_COMPRESSOR_UNBIASED);
    omega = d->biased ? 0 : p2pi_omega(c);
    d->pass_factor = 1 / (1 + omega);
    d->sum_factor = omega > 0 ? d->pass_factor / (1 - pow(omega / (1 + omega), (double)passes)) : 1;
    for (config.stream = 1; config.stream <= passes; config.stream++)
        P2P_TRY(p2p_collective_open(m, &d->pass[config.stream - 1], &config));
    return P2P_OK;
}

static p2p_status
open_links(void *instance, p2p_method_context *m)
{
    neolithic *self = instance;
    const p2p_collective_config up = { .route = P2P_ROUTE_GATHER };
    const p2p_collective_config down = { .route = P2P_ROUTE_BROADCAST, .compressor = p2pi_down_spec(&self->base, m) };

    P2P_TRY(open_passes(&self->up, m, up, self->passes));
    P2P_TRY(open_passes(&self->down, m, down, self->passes));
    P2P_TRY(p2p_state_vector(m, "e", P2P_STATE_LOCAL, 0, &self->up.e));
    P2P_TRY(p2p_state_vector(m, "e-down", P2P_STATE_REPLICATED, 0, &self->down.e));
    P2P_TRY(p2pi_copy_of_x(m, "y", P2P_STATE_REPLICATED, &self->base.w));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->q));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->sum);
}

/* ---- the tables */

static const p2pi_compose_link uplink = { .start = open_links, .send = send_up, .receive = receive_up };
static const p2pi_compose_link downlink = { .send = send_down, .receive = receive_down };

static const p2p_option neolithic_options[] = {
    P2PI_STEP, P2PI_INT("passes|R", "4", "1", "6", "number of compressions in each direction", neolithic, passes),
    P2PI_REAL("momentum", "auto", "0", "1)", "Nesterov momentum", neolithic, momentum), P2PI_DOWN_SAME, P2PI_END
};

P2PI_ROW(neolithic, neolithic, "neolithic",
         "NEOLITHIC: Nesterov's method with repeated compression in both directions", "arXiv:2206.03665",
         neolithic_options, 0, NULL, .up = &uplink, .down = &downlink,
         P2PI_NEEDS(P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_CONTRACTIVE, "unbiased or contractive"),
         .choose = choose);
