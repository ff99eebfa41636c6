/*
 * Controls the timing of rounds. They normally run as fast as possible, but a swarm that is waiting for a failed node
 * would then exhaust its round limit before the node returns, so it is throttled to as little as one round per tick.
 * This module also shortens the default timeout after faults, and decides how many local steps fit into
 * `round-duration`.
 */
#ifndef P2PI_PACING_H
#define P2PI_PACING_H

#include "core/node/protocol/components.h"

/** After each round, decide whether to delay the next one (run.rests_until), at most until the next tick. */
void p2pi_pacing_choose(p2pi_machine *self);
/** The gradient of a local step is final: tell the engine whether the round has time for another one. */
void p2pi_pacing_end_step(p2pi_machine *self);
/** At each tick: adapt round-timeout to the faults. */
void p2pi_pacing_choose_timeout(p2pi_machine *self);

#endif
