/*
 * One Byzantine neighbour could report that distant edges have failed, and so make honest nodes count as absent. This
 * module keeps each forwarded link-state update until f + 1 neighbours have forwarded the same one (quorum.h).
 * PROTOCOL.md: "Byzantine nodes".
 */
#ifndef P2PI_LINK_STATE_QUORUM_H
#define P2PI_LINK_STATE_QUORUM_H

#include "core/node/common/node_state.h"

/** Set all members to 0 first. The owner frees `items`. There is at most one for each neighbour and edge. */
typedef struct {
    struct p2pi_unconfirmed_update *items;
    size_t count, capacity;
} p2pi_link_state_quorum;

/** Store the update that a neighbour has sent. Returns true if it is confirmed, or concerns an edge of the neighbour. */
bool p2pi_link_state_quorum_add(p2pi_link_state_quorum *self, const p2pi_node_state *node, size_t from,
                                const p2pi_edge *update);
/** Remove the claims that an accepted update replaces. */
void p2pi_link_state_quorum_settle(p2pi_link_state_quorum *self, const p2pi_edge *update);
/** Log the claims whose confirmation is overdue. */
void p2pi_link_state_quorum_review(const p2pi_link_state_quorum *self, const p2pi_node_state *node);

#endif
