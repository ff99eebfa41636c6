/*
 * Continuous mode with `max-byzantine`. Such a swarm has no convergence checks, and trusts no saved agreement, so it
 * runs a series of ordinary robust runs, called *fits*. Each has its own session, start-up and certificate, and the
 * components see the settings of a run with `rounds: auto`. Between two fits the node is in P2PI_RESTING, and
 * byzantine/rest.h decides when the next one is due. PROTOCOL.md: "A robust service".
 *
 * A node that starts, because its site has reloaded its data or was restarted, never joins a fit that has begun. It is
 * deferred, and counts as a request for the next one, which therefore tests and encodes its data like all others.
 *
 * self->rest is NULL in all other runs.
 */
#ifndef P2PI_ROBUST_SERVICE_H
#define P2PI_ROBUST_SERVICE_H

#include "core/node/protocol/components.h"

/** Returns true if the node is to be a robust service. Call this before it has a provider. */
bool p2pi_service_applies(const p2pi_machine *self, const p2p_node_config *config);
/** Replace node.swarm by a copy with the settings of one fit. P2P_ENOMEM. */
p2p_status p2pi_service_adapt_settings(p2pi_machine *self);

/** Returns true if a hello belongs to another fit than this node's. It has then been answered. */
bool p2pi_service_defer_hello(p2pi_machine *self, const p2pi_node_message *hello, p2pi_run run);

/** After the last round and before the certification, record the state of a user-defined objective. */
void p2pi_service_note_objective(p2pi_machine *self);
/** Returns true if self->end ends only a fit, and not the node. */
bool p2pi_service_continues(const p2pi_machine *self);
/** Enter P2PI_RESTING, and publish the model of the fit if it is certified. */
void p2pi_service_rest(p2pi_machine *self);
/** Call at each tick of the rest. */
void p2pi_service_tick(p2pi_machine *self);

#endif
