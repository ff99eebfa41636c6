/*
 * Three pillars: similarity, compression and local steps. Node 0 solves an inner problem with its local operator F_0,
 * without communication. Compressed differences correct the result. P is the projection onto the feasible set, and w
 * is the snapshot.
 *
 *     node 0:  u ~ zero of F_0(u) - F_0(w) + F(w) + (u - c) / step,  c = x + p (w - x);  u and F_0(u) -> all
 *     node i:  q_i = C_i(F_i(w) - F_0(w) - F_i(u) + F_0(u)) -> root
 *     root:    x <- P(u + step mean q_i)
 *     with probability p, at all nodes together:  w = x;  x and F_0(x) -> all;  F_i(w) -> root
 *
 * The workers of a star receive x only at snapshots. In other rounds their iterate is u. On a complete graph every
 * node is a root, so x is not sent. Round 0 begins with a snapshot.
 *
 * Sources: Beznosikov, Takac, Gasnikov, "Similarity, compression and local steps: three pillars of efficient
 * communications for distributed variational inequalities", NeurIPS 2023, arXiv:2302.07615; Beznosikov, Gasnikov,
 * arXiv:2206.09446.
 */
#include "catalogue/methods/games/inner_vi.h"

typedef struct {
    p2pi_inner_vi inner;
    p2p_collective *point, *value;      /* u or x, and F_0 at this point */
    p2p_collective *message, *snapshot; /* q_i, F_i(w) */
    p2p_vec own, first, all;            /* F_i(w), F_0(w), F(w) */
    p2p_vec first_u;                    /* F_0(u) */
} pillars;

/* Node 0 sends a point, and the operator that it has just computed there. */
static p2p_status
send_pair(pillars *self, p2p_method_context *m, p2p_vec point, p2p_vec value)
{
    P2P_TRY(p2pi_inner_send(&self->inner, m, self->point, point));
    if (p2pi_inner_solves(&self->inner, m))
        p2p_vec_copy(value, p2p_view_of(m->g));
    return p2pi_inner_send(&self->inner, m, self->value, value);
}

static p2p_status
receive_pair(pillars *self, p2p_method_context *m, p2p_vec point, p2p_vec value)
{
    P2P_TRY(p2pi_inner_receive(&self->inner, m, self->point, point));
    return p2pi_inner_receive(&self->inner, m, self->value, value);
}

/* ---- snapshots */

static bool
takes_snapshot(const pillars *self, const p2p_method_context *m)
{
    return m->pass < self->inner.before ? m->round == 0 : p2p_method_bernoulli(m, 0, 0, self->inner.p);
}

static p2p_view
at_snapshot(void *self, p2p_method_context *m)
{
    return takes_snapshot(self, m) ? p2p_view_of(m->x) : P2P_NO_VECTOR;
}

/* Only the node that solves the inner problem ("first", normally node 0) evaluates its operator here. */
static p2p_view
first_at_snapshot(void *self, p2p_method_context *m)
{
    return p2pi_inner_solves(self, m) ? at_snapshot(self, m) : P2P_NO_VECTOR;
}

static p2p_status
send_x(void *self, p2p_method_context *m)
{
    return takes_snapshot(self, m) ? send_pair(self, m, m->x, ((pillars *)self)->first) : P2P_OK;
}

static p2p_status
receive_x(void *self, p2p_method_context *m)
{
    return takes_snapshot(self, m) ? receive_pair(self, m, m->x, ((pillars *)self)->first) : P2P_OK;
}

static p2p_status
send_snapshot(void *instance, p2p_method_context *m)
{
    pillars *self = instance;

    if (!takes_snapshot(self, m))
        return P2P_OK;
    p2p_vec_copy(self->inner.w, p2p_view_of(m->x));
    p2p_vec_copy(self->own, p2p_view_of(m->g));
    if (p2pi_inner_solves(&self->inner, m))
        p2p_vec_copy(self->first, p2p_view_of(m->g));
    return p2p_collective_send(m, self->snapshot, p2p_view_of(self->own));
}

static p2p_status
receive_snapshot(void *instance, p2p_method_context *m)
{
    pillars *self = instance;

    if (takes_snapshot(self, m) && m->root) {
        P2P_TRY(p2pi_inner_receive(&self->inner, m, self->snapshot, self->first));
        P2P_TRY(p2p_collective_receive(m, self->snapshot, self->all));
    }
    p2p_vec_sub(self->inner.base, p2p_view_of(self->all), p2p_view_of(self->own));
    return P2P_OK;
}

/* ---- after the inner problem */

static p2p_view
at_u(void *instance, p2p_method_context *m)
{
    (void)m;
    return p2p_view_of(((pillars *)instance)->inner.u);
}

static p2p_view
first_at_u(void *self, p2p_method_context *m)
{
    return p2pi_inner_solves(self, m) ? at_u(self, m) : P2P_NO_VECTOR;
}

static p2p_status
send_u(void *instance, p2p_method_context *m)
{
    pillars *self = instance;

    return send_pair(self, m, self->inner.u, self->first_u);
}

static p2p_status
receive_u(void *instance, p2p_method_context *m)
{
    pillars *self = instance;

    return receive_pair(self, m, self->inner.u, self->first_u);
}

static p2p_status
send_correction(void *instance, p2p_method_context *m)
{
    pillars *self = instance;

    p2p_vec_sub(m->g, p2p_view_of(self->first_u), p2p_view_of(m->g));
    p2p_vec_combine3(m->g, 1, p2p_view_of(self->own), -1, p2p_view_of(self->first), 1, p2p_view_of(m->g));
    return p2p_collective_send(m, self->message, p2p_view_of(m->g));
}

static p2p_status
receive_corrections(void *instance, p2p_method_context *m)
{
    pillars *self = instance;

    if (self->inner.unsolved)
        return P2P_OK;
    p2p_vec_copy(m->x, p2p_view_of(self->inner.u));
    if (!m->root)
        return P2P_OK;
    p2p_vec_axpy(m->x, m->step / (double)p2pi_received_sum(m, self->message, m->g), p2p_view_of(m->g));
    /* u already includes the step of a regulariser. A negligible step size leaves only the projection on the set. */
    return p2p_method_prox(m, 1e-20 * m->step, m->x);
}

/* ---- start */

/* clang-format off */
#define SHARE_X  { first_at_snapshot, send_x, NULL, receive_x }
#define SNAPSHOT { at_snapshot, send_snapshot, NULL, receive_snapshot }
#define CORRECT  { first_at_u, send_u, NULL, receive_u }, { at_u, send_correction, NULL, receive_corrections }
/* clang-format on */
static const p2p_stage on_star[] = { SHARE_X, SNAPSHOT, CORRECT, SHARE_X, SNAPSHOT };
static const p2p_stage on_complete[] = { SNAPSHOT, CORRECT, SNAPSHOT };

static p2p_status
open_collectives(pillars *self, p2p_method_context *m)
{
    const p2p_compressor_constants *c;
    double noise;

    P2P_TRY(p2pi_open_plain(m, &self->point, P2P_ROUTE_GOSSIP, P2P_COLLECTIVE_OPTIONAL));
    P2P_TRY(p2pi_open_plain(m, &self->value, P2P_ROUTE_GOSSIP, P2P_COLLECTIVE_OPTIONAL));
    P2P_TRY(p2p_collective_open(m, &self->message, &(p2p_collective_config){ .route = P2P_ROUTE_GATHER }));
    P2P_TRY(p2pi_need_traits(m, P2P_COMPRESSOR_UNBIASED, "unbiased; use permk", &c));
    /* The noise of the mean correction acts like a larger difference between the operators. */
    noise = p2pi_omega(c) / p2pi_independent_senders(c, (double)m->setting->nodes);
    p2pi_if_auto(&self->inner.delta, m->setting->smoothness * sqrt(fmax(1, noise)));
    return p2pi_open_plain(m, &self->snapshot, P2P_ROUTE_GATHER, 0);
}

static p2p_status
pillars_start(void *instance, p2p_method_context *m)
{
    pillars *self = instance;
    const bool star = m->setting->roots == 1;
    const size_t before = star ? 2 : 1;

    if (m->setting->nodes == 1)
        p2p_method_warn(
            m, "method \"%s\": with a single node, this reduces to the extragradient method on an inner problem",
            m->setting->method);
    p2pi_if_auto(&self->inner.p, 1 / (double)m->setting->nodes);
    P2P_TRY(open_collectives(self, m));
    P2P_TRY(p2pi_inner_start(&self->inner, m, star ? on_star : on_complete, before, 2 + before));
    P2P_TRY(p2p_state_vector(m, "own", P2P_STATE_LOCAL, 0, &self->own));
    P2P_TRY(p2p_state_vector(m, "hub", P2P_STATE_LOCAL, 0, &self->first));
    P2P_TRY(p2p_state_vector(m, "all", P2P_STATE_REPLICATED, 0, &self->all));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->first_u);
}

static const p2p_option options[] = { P2PI_OPTIONS_OUTER, P2PI_OPTIONS_INNER, P2PI_END };
P2PI_METHOD(
    three_pillars, pillars, inner.stages, "three-pillars",
    "variational inequalities with similar operators: inner steps on the server, compressed corrections; exact",
    "arXiv:2302.07615", options, .traits = P2P_METHOD_EXACT | P2P_METHOD_VI | P2P_METHOD_PROX, .start = pillars_start,
    P2PI_STAGES(p2pi_inner_stages));
