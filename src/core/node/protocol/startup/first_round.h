/*
 * The first round needs a state for each edge, and that state depends on how the node has started. At a common start,
 * the edges to the nodes that begin are live at once. A node that joins has all edges down, and invites its
 * neighbours to restore them. This module sets these states, and logs the settings of the run. PROTOCOL.md: "The
 * states of an edge".
 */
#ifndef P2PI_FIRST_ROUND_H
#define P2PI_FIRST_ROUND_H

#include "core/node/protocol/components.h"

/** Begin the rounds. joining: the swarm is in its rounds already, so all edges must be restored first. */
void p2pi_first_round_begin(p2pi_machine *self, bool joining);

#endif
