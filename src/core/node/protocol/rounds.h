/* Does the tasks of the engine. A step closes the hop whose messages are complete, and works until it must wait. */
#ifndef P2PI_ROUNDS_H
#define P2PI_ROUNDS_H

#include "core/node/protocol/components.h"

/** Begin the rounds. joining: the swarm is in its rounds already, so all edges must be restored first. */
void p2pi_rounds_start(p2pi_machine *self, bool joining);
/** Pass the queued vectors of a neighbour to the engine, if the current hop needs them. */
p2pi_change p2pi_rounds_deliver(p2pi_machine *self, size_t i);
/** With patience: give up the missing neighbours, if the hop has waited long enough. Pass all packets before. */
void p2pi_rounds_review_patience(p2pi_machine *self);

#endif
