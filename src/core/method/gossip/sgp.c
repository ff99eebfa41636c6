/*
 * Stochastic gradient push, for directed graphs. Each node splits a vector v and a weight w among its out-neighbours.
 * Dividing v by w removes the bias that unequal fractions introduce.
 *
 *     v_i <- sum_j p_ij (v_j - step_k g_j(x_j));   w_i <- sum_j p_ij w_j;   x_i = v_i / w_i;   v^0 = x^0, w^0 = 1
 *
 * p_ij is the fraction that j sends to i. Only the columns of p sum to 1, so the sum of all w stays n. With a
 * constant step size, x ends in a neighbourhood of the optimum, as in dgd.
 *
 * Source: Assran, Loizou, Ballas, Rabbat, ICML 2019, arXiv:1811.10792; push-sum: Kempe, Dobra, Gehrke, FOCS 2003.
 */
#include "core/method/automatic.h"

typedef struct {
    p2p_method_options common;
    p2p_collective *mix_v, *mix_w;
    p2p_vec v;
    double w;
} sgp;

static p2p_status
sgp_send(void *instance, p2p_method_context *m)
{
    sgp *self = instance;

    p2p_vec_axpy(self->v, -m->step, p2p_view_of(m->g));
    P2P_TRY(p2p_collective_send(m, self->mix_v, p2p_view_of(self->v)));
    return p2p_collective_send(m, self->mix_w, (p2p_view){ &self->w, 1, P2P_F64 });
}

static p2p_status
sgp_receive(void *instance, p2p_method_context *m)
{
    sgp *self = instance;

    P2P_TRY(p2p_collective_receive(m, self->mix_v, self->v));
    P2P_TRY(p2p_collective_receive(m, self->mix_w, (p2p_vec){ &self->w, 1, P2P_F64 }));
    p2p_vec_combine(m->x, 1 / self->w, p2p_view_of(self->v), 0, p2p_view_of(self->v));
    return P2P_OK;
}

static p2p_status
sgp_start(void *instance, p2p_method_context *m)
{
    sgp *self = instance;

    P2P_TRY(p2p_method_auto_step(m, 1, 2));
    P2P_TRY(p2pi_open_plain(m, &self->mix_v, P2P_ROUTE_GOSSIP, 0));
    P2P_TRY(p2pi_open_plain(m, &self->mix_w, P2P_ROUTE_GOSSIP, P2P_COLLECTIVE_NUMBER));
    P2P_TRY(p2pi_copy_of_x(m, "v", P2P_STATE_LOCAL, &self->v));
    self->w = 1;
    return p2p_state_scalar(m, "w", P2P_STATE_LOCAL, &self->w);
}

static const p2p_stage stages[] = { { p2pi_at_x, sgp_send, NULL, sgp_receive } };
static const p2p_option options[] = { P2PI_OPTION_STEP("initial step size"), P2PI_OPTIONS_SCHEDULE, P2PI_END };
P2PI_METHOD(sgp, sgp, mix_v, "sgp", "stochastic gradient push: directed graphs; approximate with a constant step",
            "arXiv:1811.10792", options, .traits = P2P_METHOD_PUSH, .start = sgp_start, .compressor = "identity",
            P2PI_STAGES(stages));
