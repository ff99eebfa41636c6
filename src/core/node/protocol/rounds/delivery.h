/*
 * Moves vectors from the inbox to the engine. The engine accepts a vector only during its hop, but neighbours may
 * send it earlier, so delivery is attempted both when a hop starts listening and whenever a vector arrives.
 * PROTOCOL.md: "Rounds".
 */
#ifndef P2PI_DELIVERY_H
#define P2PI_DELIVERY_H

#include "core/node/protocol/components.h"

/** Pass the queued vectors of a neighbour to the engine, if the current hop needs them. */
p2pi_change p2pi_delivery_from(p2pi_machine *self, size_t i);
/** Do this for each neighbour, and apply the changes. */
void p2pi_delivery_from_all(p2pi_machine *self);

#endif
