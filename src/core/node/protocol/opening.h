/* The step from the start to the rounds: a node logs its settings, and gives each edge its first state. */
#ifndef P2PI_OPENING_H
#define P2PI_OPENING_H

#include "core/node/protocol/components.h"

/** Begin the rounds. joining: the swarm is in its rounds already, so all edges must be restored first. */
void p2pi_opening_begin(p2pi_machine *self, bool joining);

#endif
