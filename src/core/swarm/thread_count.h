/* Resolves the `threads` setting to a thread count. */
#ifndef P2PI_THREAD_COUNT_H
#define P2PI_THREAD_COUNT_H

#include <p2popt/swarm.h>

/** Returns a node's thread count, at least 1. `wanted` is the application's choice, or 0 for none. */
size_t p2pi_swarm_threads(const p2p_swarm *swarm, size_t rank, size_t wanted);
/** The same if all nodes run in this process, whatever hosts their endpoints name. */
size_t p2pi_swarm_threads_in_process(const p2p_swarm *swarm, size_t wanted);

#endif
