/*
 * Bounds the delay that f Byzantine neighbours can inflict on the rounds. The failure detector cannot do this,
 * because they could withhold their vectors while sending heartbeats indefinitely.
 *
 * A neighbour's lag is the time for which a hop waits for it while at most f neighbours are missing. It is dropped
 * when its lag exceeds the timeout. Each drop adds to its delay penalty, which decays slowly, and a large penalty
 * leads to a quarantine.
 *
 * An honest neighbour also lags when it is itself waiting for a Byzantine node. If it reports such a wait, it is
 * allowed up to twice the timeout, but the extra time adds to its penalty. The longer the chain of nodes waiting for
 * this node (p2pi_node_state.waiting), the less extra time it allows and the faster the penalty grows. The Byzantine
 * node at the head of the chain is thus dropped first.
 *
 * After a partition of a sparse graph, the slower side may lack the confirmations to skip rounds, and must compute
 * them. The other side then waits half a timeout in each attempt to restore an edge. This carries no penalty as long
 * as the neighbour keeps reaching new rounds, so a Byzantine node can gain at most half a timeout per round of the
 * run.
 *
 * To accommodate slow sites, the timeout is raised to ten times the nodes' median work, which is the time per round
 * between two waits, as reported in heartbeats. To accommodate slow links, it is raised to ten times the (f + 1)-th
 * longest transfer time in a hop, which f neighbours alone cannot inflate.
 *
 * All times are measured at ticks, so there is no overhead per round.
 *
 * PROTOCOL.md: "Byzantine nodes". Tests: heartbeats_do_not_hold_up_the_swarm,
 * a_member_that_stalls_stops_costing_time, a_node_that_is_held_up_keeps_its_other_edges.
 */
#ifndef P2PI_STALLS_H
#define P2PI_STALLS_H

#include "core/node/common/node_state.h"

typedef struct p2pi_stalls p2pi_stalls;

p2pi_stalls *p2pi_stalls_new(const p2pi_node_state *node);

/** Call when the rounds begin. */
void p2pi_stalls_start(p2pi_stalls *self);
/**
 * Call at the start of each tick.
 *
 * @param hop number of hops closed in this round.
 * @param waits whether any neighbour is missing.
 * @param timeout the base timeout, in seconds.
 */
void p2pi_stalls_tick(p2pi_stalls *self, size_t hop, bool waits, double timeout);
/**
 * Charge this tick to neighbour i, which is among the last f missing. Returns P2PI_LOST to drop it, P2PI_POSTPONED to
 * restore its edge later, or P2PI_NO_CHANGE.
 */
p2pi_change p2pi_stalls_lags(p2pi_stalls *self, size_t i);
/** Set `waits` and `work_ms` of a heartbeat of this node. */
void p2pi_stalls_describe(const p2pi_stalls *self, p2pi_heartbeat *heartbeat);
/** Process the heartbeat of a neighbour. */
void p2pi_stalls_take(p2pi_stalls *self, const p2pi_node_message *message, const p2pi_heartbeat *heartbeat);
/** Add the penalty for dropping a lagging neighbour. Returns true if it has reached the quarantine threshold. */
bool p2pi_stalls_dropped(p2pi_stalls *self, size_t i);
bool p2pi_stalls_has_penalty(const p2pi_stalls *self, size_t i);

#endif
