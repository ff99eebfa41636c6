/*
 * Optimistic MASHA: one operator evaluation and one compressed message per round, with variance reduction around a
 * snapshot w. F_i is the operator of node i, F is their mean, and P is the projection. x' and w' belong to the
 * previous round.
 *
 *     q_i = C(F_i(x) - F_i(w') + alpha (F_i(x) - F_i(x'))) -> root
 *     x <- P(x + p (w - x) - step (F(w') + mean q_i))
 *     with probability p, at all nodes together:  w = the x before this update
 *
 * A new w is x' in the next round, and w' only in the round after it. F(w) can therefore be sent uncompressed along
 * with the next message, and needs no further evaluation. Round 0 has x' = w' = w = x.
 *
 * Source: Beznosikov, Gasnikov, "Compression and data similarity: combination of two techniques for
 * communication-efficient solving of distributed variational inequalities", arXiv:2206.09446. The equations are a
 * reconstruction, because only the beginning of the paper was available.
 */
#include "core/method/automatic.h"

#include <math.h>

typedef struct {
    p2p_method_options common;
    double p, alpha;
    p2p_collective *message, *snapshot;
    p2p_vec w, own, all; /* w, F_i(w'), F(w') */
    p2p_vec last, q;     /* F_i(x'), q_i */
} optimistic_masha;

/* ---- a round */

static bool
moves_snapshot(const optimistic_masha *self, const p2p_method_context *m, uint32_t round)
{
    return p2pi_first_uniform(m, 0, round, P2P_STREAM_METHOD) < self->p;
}

static bool
has_new_snapshot(const optimistic_masha *self, const p2p_method_context *m)
{
    return m->round == 0 || moves_snapshot(self, m, m->round - 1);
}

static p2p_status
send_correction(void *instance, p2p_method_context *m)
{
    optimistic_masha *self = instance;
    const p2p_view g = p2p_view_of(m->g), last = p2p_view_of(self->last);

    if (m->round == 0) {
        p2p_vec_copy(self->w, p2p_view_of(m->x));
        p2p_vec_copy(self->own, g);
        p2p_vec_copy(self->last, g);
    }
    p2p_vec_combine3(self->q, 1 + self->alpha, g, -self->alpha, last, -1, p2p_view_of(self->own));
    P2P_TRY(p2p_collective_send(m, self->message, p2p_view_of(self->q)));
    if (has_new_snapshot(self, m)) {
        p2p_vec_copy(self->own, last);
        P2P_TRY(p2p_collective_send(m, self->snapshot, p2p_view_of(self->own)));
    }
    p2p_vec_copy(self->last, g);
    return P2P_OK;
}

/* q = F(w') + mean q_i. Only round 0 uses a new snapshot at once. */
static p2p_status
receive_estimate(optimistic_masha *self, p2p_method_context *m)
{
    P2P_TRY(p2p_collective_receive(m, self->message, self->q));
    p2p_vec_axpy(self->q, 1, p2p_view_of(self->all));
    if (has_new_snapshot(self, m))
        P2P_TRY(p2p_collective_receive(m, self->snapshot, self->all));
    if (m->round == 0)
        p2p_vec_copy(self->q, p2p_view_of(self->all));
    return P2P_OK;
}

/* x <- P((1 - p) x + p w - step q), where q is the estimate of the mean operator. */
static p2p_status
update(void *instance, p2p_method_context *m)
{
    optimistic_masha *self = instance;
    const p2p_vec next = m->g;

    P2P_TRY(receive_estimate(self, m));
    p2p_vec_combine3(next, 1 - self->p, p2p_view_of(m->x), self->p, p2p_view_of(self->w), -m->step,
                     p2p_view_of(self->q));
    if (moves_snapshot(self, m, m->round))
        p2p_vec_copy(self->w, p2p_view_of(m->x));
    p2p_vec_copy(m->x, p2p_view_of(next));
    return p2p_method_prox(m, m->step, m->x);
}

/* ---- start */

/* The variance grows with the age 1/p of the snapshot. The factors were chosen empirically. */
static p2p_status
choose(const optimistic_masha *self, p2p_method_context *m)
{
    const p2p_compressor_constants *c;

    P2P_TRY(p2pi_need_traits(m, P2P_COMPRESSOR_UNBIASED, "unbiased", &c));
    return p2p_method_auto_step(m, fmin(0.4 * (1 - self->p), sqrt(self->p / (1 + p2pi_omega(c)))), 1);
}

static p2p_status
optimistic_masha_start(void *instance, p2p_method_context *m)
{
    optimistic_masha *self = instance;

    P2P_TRY(choose(self, m));
    P2P_TRY(p2p_state_vector(m, "w", P2P_STATE_REPLICATED, 0, &self->w));
    P2P_TRY(p2p_state_vector(m, "own", P2P_STATE_LOCAL, 0, &self->own));
    P2P_TRY(p2p_state_vector(m, "all", P2P_STATE_REPLICATED, 0, &self->all));
    P2P_TRY(p2p_state_vector(m, "last", P2P_STATE_LOCAL, 0, &self->last));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->q));
    P2P_TRY(p2p_collective_open(m, &self->message, &(p2p_collective_config){ .route = P2P_ROUTE_ALL_REDUCE }));
    return p2pi_open_plain(m, &self->snapshot, P2P_ROUTE_ALL_REDUCE, 0);
}

/* ---- the tables */

static const p2p_stage stages[] = { { p2pi_at_x, send_correction, NULL, update } };
static const p2p_option options[] = {
    P2PI_STEP, P2PI_REAL("p", "0.0625", "(0", "1)", "probability of a new snapshot", optimistic_masha, p),
    P2PI_REAL("alpha", "1", "0", "1", "weight of the optimistic correction", optimistic_masha, alpha), P2PI_END
};

P2PI_METHOD(
    optimistic_masha, optimistic_masha, message, "optimistic-masha",
    "Optimistic MASHA: compressed parameter-server method for variational inequalities with similar operators; exact",
    "arXiv:2206.09446", options, .traits = P2P_METHOD_EXACT | P2P_METHOD_VI | P2P_METHOD_SEARCH | P2P_METHOD_PROX,
    .start = optimistic_masha_start, P2PI_STAGES(stages));
