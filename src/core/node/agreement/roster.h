/*
 * Agreement on the roster: the nodes that begin the run when min-nodes or dynamic membership allows the others to
 * join later. Start-up runs over a spanning tree, so without a roster one absent node would block all the others.
 * PROTOCOL.md: "Start-up".
 *
 * The protocol is a leader election like that of the Spanning Tree Protocol, combined with a convergecast. Each node
 * takes the lowest rank that it has heard of as leader, and the neighbour nearest to that leader as parent. It
 * reports the nodes in its subtree, and forgets a neighbour that has not reported for round-timeout. The leader
 * closes the roster and floods it once all nodes are present, or once a set of at least min-nodes has been stable for
 * round-timeout. A roster contains a majority of the nodes, so a partition cannot start two runs.
 *
 * A ROSTER message contains the leader, the distance to it and the parent's rank (4 bytes each), followed by one byte
 * per node, which is 1 if the node is missing. In the final roster, the parent is P2PI_NEVER.
 */
#ifndef P2PI_ROSTER_H
#define P2PI_ROSTER_H

#include "core/node/common/outbox.h"

typedef struct p2pi_roster p2pi_roster;

/**
 * Sets *tree to the roster's spanning tree, an array of parents by rank that the component owns. All entries are
 * P2PI_CUT_OFF until the roster is closed.
 */
p2pi_roster *p2pi_roster_new(const p2pi_node_state *node, p2pi_outbox *outbox, const uint32_t **tree);

/** Process a ROSTER message. Returns P2PI_EXPELLED if the neighbour's final roster differs from this node's. */
p2pi_change p2pi_roster_take(p2pi_roster *self, const p2pi_node_message *message);
/** Close the roster if it is due, and send the messages that are due. Call this at each tick before the rounds. */
void p2pi_roster_advance(p2pi_roster *self);

#endif
