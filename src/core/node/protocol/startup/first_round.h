/*
 * Initialises the edges for the first round, and logs the parameters of the run. When the swarm starts together,
 * edges between the participating nodes are live immediately. A node that joins a running swarm begins with all edges
 * down and invites its neighbours to restore them. PROTOCOL.md: "The states of an edge".
 */
#ifndef P2PI_FIRST_ROUND_H
#define P2PI_FIRST_ROUND_H

#include "core/node/protocol/components.h"

/** Begin the rounds. `joining` means that the swarm is already running, so all edges must be restored first. */
void p2pi_first_round_begin(p2pi_machine *self, bool joining);

#endif
