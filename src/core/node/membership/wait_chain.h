/*
 * One missing site holds up the start or the rounds of all nodes, but only its neighbours notice it. The operators of the other
 * nodes would look for the cause at a healthy neighbour.
 *
 * Each heartbeat therefore names the nearest node for which its sender waits, and the distance to
 * it. This is distance-vector routing. A member can forge such a report, so only the log and the status use it.
 * Test: each_node_names_the_missing_site.
 */
#ifndef P2PI_WAIT_CHAIN_H
#define P2PI_WAIT_CHAIN_H

#include "core/node/common/outbox.h"

typedef struct p2pi_wait_chain p2pi_wait_chain;

p2pi_wait_chain *p2pi_wait_chain_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/** Store the report of neighbour i. After a hello or a welcome, it is empty. */
void p2pi_wait_chain_take(p2pi_wait_chain *self, size_t i, const p2pi_heartbeat *heartbeat);
/** In the rounds: does this node wait for neighbour i? Reports before `since` are about an earlier wait. */
void p2pi_wait_chain_note(p2pi_wait_chain *self, size_t i, bool is_missing, double since);
/** Returns a heartbeat that has only the members `awaited` and `hops`. */
p2pi_heartbeat p2pi_wait_chain_report(const p2pi_wait_chain *self);
/** Send a heartbeat with the report of this node to neighbour i. */
void p2pi_wait_chain_send(const p2pi_wait_chain *self, size_t i);
/** Write a text such as "node 3, as node 1 reports". Returns false, and writes nothing, if no such node is known. */
bool p2pi_wait_chain_describe(const p2pi_wait_chain *self, char text[P2PI_WHY_ALL]);

#endif
