/*
 * ec-sgd-diana: error feedback combined with DIANA reference vectors h_i, which cancel the differences between the
 * nodes' gradients.
 *
 *     worker   v_i = e_i + g_i(x) - h_i + H;  sends m_i = C(v_i) and s_i = Q(g_i(x) - h_i)
 *              e_i <- v_i - m_i;  h_i <- h_i + lam s_i
 *     root     x <- x - step mean m_i;  sends x and H = mean h_i
 *
 * Source: Gorbunov, Kovalev, Makarenko, Richtarik, NeurIPS 2020, arXiv:2010.12292.
 */
#include "core/method/parallel/compose.h"

typedef struct {
    p2pi_compose base;
    p2p_text shift_spec;
    p2p_collective *shift, *mean;
    p2p_vec e, H;
} corrected;

/* ---- a round */

static p2p_status
up_send(void *instance, p2p_method_context *m)
{
    const corrected *self = instance;
    const p2p_view e = p2p_view_of(self->e), g = p2p_view_of(m->g);

    p2p_vec_sub(m->g, g, p2p_collective_memory(m, self->shift));
    p2p_vec_combine3(self->e, 1, e, 1, g, 1, p2p_view_of(self->H));
    P2P_TRY(p2p_collective_send(m, self->base.up, e));
    P2P_TRY(p2p_collective_own_message(m, self->base.up, self->base.out));
    p2p_vec_sub(self->e, e, p2p_view_of(self->base.out));
    return p2p_collective_send_innovation(m, self->shift, g);
}

static p2p_status
down_send(void *instance, p2p_method_context *m)
{
    corrected *self = instance;

    P2P_TRY(p2p_collective_receive(m, self->shift, self->H));
    P2P_TRY(p2pi_send_model(self, m));
    return p2p_collective_send(m, self->mean, p2p_view_of(self->H));
}

static p2p_status
down_receive(void *instance, p2p_method_context *m)
{
    corrected *self = instance;

    P2P_TRY(p2pi_receive_model(self, m));
    return p2p_collective_receive(m, self->mean, self->H);
}

/* ---- start */

static p2p_status
up_start(void *instance, p2p_method_context *m)
{
    corrected *self = instance;
    double omega;

    P2P_TRY(p2p_collective_open(m, &self->base.up, P2PI_GATHER(NULL)));
    P2P_TRY(p2pi_need_unbiased(m, "shift", &self->shift_spec, &omega));
    P2P_TRY(p2p_state_vector(m, "e", P2P_STATE_LOCAL, 0, &self->e));
    P2P_TRY(p2p_state_vector(m, "H", P2P_STATE_REPLICATED, 0, &self->H));
    p2pi_if_auto(&self->base.lam, 1 / (1 + omega));
    return p2p_collective_open(m, &self->shift,
                               P2PI_GATHER(self->shift_spec.s, P2PI_REFERENCES(self->base.lam), .name = "h"));
}

static p2p_status
down_start(void *instance, p2p_method_context *m)
{
    corrected *self = instance;

    P2P_TRY(p2pi_down_model.start(self, m));
    return p2pi_open_plain(m, &self->mean, P2P_ROUTE_BROADCAST, 0);
}

/* ---- the tables */

static const p2pi_compose_link uplink = { .start = up_start, .send = up_send, .receive = p2pi_receive_up };
static const p2pi_compose_link downlink = { .start = down_start, .send = down_send, .receive = down_receive };

static const p2p_option options[] = {
    P2PI_STEP, P2PI_LAM("lam|alpha", "(0"),
    P2PI_TEXT("shift", "qinf:bits=4", "unbiased compressor for the reference vectors", corrected, shift_spec),
    P2PI_END
};

P2PI_ROW(ec_sgd_diana, corrected, "ec-sgd-diana", "error feedback with reference vectors; exact", "arXiv:2010.12292",
         options, P2P_METHOD_EXACT, "topk:k=1%", .up = &uplink, .down = &downlink, P2PI_NEEDS_CONTRACTIVE,
         .delta_over = 10);
