#include "core/collective/resync.h"

#include "core/base/assertion.h"
#include "core/collective/epochs.h"
#include "core/collective/gossip_kernels.h"
#include "core/collective/held_duals.h"

#include <string.h>

void
p2pi_resync_drop(p2pi_comm *comm, size_t neighbour)
{
    P2PI_ASSERT(neighbour < comm->group.degree);
    if (comm->group.member[neighbour].alive)
        p2pi_hold_begin(comm, neighbour);
    comm->group.member[neighbour].alive = comm->group.member[neighbour].heard = 0;
    comm->group.member[neighbour].next = comm->group.member[neighbour].late = 0;
}

/*
 * The first references of a method with dual vectors follow the iterate. If they began at 0, the compression error of
 * the first message would disturb the whole swarm. With a filter, the iterate must not leave the node.
 */
void
p2pi_resync_join(p2pi_comm *comm, uint8_t delays)
{
    const p2pi_state *s = comm->states.first;

    if (!p2pi_holds_duals(comm))
        return;
    p2pi_hold_nothing(comm, delays);
    while (s != NULL && s->kind != P2PI_STATE_REFERENCES)
        s = s->next;
    if (s != NULL && s->first.dim == comm->x->first.dim && comm->filter == NULL)
        p2p_vec_copy(s->first, p2p_view_of(comm->x->first));
}

/* With a robust aggregator, no node is trusted with the model of all nodes, except the root of a star. */
int
p2pi_resync_has_common(const p2pi_comm *comm)
{
    const p2pi_graph_kind graph = comm->group.graph;

    return comm->x->kind == P2PI_STATE_COMMON &&
           (graph == P2PI_STAR || (graph != P2PI_ANY_GRAPH && !comm->screening.robust));
}

static int
is_per_member(const p2pi_state *s)
{
    return s->kind == P2PI_STATE_REFERENCES || s->kind == P2PI_STATE_CONSTANTS;
}

/* Returns the bytes that a state has in the shared state. */
static size_t
shared_bytes(const p2pi_comm *comm, const p2pi_state *s)
{
    const int shared = is_per_member(s) || (s->kind == P2PI_STATE_COMMON && p2pi_resync_has_common(comm));

    if (p2pi_is_held(comm, s))
        return p2pi_hold_bytes(s);
    return shared ? p2pi_bytes_of(s->first) : 0;
}

size_t
p2pi_resync_export(const p2pi_comm *comm, size_t neighbour, uint8_t *out)
{
    size_t size = 0;

    for (const p2pi_state *s = comm->states.first; s != NULL; size += shared_bytes(comm, s), s = s->next)
        if (out != NULL && p2pi_is_held(comm, s))
            p2pi_hold_offer(comm, s, neighbour, out + size);
        else if (out != NULL && shared_bytes(comm, s) > 0)
            memcpy(out + size, p2pi_state_of(s, s->count - 1).data, shared_bytes(comm, s));
    return size + p2pi_epochs_export(comm, out != NULL ? out + size : NULL);
}

p2p_status
p2pi_resync_check(const p2pi_comm *comm, const uint8_t *bytes)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; bytes += shared_bytes(comm, s), s = s->next)
        if (shared_bytes(comm, s) > 0 && !p2pi_gossip_is_finite(s->first.dim, s->first.type, bytes))
            return p2p_fail(P2P_EPROTO, "shared state: \"%s\" is not finite", s->name);
    return P2P_OK;
}

bool
p2pi_resync_postpone(p2pi_comm *comm, size_t neighbour, const uint8_t *bytes)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; bytes += shared_bytes(comm, s), s = s->next)
        if (p2pi_is_held(comm, s))
            return p2pi_hold_postpone(comm, s, neighbour, bytes);
    return false;
}

void
p2pi_resync_follow(p2pi_comm *comm, const uint8_t *bytes)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; bytes += shared_bytes(comm, s), s = s->next)
        if (s->kind == P2PI_STATE_COMMON)
            memcpy(s->first.data, bytes, shared_bytes(comm, s));
}

/* Both ends begin again with the same reference: the model of the root, or 0 for vectors of another length. */
static void
reset_downlink(const p2pi_comm *comm, const p2pi_state *s, size_t neighbour)
{
    const int root = p2pi_group_is_root(&comm->group);
    const size_t dim = s->first.dim / (root ? comm->group.nodes : 1);
    const p2p_vec h = p2pi_slice(s->first, root ? (neighbour + 1) * dim : 0, dim);

    if (dim == comm->x->first.dim)
        p2p_vec_copy(h, p2p_view_of(comm->x->first));
    else
        p2p_vec_zero(h);
}

void
p2pi_resync_restore(p2pi_comm *comm, size_t neighbour, const uint8_t *bytes)
{
    const p2pi_group *g = &comm->group;

    P2PI_ASSERT(neighbour < g->degree && !g->member[neighbour].alive);
    /* A node that returns to a ring must not pass its old model on. */
    if (!p2pi_group_is_root(g) || (g->graph == P2PI_RING && !g->member[1 - neighbour].alive))
        p2pi_resync_follow(comm, bytes);
    for (const p2pi_state *s = comm->states.first; s != NULL; bytes += shared_bytes(comm, s), s = s->next) {
        if (is_per_member(s))
            memcpy(p2pi_state_of(s, neighbour).data, bytes, shared_bytes(comm, s));
        if (p2pi_is_held(comm, s))
            p2pi_hold_agree(comm, s, neighbour, bytes);
        if (s->kind == P2PI_STATE_DOWNLINKS)
            reset_downlink(comm, s, neighbour);
        if (s->told != NULL)
            p2p_vec_copy(p2pi_state_at(s->told, neighbour), p2p_view_of(s->first));
    }
    p2pi_epochs_restore(comm, neighbour, bytes);
    comm->group.member[neighbour].hold.unknown = 0;
    comm->group.member[neighbour].alive = comm->group.member[neighbour].fresh = 1;
}
