/*
 * The start needs a spanning tree, so one absent node would block all others. PROTOCOL.md: A start.
 *
 * With the swarm key min-nodes, the nodes agree on a roster: the nodes that begin the run. The others join later.
 *
 * Each node follows the lowest rank that it knows, through the neighbour that is nearest to this leader. It reports
 * itself and the nodes that follow through it. A neighbour is forgotten after round-timeout without a report. The leader
 * closes the roster if it has all nodes, or if it has had the same min-nodes or more for round-timeout. The result is
 * flooded. A roster has more than half of the nodes, so two components of the graph never begin two runs.
 *
 * A ROSTER message has the leader, the distance from it, and the rank of the next node (4 bytes each), and a byte for
 * each node, which is 1 if the node is missing. In the result, the next node is P2PI_NEVER.
 */
#ifndef P2PI_ROSTER_H
#define P2PI_ROSTER_H

#include "core/node/common/outbox.h"

typedef struct p2pi_roster p2pi_roster;

/** *tree is set to the spanning tree of the roster, which the component owns. It has no node until the roster is closed. */
p2pi_roster *p2pi_roster_new(const p2pi_node_state *node, p2pi_outbox *outbox, const uint32_t **tree);

/** Process a ROSTER message. P2PI_EXPELLED: the neighbour has another result than this node. */
p2pi_change p2pi_roster_take(p2pi_roster *self, const p2pi_node_message *message);
/** Close the roster if it is due, and send the messages that are due. Call this at each tick before the rounds. */
void p2pi_roster_advance(p2pi_roster *self);

#endif
