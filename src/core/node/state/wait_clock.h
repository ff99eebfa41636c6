/*
 * Nodes that wait for each other have the same rate of rounds, so that rate does not show which node is slow.
 *
 * Measures how long the rounds wait for neighbours, and for which one.
 */
#ifndef P2PI_WAIT_CLOCK_H
#define P2PI_WAIT_CLOCK_H

#include "core/node/common/node_state.h"

typedef struct p2pi_wait_clock p2pi_wait_clock;

p2pi_wait_clock *p2pi_wait_clock_new(const p2pi_node_state *node);

/** A wait begins at `now`. i: the only neighbour that is missing, or P2PI_NOBODY. The clock must be stopped. */
void p2pi_wait_clock_start(p2pi_wait_clock *self, size_t i, double now);
/** The wait ends at `now`, if there is one. */
void p2pi_wait_clock_stop(p2pi_wait_clock *self, double now);
/** Returns the waits that have ended, as shares of `seconds`. */
p2p_waiting p2pi_wait_clock_read(const p2pi_wait_clock *self, double seconds);

#endif
