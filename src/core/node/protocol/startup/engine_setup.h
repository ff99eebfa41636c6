/*
 * The engine knows nothing about swarm descriptions, and its automatic parameters need L and mu. This module
 * translates the description and these constants into the configuration of an engine. A node makes several engines:
 * trial ones find errors and the sizes of messages early, and the last one has the agreed constants. PROTOCOL.md: "A
 * start".
 */
#ifndef P2PI_ENGINE_SETUP_H
#define P2PI_ENGINE_SETUP_H

#include "core/node/protocol/components.h"

/** Take the method of the plan. A problem from pooled columns exists late, and may then turn out to be a game. */
p2p_status p2pi_engine_setup_method(p2pi_machine *self);
/** Replace the engine, and the components that depend on it. constants: the numbers of phase 0 (start_values.h). */
p2p_status p2pi_engine_setup_make(p2pi_machine *self, const double *constants);
/** Make an engine before the agreement, to check the description. */
p2p_status p2pi_engine_setup_try(p2pi_machine *self, double smoothness, double convexity, bool is_random);
void p2pi_engine_setup_discard(p2pi_machine *self);

/** Search the factors of the automatic parameters, and write them into the constants. */
p2p_status p2pi_engine_setup_search(const p2pi_machine *self, double *constants);

#endif
