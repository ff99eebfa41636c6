/*
 * EXTRA, with mixing matrices W and (I + W)/2:
 *
 *     x^{k+1} = W x^k - step grad f(x^k) - p^k,   p^{k+1} = p^k + 1/2 (I - W) x^k,   p^0 = 0
 *
 * This is the recursion of the paper, x^{k+2} = x^{k+1} + W x^{k+1} - (x^k + W x^k)/2 - step (g^{k+1} - g^k), summed
 * over k. p is stored per edge, so its sum over the swarm stays zero if edges fail. If the step size changes, p is
 * scaled by the same factor. With a common regulariser, x^{k+1} is the proximal point of the right side (PG-EXTRA).
 *
 * Source: Shi, Ling, Wu, Yin, SIAM J. Optim. 2015, arXiv:1404.6264, and IEEE TSP 2015, arXiv:1506.00665 (PG-EXTRA).
 */
#include "core/method/gossip/gossiping.h"

typedef struct {
    p2p_method_options common;
    p2p_collective *mix;
    p2p_duals *p;
} extra;

static p2p_status
extra_send(void *instance, p2p_method_context *m)
{
    extra *self = instance;

    if (m->step != m->step_before)
        p2p_duals_blend(m, self->p, m->step / m->step_before, NULL, 0);
    p2p_duals_guess(m, self->p, -m->step, p2p_view_of(m->g));
    p2p_vec_combine3(m->g, 1, p2p_view_of(m->x), -m->step, p2p_view_of(m->g), -1, p2p_duals_sum(m, self->p));
    return p2p_collective_send(m, self->mix, p2p_view_of(m->x));
}

static p2p_status
extra_receive(void *instance, p2p_method_context *m)
{
    extra *self = instance;

    P2P_TRY(p2p_collective_laplacian(m, self->mix, 0.5, self->p, m->x));
    p2p_vec_sub(m->x, p2p_view_of(m->g), p2p_view_of(m->x));
    return p2p_method_prox(m, m->step, m->x);
}

static p2p_status
extra_start(void *instance, p2p_method_context *m)
{
    extra *self = instance;

    P2P_TRY(p2p_method_auto_step(m, 0.5, 2 - m->setting->beta)); /* the limit is lambda_min(I + W) */
    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    P2P_TRY(p2pi_open_plain(m, &self->mix, P2P_ROUTE_GOSSIP, P2P_COLLECTIVE_AGGREGATED));
    return p2p_duals_new(m, "p", &self->p);
}

static const p2p_stage stages[] = { { p2pi_at_x, extra_send, NULL, extra_receive } };
static const p2p_option options[] = { P2PI_OPTION_STEP("step size, below lambda_min(I + W)/L"), P2PI_OPTIONS_SCHEDULE,
                                      P2PI_END };
P2PI_METHOD(extra, extra, mix, "extra",
            "EXTRA: exact, linearly convergent, uncompressed; the graph limits the step size", "arXiv:1404.6264",
            options, .traits = P2P_METHOD_EXACT | P2P_METHOD_PROX, .start = extra_start, .compressor = "identity",
            P2PI_STAGES(stages));
