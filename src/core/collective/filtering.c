/*
 * Applies a node's filter F to the vectors that it sends. Neighbour j receives C(F(x)), or C(F(x) - h_j) if it holds
 * a copy h_j of this node's reference vector. C is the compressor.
 */
#include "core/collective/filtering.h"

#include "core/collective/basis.h"

#include <p2popt/random.h>

static const p2p_filter *
filter_of(const p2p_collective *c)
{
    static const p2p_filter none = { 0 };

    return c->comm->filter != NULL && !(c->flags & P2P_COLLECTIVE_NUMBER) ? c->comm->filter : &none;
}

/* The memory of c->filtered.x holds x, F(x) and, for exchanges (P2PI_DATED), x - F(x) for each neighbour. */
enum { CHANGED = 1, DIFFERENCES };

static p2p_vec
kept_vector(const p2p_collective *c, size_t index)
{
    return p2pi_subvector(c->filtered.x, index * c->shape.dim, c->shape.dim);
}

/* Returns true if x - F(x) is stored for each neighbour. */
static bool
keeps_differences(const p2p_collective *c)
{
    const p2p_filter *f = filter_of(c);

    return f->change != NULL && !(f->flags & P2P_FILTER_SELF) && c->transfers != NULL &&
           (c->transfers->flags & P2PI_DATED);
}

/*
 * Prepare a transfer to send each neighbour its own filtered vector. A second compressor encodes the changed vectors,
 * because the first one may keep state.
 */
static p2p_status
open_personal(p2p_collective *c, p2pi_transfer *t)
{
    p2p_compressor *second;

    P2P_TRY(p2pi_pool_second(c->comm->pool, t->compressor, &second));
    return p2pi_transfer_init_personal(t, second, c->comm->arena);
}

p2p_status
p2pi_filter_open(p2p_collective *c)
{
    const p2p_filter *f = filter_of(c);
    const char *name = f->name != NULL ? f->name : "filter";
    const bool self = (f->flags & P2P_FILTER_SELF) != 0;
    const size_t vectors = DIFFERENCES + (keeps_differences(c) ? c->comm->group.degree : 0);

    if (c->comm->filter != NULL && (c->flags & P2P_COLLECTIVE_SUMMED) && !self)
        return p2p_fail(P2P_ENOTSUP,
                        "%s: method \"%s\" does not send vectors to its neighbours in synchronous rounds", name,
                        c->comm->method);
    if (f->change == NULL)
        return P2P_OK;
    P2P_TRY(p2pi_comm_vector(c->comm, (self ? 1 : vectors) * c->shape.dim, &c->filtered.x));
    if (self)
        return P2P_OK;
    if ((c->flags & P2P_COLLECTIVE_EACH) && p2pi_group_is_root(&c->comm->group))
        return p2p_fail(P2P_ENOTSUP, "%s: the server of method \"%s\" sends a separate vector to each node", name,
                        c->comm->method);
    c->filtered.x.dim = c->shape.dim;
    for (p2pi_transfer *t = c->transfers; t != NULL; t = t->next)
        P2P_TRY(open_personal(c, t));
    if (c->references == NULL || c->references->at_neighbours != NULL || c->memory == P2P_MEMORY_PER_NODE)
        return P2P_OK;
    return p2pi_state_add_at_neighbours(&c->comm->states, c->references);
}

/* Describe a vector on its way from `node` to `receiver`, for the filter's callbacks. */
static p2p_passing
passing(const p2p_collective *c, uint32_t node, uint32_t receiver, p2p_view x)
{
    return (p2p_passing){ .size = sizeof(p2p_passing),
                          .node = node,
                          .receiver = receiver,
                          .round = c->comm->group.round,
                          .hop = (uint32_t)c->comm->hop.number,
                          .kind = p2pi_comm_stream(c->comm, c->used->id),
                          .x = x };
}

static int
filter_into(const p2p_collective *c, uint32_t receiver, p2p_view x, p2p_vec out)
{
    const p2p_passing what = passing(c, c->comm->group.rank, receiver, x);

    p2p_vec_copy(out, x);
    return filter_of(c)->change(filter_of(c)->user, &what, out);
}

static void
observe(const p2p_collective *c, uint32_t node, p2p_view x)
{
    const p2p_passing what = passing(c, node, P2P_NODE_SHARED, x);

    filter_of(c)->observe(filter_of(c)->user, &what);
}

/*
 * Returns F(x) if the filter also applies to the node's own copy, and otherwise x. A message that every root computes
 * for itself is not sent, and must stay equal at all of them.
 */
p2p_view
p2pi_filter_own(p2p_collective *c, p2p_view x)
{
    const p2p_filter *f = filter_of(c);

    c->filtered.waiting = false;
    if (!(f->flags & P2P_FILTER_SELF) || f->change == NULL || x.data == NULL || (c->used->flags & P2PI_LOCAL))
        return x;
    return filter_into(c, P2P_NODE_SHARED, x, c->filtered.x) ? p2p_view_of(c->filtered.x) : x;
}

/* Show an outgoing vector to the filter's observer, and keep a copy if p2pi_filter_apply will need it. */
void
p2pi_filter_note(p2p_collective *c, p2p_view x, const p2pi_state *references)
{
    const p2p_filter *f = filter_of(c);

    if (c->used->flags & P2PI_LOCAL)
        return;
    c->filtered.references = references;
    if (f->observe != NULL)
        observe(c, c->comm->group.rank, x);
    if ((c->filtered.waiting = f->change != NULL && !(f->flags & P2P_FILTER_SELF)))
        p2p_vec_copy(c->filtered.x, x);
}

static p2p_status
encode_for_neighbour(p2p_collective *c, size_t neighbour, p2p_vec changed)
{
    const p2p_message_context env = p2pi_transfer_env(c->used, c->comm->group.rank, c->used->doublings);
    const p2pi_state *h = c->filtered.references;
    const p2p_vec v = h != NULL ? p2pi_comm_scratch(c->comm, c->shape) : changed;

    if (h != NULL)
        p2p_vec_sub(v, p2p_view_of(changed), p2p_view_of(p2pi_state_at(h->at_neighbours, neighbour)));
    if (c->used->accept == p2pi_basis_accept)
        return p2pi_basis_encode_for(c->used, neighbour, &env, p2p_view_of(v));
    return p2pi_transfer_encode_for(c->used, neighbour, &env, p2p_view_of(v));
}

/* After a changed vector, a neighbour has another reference than this node, and needs its own messages. */
static bool
has_other_reference(const p2pi_state *h, size_t neighbour)
{
    return h != NULL &&
           p2p_vec_distance(p2p_view_of(h->first), p2p_view_of(p2pi_state_at(h->at_neighbours, neighbour))) > 0;
}

/*
 * Filter the pending vector, and encode a separate message for each neighbour whose vector or reference differs from
 * this node's.
 */
p2p_status
p2pi_filter_apply(p2p_collective *c)
{
    const p2pi_group *g = &c->comm->group;
    const bool each = (filter_of(c)->flags & P2P_FILTER_EACH) != 0;
    p2p_status st = P2P_OK;
    int changed = 0;

    for (size_t j = 0; c->filtered.waiting && j < g->degree && st == P2P_OK; j++) {
        const p2p_vec out = kept_vector(c, CHANGED);

        if (j == 0 || each)
            changed = filter_into(c, each ? g->member[j].node : P2P_NODE_SHARED, p2p_view_of(c->filtered.x), out);
        if (changed || has_other_reference(c->filtered.references, j))
            st = encode_for_neighbour(c, j, changed ? out : c->filtered.x);
        if (keeps_differences(c))
            p2p_vec_sub(kept_vector(c, DIFFERENCES + j), p2p_view_of(c->filtered.x),
                        p2p_view_of(changed ? out : c->filtered.x));
    }
    c->filtered.waiting = false;
    return st;
}

/* Returns `reference` plus x - F(x), which removes the filter's effect, if that difference is stored. */
p2p_vec
p2pi_filter_undo(const p2p_collective *c, size_t neighbour, p2p_vec reference)
{
    if (!keeps_differences(c))
        return reference;
    p2p_vec_axpy(kept_vector(c, DIFFERENCES + neighbour), 1, p2p_view_of(reference));
    return kept_vector(c, DIFFERENCES + neighbour);
}

/* After the stage, show the neighbours' vectors to a filter that asks for them. */
p2p_status
p2pi_filter_overhear(p2p_collective *c)
{
    const p2pi_group *g = &c->comm->group;
    const p2pi_state *h = c->filtered.references;

    if (!(filter_of(c)->flags & P2P_FILTER_HEARS) || filter_of(c)->observe == NULL ||
        (c->flags & (P2P_COLLECTIVE_SUMMED | P2P_COLLECTIVE_RELAY)))
        return P2P_OK;
    for (size_t j = 0; j < g->degree; j++) {
        const p2p_vec v = h != NULL ? p2pi_state_of(h, j) : p2pi_comm_scratch(c->comm, c->shape);

        if (!g->member[j].heard || c->used->message[j].len == 0)
            continue;
        if (h == NULL)
            P2P_TRY(p2pi_transfer_get(c->used, j, v));
        observe(c, g->member[j].node, p2p_view_of(v));
    }
    return P2P_OK;
}
