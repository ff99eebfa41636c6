/*
 * The notice that a node was asked to stop the swarm. It is flooded, so that all logs name this node.
 *
 * If the aggregator tolerates Byzantine nodes, a notice counts only as the word of a neighbour about itself. It is then
 * logged, and has no other effect.
 */
#ifndef P2PI_STOP_NOTICE_H
#define P2PI_STOP_NOTICE_H

#include "node/core/outbox.h"

typedef struct p2pi_stop_notice p2pi_stop_notice;

p2pi_stop_notice *p2pi_stop_notice_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/** This node was asked to stop. Only the first request or notice counts. */
void p2pi_stop_notice_request(p2pi_stop_notice *self);
/** Process a STOP. P2PI_ACCEPTED: this node must stop, too. */
p2pi_change p2pi_stop_notice_take(p2pi_stop_notice *self, const p2pi_node_message *message);
/** Send the notice, if there is one, to each neighbour that lacks it. to_absent: also if its edge is down. */
void p2pi_stop_notice_send(p2pi_stop_notice *self, int to_absent);

#endif
