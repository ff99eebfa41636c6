/*
 * Gather, broadcast and all-reduce through a *root*, which acts as a parameter server for the *workers*. The root of
 * a star is node 0. On a complete graph every node is a root, and computes the broadcast message itself.
 *
 * The members of a group are numbered: 0 to degree - 1 are the neighbours, and `degree` is this node itself.
 */
#include "core/collective/reduce/root_routes.h"

#include "core/base/assertion.h"
#include "core/collective/encoding.h"
#include "core/collective/filtering.h"
#include "core/collective/reduce/relayed_mean.h"

#include <p2popt/internal/compressor_frames.h>
#include <p2popt/random.h>

enum { REPLY_STREAM = 64 };

static bool
is_star(const p2p_collective *c)
{
    return c->comm->group.graph == P2PI_STAR;
}

static bool
is_root(const p2p_collective *c)
{
    return p2pi_group_is_root(&c->comm->group);
}

static p2p_status
has_root(p2pi_comm *comm, const p2p_collective_config *config)
{
    if ((config->flags & P2P_COLLECTIVE_EACH) && comm->group.graph != P2PI_STAR)
        return p2p_fail(P2P_ENOTSUP,
                        "method \"%s\": its server sends a separate message to each node: expected topology star",
                        comm->method);
    if (comm->group.graph != P2PI_STAR && comm->group.graph != P2PI_COMPLETE)
        return p2p_fail(P2P_ENOTSUP,
                        "method \"%s\" needs a parameter server: use topology star, or complete, where every node "
                        "acts as the server",
                        comm->method);
    comm->x->kind = P2PI_STATE_COMMON;
    return P2P_OK;
}

/* ---- gather; c->own is the relay of a broadcast, or NULL */

static p2p_status
gather_open(p2p_collective *c, const p2p_collective_config *config)
{
    P2P_TRY(p2pi_encoding_open(c, config, (p2pi_transfer){ .stream = c->stream > 0 ? c->stream - 1 : 0 }));
    return p2pi_encoding_open_memory(c, config);
}

/* Send x to the roots. The counters include the vector even if the worker may stay silent. */
static p2p_status
gather_send(p2p_collective *c, p2p_view x, bool change)
{
    P2P_TRY(p2pi_encoding_send(c, is_star(c) ? P2PI_TO_ROOT : P2PI_TO_ALL, x, change));
    if (c->flags & P2P_COLLECTIVE_SILENT)
        c->used->vectors = 1;
    return P2P_OK;
}

static p2p_status
gather_end_hop(p2p_collective *c, size_t hop)
{
    (void)hop;
    if (c->own != NULL)
        p2pi_relay_keep(c->own, c->used);
    return P2P_OK;
}

typedef enum { MESSAGES, ALL_REFERENCES, SENDERS_REFERENCES } summands;

static p2p_status
mean_of(const p2p_collective *c, summands which, p2p_vec z)
{
    const p2pi_group *g = &c->comm->group;
    size_t count = 0;

    P2PI_ASSERT(is_root(c));
    p2p_vec_zero(z);
    for (size_t i = 0; i <= g->degree; i++) {
        const size_t j = p2pi_group_ordered(g, i);

        if (!p2pi_group_counts(g, j) || !(which == ALL_REFERENCES ? g->member[j].alive : g->member[j].heard))
            continue;
        if (which == MESSAGES)
            P2P_TRY(p2pi_transfer_add(c->used, j, 1, z));
        else
            p2p_vec_axpy(z, 1, p2p_view_of(p2pi_state_of(c->references, j)));
        count++;
    }
    if (count > 0)
        p2p_vec_scale(z, 1 / (double)count);
    return P2P_OK;
}

static p2p_status
aggregate_robustly(const p2p_collective *c, p2p_vec z)
{
    if (c->memory == P2P_MEMORY_REFERENCE && c->arrived)
        return p2p_fail(P2P_EINVAL,
                        "p2p_collective_receive: a robust aggregator needs the updated reference vectors of a "
                        "gather; call it in the next stage");
    return p2pi_screen_all(&c->comm->screening, c->references != NULL ? c->references : &c->used->decoded, z);
}

/*
 * At a root, aggregate the gathered vectors into z. With reference vectors, z is their mean plus gain times the mean
 * of the messages.
 */
static p2p_status
gather_receive(p2p_collective *c, p2p_vec z)
{
    const p2p_vec h = p2pi_comm_scratch(c->comm, c->shape);
    const bool stored = c->memory == P2P_MEMORY_PER_NODE;

    if (!is_root(c))
        return P2P_OK;
    if (c->comm->screening.robust && (c->flags & P2P_COLLECTIVE_AGGREGATED))
        return aggregate_robustly(c, z);
    if (stored || !c->arrived)
        return mean_of(c, ALL_REFERENCES, z);
    P2P_TRY(mean_of(c, MESSAGES, z));
    if (c->references == NULL)
        return P2P_OK;
    mean_of(c, c->flags & P2P_COLLECTIVE_SENDERS ? SENDERS_REFERENCES : ALL_REFERENCES, h);
    p2p_vec_axpby(z, 1, p2p_view_of(h), c->gain);
    return P2P_OK;
}

const p2pi_route p2pi_route_gather = {
    .fits = has_root,
    .open = gather_open,
    .send = gather_send,
    .end_hop = gather_end_hop,
    .receive = gather_receive,
    .finish = p2pi_encoding_finish,
};

/* ---- broadcast; with P2P_COLLECTIVE_EACH, the references of the workers follow c->stored at the root */

static uint32_t
drawer_for(uint32_t receiver)
{
    return P2P_NODE_SHARED - 1 - receiver;
}

/*
 * Returns the template for a broadcast's transfer. `drawer` is the node number that seeds the compressor's random
 * draws.
 */
static p2pi_transfer
broadcast_model(const p2p_collective *c, unsigned stream)
{
    p2pi_transfer model = { .flags = is_star(c) ? 0 : P2PI_LOCAL, .drawer = P2P_NODE_SHARED };

    if (c->flags & (P2P_COLLECTIVE_REPLY | P2P_COLLECTIVE_RELAY))
        model.stream = REPLY_STREAM;
    else if (stream > 0)
        model.stream = stream - 1;
    if (c->flags & P2P_COLLECTIVE_REPLY)
        model.drawer = (uint32_t)c->comm->group.nodes;
    if (c->flags & P2P_COLLECTIVE_EACH) {
        model.drawer = drawer_for(c->comm->group.rank);
        model.flags = P2PI_PERSONAL;
    }
    model.flags |= is_root(c) ? 0 : P2PI_RECEIVED;
    return model;
}

/* Create the reference vector of a broadcast. A root that sends each node its own vector keeps one per node. */
static p2p_status
open_reference(p2p_collective *c, const p2p_collective_config *config)
{
    const bool each = (c->flags & P2P_COLLECTIVE_EACH) != 0;
    const size_t dim = c->shape.dim, count = each && is_root(c) ? c->comm->group.nodes : 1;
    p2p_vec all;

    P2P_TRY(p2pi_comm_vector(c->comm, count * dim, &all));
    for (size_t i = 0; i < count && config->start.data != NULL; i++)
        p2p_vec_copy(p2pi_subvector(all, i * dim, dim), config->start);
    c->stored = p2pi_subvector(all, 0, dim);
    return p2pi_state_add(&c->comm->states, config->name, each ? P2PI_STATE_DOWNLINKS : P2PI_STATE_COMMON, all, NULL);
}

static p2p_status
broadcast_open(p2p_collective *c, const p2p_collective_config *config)
{
    P2P_TRY(p2pi_encoding_open(c, config, broadcast_model(c, config->stream)));
    if ((c->flags & P2P_COLLECTIVE_EACH) && is_root(c))
        P2P_TRY(p2pi_transfer_init_personal(c->transfers, c->transfers->compressor, c->comm->arena));
    if ((c->flags & P2P_COLLECTIVE_RELAY) && is_star(c) && !c->transfers->plain &&
        (config->of->own = p2pi_relay_new(c->transfers, config->of->transfers, c->comm->arena)) == NULL)
        return P2P_ENOMEM;
    return c->memory == P2P_MEMORY_REFERENCE ? open_reference(c, config) : p2pi_encoding_open_memory(c, config);
}

/* Send q = C(x - h), where C is the compressor and h this worker's reference vector, and update h += rate q. */
static p2p_status
send_to_worker(p2p_collective *c, size_t neighbour, p2p_view x)
{
    p2pi_transfer *t = c->used;
    p2pi_counts *counts = &c->comm->hop.counts;
    const p2pi_message *q = &t->personal.message[neighbour];
    const p2p_vec h = p2pi_subvector(c->stored, (neighbour + 1) * x.dim, x.dim), v = p2pi_comm_scratch(c->comm, x);
    p2p_message_context env = p2pi_transfer_env(t, 0, t->doublings);

    P2PI_ASSERT(is_star(c) && is_root(c));
    env.node = drawer_for(t->group->member[neighbour].node);
    p2p_vec_sub(v, x, p2p_view_of(h));
    P2P_TRY(p2pi_transfer_encode_for(t, neighbour, &env, p2p_view_of(v)));
    counts->vectors++;
    counts->bits += 8 * q->len;
    counts->bits_nominal += p2p_compressor_nominal_bits(t->compressor, q->bytes, q->len);
    return p2p_compressor_axpy(t->compressor, &env, q->bytes, q->len, 1, p2pi_rate_of(c), h);
}

static p2p_status
broadcast_send(p2p_collective *c, p2p_view x, bool change)
{
    P2P_TRY(p2pi_encoding_send(c, is_star(c) ? P2PI_FROM_ROOT : P2PI_TO_ALL, x, change));
    if (x.data == NULL)
        return P2P_OK;
    p2pi_relay_replace(c->used);
    for (size_t j = 0; (c->flags & P2P_COLLECTIVE_EACH) && j < c->comm->group.degree; j++)
        P2P_TRY(send_to_worker(c, j, x));
    return P2P_OK;
}

/* The root is the only neighbour of a worker. */
static p2p_status
take_from_root(const p2p_collective *c, p2p_vec z)
{
    const p2pi_group *g = &c->comm->group;
    const size_t root = is_root(c) ? g->degree : 0;

    P2PI_ASSERT(is_root(c) || (g->degree == 1 && g->member[0].node == 0));
    if (!is_root(c))
        P2P_TRY(p2pi_group_need_root(g));
    return p2pi_relay_get(c->used, root, z);
}

static p2p_status
broadcast_receive(p2p_collective *c, p2p_vec z)
{
    P2P_TRY(take_from_root(c, z));
    if (c->memory == P2P_MEMORY_REFERENCE)
        p2p_vec_combine(z, 1, p2p_view_of(c->stored), c->gain, p2p_view_of(z));
    return P2P_OK;
}

static p2p_status
broadcast_finish(p2p_collective *c)
{
    if (c->memory != P2P_MEMORY_REFERENCE)
        return P2P_OK;
    return p2pi_transfer_add(c->used, is_root(c) ? c->comm->group.degree : 0, p2pi_rate_of(c), c->stored);
}

const p2pi_route p2pi_route_broadcast = {
    .fits = has_root,
    .open = broadcast_open,
    .send = broadcast_send,
    .receive = broadcast_receive,
    .finish = broadcast_finish,
};

/* ---- all-reduce: a gather. On a star, the root sends the result without compression in the transfer c->own */

/* Open a gather and, on a star, a second hop that returns the result uncompressed. */
static p2p_status
reduce_open(p2p_collective *c, const p2p_collective_config *config)
{
    p2pi_transfer model = { .shape = c->shape, .flags = is_root(c) ? 0 : P2PI_RECEIVED }, *back;

    P2P_TRY(gather_open(c, config));
    if (!is_star(c))
        return P2P_OK;
    P2P_TRY(p2pi_comm_vector(c->comm, c->shape.dim, &c->sent));
    if (is_root(c))
        P2P_TRY(p2pi_comm_vector(c->comm, c->shape.dim, &c->result));
    P2P_TRY(p2pi_comm_compressor(c->comm, "identity", c->shape.dim, &model.compressor));
    P2P_TRY(p2pi_hop_open(&c->comm->hop, &model, c->comm->arena, &back));
    c->hops = 2;
    c->own = back;
    return P2P_OK;
}

static p2p_status
reduce_send(p2p_collective *c, p2p_view x, bool change)
{
    P2P_TRY(gather_send(c, x, change));
    if (!is_star(c) || (c->flags & P2P_COLLECTIVE_SUM_ONLY))
        return P2P_OK;
    return p2pi_transfer_get(c->used, c->comm->group.degree, c->sent);
}

static p2p_status
reduce_end_hop(p2p_collective *c, size_t hop)
{
    return is_star(c) && hop == 0 ? gather_receive(c, c->result) : P2P_OK;
}

static p2p_status
reduce_next_hop(p2p_collective *c, size_t hop)
{
    P2PI_ASSERT(is_star(c) && hop == 1);
    c->used = c->own;
    P2P_TRY(p2pi_hop_use(&c->comm->hop, c->used, P2PI_FROM_ROOT));
    if (!is_root(c))
        return P2P_OK;
    p2pi_filter_note(c, p2p_view_of(c->result), NULL);
    return p2pi_transfer_encode(c->used, p2p_view_of(c->result), P2P_NO_VECTOR);
}

static p2p_status
reduce_receive(p2p_collective *c, p2p_vec z)
{
    return is_star(c) ? take_from_root(c, z) : gather_receive(c, z);
}

const p2pi_route p2pi_route_reduce = {
    .fits = has_root,
    .open = reduce_open,
    .send = reduce_send,
    .next_hop = reduce_next_hop,
    .end_hop = reduce_end_hop,
    .receive = reduce_receive,
};
