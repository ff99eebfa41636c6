/*
 * P2P_TREE: trips of messages up and down a spanning tree. A round is one hop, so all nodes have the same hops, whatever
 * they know about the tree.
 *
 * If an edge of the tree fails, or an edge may bring nodes back, its ends begin a discovery of the graph. They flood their
 * maps (tree_map.h), and each node adds its own edges. The round in which a discovery began identifies it, and a later
 * discovery replaces an earlier one. A node whose map is complete sends it once more, and begins the first trip of the new
 * tree. Its neighbours have then left the old tree, and they get the whole map before its next message. A trip therefore
 * needs no number.
 */
#ifndef P2PI_TREE_ROUTE_H
#define P2PI_TREE_ROUTE_H

#include "core/collective/route.h"

extern const p2pi_route p2pi_route_tree;

#endif
