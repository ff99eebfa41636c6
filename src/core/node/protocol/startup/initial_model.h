/*
 * Nodes that begin together need the same x_0, but programs may draw different ones. A node that joins with its x_0
 * would set the swarm back. This module chooses the model at which a node starts: its own x_0, the x_0 of another
 * node, or the model of the running swarm. It also serves the requests of neighbours for a model. PROTOCOL.md: "A
 * start".
 */
#ifndef P2PI_INITIAL_MODEL_H
#define P2PI_INITIAL_MODEL_H

#include "core/node/protocol/components.h"

/** Returns true for a consensus method. It averages the x_0 of the nodes, so each node keeps its own. */
bool p2pi_initial_model_is_own(const p2pi_machine *self);

/** Store the x_0 of this node. */
p2p_status p2pi_initial_model_store(p2pi_machine *self);
/** Complete the numbers of phase 0. If x_0 may differ between the nodes, store it and add its digest. */
p2p_status p2pi_initial_model_add_digest(p2pi_machine *self, p2pi_numbers *own);

/** Returns true if the node knows the model. Otherwise it asks its neighbours. */
bool p2pi_initial_model_is_known(p2pi_machine *self);
/** The model for the engine. No data: the x_0 of the problem. */
p2p_view p2pi_initial_model_get(const p2pi_machine *self);

/** Send the model to the neighbours that have asked for it, if it is known. */
void p2pi_initial_model_serve(p2pi_machine *self);
/** Reply to the MODEL_REQUEST of a neighbour: send the model if it is known, or defer it to the end of the round. */
void p2pi_initial_model_reply(p2pi_machine *self, size_t i);

#endif
