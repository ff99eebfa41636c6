/*
 * Holds back a forwarded link-state update until f + 1 neighbours have sent the same one (quorum.h), as in certified
 * propagation. Otherwise a single Byzantine neighbour could report distant edges as failed and make honest nodes
 * appear absent. PROTOCOL.md: "Byzantine nodes".
 */
#ifndef P2PI_LINK_STATE_QUORUM_H
#define P2PI_LINK_STATE_QUORUM_H

#include "core/node/common/node_state.h"

/** The unconfirmed claims, at most one per neighbour and edge. The owner zero-initialises this and frees `items`. */
typedef struct {
    struct p2pi_unconfirmed_update *items;
    size_t count, capacity;
} p2pi_link_state_quorum;

/**
 * Returns true if the update can be accepted, because its sender is an endpoint of the edge or f other neighbours
 * have sent it too. Otherwise stores it in place of the sender's previous claim about that edge.
 */
bool p2pi_link_state_quorum_add(p2pi_link_state_quorum *self, const p2pi_node_state *node, size_t from,
                                const p2pi_edge *update);
/** Remove the claims that an accepted update replaces. */
void p2pi_link_state_quorum_settle(p2pi_link_state_quorum *self, const p2pi_edge *update);
/** Log the claims whose confirmation is overdue. */
void p2pi_link_state_quorum_review(const p2pi_link_state_quorum *self, const p2pi_node_state *node);

#endif
