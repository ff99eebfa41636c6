/*
 * Rounds normally run as fast as possible. A swarm that waits for a failed node would thus use up its limit of rounds
 * before that node returns. This module then slows it down to one round in each tick. With the key `round-duration`, it also
 * decides how many local steps fit into a round.
 */
#ifndef P2PI_PACING_H
#define P2PI_PACING_H

#include "core/node/protocol/components.h"

/** After each round: decide whether the next one rests until the next tick. */
void p2pi_pacing_choose(p2pi_machine *self);
/** The gradient of a local step is final: tell the engine whether the round has time for another one. */
void p2pi_pacing_end_step(p2pi_machine *self);
/** At each tick: adapt round-timeout to the faults. */
void p2pi_pacing_choose_timeout(p2pi_machine *self);

#endif
