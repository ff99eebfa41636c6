/*
 * Wakes a swarm that has slowed down to one round per tick (pacing.h). Rounds are synchronous, so one resting node
 * throttles all others, and a node that needs fast rounds must tell the whole swarm. It floods a WAKE, whose header
 * names the round before which nobody may rest. This happens when an edge is about to be restored and, in continuous
 * mode, when the node's data change.
 */
#ifndef P2PI_WAKE_UP_H
#define P2PI_WAKE_UP_H

#include "core/node/protocol/components.h"

/**
 * Keep all nodes from resting before this round. It has no effect in a robust run, in which one member could otherwise
 * use up the rounds of a swarm that waits for a failed site. Test: one_offer_does_not_end_the_wait_for_a_site.
 */
void p2pi_wake_up_until(p2pi_machine *self, uint32_t round);
/** Call after each round, to wake a continuous swarm if this node's data have changed. */
void p2pi_wake_up_watch(p2pi_machine *self);

#endif
