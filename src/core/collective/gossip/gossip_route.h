/*
 * The P2P_ROUTE_GOSSIP route. A neighbour whose message is missing is treated as having this node's vector, so its
 * edge contributes nothing to the Laplacian and its mixing weight moves to this node.
 */
#ifndef P2PI_GOSSIP_ROUTE_H
#define P2PI_GOSSIP_ROUTE_H

#include "core/collective/route.h"

extern const p2pi_route p2pi_route_gossip;

/** See p2p_collective_receive_into. */
p2p_status p2pi_mix(p2p_collective *c, double a, p2p_view y, double b, p2p_vec z);
/** Returns the squared distance to the first reference of a neighbour, or else to its first plain vector, or NaN. */
double p2pi_squared_distance(const p2pi_comm *comm, size_t neighbour);

/** Describe the edge to neighbour j, with the reference and the message of this node on it. */
p2p_edge p2pi_edge_of(const p2p_collective *c, size_t j, p2p_vec own, p2pi_message sent);

#endif
