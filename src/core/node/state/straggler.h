/*
 * Implements the `straggler-timeout` setting. If every hop waits for all neighbours, the slowest node or link sets
 * the pace of the whole swarm. Test: a_slow_node_or_link_does_not_set_the_pace.
 *
 * A hop instead waits until at least one neighbour has answered and the typical exchange time has passed, and then
 * allows the others the straggler timeout, or longer if they may still be computing as this node did. It does not
 * wait for a neighbour that was already late in the previous hop (common/inbox.h).
 *
 * A straggler catches up by continuing after the latest round from which it has used a message. It counts the rounds
 * in between without computing them, so all nodes keep the same round numbers for reports, checkpoints, restored
 * edges and termination.
 */
#ifndef P2PI_STRAGGLER_H
#define P2PI_STRAGGLER_H

#include "core/node/common/inbox.h"

typedef struct p2pi_straggler p2pi_straggler;

p2pi_straggler *p2pi_straggler_new(const p2pi_node_state *node);

/** Call when a hop starts listening. Starts timing an exchange with each neighbour that is not already late. */
void p2pi_straggler_listen(p2pi_straggler *self, const p2pi_inbox *inbox);
/** Call after each step with the current time, because node->now does not include the step's own duration. */
void p2pi_straggler_sent(p2pi_straggler *self, double now);
/** Returns the start time of the round in which the last exchange with this neighbour began. */
double p2pi_straggler_opened_at(const p2pi_straggler *self, size_t i);
/** Record that the hop has read all of a neighbour's messages, which it sent in `round`. */
void p2pi_straggler_answered(p2pi_straggler *self, size_t i, uint32_t round);
/** Returns the number of completed exchanges with the neighbour. */
uint64_t p2pi_straggler_exchanges(const p2pi_straggler *self, size_t i);
/** Call after packets have arrived. Gives up on the missing neighbours once the deadline has passed. */
void p2pi_straggler_review(p2pi_straggler *self, p2pi_inbox *inbox);
/** Returns the time at which the hop gives up, or infinity. */
double p2pi_straggler_deadline(const p2pi_straggler *self);

/** Arrange to skip the rounds before `round`. Has no effect without a straggler timeout. */
void p2pi_straggler_catch_up(p2pi_straggler *self, uint32_t round);
/** Returns the number of rounds still to be skipped. */
uint32_t p2pi_straggler_lag(const p2pi_straggler *self);

#endif
