/*
 * A program may ask for the mean of some numbers over all nodes, or keep its own data with the model. Its calls come
 * at any time, but the messages of a mean must fit into the rounds and the rate limit. This module connects these
 * calls with the protocol. The component for means is made on first use.
 */
#ifndef P2PI_APP_REQUESTS_H
#define P2PI_APP_REQUESTS_H

#include "core/node/protocol/components.h"

/** Before the first vector of a round: send the contributions to means. */
void p2pi_app_requests_send(p2pi_machine *self);
/** Send the last means again, because a neighbour may not know them. */
void p2pi_app_requests_repeat(p2pi_machine *self);
/** Time has passed during the rounds. due: it is a regular tick. */
void p2pi_app_requests_tick(p2pi_machine *self, int due);
/** Process a MEAN. */
p2pi_change p2pi_app_requests_take(p2pi_machine *self, p2pi_node_message *message);
/** Returns true if the program waits for contributions in p2p_node_wait_mean. */
bool p2pi_app_requests_blocked(const p2pi_machine *self);

#endif
