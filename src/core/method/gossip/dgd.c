/*
 * Decentralised gradient descent (DGD, D-PSGD), the baseline:
 *
 *     order=cta:  x_i <- sum_j w_ij x_j - step_k g_i(x_i), then local - 1 further local steps
 *     order=atc:  local steps x_i <- x_i - step_k g_i(x_i), then x_i <- sum_j w_ij x_j
 *
 * Every gradient step ends with the proximal operator of a common regulariser or a set. An aggregator can replace the
 * sum. With a constant step size, the distance to the optimum stays of order step times heterogeneity / spectral gap.
 *
 * Let h be a curvature and l an eigenvalue of W. cta multiplies the error by l - step h, so it is stable only if
 * step < (1 + lambda_n)/L = (2 - beta)/L. atc multiplies it by l (1 - step h), so it is stable if step < 2/L. With
 * cta, the gradient is computed while the iterates travel. It mixes the results of the previous round, so delay=1
 * selects it, as for other methods. A robust aggregator can discard the local iterate. On a bipartite graph it
 * then acts like l = -1, so cta is unstable with every step size.
 *
 * one-peer is atc on a topology in which a node receives from one other node in each round. It therefore sends one
 * vector in each round, for any number of nodes.
 *
 * Sources: Nedic, Ozdaglar, IEEE TAC 2009; Lian et al., NeurIPS 2017, arXiv:1705.09056; proximal steps: Zeng, Yin,
 * IEEE TSP 66(11), 2018, arXiv:1608.05766; one-peer: Assran et al., ICML 2019, arXiv:1811.10792; Ying et al., NeurIPS
 * 2021, arXiv:2110.13363.
 */
#include "core/method/automatic.h"

typedef struct {
    p2p_method_options common;
    int64_t order, local, delay;
    p2p_collective *mix;
} dgd;

enum { CTA, ATC, AUTO };

/* ---- a round */

static bool
is_cta(const dgd *self)
{
    return self->delay == P2P_AUTO_INT ? self->order == CTA : self->delay == 1;
}

/* Each pass has one gradient step. cta sends x in the first pass, atc in the last one. */
static bool
mixes(const dgd *self, const p2p_method_context *m)
{
    return m->pass == (is_cta(self) ? 0 : (size_t)self->local - 1);
}

/*
 * Selects the minibatch, and returns true if the gradient is needed before sending. That holds except in the first
 * pass of cta, where it overlaps with communication.
 */
static bool
is_ahead(const dgd *self, p2p_method_context *m)
{
    m->draw = m->round * (uint32_t)self->local + (uint32_t)m->pass;
    return !is_cta(self) || m->pass > 0;
}

static p2p_view
dgd_send_point(void *self, p2p_method_context *m)
{
    return is_ahead(self, m) ? p2p_view_of(m->x) : P2P_NO_VECTOR;
}

static p2p_view
dgd_receive_point(void *self, p2p_method_context *m)
{
    return is_ahead(self, m) ? P2P_NO_VECTOR : p2p_view_of(m->x);
}

static p2p_status
dgd_send(void *instance, p2p_method_context *m)
{
    dgd *self = instance;

    if (is_ahead(self, m))
        P2P_TRY(p2pi_prox_step(m, m->step, m->g, m->x));
    if (!mixes(self, m))
        return P2P_OK;
    return p2p_collective_send(m, self->mix, p2p_view_of(m->x));
}

static p2p_status
dgd_receive(void *instance, p2p_method_context *m)
{
    dgd *self = instance;

    if (!mixes(self, m))
        return P2P_OK;
    if (!is_cta(self))
        return p2p_collective_receive(m, self->mix, m->x);
    /* x = sum_j w_ij x_j - step g */
    P2P_TRY(p2p_collective_receive_into(m, self->mix, -m->step, p2p_view_of(m->g), 1, m->x));
    return p2p_method_prox(m, m->step, m->x);
}

/* ---- automatic parameters */

/* Prefer cta, unless a robust aggregator on an incomplete graph may make it oscillate (see above). */
static void
choose_order(dgd *self, p2p_method_context *m)
{
    const p2p_run_info *s = m->setting;
    const bool may_oscillate = p2pi_may_oscillate(s);

    if (self->order == AUTO)
        self->order = may_oscillate ? ATC : CTA;
    if (may_oscillate && is_cta(self))
        p2p_method_warn(m, "method \"%s\" can diverge if aggregator \"%s\" discards the local iterate; use order=atc",
                        s->method, s->aggregator);
}

/* ---- start */

/*
 * The automatic step size is half the stability limit, limit / L. P2P_COLLECTIVE_AGGREGATED in `flags` enables the
 * aggregator.
 */
static p2p_status
start(dgd *self, p2p_method_context *m, unsigned flags)
{
    double limit;

    choose_order(self, m);
    limit = is_cta(self) ? 2 - m->setting->beta : 2;
    P2P_TRY(p2pi_mixing_step(m, limit / 2, limit, (double)self->local));
    m->separable = self->local == 1 ? P2P_SEPARABLE_BY_ENTRIES : P2P_INSEPARABLE;
    p2p_method_set_passes(m, (size_t)self->local);
    return p2pi_open_plain(m, &self->mix, P2P_ROUTE_GOSSIP, flags);
}

static p2p_status
dgd_start(void *self, p2p_method_context *m)
{
    return start(self, m, P2P_COLLECTIVE_AGGREGATED);
}

static p2p_status
one_peer_start(void *self, p2p_method_context *m)
{
    return start(self, m, 0);
}

/* ---- options and vtables */

static const p2p_stage stages[] = { { dgd_send_point, dgd_send, dgd_receive_point, dgd_receive } };

#define OPTIONS(order_default)                                                                                       \
    P2PI_OPTION_STEP("initial step size"), P2PI_OPTIONS_SCHEDULE,                                                    \
        P2PI_CHOICE("order", order_default, "cta|atc|auto",                                                          \
                    "order of mixing: before (cta) or after (atc) the gradient step", dgd, order),                   \
        P2PI_INT("local", "1", "1", "1e6", "number of local steps per round", dgd, local),                           \
        P2PI_INT("delay", "auto", "0", "1", "replaces order: 1 is cta, 0 is atc", dgd, delay), P2PI_END
#define ROW(id, name, help, source, options, ...)                                                                    \
    P2PI_METHOD(id, dgd, mix, name, help, source, options, __VA_ARGS__, .compressor = "identity", P2PI_STAGES(stages))

static const p2p_option dgd_options[] = { OPTIONS("auto") }, one_peer_options[] = { OPTIONS("atc") };
ROW(dgd, "dgd", "DGD / D-PSGD: the baseline; approximate with a constant step size; supports robust aggregators",
    "arXiv:1705.09056", dgd_options, .traits = P2P_METHOD_PROX | P2P_METHOD_ROBUST, .start = dgd_start);
ROW(one_peer, "one-peer", "D-PSGD that sends one vector to one node per round", "arXiv:2110.13363", one_peer_options,
    .traits = P2P_METHOD_PROX, .graph = P2P_GRAPH_PAIRS, .start = one_peer_start);
