/*
 * Counts the runs that each member has finished in this process, so that a new node does not rejoin the previous run
 * (membership/readmission.h). The counters outlive nodes and configurations.
 */
#ifndef P2PI_RUN_COUNT_H
#define P2PI_RUN_COUNT_H

#include <p2popt/swarm.h>

/** Returns the counter for this rank, endpoint and key. It starts at 0 and must be accessed atomically. */
uint32_t *p2pi_run_count(const p2p_swarm *swarm, size_t rank);

#endif
