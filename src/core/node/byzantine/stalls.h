/*
 * Limits the time that f Byzantine neighbours can cost in the rounds. They could send heartbeats for ever.
 *
 * The lag of a neighbour is the time for which a hop waits for it, while at most f neighbours are missing. A neighbour
 * is dropped if its lag exceeds the timeout. Each drop adds to its debt, and a large debt leads to a quarantine.
 *
 * An honest neighbour also lags while it waits for a Byzantine node. If it reports such a wait, it gets up to twice
 * the timeout, but the extra time adds to its debt. The longer the queue that waits for a node is
 * (p2pi_node_state.waiting), the sooner it gives up, and the more it charges. The Byzantine node at the head of the
 * queue is thus removed first.
 *
 * After a partition of a sparse graph, a component may lack the confirmation to skip rounds. It then computes them. The
 * other component waits for half a timeout in each attempt to restore an edge. This adds no debt if the neighbour has
 * reached a new round, so a Byzantine node gains at most half a timeout for each round of the run.
 *
 * The timeout grows to ten times the median work of the nodes, so that a site with a tenth of the speed takes part.
 * The work of a node is the time between two of its waits. Heartbeats report it. The timeout also grows to ten times the
 * time for which the pieces of f + 1 neighbours arrive in a hop. The pieces of f neighbours alone gain nothing.
 *
 * All times are measured at ticks, so a round costs nothing.
 *
 * PROTOCOL.md: Byzantine nodes. Tests: heartbeats_do_not_hold_up_the_swarm, a_member_that_stalls_stops_costing_time,
 * a_node_that_is_held_up_keeps_its_other_edges.
 */
#ifndef P2PI_STALLS_H
#define P2PI_STALLS_H

#include "core/node/common/node_state.h"

typedef struct p2pi_stalls p2pi_stalls;

p2pi_stalls *p2pi_stalls_new(const p2pi_node_state *node);

/** The rounds begin. */
void p2pi_stalls_start(p2pi_stalls *self);
/** Begin a tick. hop: number of closed hops of this round. waits: a neighbour is missing. timeout: in seconds. */
void p2pi_stalls_tick(p2pi_stalls *self, size_t hop, int waits, double timeout);
/** The neighbour is among the last f at this tick. Returns P2PI_LOST, P2PI_POSTPONED or no change. */
p2pi_change p2pi_stalls_lags(p2pi_stalls *self, size_t i);
/** Set `waits` and `work_ms` of a heartbeat of this node. */
void p2pi_stalls_describe(const p2pi_stalls *self, p2pi_heartbeat *heartbeat);
/** Process the heartbeat of a neighbour. */
void p2pi_stalls_take(p2pi_stalls *self, const p2pi_node_message *message, const p2pi_heartbeat *heartbeat);
/** A neighbour that lagged was dropped. Returns true if its debt has reached the limit. */
bool p2pi_stalls_dropped(p2pi_stalls *self, size_t i);
bool p2pi_stalls_has_penalty(const p2pi_stalls *self, size_t i);

#endif
