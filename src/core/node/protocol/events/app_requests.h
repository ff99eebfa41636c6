/*
 * Connects two application requests to the protocol: averaging a few numbers over all nodes (agreement/means.h), and
 * storing application data with the model. The calls can come at any time, whereas MEAN messages must fit in with the
 * rounds and the rate limit. The component for means is created on first use.
 */
#ifndef P2PI_APP_REQUESTS_H
#define P2PI_APP_REQUESTS_H

#include "core/node/protocol/components.h"

/** Before the first vector of a round: send the contributions to means. */
void p2pi_app_requests_send(p2pi_machine *self);
/** Send the last means again, because a neighbour may not know them. */
void p2pi_app_requests_repeat(p2pi_machine *self);
/** Advance the pending means. `due` is set for a regular tick, rather than a mere update of the time. */
void p2pi_app_requests_tick(p2pi_machine *self, bool due);
/** Process a MEAN. */
p2pi_change p2pi_app_requests_take(p2pi_machine *self, p2pi_node_message *message);
/** Returns true if the application is blocked in p2p_node_wait_mean. */
bool p2pi_app_requests_blocked(const p2pi_machine *self);

#endif
