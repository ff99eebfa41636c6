/*
 * P2P_ROUTE_GATHER, P2P_ROUTE_BROADCAST, and P2P_ROUTE_ALL_REDUCE without P2P_COLLECTIVE_SUMMED. On a star, node 0 is
 * the root. On a complete graph, every node is a root and computes the message of a broadcast itself, with the same
 * random numbers.
 */
#ifndef P2PI_ROOT_ROUTES_H
#define P2PI_ROOT_ROUTES_H

#include "core/collective/route.h"

extern const p2pi_route p2pi_route_gather, p2pi_route_broadcast, p2pi_route_reduce;

#endif
