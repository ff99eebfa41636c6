/*
 * An optimality check adds up vectors along a spanning tree, and failures cut that tree. Each node therefore computes
 * a new one from the link states, by a fixed rule. Equal link states give equal trees, so the nodes need no election.
 * A digest shows whether two nodes have the same tree. PROTOCOL.md: "A check".
 */
#ifndef P2PI_COMMON_TREE_H
#define P2PI_COMMON_TREE_H

#include "core/node/common/node_state.h"

/** A subgraph of the topology. */
typedef struct {
    bool (*has_edge)(const void *user, uint32_t a, uint32_t b);
    const void *user;
} p2pi_subgraph;

/** Returns false without memory. */
bool p2pi_common_tree_init(p2pi_common_tree *self, const p2pi_node_state *node);
/**
 * Find the breadth-first tree from the lowest rank that this node can reach. The parent of a node is its first neighbour
 * that is closer to the root. Returns false without memory, and the tree then stays as it is.
 */
bool p2pi_common_tree_find(p2pi_common_tree *self, const p2pi_node_state *node, p2pi_subgraph graph);
/** Returns twice the depth of such a tree, which is a bound of the diameter. Without memory, it returns the nodes less 1. */
uint32_t p2pi_common_tree_diameter(const p2pi_node_state *node, p2pi_subgraph graph);

#endif
