/* The swarm key `state` chooses the route of gossip with the flag P2P_SUM_ONLY. */
#ifndef P2PI_STORAGE_H
#define P2PI_STORAGE_H

#include "collective/route.h"

/**
 * Choose the route. The choice is equal at all nodes.
 *
 * @param per_edge vectors that the method stores for each neighbour: 1, or 2 with dual vectors.
 * @return P2P_OK; P2P_ENOTSUP: the aggregator, the topology or the filter needs the full state.
 */
p2p_status p2pi_storage_route(const p2pi_comm *comm, size_t per_edge, const p2pi_route **out);

#endif
