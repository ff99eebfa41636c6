/*
 * A service never ends, so it cannot report its result at the end. Its data may change, and its round numbers run
 * out. The rounds therefore call this module, which follows the data, publishes the results of checks, and restarts
 * the session if necessary (service.h). In other runs it does nothing.
 */
#ifndef P2PI_SERVICE_HOOKS_H
#define P2PI_SERVICE_HOOKS_H

#include "core/node/protocol/components.h"

/** After each hop. Returns false if the session has ended. The buffers of the engine are then gone. */
bool p2pi_service_hooks_after_hop(p2pi_machine *self);
/** Before each round. Returns false if the session has ended. */
bool p2pi_service_hooks_before_round(p2pi_machine *self);

#endif
