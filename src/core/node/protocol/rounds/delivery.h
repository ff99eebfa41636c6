/*
 * The engine can use a vector only in the hop to which it belongs, but a neighbour may send it earlier. Vectors
 * therefore wait in the inbox. This module passes them to the engine when a hop begins, and when one arrives during
 * its hop. PROTOCOL.md: "A round".
 */
#ifndef P2PI_DELIVERY_H
#define P2PI_DELIVERY_H

#include "core/node/protocol/components.h"

/** Pass the queued vectors of a neighbour to the engine, if the current hop needs them. */
p2pi_change p2pi_delivery_from(p2pi_machine *self, size_t i);
/** Do this for each neighbour, and apply the changes. */
void p2pi_delivery_from_all(p2pi_machine *self);

#endif
