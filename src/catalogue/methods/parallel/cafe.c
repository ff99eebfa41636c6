/*
 * CAFe: compression with stateless workers, which send the difference from a prediction c that all nodes know.
 *
 *     send m_i = C(g_i(x) - c);   G = c + mean m_i;   x <- x - step G
 *
 *     cafe      c is G of the previous round, 0 at first. The root sends G, and all nodes update x.
 *     cafe-s    c is the gradient of the root, which it sends first. Its own m_i is then 0. The root updates x and
 *               sends it.
 *
 * Sources: Ortega, Huang, Li, Jafarkhani, arXiv:2412.04538 (cafe), arXiv:2512.22623 (cafe-s).
 */
#include "core/method/parallel/compose.h"

typedef struct {
    p2pi_compose base;
    p2p_vec c;
    p2p_collective *prediction;
} cafe;

static p2p_status
predicted_send(void *instance, p2p_method_context *m)
{
    cafe *self = instance;

    p2p_vec_sub(m->g, p2p_view_of(m->g), p2p_view_of(self->c));
    return p2pi_send_up(self, m);
}

static p2p_status
predicted_receive(void *instance, p2p_method_context *m)
{
    cafe *self = instance;

    P2P_TRY(p2pi_receive_up(self, m));
    if (m->root)
        p2p_vec_axpy(self->base.out, 1, p2p_view_of(self->c));
    return P2P_OK;
}

static p2p_status
predicted_start(void *instance, p2p_method_context *m)
{
    cafe *self = instance;

    P2P_TRY(p2p_collective_open(m, &self->base.up, P2PI_GATHER(NULL)));
    return p2p_state_vector(m, "c", P2P_STATE_REPLICATED, 0, &self->c);
}

#define PREDICTED .start = predicted_start, .send = predicted_send, .receive = predicted_receive

/* ---- cafe */

static p2p_status
keep_direction(void *instance, p2p_method_context *m)
{
    const cafe *self = instance;

    (void)m;
    p2p_vec_copy(self->c, p2p_view_of(self->base.out));
    return P2P_OK;
}

/* Returns the step size times L. `lost` bounds |C(v) - v| / |v|. */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    const double lost = sqrt(1 - p2pi_delta(c));

    (void)instance;
    (void)at;
    return 1 / (1 + lost / (1 - lost));
}

static const p2pi_compose_link by_direction = { PREDICTED, .finish = keep_direction };
static const p2p_option cafe_options[] = { P2PI_STEP, P2PI_END };

P2PI_ROW(cafe, cafe, "cafe", "CAFe: all workers compress their difference from the previous mean; inexact",
         "arXiv:2412.04538", cafe_options, 0, "topk:k=1%", .up = &by_direction, .down = &p2pi_down_direction,
         P2PI_NEEDS_CONTRACTIVE, .choose = choose);

/* ---- cafe-s has an additional stage, in which the root sends c */

static p2p_view
guide_point(void *instance, p2p_method_context *m)
{
    (void)instance;
    return m->root ? p2p_view_of(m->x) : P2P_NO_VECTOR;
}

static p2p_status
guide_send(void *instance, p2p_method_context *m)
{
    const cafe *self = instance;

    return p2p_collective_send(m, self->prediction, p2p_view_of(m->g));
}

static p2p_status
guide_receive(void *instance, p2p_method_context *m)
{
    const cafe *self = instance;

    return p2p_collective_receive(m, self->prediction, self->c);
}

static p2p_view
worker_point(void *instance, p2p_method_context *m)
{
    cafe *self = instance;

    self->base.absent = m->root;
    return self->base.absent ? P2P_NO_VECTOR : p2p_view_of(m->x);
}

static p2p_status
guided_start(void *instance, p2p_method_context *m)
{
    static const p2pi_compose_link up = { PREDICTED };
    static const p2pi_row row = {
        .options = cafe_options, .up = &up, .down = &p2pi_down_model, P2PI_NEEDS_CONTRACTIVE
    };
    cafe *self = instance;

    P2P_TRY(p2pi_compose_start(&self->base, m, &row));
    P2P_TRY(p2pi_open_plain(m, &self->prediction, P2P_ROUTE_BROADCAST, 0));
    if (m->setting->roots != 1)
        return p2p_fail(P2P_ENOTSUP, "method \"%s\" requires a single server to act as the guide: use topology star",
                        m->setting->method);
    return P2P_OK;
}

static const p2p_stage guided_stages[] = { { guide_point, guide_send, NULL, guide_receive },
                                           { worker_point, predicted_send, NULL, predicted_receive },
                                           { NULL, p2pi_send_model, NULL, p2pi_receive_model } };

P2PI_METHOD(cafe_s, cafe, c, "cafe-s", "cafe with the server's gradient as the reference vector; inexact",
            "arXiv:2512.22623", cafe_options, .start = guided_start, P2PI_STAGES(guided_stages),
            .compressor = "topk:k=1%");
