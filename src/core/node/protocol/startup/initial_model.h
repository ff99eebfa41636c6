/*
 * Chooses a node's initial point: its own x_0, another node's, or the current model of a running swarm. Nodes that
 * start together need the same x_0 even if their applications draw it at random, and a node that joined with x_0
 * would set the swarm back. This module also answers neighbours' requests for the model. PROTOCOL.md: "Start-up".
 */
#ifndef P2PI_INITIAL_MODEL_H
#define P2PI_INITIAL_MODEL_H

#include "core/node/protocol/components.h"

/** Returns true for a consensus method. It averages the x_0 of the nodes, so each node keeps its own. */
bool p2pi_initial_model_is_own(const p2pi_machine *self);

/** Store the model of this node's checkpoint of a round as the local initial point. */
p2p_status p2pi_initial_model_take_saved(p2pi_machine *self, uint32_t round);
/** Store the local initial point. The model of continuous mode or of another release's checkpoint takes precedence. */
p2p_status p2pi_initial_model_store(p2pi_machine *self);
/** Complete the numbers of phase 0. If x_0 may differ between the nodes, store it and add its digest. */
p2p_status p2pi_initial_model_add_digest(p2pi_machine *self, p2pi_numbers *own);

/** Returns true if the initial model is available, and otherwise requests it from the neighbours. */
bool p2pi_initial_model_obtain(p2pi_machine *self);
/** Returns the initial point for the engine. A view without data means the problem's x_0. */
p2p_view p2pi_initial_model_get(const p2pi_machine *self);

/** Send the model to the neighbours that have asked for it, if it is known. */
void p2pi_initial_model_serve(p2pi_machine *self);
/** Reply to the MODEL_REQUEST of a neighbour: send the model if it is known, or defer it to the end of the round. */
void p2pi_initial_model_reply(p2pi_machine *self, size_t i);

#endif
