/*
 * EF21-SGDM: ef21 for a moving average v_i of the gradients. It needs no large minibatches.
 *
 *     v_i <- (1 - eta) v_i + eta g_i(x);  q_i = C(v_i - h_i) -> root;  h_i <- h_i + q_i;  x <- x - step mean h_i
 *
 * Round 0 sets h_i = v_i = g_i(x), without compression.
 *
 * Source: Fatkhullin, Tyurin, Richtarik, "Momentum provably improves error feedback!", NeurIPS 2023,
 * arXiv:2305.15155.
 */
#include "core/method/parallel/compose.h"

typedef struct {
    p2pi_compose base;
    double eta;
    p2p_vec v;
} ef21_sgdm;

static p2p_status
average_compute(void *instance, p2p_method_context *m)
{
    const ef21_sgdm *self = instance;

    if (m->round > 0)
        p2p_vec_axpby(m->g, 1 - self->eta, p2p_view_of(self->v), self->eta);
    p2p_vec_copy(self->v, p2p_view_of(m->g));
    return P2P_OK;
}

/* Returns the step size times L. The average lags by about 1 / eta rounds, and the reference by 1 / delta. */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    (void)at;
    return fmin(((ef21_sgdm *)instance)->eta, p2pi_delta(c) / 4);
}

static p2p_status
average_start(void *instance, p2p_method_context *m)
{
    ef21_sgdm *self = instance;

    self->base.lam = self->base.nu = 1;
    self->base.dense = 1;
    return p2p_state_vector(m, "momentum", P2P_STATE_LOCAL, 0, &self->v);
}

static const p2pi_source average = { .start = average_start, .compute = average_compute, .separable = true };

static const p2p_option options[] = {
    P2PI_STEP,
    P2PI_FRACTION("eta", "0.1", "weight of the new gradient in the average", ef21_sgdm, eta),
    P2PI_END,
};

P2PI_ROW(ef21_sgdm, ef21_sgdm, "ef21-sgdm",
         "ef21 for a moving average of the gradients: for small minibatches; exact", "arXiv:2305.15155", options,
         P2P_METHOD_EXACT, "topk:k=1%", .source = &average, .up = &p2pi_up_reference, .down = &p2pi_down_model,
         P2PI_NEEDS_CONTRACTIVE, .choose = choose);
