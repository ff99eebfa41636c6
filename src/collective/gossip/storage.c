#include "collective/gossip/storage.h"

#include "collective/gossip/gossip_route.h"
#include "collective/gossip/half_gossip.h"
#include "collective/gossip/sum_gossip.h"

/*
 * With sums, each failure costs all nodes their dual vectors. `auto` therefore takes sums only if the vectors of the
 * edges exceed a limit at some node. All nodes need the same choice, so the memory of this machine does not count.
 */
static int
needs_sums(const p2pi_comm *comm, size_t per_edge)
{
    static const double limit = 0x1p30; /* bytes */
    const size_t vectors = per_edge * p2pi_group_largest_degree(&comm->group);

    return vectors > 1 && (double)vectors * (double)comm->whole_bytes > limit;
}

/* These functions return the feature that needs the full state, or NULL. */
static const char *
obstacle_in_swarm(const p2pi_comm *comm, p2pi_storage storage)
{
    if (comm->screening.robust)
        return "a robust aggregator";
    return storage == P2PI_STORE_SUM && comm->group.sends != NULL ? "a topology that changes" : NULL;
}

static const char *
obstacle_at_node(const p2p_filter *f)
{
    return f != NULL && (f->observe != NULL || (f->change != NULL && !(f->flags & P2P_FILTER_SELF)))
               ? "the filter or attack"
               : NULL;
}

p2p_status
p2pi_storage_route(const p2pi_comm *comm, size_t per_edge, const p2pi_route **out)
{
    p2pi_storage storage = comm->storage;
    const char *obstacle;

    if (storage == P2PI_STORE_AUTO && obstacle_in_swarm(comm, P2PI_STORE_SUM) == NULL && needs_sums(comm, per_edge))
        storage = P2PI_STORE_SUM;
    *out = &p2pi_route_gossip;
    if (storage <= P2PI_STORE_FULL)
        return P2P_OK;
    if ((obstacle = obstacle_in_swarm(comm, storage)) != NULL || (obstacle = obstacle_at_node(comm->filter)) != NULL)
        return p2p_fail(P2P_ENOTSUP, "state %s: %s needs the reference of each neighbour: expected state full",
                        p2pi_storage_name(comm->storage), obstacle);
    *out = storage == P2PI_STORE_SUM ? &p2pi_route_sum_gossip : &p2pi_route_half_gossip;
    return P2P_OK;
}
