/*
 * Grace periods (hold-off timers) for this node's edges. Most failures are brief. If each one changed the spanning
 * tree, it would cancel the convergence check in progress, and a swarm with frequent restarts would never reach a
 * verdict.
 *
 * link_state.c therefore reports a failed edge to the swarm only after node->grace seconds. In the meantime, checks
 * route around the edge (core/node/checks/repair/tree_repair.c) and its dual vectors are retained. PROTOCOL.md:
 * "Convergence checks". Test: a_short_absence_concerns_only_the_neighbours.
 */
#ifndef P2PI_GRACE_H
#define P2PI_GRACE_H

#include "core/node/common/node_state.h"

enum { P2PI_GRACE_MAX = 300 /* seconds */ };

typedef struct p2pi_grace p2pi_grace;

p2pi_grace *p2pi_grace_new(const p2pi_node_state *node);

/** Record the state of an edge. A transition from up to down starts its grace period. */
void p2pi_grace_note(p2pi_grace *self, size_t i, bool is_up);
/** Expire all running grace periods. */
void p2pi_grace_end(p2pi_grace *self);
/** Returns the seconds left in the edge's grace period, or 0 if the edge is up or the neighbour cannot rejoin. */
double p2pi_grace_left(const p2pi_grace *self, size_t i);
/** Returns true if the edge has not been up since p2pi_grace_expect. */
bool p2pi_grace_is_new(const p2pi_grace *self, size_t i);
/** Returns the round in which the edge failed, or the current round if it is up. */
uint32_t p2pi_grace_failed_in(const p2pi_grace *self, size_t i);
/** Start a fresh grace period, because the neighbour's seat has a new member. */
void p2pi_grace_expect(p2pi_grace *self, size_t i);
/** Returns the seconds for which the edge has been down, or 0. */
double p2pi_grace_seconds_down(const p2pi_grace *self, size_t i);

/** Returns how long the other nodes may wait for this one: return-timeout, and some time to reconnect. */
double p2pi_seconds_to_return(const p2pi_node_state *node);
/** Returns how long a starting node waits for its neighbours before it suspects that they have finished. */
double p2pi_seconds_to_resume(const p2pi_node_state *node);

#endif
