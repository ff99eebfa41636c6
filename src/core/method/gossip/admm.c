/*
 * Relaxed edge-based ADMM for coupled problems with per-node variables (p2popt/coupled.h). Every constraint becomes a
 * coupling, an equality between two values (couplings.h). A copy couples two shared entries directly. A budget, which
 * constrains a sum over all nodes, has a price (multiplier) at each node, and every edge couples the prices at its
 * ends. With sums taken over the couplings of an entry:
 *
 *     W = sum rho,  T = sum (rho z - u) / W
 *     shared entry:  solve with w = W, t = T;                v = x
 *     budget:        solve with w = 1/W, t = share - W T;    v = T + (x - share) / W
 *     send C(v - e_i), and add it to the reference e_i
 *     z += 1.5 ((e_i + e_j)/2 - z);  u += 1.5 rho (e_i - e_j)/2
 *
 * Here "solve" is the application's local problem with weight w and target t (p2p_local_solve). Each price also has a
 * coupling within the node, whose other end keeps the price of an inequality non-negative. admm_penalty.h chooses the
 * initial rho, and couplings.c adapts it. Budgets may have units of their own (admm_units.h), to which their couplings
 * and messages refer. A node computes the residual of its copies, whereas the budgets are tested
 * on sums over all nodes (core/problem/budget_sums.h).
 *
 * Sources: Bastianello, Carli, Schenato, Todescato, arXiv:1901.09252; Banjac, Rey, Goulart, Lygeros, ACC 2019.
 */
#include "core/method/gossip/admm_edge.h"
#include "core/method/gossip/admm_units.h"
#include "core/method/method_tables.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>
#include <p2popt/unstable/spec_traits.h>
#include <string.h>

/* The fraction of the agreed length (admm_penalty.h) that is negligible. Chosen empirically. */
static const double negligible_share = 0.01;
/* Limit on the ratio of the penalty within a node to the mean of its edges. Chosen empirically. */
static const double inner_ratio_max = 30;
/* A local solution that grows by this factor in one round is computed again. Chosen empirically. */
static const double suspect_growth = 1e3;

/* Prices and shared entries have different units, so they have separate messages and penalties. */
typedef struct {
    size_t offset, dim; /* in the iterate v */
    p2p_collective *references;
    double rate; /* of the references */
    p2pi_admm_weight weight;
    double length;       /* the largest p2pi_admm_find_length of all nodes */
    double *initial_rho; /* in the state, so that a warm start needs no search */
    p2pi_block_scale scale;
} entry_block;

typedef struct {
    p2p_method_options common;
    double penalty;
    const p2p_coupled_definition *f;
    p2p_vec state; /* the initial penalties, the local x, the prices, all couplings, then the claims of units */
    double *price; /* of each budget, in the state */
    p2pi_admm_units units;
    double *estimates; /* the prices of v, in these units */
    double *search;    /* scratch for the search for the initial penalty */
    bool has_begun;
    entry_block prices, shared;
    double own_length; /* of the shared entries of this node, which may be much smaller than those of others */
    double *floors;    /* for each shared entry with far larger units: its negligible multiplier. Else 0 */
    p2pi_admm_edge *edges;
    size_t degree;
    /* the couplings of the prices within this node */
    p2pi_couplings *inner;
    /* carries the offers that resynchronise edges (admm_edge.h) */
    p2p_collective *joining;
    p2p_vec offers;
    bool sends_offers;     /* set by send_offers: this node sent offers in this round */
    p2p_vec weights, sums; /* W and W T for each entry of v */
    p2p_vec multipliers;   /* for each entry of v, minus the sum of the u of its copies */
    p2p_vec w, t;          /* weight and target for each entry of the local x */
    p2p_vec heard;         /* the new references of the neighbours, then of this node */
    /* of the local solver and the copies; infinite unless all couplings are synchronised with their other ends */
    double residual;
} admm;

static double *
entries(p2p_vec v)
{
    return v.data;
}

/*
 * The iterate v consists of f->budgets prices and f->shared shared entries, padded with zeros to f->width shared
 * entries so that it has the same length at all nodes.
 */

/* ---- send */

/* A neighbour that has not yet sent its offer may hold copies. */
static bool
may_have_copies(const p2pi_admm_edge *e)
{
    return e->f->width > 0 && (!e->status->known || !p2pi_couplings_are_empty(e->copies));
}

/*
 * Returns true if a failed edge still retains its budget multipliers. A multiplier is the part of a budget that one
 * end cedes to the other. If every brief failure removed it, the other multipliers would never settle and the
 * penalties would grow without bound.
 */
static bool
holds_budgets(const admm *s, const p2p_method_context *m, const p2pi_admm_edge *e)
{
    return e->status->known && s->f->budgets > 0 && !p2p_is_released(m, (size_t)(e - s->edges));
}

static void
set_scale(entry_block *b, double rho, double length)
{
    b->scale.rho = rho;
    b->scale.least = negligible_share * (length > 0 ? length : 1);
}

static void
begin_block(entry_block *b, double rho)
{
    *b->initial_rho = rho;
    set_scale(b, rho, b->length);
}

/* Discard all that refers to the previous units. */
static void
forget_prices(admm *s)
{
    p2pi_couplings_clear(s->inner);
    for (p2pi_admm_edge *e = s->edges; e < s->edges + s->degree; e++) {
        p2pi_couplings_clear(e->prices);
        e->status->joined = e->status->known = 0;
    }
}

/* Returns the weight of the local problem with which a block begins. */
static double
weight_of(const admm *s, const entry_block *b)
{
    return p2p_is_auto(s->penalty) ? p2pi_admm_agreed_weight(&b->weight) : s->penalty;
}

/* Set the initial penalties. Couplings restored from a warm start or a checkpoint keep theirs. */
static void
begin(admm *s)
{
    begin_block(&s->prices, p2pi_admm_price_penalty(weight_of(s, &s->prices)));
    begin_block(&s->shared, weight_of(s, &s->shared));
    if (p2pi_admm_units_begin(&s->units, weight_of(s, &s->prices)))
        forget_prices(s);
    if (p2pi_admm_units_apply(&s->units))
        set_scale(&s->prices, p2pi_admm_price_penalty(1), s->units.claims->length);
    p2pi_couplings_begin(s->inner, s->prices.scale.rho);
    for (p2pi_admm_edge *e = s->edges; e < s->edges + s->degree; e++) {
        p2pi_couplings_begin(e->prices, s->prices.scale.rho);
        p2pi_couplings_begin(e->copies, s->shared.scale.rho);
    }
    s->has_begun = true;
}

/*
 * Accumulate W and W T. Once a failed edge is released, its price terms are dropped so that the remaining nodes share
 * out the budgets, but its copies keep their terms. In round 0 all ends start equal, so the price terms are included
 * before the edges are joined; otherwise the first prices would overshoot.
 */
static void
add_couplings(admm *s, const p2p_method_context *m)
{
    const double *v = entries(m->x);
    double *weights = entries(s->weights), *sums = entries(s->sums);
    bool is_complete = true;

    p2p_vec_zero(s->weights);
    p2p_vec_zero(s->sums);
    p2p_vec_zero(s->multipliers);
    p2pi_couplings_add(s->inner, weights, sums);
    for (const p2pi_admm_edge *e = s->edges; e < s->edges + s->degree; e++) {
        if (e->status->joined || m->round == 0)
            p2pi_couplings_add(e->prices, weights, sums);
        else if (holds_budgets(s, m, e))
            p2pi_couplings_add_multipliers(e->prices, sums);
        p2pi_couplings_add(e->copies, weights + s->shared.offset, sums + s->shared.offset);
        p2pi_couplings_add_multipliers(e->copies, entries(s->multipliers) + s->shared.offset);
        is_complete &= e->status->known != 0;
    }
    /* While some copies are unknown the local problem may have no solution, so a proximal term stands in for them. */
    for (size_t k = s->shared.offset; k < s->weights.dim && !is_complete; k++)
        if (weights[k] == 0) {
            weights[k] = s->shared.scale.rho;
            sums[k] = weights[k] * v[k];
        }
}

/* Returns the smallest price or multiplier of the coupled entries, each of which counts as at least negligible. */
static double
least_gradient(const admm *s, const double *v)
{
    double least = INFINITY;

    for (size_t k = 0; k < s->f->budgets + s->f->shared_count; k++) {
        const p2pi_block_scale *scale = k < s->f->budgets ? &s->prices.scale : &s->shared.scale;
        const double gradient = k < s->f->budgets ? v[k] : entries(s->multipliers)[k];
        const double unit = k < s->f->budgets ? s->units.of[k] : 1;

        least = fmin(least, fmax(fabs(gradient), p2pi_least_multiplier(scale) / unit));
    }
    return isinf(least) ? p2pi_least_multiplier(&s->shared.scale) : least;
}

/*
 * Solve the local problem for x (m->personal), and derive v. The solver's residual is made relative to the gradient.
 * An infinite share covers whatever the node uses, so its target is its previous use, and its price tends to 0.
 *
 * Solvers may return a huge number when they fail. Its rounding errors would stay in the multipliers for ever, even
 * across warm starts, so such an answer counts only if the solver repeats it.
 * Test: test_one_wrong_answer_of_a_solver_is_harmless.
 */
static p2p_status
solve(admm *s, p2p_method_context *m)
{
    const p2p_coupled_definition *f = s->f;
    const double *weights = entries(s->weights), *sums = entries(s->sums), *unit = s->units.of;
    double *w = entries(s->w), *t = entries(s->t), *x = entries(m->personal), *v = entries(m->x);
    const double usual = fmax(p2p_vec_norminf(p2p_view_of(m->personal)), fmax(s->prices.length, s->shared.length));

    for (size_t k = 0; k < f->budgets; k++) {
        w[k] = 1 / (weights[k] * unit[k] * unit[k]);
        t[k] = isinf(f->budget_shares[k]) ? x[k] : f->budget_shares[k] - unit[k] * sums[k];
    }
    for (size_t k = f->budgets; k < f->budgets + f->shared_count; k++) {
        w[k] = weights[k];
        t[k] = weights[k] > 0 ? sums[k] / weights[k] : 0;
    }
    P2P_TRY(p2p_local_solve(m->problem, w, t, x, &s->residual));
    if (p2p_vec_norminf(p2p_view_of(m->personal)) > suspect_growth * usual)
        P2P_TRY(p2p_local_solve(m->problem, w, t, x, &s->residual));
    for (size_t k = 0; k < f->budgets; k++) {
        s->estimates[k] = (x[k] - t[k]) / (weights[k] * unit[k]);
        v[k] = s->estimates[k] / unit[k];
    }
    for (size_t k = f->budgets; k < m->x.dim; k++)
        v[k] = k < f->budgets + f->shared_count ? x[k] : 0;
    if (s->residual > 0)
        s->residual /= least_gradient(s, v);
    return P2P_OK;
}

/* Round 0 is sent uncompressed, because a compression error would spoil a warm start. */
static p2p_status
send_block(p2p_method_context *m, const entry_block *b, const double *values)
{
    if (b->dim == 0)
        return P2P_OK;
    p2p_collective_use_compressor(m, b->references, m->round == 0);
    return p2p_collective_send(m, b->references, (p2p_view){ values, b->dim, P2P_F64 });
}

/* The claims of units follow the offers for all edges. */
static size_t
claims_offset(const admm *s)
{
    return s->offers.dim - p2pi_admm_claims_size(s->f->budgets);
}

/*
 * Send offers if some edge is not joined although its neighbour was heard in the previous round. An offer contains
 * this end's state of the edge and its list of copies, and the edge is joined once both ends send one in the same
 * round. When no offer is due, an empty message is still sent, because `receive` uses this collective to enumerate
 * the neighbours that were heard.
 */
static p2p_status
send_offers(admm *s, p2p_method_context *m)
{
    s->sends_offers = false;
    for (const p2pi_admm_edge *e = s->edges; e < s->edges + s->degree; e++)
        s->sends_offers |= !e->status->joined && e->status->due == m->round;
    if (!s->sends_offers)
        return p2p_collective_send(m, s->joining, P2P_NO_VECTOR);
    p2p_vec_zero(s->offers);
    for (size_t j = 0; j < s->degree; j++)
        p2pi_admm_edge_offer(&s->edges[j], entries(s->offers) + j * p2pi_admm_offer_size(s->f));
    memcpy(entries(s->offers) + claims_offset(s), s->units.claims,
           p2pi_admm_claims_size(s->f->budgets) * sizeof(double));
    return p2p_collective_send(m, s->joining, p2p_view_of(s->offers));
}

static p2p_status
send(void *self, p2p_method_context *m)
{
    admm *s = self;

    if (!s->has_begun)
        begin(s);
    /* If the neighbour was not heard in the previous round, it may have made an update that this end has missed. */
    for (p2pi_admm_edge *e = s->edges; e < s->edges + s->degree; e++)
        if (e->status->due != m->round)
            p2pi_admm_edge_drop(e);
    add_couplings(s, m);
    P2P_TRY(solve(s, m));
    P2P_TRY(send_block(m, &s->prices, s->estimates));
    P2P_TRY(send_block(m, &s->shared, entries(m->x) + s->shared.offset));
    return send_offers(s, m);
}

/* ---- receive */

/* Returns the index of the edge to `node`, or the degree if it is not a neighbour. */
static size_t
index_of(const admm *s, size_t node)
{
    size_t j = 0;

    while (j < s->degree && s->edges[j].node != node)
        j++;
    return j;
}

static double *
heard_of(const admm *s, size_t j)
{
    return entries(s->heard) + j * s->weights.dim;
}

/* Compute each sender's new reference e + rate q, since the engine updates the stored ones only after `receive`. */
static void
hear_block(admm *s, p2p_method_context *m, const entry_block *b)
{
    p2p_heard h;

    for (size_t i = 0; b->dim > 0 && p2p_collective_message(m, b->references, i, &h); i++)
        p2p_vec_combine((p2p_vec){ heard_of(s, index_of(s, h.node)) + b->offset, b->dim, P2P_F64 }, 1,
                        p2p_view_of(h.stored), b->rate, h.v);
}

/*
 * Returns the residual of an edge's copies for the terms that `send` used, or infinity if its ends may have used
 * different ones. A silent edge that is not joined counts as 0 once it contributes neither multipliers nor copies.
 */
static double
residual_of(const admm *s, const p2p_method_context *m, const p2pi_admm_edge *e)
{
    const double *v = entries(m->x);
    const bool is_heard = e->status->due > m->round;
    p2pi_block_scale scale = s->shared.scale;

    if (!e->status->joined)
        return is_heard || holds_budgets(s, m, e) || may_have_copies(e) ? INFINITY : 0;
    if (!is_heard)
        return INFINITY;
    if (s->own_length > 0)
        scale.least = negligible_share * p2pi_admm_least_length(s->own_length, s->shared.length);
    return p2pi_couplings_residual(e->copies, v + s->shared.offset, entries(s->multipliers) + s->shared.offset,
                                   s->floors, &scale);
}

/* Returns true if the neighbours' claims have changed the units. */
static bool
hear_claims(admm *s, p2p_method_context *m)
{
    bool has_changed = false;
    p2p_heard h;

    for (size_t i = 0; p2p_collective_message(m, s->joining, i, &h); i++)
        if (h.v.data != NULL)
            has_changed |= p2pi_admm_units_merge(&s->units, (const double *)h.v.data + claims_offset(s),
                                                 weight_of(s, &s->prices));
    return has_changed;
}

/* Process a neighbour that was heard in this round. `offers` has no data if it sent none. */
static p2p_status
update_edge(admm *s, p2p_method_context *m, size_t j, p2p_view offers)
{
    const double *own = heard_of(s, s->degree), *other = heard_of(s, j);
    p2pi_admm_edge *e = &s->edges[j];

    e->status->due = (double)m->round + 1;
    s->residual = fmax(s->residual, residual_of(s, m, e));
    offers.dim = claims_offset(s);
    if (offers.data != NULL && !p2pi_admm_units_match(&s->units, (const double *)offers.data + offers.dim))
        p2pi_admm_edge_drop(e);
    else if (offers.data != NULL && p2pi_admm_edge_join(e, offers, s->sends_offers, own, other) != P2P_OK)
        return P2P_EINVAL;
    if (e->status->joined) {
        p2pi_couplings_update(e->prices, own, other, s->prices.scale.damping);
        p2pi_couplings_update(e->copies, own + s->shared.offset, other + s->shared.offset, s->shared.scale.damping);
        p2pi_couplings_adapt(e->prices, &s->prices.scale);
        p2pi_couplings_adapt(e->copies, &s->shared.scale);
    }
    return P2P_OK;
}

/*
 * Update the couplings within the node. Their other end is the reported price, clipped at 0 for an inequality. Their u
 * is 0 while the budget binds, so their penalty would fall without limit if it were not tied to that of the edges.
 */
static void
update_inner(admm *s)
{
    double *other = s->price, sum = 0, joined = 0;

    for (size_t k = 0; k < s->f->budgets; k++) {
        const p2pi_coupling *c = &s->inner->at[k];

        other[k] = fmax(c->z + c->u / s->inner->rho, k < s->f->equalities ? -INFINITY : 0);
    }
    p2pi_couplings_update(s->inner, s->estimates, other, 1);
    for (size_t k = 0; k < s->f->budgets; k++)
        s->price[k] = other[k] / s->units.of[k];
    for (const p2pi_admm_edge *e = s->edges; e < s->edges + s->degree; e++)
        if (e->status->joined) {
            sum += e->prices->rho;
            joined++;
        }
    p2pi_couplings_adapt(s->inner, &s->prices.scale);
    if (joined > 0)
        p2pi_couplings_limit(s->inner, sum / joined, inner_ratio_max);
}

static p2p_status
receive(void *self, p2p_method_context *m)
{
    admm *s = self;
    p2p_status st = P2P_OK;
    p2p_heard h;

    hear_block(s, m, &s->prices);
    hear_block(s, m, &s->shared);
    const bool has_new_units = hear_claims(s, m);

    if (has_new_units) {
        forget_prices(s);
        begin(s);
        s->sends_offers = false; /* those that were sent are void */
        s->residual = INFINITY;
    }
    for (size_t i = 0; st == P2P_OK && p2p_collective_message(m, s->joining, i, &h); i++)
        if (h.node != m->setting->rank)
            st = update_edge(s, m, index_of(s, h.node), h.v);
    /* Neighbours that were not heard also affect the residual. */
    for (const p2pi_admm_edge *e = s->edges; e < s->edges + s->degree; e++)
        if (e->status->due <= m->round)
            s->residual = fmax(s->residual, residual_of(s, m, e));
    if (!has_new_units)
        update_inner(s);
    return st;
}

static void
conclude(const void *self, p2p_conclusion *out)
{
    const admm *s = self;

    out->bound = s->residual;
    out->prices = (p2p_view){ s->price, s->f->budgets, P2P_F64 };
    out->warm_start = p2p_view_of(s->state);
    if (!p2pi_admm_units_apply(&s->units))
        out->warm_start.dim -= p2pi_admm_claims_size(s->f->budgets);
    out->budget_units = (p2p_view){ s->units.of, s->f->budgets, P2P_F64 };
    out->negligible_use = s->prices.scale.least;
    out->negligible_price = p2pi_least_multiplier(&s->prices.scale);
}

/* ---- the start */

/*
 * With an unbiased compressor, the references must move at the rate 1 / (1 + error) to converge. They lag by about
 * 1 / `progress` rounds, so the updates of z and u are damped to match. The factor is rounded because it comes from a
 * measured error but must be identical at all nodes.
 */
static p2p_status
open_block(p2p_method_context *m, entry_block *b, const char *name, size_t offset, size_t dim)
{
    static const char *const uncompressed[] = { "identity", NULL };
    p2p_collective_config config = {
        .name = name, .route = P2P_ROUTE_GOSSIP, .others = uncompressed, .memory = P2P_MEMORY_REFERENCE, .dim = dim
    };
    const p2p_compressor_constants *compressor;
    double error, progress;

    *b = (entry_block){ .offset = offset, .dim = dim };
    if (dim == 0)
        return P2P_OK;
    P2P_TRY(p2p_method_compressor_constants(m, NULL, dim, &compressor, &error));
    progress = compressor->traits & P2P_COMPRESSOR_UNBIASED ? 1 / (1 + error) : fmax(1 - error, 1 / (double)dim);
    b->scale.damping = 4 / round(4 / progress);
    config.rate = config.gain = b->rate = compressor->traits & P2P_COMPRESSOR_UNBIASED ? b->scale.damping : 1;
    P2P_TRY(p2p_method_agree_max(m, &b->weight.above));
    P2P_TRY(p2p_method_agree_max(m, &b->weight.below));
    P2P_TRY(p2p_method_agree_max(m, &b->length));
    return p2p_collective_open(m, &b->references, &config);
}

/* Offers are padded to the maximum degree, so that all vectors have one length. Only non-zero entries are sent. */
static p2p_status
open_joining(admm *s, p2p_method_context *m)
{
    p2p_collective_config config = { .name = "offers",
                                     .route = P2P_ROUTE_GOSSIP,
                                     .compressor = "threshold:rel=1e-300",
                                     .flags = P2P_COLLECTIVE_OPTIONAL };
    size_t largest = 1;

    for (size_t i = 0; i < m->setting->nodes; i++)
        if (p2p_topology_at(p2p_graph(m), i).degree > largest)
            largest = p2p_topology_at(p2p_graph(m), i).degree;
    config.dim = largest * p2pi_admm_offer_size(s->f) + p2pi_admm_claims_size(s->f->budgets);
    P2P_TRY(p2p_collective_open(m, &s->joining, &config));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, config.dim, &s->offers);
}

/* Sets *next to the memory of the couplings. A warm start ends with the claims of units only if there are any. */
static p2p_status
make_state(admm *s, p2p_method_context *m, double **next)
{
    const p2p_coupled_definition *f = s->f;
    const size_t scales = 2, own = scales + f->dim + f->budgets;
    const size_t size = own + p2pi_couplings_size(f->budgets) + s->degree * p2pi_admm_edge_size(f);

    P2P_TRY(p2p_state_vector(m, "state", P2P_STATE_LOCAL, size + p2pi_admm_claims_size(f->budgets), &s->state));
    if (f->warm_start != NULL && f->warm_start_count != size && f->warm_start_count != s->state.dim)
        return p2p_fail(P2P_EINVAL,
                        "local problem: warm_start has %zu numbers: expected the %zu that node %zu saved in a run "
                        "with the same sizes and the same graph",
                        f->warm_start_count, size, m->setting->rank);
    if (f->warm_start != NULL)
        memcpy(s->state.data, f->warm_start, f->warm_start_count * sizeof(double));
    s->units = (p2pi_admm_units){ .budgets = f->budgets, .claims = (p2pi_admm_claims *)(entries(s->state) + size) };
    s->prices.initial_rho = entries(s->state);
    s->shared.initial_rho = entries(s->state) + 1;
    m->personal = (p2p_vec){ entries(s->state) + scales, f->dim, P2P_F64 };
    s->price = entries(m->personal) + f->dim;
    *next = entries(s->state) + own;
    return P2P_OK;
}

static p2p_status
make_edges(admm *s, p2p_method_context *m)
{
    const p2p_neighbourhood near = p2p_topology_at(p2p_graph(m), m->setting->rank);
    const p2p_coupled_definition *f = s->f;
    double *next = NULL;

    s->degree = near.degree;
    P2P_TRY(make_state(s, m, &next));
    if ((s->edges = p2p_method_alloc(m, (near.degree + 1) * sizeof *s->edges)) == NULL)
        return P2P_ENOMEM;
    s->inner = p2pi_couplings_take(&next, f->budgets);
    for (size_t k = 0; k < f->budgets; k++)
        p2pi_couplings_connect(s->inner, k, k, k);
    for (size_t j = 0; j < s->degree; j++)
        P2P_TRY(p2pi_admm_edge_init(&s->edges[j], f, m->setting->rank, near.peers[j], &next));
    for (size_t i = 0; i < f->copy_count; i++)
        if (index_of(s, f->copies[i].node) == s->degree)
            return p2p_fail(P2P_EINVAL, "local problem: copy %zu: node is %zu: expected a neighbour of node %zu", i,
                            f->copies[i].node, m->setting->rank);
    return P2P_OK;
}

static p2p_status
make_vectors(admm *s, p2p_method_context *m)
{
    const size_t budgets = s->f->budgets, search = P2PI_ADMM_SEARCH_WORK * s->f->dim;
    const size_t count = search + s->f->shared_count + 2 * budgets + p2pi_admm_claims_size(budgets);

    s->search = p2p_method_alloc(m, count * sizeof *s->search);
    if (s->search == NULL)
        return P2P_ENOMEM;
    s->floors = s->search + search;
    s->estimates = s->floors + s->f->shared_count;
    s->units.of = s->estimates + budgets;
    s->units.own = (p2pi_admm_claims *)(s->units.of + budgets);
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, s->f->dim, &s->w));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, s->f->dim, &s->t));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &s->weights));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &s->sums));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &s->multipliers));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, (s->degree + 1) * m->x.dim, &s->heard);
}

static p2p_status
start(void *self, p2p_method_context *m)
{
    admm *s = self;
    const p2p_coupled_definition *f = s->f = p2p_local_table(m->problem);

    if (m->setting->topology != 0)
        return p2p_fail(P2P_ENOTSUP,
                        "method \"admm\" stores multipliers on the edges, but topology \"%s\" is directed or "
                        "time-varying; use a static, undirected topology",
                        p2p_topology_spec(p2p_graph(m)));
    s->residual = INFINITY;
    P2P_TRY(open_block(m, &s->prices, "prices", 0, f->budgets));
    P2P_TRY(open_block(m, &s->shared, "shared entries", f->budgets, f->width));
    s->prices.scale.are_prices = true;
    P2P_TRY(open_joining(s, m));
    P2P_TRY(make_edges(s, m));
    return make_vectors(s, m);
}

/*
 * Propose initial penalties for the start-up agreement, from the warm start if there is one, or else by search. The
 * lengths and the budgets are always measured afresh, because the data may have changed.
 */
static void
initial(void *self, p2p_method_context *m)
{
    admm *s = self;
    const p2p_coupled_definition *f = s->f;

    if (*s->prices.initial_rho > 0 && *s->shared.initial_rho > 0) {
        s->prices.weight = p2pi_admm_known_weight(p2pi_admm_price_penalty(*s->prices.initial_rho));
        s->shared.weight = p2pi_admm_known_weight(*s->shared.initial_rho);
    } else if (p2p_is_auto(s->penalty)) {
        s->prices.weight = p2pi_admm_find_weight(m->problem, 0, f->budgets, s->search);
        s->shared.weight = p2pi_admm_find_weight(m->problem, f->budgets, f->shared_count, s->search);
    }
    if (p2p_is_auto(s->penalty))
        p2pi_admm_units_measure(&s->units, m->problem, weight_of(s, &s->prices), s->search);
    s->prices.length = p2pi_admm_find_length(m->problem, 0, f->budgets, weight_of(s, &s->prices), NULL, s->search);
    s->shared.length =
        p2pi_admm_find_length(m->problem, f->budgets, f->shared_count, weight_of(s, &s->shared), NULL, s->search);
    s->own_length = s->shared.length;
    p2pi_admm_find_faint_slopes(m->problem, weight_of(s, &s->shared), p2p_is_auto(s->penalty), s->floors, s->search);
    for (size_t k = 0; k < f->shared_count; k++)
        s->floors[k] *= negligible_share;
}

static const p2p_stage stages[] = { { .send = send, .receive = receive } };
static const p2p_option options[] = {
    P2PI_POSITIVE("penalty", "auto", "initial weight w of the local problems, in units of cost / x^2", admm, penalty),
    P2PI_END
};

P2PI_METHOD(admm, admm, f, "admm", "ADMM for coupled problems with per-node variables, copies and budgets",
            "Bastianello, Carli, Schenato, Todescato, arXiv:1901.09252", options,
            .traits = P2P_METHOD_EXACT | P2P_METHOD_COUPLED, .start = start, .initial = initial, P2PI_STAGES(stages),
            .conclude = conclude);
