/*
 * Exports and imports the state with which a failed edge is restored. The *shared* state must match at both ends:
 * reference vectors, bases and dual vectors. The *common* state is the same at all nodes, and a node *follows* a
 * neighbour by copying it.
 */
#include "core/collective/resync.h"

#include "core/base/assertion.h"
#include "core/collective/gossip_kernels.h"
#include "core/collective/held_duals.h"
#include "core/collective/restart_cycles.h"

#include <string.h>

void
p2pi_resync_drop(p2pi_comm *comm, size_t neighbour)
{
    P2PI_ASSERT(neighbour < comm->group.degree);
    if (comm->group.member[neighbour].alive)
        p2pi_hold_begin(comm, neighbour);
    comm->group.member[neighbour].alive = comm->group.member[neighbour].heard = 0;
    comm->group.member[neighbour].next = comm->group.member[neighbour].is_straggler = 0;
}

/*
 * Initialise a node that joins a running swarm with only its iterate. The first references of a method with dual
 * vectors follow the iterate. If they began at 0, the compression error of the first message would disturb the whole
 * swarm. With a filter, the iterate must not leave the node.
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

/* ---- the shared state of an edge */

static bool
is_per_member(const p2pi_state *s)
{
    return s->kind == P2PI_STATE_REFERENCES || s->kind == P2PI_STATE_CONSTANTS;
}

static bool
is_shared(const p2pi_comm *comm, const p2pi_state *s)
{
    return is_per_member(s) || p2pi_is_held(comm, s);
}

/* All bytes are 0 if the first one is and each equals its successor. */
bool
p2pi_is_zero(p2p_vec v)
{
    const uint8_t *bytes = v.data;

    return v.dim == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, p2pi_bytes_of(v) - 1) == 0);
}

/* Returns NULL if the neighbour needs no vector. A worker never uses the references of its root. */
static const void *
vector_for(const p2pi_comm *comm, const p2pi_state *s, size_t neighbour)
{
    const p2pi_group *g = &comm->group;
    const p2p_vec v = p2pi_state_of(s, is_per_member(s) ? s->count - 1 : neighbour);
    const bool has_workers = g->graph == P2PI_STAR && g->rank == 0 && comm->x->kind == P2PI_STATE_COMMON;

    if (has_workers && s->kind == P2PI_STATE_REFERENCES)
        return NULL;
    return p2pi_is_zero(v) ? NULL : v.data;
}

/* Append len bytes at offset `size`, or only count them if out is NULL. Returns the new size. */
static size_t
append(uint8_t *out, size_t size, const void *bytes, size_t len)
{
    if (out != NULL)
        memcpy(out + size, bytes, len);
    return size + len;
}

size_t
p2pi_resync_export(const p2pi_comm *comm, size_t neighbour, uint8_t *out)
{
    const uint32_t version = p2pi_hold_version(comm, neighbour);
    size_t size = 0;

    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next) {
        if (!is_shared(comm, s))
            continue;
        const void *vector = vector_for(comm, s, neighbour);

        size = append(out, size, &(uint8_t){ vector != NULL }, 1);
        if (vector != NULL)
            size = append(out, size, vector, p2pi_bytes_of(s->first));
        if (p2pi_is_held(comm, s))
            size = append(out, size, &version, sizeof version);
    }
    return size + p2pi_restart_cycles_export(comm, out != NULL ? out + size : NULL);
}

size_t
p2pi_resync_longest(const p2pi_comm *comm)
{
    size_t size = p2pi_restart_cycles_export(comm, NULL);

    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        if (is_shared(comm, s))
            size += 1 + p2pi_bytes_of(s->first) + (p2pi_is_held(comm, s) ? sizeof(uint32_t) : 0);
    return size;
}

/*
 * Read the entry for s from a neighbour's shared state. Only a dual vector has a version. A state that is not shared
 * has no bytes.
 */
static p2pi_shared_vector
read_vector(const p2pi_comm *comm, const p2pi_state *s, p2pi_reader *shared)
{
    p2pi_shared_vector v = { 0 };

    if (is_shared(comm, s) && p2pi_read_uint(shared, 1) != 0)
        v.entries = p2pi_read_bytes(shared, p2pi_bytes_of(s->first));
    if (p2pi_is_held(comm, s))
        v.version = (uint32_t)p2pi_read_uint(shared, sizeof v.version);
    return v;
}

static const uint8_t *
read_cycle(const p2pi_comm *comm, p2pi_reader *shared)
{
    return p2pi_read_bytes(shared, p2pi_restart_cycles_export(comm, NULL));
}

static p2p_status
check_finite(const p2pi_state *s, const uint8_t *entries)
{
    if (entries != NULL && !p2pi_gossip_is_finite(s->first.dim, s->first.type, entries))
        return p2p_fail(P2P_EPROTO, "shared state: \"%s\" is not finite", s->name);
    return P2P_OK;
}

p2p_status
p2pi_resync_check(const p2pi_comm *comm, p2pi_reader *shared)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        if (check_finite(s, read_vector(comm, s, shared).entries) != P2P_OK)
            return P2P_EPROTO;
    read_cycle(comm, shared);
    return P2P_OK;
}

/*
 * Returns true if the edge must stay down because neither end knows its dual vectors yet. All dual vectors of an edge
 * have the same version.
 */
bool
p2pi_resync_postpone(p2pi_comm *comm, size_t neighbour, p2pi_reader *shared)
{
    uint32_t version = 0;

    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next) {
        const p2pi_shared_vector v = read_vector(comm, s, shared);

        if (p2pi_is_held(comm, s))
            version = v.version;
    }
    read_cycle(comm, shared);
    return p2pi_holds_duals(comm) && p2pi_hold_postpone(comm, neighbour, version);
}

/*
 * Reset the reference for the root's messages to one worker. Both ends begin again with the same reference: the model
 * of the root, or 0 for vectors of another length.
 */
static void
reset_downlink(const p2pi_comm *comm, const p2pi_state *s, size_t neighbour)
{
    const bool root = p2pi_group_is_root(&comm->group);
    const size_t dim = s->first.dim / (root ? comm->group.nodes : 1);
    const p2p_vec h = p2pi_subvector(s->first, root ? (neighbour + 1) * dim : 0, dim);

    if (dim == comm->x->first.dim)
        p2p_vec_copy(h, p2p_view_of(comm->x->first));
    else
        p2p_vec_zero(h);
}

void
p2pi_resync_restore(p2pi_comm *comm, size_t neighbour, p2pi_reader *shared)
{
    p2pi_group_member *other = &comm->group.member[neighbour];

    P2PI_ASSERT(neighbour < comm->group.degree && !other->alive);
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next) {
        const p2pi_shared_vector v = read_vector(comm, s, shared);

        if (is_per_member(s))
            p2pi_shared_vector_copy(p2pi_state_of(s, neighbour), v);
        if (p2pi_is_held(comm, s))
            p2pi_hold_agree(comm, s, neighbour, v);
        if (s->kind == P2PI_STATE_DOWNLINKS)
            reset_downlink(comm, s, neighbour);
        if (s->at_neighbours != NULL) /* tracks the neighbour's copy of this node's reference */
            p2p_vec_copy(p2pi_state_at(s->at_neighbours, neighbour), p2p_view_of(s->first));
    }
    p2pi_restart_cycles_restore(comm, neighbour, read_cycle(comm, shared));
    other->hold.unknown = 0;
    other->alive = 1;
    other->fresh = 1;
}

/* ---- the common state */

/*
 * Returns true if a node may copy the common state from another node. With a robust aggregator, no node is trusted
 * with the model of all nodes, except the root of a star.
 */
bool
p2pi_resync_has_common(const p2pi_comm *comm)
{
    const p2pi_graph_kind graph = comm->group.graph;

    return comm->x->kind == P2PI_STATE_COMMON &&
           (graph == P2PI_STAR || (graph != P2PI_ANY_GRAPH && !comm->screening.robust));
}

bool
p2pi_resync_has_only_common(const p2pi_comm *comm)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        for (size_t i = 0; i < s->count && s->kind != P2PI_STATE_COMMON; i++)
            if (!p2pi_is_zero(p2pi_state_at(s, i)))
                return false;
    return true;
}

void
p2pi_resync_visit_common(const p2pi_comm *comm, p2pi_bytes_fn *visit, void *user)
{
    for (const p2pi_state *s = comm->states.first; s != NULL && p2pi_resync_has_common(comm); s = s->next)
        if (s->kind == P2PI_STATE_COMMON)
            visit(user, s->first.data, p2pi_bytes_of(s->first));
}

p2p_status
p2pi_resync_check_common(const p2pi_comm *comm, p2pi_reader *common)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        if (s->kind == P2PI_STATE_COMMON &&
            check_finite(s, p2pi_read_bytes(common, p2pi_bytes_of(s->first))) != P2P_OK)
            return P2P_EPROTO;
    return P2P_OK;
}

/*
 * Read a checked common state, and copy it. A worker copies the model only after it has restored its edge, so its
 * downlink must begin again.
 */
void
p2pi_resync_follow(p2pi_comm *comm, p2pi_reader *common)
{
    P2PI_ASSERT(p2pi_resync_has_common(comm));
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        if (s->kind == P2PI_STATE_COMMON)
            memcpy(s->first.data, p2pi_read_bytes(common, p2pi_bytes_of(s->first)), p2pi_bytes_of(s->first));
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        if (s->kind == P2PI_STATE_DOWNLINKS)
            reset_downlink(comm, s, 0);
}
