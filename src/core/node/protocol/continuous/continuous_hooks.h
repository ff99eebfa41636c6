/*
 * The work that continuous mode adds to the rounds (continuous_mode.h). Because such a run never ends, it must track
 * changes in the sites' row counts, publish the results of convergence checks as they arrive, and restart the session
 * when progress stalls or the round numbers run out. The hooks do nothing in other runs.
 */
#ifndef P2PI_CONTINUOUS_HOOKS_H
#define P2PI_CONTINUOUS_HOOKS_H

#include "core/node/protocol/components.h"

/** Call after each hop. Returns false if the session has ended, which invalidates the engine's buffers. */
bool p2pi_continuous_hooks_after_hop(p2pi_machine *self);
/** Before each round. Returns false if the session has ended. */
bool p2pi_continuous_hooks_before_round(p2pi_machine *self);
/** At the end of each tick. The session ends if the sites' levels or classes have changed. */
void p2pi_continuous_hooks_tick(p2pi_machine *self);

#endif
