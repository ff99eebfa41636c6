/*
 * The P2P_ROUTE_TREE route: round trips up and down a spanning tree (convergecast, then broadcast). Each round is one
 * hop, so all nodes execute the same hops regardless of what they know about the tree.
 *
 * When a tree edge fails, or an edge may reconnect lost nodes, its ends start a topology discovery. They flood their
 * maps (tree_map.h), to which each node adds its own edges. A discovery is identified by the round in which it began,
 * and supersedes earlier ones. A node whose map is complete sends it once more and begins the first round trip over
 * the new tree. By then its neighbours have left the old tree, and they receive the complete map before its next
 * message, so round trips need no sequence numbers.
 */
#ifndef P2PI_TREE_ROUTE_H
#define P2PI_TREE_ROUTE_H

#include "core/collective/route.h"

extern const p2pi_route p2pi_route_tree;

#endif
