/*
 * A reduction (convergecast) over the start-up spanning tree, which comes from the layout or the roster. Each node
 * waits for a contribution from every child, combines them with its own value, and passes the outcome to its parent.
 * A result at the root therefore also shows that every node in the tree is present.
 *
 * This module only stores the contributions, as opaque bytes. The caller validates, sends and retransmits them.
 */
#ifndef P2PI_TREE_REDUCE_H
#define P2PI_TREE_REDUCE_H

#include "core/node/common/node_state.h"

/* ---- the tree */

bool p2pi_tree_is_root(const p2pi_node_state *node);
/** The neighbour that is the parent. P2PI_NOBODY: this node is the root, or is cut off from the tree. */
size_t p2pi_tree_parent(const p2pi_node_state *node);
bool p2pi_tree_is_child(const p2pi_node_state *node, size_t i);
/** Returns true if the node with this rank is in the subtree of child i. A child may report only for such nodes. */
bool p2pi_tree_is_below(const p2pi_node_state *node, uint32_t rank, size_t i);

/* ---- one reduction */

typedef struct p2pi_tree_reduce p2pi_tree_reduce;

p2pi_tree_reduce *p2pi_tree_reduce_new(const p2pi_node_state *node);
/** Free all contributions. self may be NULL. */
void p2pi_tree_reduce_clear(p2pi_tree_reduce *self);

/** Store a copy of child i's contribution, replacing any earlier one. Requires len > 0. Fails with P2P_ENOMEM. */
p2p_status p2pi_tree_reduce_put(p2pi_tree_reduce *self, size_t i, const void *bytes, size_t len);
/** The contribution of child i, or NULL. */
const void *p2pi_tree_reduce_get(const p2pi_tree_reduce *self, size_t i, size_t *len);
/** Returns true if all children have contributed. */
bool p2pi_tree_reduce_is_complete(const p2pi_tree_reduce *self);

/** Combines the contribution of the child with this rank into the value of the caller. */
typedef p2p_status p2pi_combine_fn(void *user, uint32_t child, const void *bytes, size_t len);

/** Combine all contributions in ascending order of rank, so that timing has no effect. Returns the first error. */
p2p_status p2pi_tree_reduce_combine(const p2pi_tree_reduce *self, p2pi_combine_fn *combine, void *user);

#endif
