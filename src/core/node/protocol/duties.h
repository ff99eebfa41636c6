/* A service never ends, so its rounds must also follow the data, publish models, and renew a spent session. */
#ifndef P2PI_DUTIES_H
#define P2PI_DUTIES_H

#include "core/node/protocol/components.h"

/** After each hop. Returns false if the session has ended. The buffers of the engine are then gone. */
bool p2pi_duties_after_hop(p2pi_machine *self);
/** Before each round. Returns false if the session has ended. */
bool p2pi_duties_before_round(p2pi_machine *self);

#endif
