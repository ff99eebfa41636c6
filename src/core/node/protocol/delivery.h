/* Vectors arrive in any order, and wait in the inbox. The engine gets them when its hop needs them. */
#ifndef P2PI_DELIVERY_H
#define P2PI_DELIVERY_H

#include "core/node/protocol/components.h"

/** Pass the queued vectors of a neighbour to the engine, if the current hop needs them. */
p2pi_change p2pi_delivery_from(p2pi_machine *self, size_t i);
/** Do this for each neighbour, and apply the changes. */
void p2pi_delivery_from_all(p2pi_machine *self);

#endif
