/* The swarm key `threads`. */
#ifndef P2PI_THREAD_COUNT_H
#define P2PI_THREAD_COUNT_H

#include <p2popt/swarm.h>

/** Returns the threads of a node, at least 1. wanted: the choice of the program; 0: none. */
size_t p2pi_swarm_threads(const p2p_swarm *swarm, size_t rank, size_t wanted);

#endif
