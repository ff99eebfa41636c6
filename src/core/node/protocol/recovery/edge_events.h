/*
 * Propagates changes in the state of an edge to all components (the mediator pattern). When an edge fails, the inbox,
 * the membership, the engine and the link state must all drop it, or a round would wait for a neighbour that is gone.
 * Components do not call each other, so the one that detects an event returns a p2pi_change, which is applied here.
 * PROTOCOL.md: "The states of an edge".
 */
#ifndef P2PI_EDGE_EVENTS_H
#define P2PI_EDGE_EVENTS_H

#include "core/node/protocol/components.h"

/** Apply a change to neighbour i, which may penalise it, drop its edge or quarantine it. Returns `change`. */
p2pi_change p2pi_edge_events_apply(p2pi_machine *self, size_t i, p2pi_change change);
/** Tell the components that the edge to neighbour i has been restored. */
void p2pi_edge_events_edge_up(p2pi_machine *self, size_t i);
/** Abandon this attempt to restore the edge and begin another, without counting a failure. */
void p2pi_edge_events_try_again(p2pi_machine *self, size_t i, const char *why);
/** Tell the components that an edge somewhere in the swarm has failed or been restored. */
void p2pi_edge_events_graph_changed(p2pi_machine *self);
/** Update the node state and the engine with the mean weight of the reachable nodes (provider/weights.c). */
void p2pi_edge_events_update_weights(p2pi_machine *self);
/** End the temporary quarantines that are over. */
void p2pi_edge_events_release(p2pi_machine *self);
/** If no neighbour is active and the node cannot continue alone, pause the rounds or end the run, and return true. */
bool p2pi_edge_events_halt_if_alone(p2pi_machine *self);
/** Drop a neighbour that holds up a hop (stalls.h), with the reason in p2p_last_error(). It may be quarantined. */
void p2pi_edge_events_drop_stalled(p2pi_machine *self, size_t i);
/**
 * Update the spanning tree for a convergence check, and resend the link state to neighbours whose tree differs.
 * P2P_ENOMEM.
 */
p2p_status p2pi_edge_events_update_tree(p2pi_machine *self, p2pi_checker *check);
/** Flush the outbox, and report any unreachable neighbours to the failure detector. */
void p2pi_edge_events_flush(p2pi_machine *self);

#endif
