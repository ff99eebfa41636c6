/*
 * LIEC-SGD: each worker immediately applies the compression error of its message to its local model x_i.
 *
 *     m_i = C(g_i(x_i)), sent;  r_i = g_i - m_i;  u = mean m_i + e;  v = C(u), down;  e <- u - v
 *     x_i <- x_i - step (v + r_i)
 *
 * In the last of every `period` rounds the workers send g_i and x_i without compression. The root sends
 * v = mean g_i + e and mean x_i. Then e <- 0 and x_i <- mean x_i - step v. In every round, mean x_i - step e moves
 * along the exact mean gradient.
 *
 * Source: Cheng et al., "Communication-efficient distributed learning with local immediate error compensation", 2024,
 * arXiv:2402.11857.
 */
#include "core/method/parallel/compose.h"

typedef struct {
    p2pi_compose base;
    int64_t period;
    p2p_collective *models, *mean;
    p2p_vec r; /* r_i, or the mean of the models in a round without compression */
    p2p_vec e;
} liec;

/* ---- a round */

static bool
averages(const liec *self, const p2p_method_context *m)
{
    return (m->round + 1) % (uint32_t)self->period == 0;
}

static p2p_status
send_up(void *instance, p2p_method_context *m)
{
    liec *self = instance;

    p2p_collective_use_compressor(m, self->base.up, (size_t)averages(self, m));
    P2P_TRY(p2p_collective_send(m, self->base.up, p2p_view_of(m->g)));
    if (!averages(self, m))
        return P2P_OK;
    return p2p_collective_send(m, self->models, p2p_view_of(m->x));
}

static p2p_status
receive_up(void *instance, p2p_method_context *m)
{
    liec *self = instance;

    if (averages(self, m)) {
        P2P_TRY(p2p_collective_receive(m, self->models, self->r));
    } else {
        P2P_TRY(p2p_collective_own_message(m, self->base.up, self->r));
        p2p_vec_sub(self->r, p2p_view_of(m->g), p2p_view_of(self->r));
    }
    return p2p_collective_receive(m, self->base.up, self->base.out);
}

static p2p_status
send_down(void *instance, p2p_method_context *m)
{
    liec *self = instance;

    if (m->root)
        p2p_vec_axpy(self->base.out, 1, p2p_view_of(self->e));
    p2p_collective_use_compressor(m, self->base.down, (size_t)averages(self, m));
    P2P_TRY(p2p_collective_send(m, self->base.down, p2p_view_of(self->base.out)));
    if (!averages(self, m))
        return P2P_OK;
    return p2p_collective_send(m, self->mean, p2p_view_of(self->r));
}

static p2p_status
receive_down(void *instance, p2p_method_context *m)
{
    liec *self = instance;
    const p2p_vec v = m->g;

    P2P_TRY(p2p_collective_receive(m, self->base.down, v));
    if (averages(self, m))
        P2P_TRY(p2p_collective_receive(m, self->mean, m->x));
    if (m->root)
        p2p_vec_sub(self->e, p2p_view_of(self->base.out), p2p_view_of(v));
    if (!averages(self, m))
        p2p_vec_axpy(v, 1, p2p_view_of(self->r));
    p2p_vec_axpy(m->x, -m->step, p2p_view_of(v));
    return P2P_OK;
}

/* ---- start */

static p2p_status
open_links(void *instance, p2p_method_context *m)
{
    liec *self = instance;
    static const char *const exact[] = { "identity", NULL };
    const unsigned flags = self->base.layers ? P2P_COLLECTIVE_BY_LAYERS : 0;
    const p2p_collective_config up = { .route = P2P_ROUTE_GATHER, .others = exact, .flags = flags };
    const p2p_collective_config down = {
        .route = P2P_ROUTE_BROADCAST, .compressor = p2pi_down_spec(&self->base, m), .others = exact, .flags = flags
    };

    P2P_TRY(p2p_collective_open(m, &self->base.up, &up));
    P2P_TRY(p2pi_open_plain(m, &self->models, P2P_ROUTE_GATHER, 0));
    P2P_TRY(p2p_collective_open(m, &self->base.down, &down));
    P2P_TRY(p2pi_open_plain(m, &self->mean, P2P_ROUTE_BROADCAST, 0));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->r));
    return p2p_state_vector(m, "e", P2P_STATE_REPLICATED, 0, &self->e);
}

/* ---- the tables */

static const p2pi_compose_link uplink = { .start = open_links, .send = send_up, .receive = receive_up };
static const p2pi_compose_link downlink = { .send = send_down, .receive = receive_down };

static const p2p_option liec_options[] = {
    P2PI_STEP,
    P2PI_INT("period", "32", "1", "1000000", "number of rounds between averages of the models", liec, period),
    P2PI_BOOL("layers", "no", "compress each layer separately", p2pi_compose, layers),
    P2PI_OPTIONS_SCHEDULE,
    P2PI_DOWN_SAME,
    P2PI_END,
};

P2PI_ROW(liec_sgd, liec, "liec-sgd", "LIEC-SGD: workers apply their compression errors locally; inexact",
         "arXiv:2402.11857", liec_options, 0, "topk:k=1%", .up = &uplink, .down = &downlink,
         P2PI_NEEDS(P2P_COMPRESSOR_CONTRACTIVE, "contractive"), .delta_over = 4);
