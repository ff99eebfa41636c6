/*
 * Components do not call each other, but one event concerns many of them. If an edge fails, the inbox, the members,
 * the engine and the link state must all drop it. Otherwise a round would wait for a neighbour that is gone. A
 * component therefore only returns a p2pi_change, and this module passes it to all others. PROTOCOL.md: "The states
 * of an edge".
 */
#ifndef P2PI_EDGE_EVENTS_H
#define P2PI_EDGE_EVENTS_H

#include "core/node/protocol/components.h"

/** Count a message against a neighbour, and drop or quarantine the neighbour if necessary. Returns `change`. */
p2pi_change p2pi_edge_events_apply(p2pi_machine *self, size_t i, p2pi_change change);
/** The edge to a neighbour is restored. */
void p2pi_edge_events_edge_up(p2pi_machine *self, size_t i);
/** Both ends give up this attempt to restore the edge, and begin the next one. This counts as no failure. */
void p2pi_edge_events_try_again(p2pi_machine *self, size_t i, const char *why);
/** Some edge of the swarm has failed or was restored. */
void p2pi_edge_events_graph(p2pi_machine *self);
/** Pass the weight of the nodes in reach to the node state and the engine (tables/weights.c). */
void p2pi_edge_events_weights(p2pi_machine *self);
/** End the temporary quarantines that are over. */
void p2pi_edge_events_release(p2pi_machine *self);
/** If no neighbour takes part, pause the rounds or end the run. Returns true in both cases. */
bool p2pi_edge_events_alone(p2pi_machine *self);
/** Drop a neighbour that holds up a hop (stalls.h), with the reason in p2p_last_error(). It may be quarantined. */
void p2pi_edge_events_stalled(p2pi_machine *self, size_t i);
/** Before a hop of a check: renew its tree, and repeat the link states for neighbours with another one. P2P_ENOMEM. */
p2p_status p2pi_edge_events_tree(p2pi_machine *self, p2pi_optimality *check);
/** Send what the outbox holds, and drop the edges that it cannot reach. */
void p2pi_edge_events_flush(p2pi_machine *self);

#endif
