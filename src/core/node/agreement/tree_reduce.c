/*
 * Stores the children's contributions to a convergecast over the start-up spanning tree. The caller validates,
 * combines and sends them. See tree_reduce.h.
 */
#include "core/node/agreement/tree_reduce.h"

#include "core/base/assertion.h"
#include "core/base/fail.h"

#include <stdlib.h>
#include <string.h>

/* ---- the tree */

/* Returns the parent of each rank. A swarm that begins without some nodes needs a tree that avoids them. */
static const uint32_t *
parents(const p2pi_node_state *node)
{
    return node->roster != NULL ? node->roster : node->layout->parent;
}

bool
p2pi_tree_is_root(const p2pi_node_state *node)
{
    return parents(node)[node->rank] == node->rank;
}

size_t
p2pi_tree_parent(const p2pi_node_state *node)
{
    return p2pi_neighbour_of(node, parents(node)[node->rank]);
}

bool
p2pi_tree_is_child(const p2pi_node_state *node, size_t i)
{
    return parents(node)[node->near.peers[i]] == node->rank;
}

bool
p2pi_tree_is_below(const p2pi_node_state *node, uint32_t rank, size_t i)
{
    const uint32_t *parent = parents(node), child = node->near.peers[i];

    while (rank != child && parent[rank] != rank && parent[rank] != P2PI_CUT_OFF)
        rank = parent[rank];
    return rank == child;
}

/* ---- one reduction */

typedef struct {
    void *bytes; /* from malloc; NULL: none */
    size_t len;
} subtree_value;

struct p2pi_tree_reduce {
    const p2pi_node_state *node;
    subtree_value of[];
};

p2pi_tree_reduce *
p2pi_tree_reduce_new(const p2pi_node_state *node)
{
    return p2pi_component_new(node, &(p2pi_tree_reduce){ .node = node }, sizeof(p2pi_tree_reduce),
                              sizeof(subtree_value));
}

void
p2pi_tree_reduce_clear(p2pi_tree_reduce *self)
{
    for (size_t i = 0; self != NULL && i < self->node->near.degree; i++) {
        free(self->of[i].bytes);
        self->of[i] = (subtree_value){ NULL, 0 };
    }
}

p2p_status
p2pi_tree_reduce_put(p2pi_tree_reduce *self, size_t i, const void *bytes, size_t len)
{
    void *copy = malloc(len);

    P2PI_ASSERT(p2pi_tree_is_child(self->node, i));
    if (copy == NULL)
        return p2pi_fail_memory("agreement", len);
    free(self->of[i].bytes);
    self->of[i] = (subtree_value){ memcpy(copy, bytes, len), len };
    return P2P_OK;
}

const void *
p2pi_tree_reduce_get(const p2pi_tree_reduce *self, size_t i, size_t *len)
{
    *len = self->of[i].len;
    return self->of[i].bytes;
}

bool
p2pi_tree_reduce_is_complete(const p2pi_tree_reduce *self)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (p2pi_tree_is_child(self->node, i) && self->of[i].bytes == NULL)
            return false;
    return true;
}

p2p_status
p2pi_tree_reduce_combine(const p2pi_tree_reduce *self, p2pi_combine_fn *combine, void *user)
{
    P2PI_ASSERT(p2pi_tree_reduce_is_complete(self)); /* so the result includes each child once */
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (self->of[i].bytes != NULL)
            P2P_TRY(combine(user, self->node->near.peers[i], self->of[i].bytes, self->of[i].len));
    return P2P_OK;
}
