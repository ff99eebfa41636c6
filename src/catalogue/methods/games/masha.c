/*
 * MASHA: compressed extragradient with variance reduction around a snapshot w. F_i is the operator of node i, F is
 * their mean, and P is the projection onto the feasible set.
 *
 *     masha1 (unbiased):     c = (1 - p) x + p w;  h = P(c - step F(w));   q_i = C(F_i(h) - F_i(w)) -> root
 *                            x <- P(c - step (F(w) + mean q_i))
 *     masha2 (contractive):  h = (1 - p) x + p w - step F(w);              v_i = step (F_i(h) - F_i(w)) + e_i
 *                            q_i = C(v_i) -> root;  e_i <- v_i - q_i;      x <- h - mean q_i
 *     both:                  with probability p, at all nodes together:  w = x, and F(w) is computed again
 *
 * Every node has F(w), w and x. A round has one compressed all-reduce, and an uncompressed one with probability p.
 * Round 0 begins with the snapshot w = x_0.
 *
 * Source: Beznosikov, Richtarik, Diskin, Ryabinin, Gasnikov, "Distributed methods with compressed communication for
 * solving variational inequalities, with theoretical guarantees", NeurIPS 2022, arXiv:2110.03313.
 */
#include "core/method/automatic.h"

#include <math.h>

typedef struct {
    p2p_method_options common;
    double p;
    p2p_collective *message, *snapshot;
    bool feedback;       /* error feedback, as in masha2 */
    p2p_vec w, own, all; /* w, F_i(w), F(w) */
    p2p_vec c, h;
} masha;

/* The passes of a round. The first and the last one may take a snapshot. */
enum { BEFORE, STEP, AFTER };

/* ---- a round */

static bool
takes_snapshot(const masha *self, const p2p_method_context *m)
{
    return m->pass == BEFORE ? m->round == 0 : m->pass == AFTER && p2p_method_bernoulli(m, 0, 0, self->p);
}

static p2p_view
masha_point(void *instance, p2p_method_context *m)
{
    masha *self = instance;

    m->draw = 2 * m->round + (m->pass != STEP);
    if (m->pass == STEP)
        return p2p_view_of(self->h);
    return takes_snapshot(self, m) ? p2p_view_of(m->x) : P2P_NO_VECTOR;
}

static p2p_status
masha_send(void *instance, p2p_method_context *m)
{
    masha *self = instance;

    if (takes_snapshot(self, m)) {
        p2p_vec_copy(self->w, p2p_view_of(m->x));
        p2p_vec_copy(self->own, p2p_view_of(m->g));
        return p2p_collective_send(m, self->snapshot, p2p_view_of(self->own));
    }
    if (m->pass != STEP)
        return P2P_OK;
    p2p_vec_sub(m->g, p2p_view_of(m->g), p2p_view_of(self->own));
    if (self->feedback)
        p2p_vec_scale(m->g, m->step);
    return p2p_collective_send(m, self->message, p2p_view_of(m->g));
}

static p2p_status
half_step(masha *self, p2p_method_context *m)
{
    p2p_vec_combine(self->c, 1 - self->p, p2p_view_of(m->x), self->p, p2p_view_of(self->w));
    p2p_vec_combine(self->h, 1, p2p_view_of(self->c), -m->step, p2p_view_of(self->all));
    return p2p_method_prox(m, m->step, self->h);
}

static p2p_status
whole_step(masha *self, p2p_method_context *m)
{
    P2P_TRY(p2p_collective_receive(m, self->message, m->g));
    if (self->feedback)
        p2p_vec_sub(m->x, p2p_view_of(self->h), p2p_view_of(m->g));
    else
        p2p_vec_combine3(m->x, 1, p2p_view_of(self->c), -m->step, p2p_view_of(self->all), -m->step,
                         p2p_view_of(m->g));
    return p2p_method_prox(m, m->step, m->x);
}

static p2p_status
masha_receive(void *instance, p2p_method_context *m)
{
    masha *self = instance;

    if (takes_snapshot(self, m))
        P2P_TRY(p2p_collective_receive(m, self->snapshot, self->all));
    /* STEP repeats the half step: after a failure, the node may have copied x and w from another one meanwhile. */
    if (m->pass == AFTER)
        return P2P_OK;
    P2P_TRY(half_step(self, m));
    return m->pass == STEP ? whole_step(self, m) : P2P_OK;
}

/* ---- automatic parameters */

/*
 * Returns step L of masha2. It is smaller if the operator is not strongly monotone. A random compressor delays even
 * large entries by 1/delta rounds. With top-k and one node, quadratic games diverge from about 0.8 sqrt(delta) on.
 */
static double
feedback_step(const p2p_run_info *at, const p2p_compressor_constants *c)
{
    const double step =
        (at->convexity > 0 ? 0.4 : 0.1) * (c->traits & P2P_COMPRESSOR_RANDOM ? fmin(1, 3 * p2pi_delta(c)) : 1);

    return c->traits & P2P_COMPRESSOR_SPARSE ? fmin(step, 0.5 * sqrt(p2pi_delta(c))) : step;
}

/*
 * The automatic p spends as many bits on snapshots as on messages. The proof of masha1 allows the step size
 * sqrt(p) / (2 L sqrt(1 + omega)), and experiments converge with three times that.
 */
static p2p_status
choose(masha *self, p2p_method_context *m)
{
    const p2p_run_info *at = m->setting;
    const p2p_compressor_constants *c;

    if (self->feedback)
        P2P_TRY(p2pi_need_traits(m, P2P_COMPRESSOR_CONTRACTIVE, "contractive", &c));
    else
        P2P_TRY(p2pi_need_traits(m, P2P_COMPRESSOR_UNBIASED, "unbiased", &c));
    p2pi_if_auto(&self->p,
                 fmin(1, fmax(1.0 / 16, c->bits_nominal / (double)(8 * at->dim * p2p_dtype_size(at->type)))));
    if (self->feedback)
        return p2p_method_auto_step(m, feedback_step(at, c), 1);
    return p2p_method_auto_step(m, fmin(0.6, 1.5 * sqrt(self->p) / sqrt(1 + p2pi_omega(c))), 1);
}

/* ---- start */

static p2p_status
masha1_start(void *instance, p2p_method_context *m)
{
    masha *self = instance;
    const p2p_memory memory = self->feedback ? P2P_MEMORY_ERROR_FEEDBACK : P2P_MEMORY_NONE;
    const p2p_collective_config message = { .name = "e", .route = P2P_ROUTE_ALL_REDUCE, .memory = memory };

    p2p_method_set_passes(m, 3);
    P2P_TRY(choose(self, m));
    P2P_TRY(p2p_state_vector(m, "w", P2P_STATE_REPLICATED, 0, &self->w));
    P2P_TRY(p2p_state_vector(m, "own", P2P_STATE_LOCAL, 0, &self->own));
    P2P_TRY(p2p_state_vector(m, "all", P2P_STATE_REPLICATED, 0, &self->all));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->c));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->h));
    P2P_TRY(p2p_collective_open(m, &self->message, &message));
    return p2pi_open_plain(m, &self->snapshot, P2P_ROUTE_ALL_REDUCE, 0);
}

static p2p_status
masha2_start(void *instance, p2p_method_context *m)
{
    ((masha *)instance)->feedback = true;
    return masha1_start(instance, m);
}

/* ---- the tables */

static const p2p_stage stages[] = { { masha_point, masha_send, NULL, masha_receive } };
static const p2p_option options[] = { P2PI_STEP,
                                      P2PI_FRACTION("p", "auto", "probability of a new snapshot", masha, p),
                                      P2PI_END };

#define ROW(id, help, traits_, compressor_)                                                                          \
    P2PI_METHOD(id, masha, message, #id, help, "arXiv:2110.03313", options,                                          \
                .traits = P2P_METHOD_EXACT | P2P_METHOD_VI | P2P_METHOD_SEARCH | (traits_), .start = id##_start,     \
                .compressor = compressor_, P2PI_STAGES(stages))
ROW(masha1, "MASHA1: parameter-server method for variational inequalities, with an unbiased compressor; exact",
    P2P_METHOD_PROX, NULL);
ROW(masha2,
    "MASHA2: parameter-server method for unconstrained variational inequalities, with a contractive compressor; "
    "exact",
    0, "topk:k=1%");
