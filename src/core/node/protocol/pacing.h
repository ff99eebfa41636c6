/* How long a round lasts. A swarm that waits must not use up its rounds, and local steps fill the time of `every`. */
#ifndef P2PI_PACING_H
#define P2PI_PACING_H

#include "core/node/protocol/components.h"

/** After each round: decide whether the next one rests until the next tick. */
void p2pi_pacing_choose(p2pi_machine *self);
/** The gradient of a local step is final: tell the engine whether the round has time for another one. */
void p2pi_pacing_end_step(p2pi_machine *self);

#endif
