/* The runs that this process has finished (membership/readmission.h). The count outlives nodes and descriptions. */
#ifndef P2PI_RUN_COUNT_H
#define P2PI_RUN_COUNT_H

#include <p2popt/swarm.h>

/** The count of the member that has the endpoint and the key of this rank. Access it atomically. It begins at 0. */
uint32_t *p2pi_run_count(const p2p_swarm *swarm, size_t rank);

#endif
