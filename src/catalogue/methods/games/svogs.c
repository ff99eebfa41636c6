/*
 * SVOGS: stochastic variance-reduced optimistic gradient sliding, for variational inequalities with similar
 * operators. Node 0 solves an inner problem with its local operator F_0. A few random nodes correct it in each round,
 * relative to a snapshot w:
 *
 *     q_j = F_j(x) - F_j(w') + alpha (F_j(x) - F_j(x'))            from the nodes of the round
 *     base = F(w') + mean q_j - F_0(x) - alpha (F_0(x) - F_0(x'))
 *     x <- a zero of F_0(u) + base + (u - c) / step,  c = (1 - p) x + p w
 *     with probability p, at all nodes together:  w = x
 *
 * x' and w' belong to the previous round. A new w' equals x', so F_j(w') needs no further evaluation. The corrections
 * vanish at the solution.
 *
 * Source: Zhang et al., "Near-optimal distributed minimax optimization under the second-order similarity", NeurIPS
 * 2024.
 */
#include "catalogue/methods/games/inner_vi.h"

#include <math.h>

typedef struct {
    p2pi_inner_vi inner;
    double alpha;
    int64_t part;
    p2p_collective *snapshot, *message, *point; /* F_j(w'), q_j, and x from node 0 */
    p2p_vec own, all;                           /* F_j(w'), F(w') */
    p2p_vec last, q;                            /* F_j(x'), q_j */
} svogs;

/* Returns true if w' is new in this round: p2p_method_bernoulli has set w = x two rounds ago. */
static bool
is_new(const svogs *self, const p2p_method_context *m)
{
    return m->round == 0 ||
           (m->round > 1 && p2pi_first_uniform(m, 0, m->round - 2, P2P_STREAM_METHOD) < self->inner.p);
}

static p2p_status
send_snapshot(void *instance, p2p_method_context *m)
{
    svogs *self = instance;

    if (m->round == 0) {
        p2p_vec_copy(self->inner.w, p2p_view_of(m->x));
        p2p_vec_copy(self->last, p2p_view_of(m->g));
    }
    if (is_new(self, m))
        p2p_vec_copy(self->own, p2p_view_of(self->last));
    p2p_vec_combine3(self->q, 1 + self->alpha, p2p_view_of(m->g), -self->alpha, p2p_view_of(self->last), -1,
                     p2p_view_of(self->own));
    p2p_vec_copy(self->last, p2p_view_of(m->g));
    return is_new(self, m) ? p2p_collective_send(m, self->snapshot, p2p_view_of(self->own)) : P2P_OK;
}

static p2p_status
receive_snapshot(void *instance, p2p_method_context *m)
{
    svogs *self = instance;

    return m->root && is_new(self, m) ? p2p_collective_receive(m, self->snapshot, self->all) : P2P_OK;
}

static p2p_status
send_correction(void *instance, p2p_method_context *m)
{
    svogs *self = instance;

    return p2p_collective_send(m, self->message,
                               p2p_method_sample_participants(m, (size_t)self->part, m->round) ? p2p_view_of(self->q)
                                                                                               : P2P_NO_VECTOR);
}

/* base = mean q_j - q_0 + F(w') - F_0(w'). If no message has arrived, q_0 replaces the mean. */
static p2p_status
receive_corrections(void *instance, p2p_method_context *m)
{
    svogs *self = instance;
    const p2p_vec base = self->inner.base;
    double count;

    if (!p2pi_inner_solves(&self->inner, m))
        return P2P_OK;
    count = (double)p2pi_received_sum(m, self->message, base);
    p2p_vec_combine3(base, count > 0 ? 1 / count : 0, p2p_view_of(base), count > 0 ? -1 : 0, p2p_view_of(self->q), 1,
                     p2p_view_of(self->all));
    p2p_vec_axpy(base, -1, p2p_view_of(self->own));
    return P2P_OK;
}

static p2p_status
send_solution(void *instance, p2p_method_context *m)
{
    svogs *self = instance;

    if (p2pi_inner_solves(&self->inner, m))
        p2p_vec_copy(m->x, p2p_view_of(self->inner.u));
    return p2pi_inner_send(&self->inner, m, self->point, m->x);
}

static p2p_status
receive_solution(void *instance, p2p_method_context *m)
{
    svogs *self = instance;
    p2p_status st = p2pi_inner_receive(&self->inner, m, self->point, m->x);

    if (p2p_method_bernoulli(m, 0, 0, self->inner.p))
        p2p_vec_copy(self->inner.w, p2p_view_of(m->x));
    return st;
}

static const p2p_stage stages[] = { { p2pi_at_x, send_snapshot, NULL, receive_snapshot },
                                    { NULL, send_correction, NULL, receive_corrections },
                                    { NULL, send_solution, NULL, receive_solution } };

/* part and p follow the paper. Its step size of at most 1/(32 delta) is much smaller than experiments need. */
static p2p_status
choose(svogs *self, const p2p_run_info *at)
{
    double ratio = sqrt((double)at->nodes);

    if (at->convexity > 0 && self->inner.delta > 0)
        ratio = fmin(ratio, fmax(1, self->inner.delta / at->convexity));
    if (self->part == P2P_AUTO_INT)
        self->part = (int64_t)ceil(ratio);
    if (self->part > (int64_t)at->nodes)
        return p2p_fail(P2P_EINVAL, "method \"%s\": part=%lld: expected at most the number of nodes, %zu", at->method,
                        (long long)self->part, at->nodes);
    p2pi_if_auto(&self->inner.p, 1 / (ratio + 8));
    return P2P_OK;
}

static p2p_status
svogs_start(void *instance, p2p_method_context *m)
{
    svogs *self = instance;

    P2P_TRY(p2pi_open_plain(m, &self->snapshot, P2P_ROUTE_GATHER, 0));
    P2P_TRY(p2pi_open_plain(m, &self->message, P2P_ROUTE_GATHER, 0));
    P2P_TRY(p2pi_open_plain(m, &self->point, P2P_ROUTE_GOSSIP, P2P_COLLECTIVE_OPTIONAL));
    P2P_TRY(p2pi_inner_start(&self->inner, m, stages, 2, 1));
    P2P_TRY(p2p_state_vector(m, "own", P2P_STATE_LOCAL, 0, &self->own));
    P2P_TRY(p2p_state_vector(m, "all", P2P_STATE_REPLICATED, 0, &self->all));
    P2P_TRY(p2p_state_vector(m, "last", P2P_STATE_LOCAL, 0, &self->last));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->q));
    return choose(self, m->setting);
}

static const p2p_option options[] = {
    P2PI_OPTIONS_OUTER, P2PI_INT("part", "auto", "1", "1e9", "number of active nodes per round", svogs, part),
    P2PI_REAL("alpha", "1", "0", "1", "weight of the optimistic correction", svogs, alpha), P2PI_OPTIONS_INNER,
    P2PI_END
};
P2PI_METHOD(
    svogs, svogs, snapshot, "svogs",
    "variational inequalities with similar operators: inner steps on the server, corrections from a few nodes; exact",
    "Zhang et al., NeurIPS 2024", options, .traits = P2P_METHOD_EXACT | P2P_METHOD_VI | P2P_METHOD_PROX,
    .start = svogs_start, .compressor = "identity", P2PI_STAGES(p2pi_inner_stages));
