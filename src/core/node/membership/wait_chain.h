/*
 * Traces a wait back to the node that causes it. One missing site blocks the start-up or the rounds of the whole
 * swarm, but only its neighbours see that it is missing, so operators elsewhere would suspect a healthy neighbour.
 *
 * As in distance-vector routing, each heartbeat names the nearest silent node that its sender is waiting for,
 * directly or indirectly, and the distance to it. These reports can be forged, so they serve only for logs, for status
 * output, and to prolong a wait up to max-round-timeout. Test: each_node_names_the_missing_site.
 */
#ifndef P2PI_WAIT_CHAIN_H
#define P2PI_WAIT_CHAIN_H

#include "core/node/common/outbox.h"

typedef struct p2pi_wait_chain p2pi_wait_chain;

p2pi_wait_chain *p2pi_wait_chain_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/** Store the report of neighbour i. For a hello or a welcome, pass an empty heartbeat. */
void p2pi_wait_chain_take(p2pi_wait_chain *self, size_t i, const p2pi_heartbeat *heartbeat);
/** Record whether the round is waiting for neighbour i. A report from before `since` is stale and is discarded. */
void p2pi_wait_chain_note(p2pi_wait_chain *self, size_t i, bool is_missing, double since);
/** Returns this node's report, as a heartbeat with only `awaited` and `hops` set. */
p2pi_heartbeat p2pi_wait_chain_report(const p2pi_wait_chain *self);
/** Returns true if neighbour i has last reported that it waits for this rank, which is one of its own neighbours. */
bool p2pi_wait_chain_blames(const p2pi_wait_chain *self, size_t i, uint32_t rank);
/** Send a heartbeat with the report of this node to neighbour i. */
void p2pi_wait_chain_send(const p2pi_wait_chain *self, size_t i);
/** Write a text such as "node 3, as node 1 reports". Returns false, and writes nothing, if no such node is known. */
bool p2pi_wait_chain_describe(const p2pi_wait_chain *self, char text[P2PI_WHY_ALL]);

#endif
