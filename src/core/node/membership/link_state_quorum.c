/*
 * Holds back a forwarded link-state update (a *claim*) until f + 1 neighbours have sent it, so that f Byzantine ones
 * cannot invent a distant failure.
 */
#include "core/node/membership/link_state_quorum.h"

#include "core/base/grow.h"
#include "core/node/common/quorum.h"

typedef struct p2pi_unconfirmed_update {
    p2pi_edge edge;
    size_t from;
    uint32_t round; /* in which it was received */
} edge_claim;

static bool
same_edge(const p2pi_edge *a, const p2pi_edge *b)
{
    return a->low == b->low && a->high == b->high;
}

/*
 * Returns true if the update comes from an end of the edge, or f other neighbours have sent it too. Otherwise it
 * replaces the sender's earlier claim about that edge.
 */
bool
p2pi_link_state_quorum_add(p2pi_link_state_quorum *self, const p2pi_node_state *node, size_t from,
                           const p2pi_edge *update)
{
    const uint32_t sender = node->near.peers[from];
    size_t place = self->count, others = 0;

    for (size_t k = 0; k < self->count; k++) {
        const edge_claim *c = &self->items[k];

        if (same_edge(&c->edge, update) && c->from == from)
            place = k;
        else if (same_edge(&c->edge, update))
            others += c->edge.version == update->version && c->edge.up == update->up && c->edge.left == update->left;
    }
    if (others >= p2pi_max_faulty(node) || sender == update->low || sender == update->high)
        return true;
    if (p2pi_grow("node", &self->items, &self->capacity, place + 1, sizeof(edge_claim)) == P2P_OK) {
        self->items[place] = (edge_claim){ *update, from, node->round };
        self->count += place == self->count;
    }
    return false;
}

/* Remove the claims that an accepted update replaces. */
void
p2pi_link_state_quorum_settle(p2pi_link_state_quorum *self, const p2pi_edge *update)
{
    for (size_t k = self->count; k-- > 0;)
        if (same_edge(&self->items[k].edge, update) && self->items[k].edge.version <= update->version)
            self->items[k] = self->items[--self->count];
}

static bool
is_live(const p2pi_node_state *node, uint32_t rank)
{
    const size_t i = p2pi_neighbour_of(node, rank);

    return rank == node->rank || (i != P2PI_NOBODY && p2pi_edge_is_active(node, i));
}

/*
 * Log the claims whose confirmation is overdue. A genuine distant failure may never be confirmed, so a claim is
 * suspicious only if an endpoint is this node or a participating neighbour, which would have reported the failure
 * directly.
 */
void
p2pi_link_state_quorum_review(const p2pi_link_state_quorum *self, const p2pi_node_state *node)
{
    for (size_t k = 0; k < self->count; k++) {
        const edge_claim *c = &self->items[k];

        /* A claim is overdue after more rounds than there are nodes, which exceeds the length of any path. */
        if (!c->edge.up && (is_live(node, c->edge.low) || is_live(node, c->edge.high)) &&
            node->round - c->round > p2p_swarm_size(node->swarm))
            p2pi_quorum_ignore(node, c->from, P2PI_LINK_STATE, "a failure of edge %u-%u", c->edge.low, c->edge.high);
    }
}
