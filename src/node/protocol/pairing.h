/* Connects the pairwise exchanges (node/protocol/pairwise_exchange.h) with the engine and the membership. */
#ifndef P2PI_PAIRING_H
#define P2PI_PAIRING_H

#include "node/protocol/components.h"

/** Send a request to a random neighbour. */
void p2pi_pairing_request(p2pi_machine *self, const uint8_t *bytes, size_t len);
/** Returns 1 if the node has another round to do. Otherwise it does one step of the exchanges after its rounds. */
int p2pi_pairing_continues(p2pi_machine *self);
/** Process an ASK, an ANSWER or an ALIVE. */
p2pi_change p2pi_pairing_take(p2pi_machine *self, const p2pi_node_message *message);
/** Restore the edge to a neighbour, if it is down and the handshake is complete. */
void p2pi_pairing_rejoin(p2pi_machine *self, size_t i);
void p2pi_pairing_tick(p2pi_machine *self);

#endif
