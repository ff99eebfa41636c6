/*
 * If each hop waits for all neighbours, the slowest node or link sets the pace of the whole swarm. Test:
 * a_slow_node_or_link_does_not_set_the_pace.
 *
 * The swarm key patience: when a hop stops waiting for late neighbours, and which rounds a late node leaves out.
 *
 * A hop waits for one neighbour in any case, and for as long as exchanges usually take. It then waits for the other ones
 * during the patience. It does not wait at all for a neighbour that was already late in the last hop (core/inbox.h).
 *
 * A node continues after the latest round of the messages that it has used. It passes the rounds in between without
 * work, so all nodes still count the same rounds for reports, checkpoints, restored edges and the end of the run.
 */
#ifndef P2PI_STRAGGLER_H
#define P2PI_STRAGGLER_H

#include "core/node/common/inbox.h"

typedef struct p2pi_straggler p2pi_straggler;

p2pi_straggler *p2pi_straggler_new(const p2pi_node_state *node);

/** A hop begins to listen. It opens an exchange with each neighbour that is not late. */
void p2pi_straggler_listen(p2pi_straggler *self, const p2pi_inbox *inbox);
/** Returns the time at which the round began that has opened the last exchange with the neighbour. */
double p2pi_straggler_opened_at(const p2pi_straggler *self, size_t i);
/** The hop has read all messages of the neighbour, which are of this round. */
void p2pi_straggler_answered(p2pi_straggler *self, size_t i, uint32_t round);
/** Returns the number of these answers of the neighbour. */
uint64_t p2pi_straggler_exchanges(const p2pi_straggler *self, size_t i);
/** Call this after packets have arrived. It gives up the missing neighbours, if the hop has waited long enough. */
void p2pi_straggler_review(p2pi_straggler *self, p2pi_inbox *inbox);
/** Returns the time at which the hop gives up, or infinity. */
double p2pi_straggler_deadline(const p2pi_straggler *self);

/** Leave out the rounds before this one. Without patience, do nothing. */
void p2pi_straggler_catch_up(p2pi_straggler *self, uint32_t round);
/** Returns the number of rounds that the node leaves out, from its current round on. */
uint32_t p2pi_straggler_lag(const p2pi_straggler *self);

#endif
