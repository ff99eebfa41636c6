/*
 * Measures how long the rounds wait for neighbours, and for which one. The round rate cannot identify a slow node,
 * because nodes that wait for each other all have the same rate.
 */
#ifndef P2PI_WAIT_CLOCK_H
#define P2PI_WAIT_CLOCK_H

#include "core/node/common/node_state.h"

typedef struct p2pi_wait_clock p2pi_wait_clock;

p2pi_wait_clock *p2pi_wait_clock_new(const p2pi_node_state *node);

/** Start the stopped clock. i is the only missing neighbour, or P2PI_NOBODY if there are several. */
void p2pi_wait_clock_start(p2pi_wait_clock *self, size_t i, double now);
/** The wait ends at `now`, if there is one. */
void p2pi_wait_clock_stop(p2pi_wait_clock *self, double now);
/** Returns the completed waits as fractions of `seconds`. */
p2p_waiting p2pi_wait_clock_read(const p2pi_wait_clock *self, double seconds);

#endif
