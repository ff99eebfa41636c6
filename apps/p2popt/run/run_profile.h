/* Records how the time in a round was spent, and writes it as a model profile for p2popt-lab plan. */
#ifndef RUN_PROFILE_H
#define RUN_PROFILE_H

#include <p2popt/internal/all.h>

/** Seconds of a round at the busiest node: the others wait for it, and what it waits for is the network. */
typedef struct {
    double compute, encode, decode, exchange;
    size_t degree; /* neighbours of the node that has most */
} run_profile;

/** Take what a node says at its end. */
void run_profile_take(run_profile *self, const p2p_report *last);

/** Write it with the layers of the problem. P2P_EIO; P2P_EREFUSED: no node has reported its times. */
p2p_status run_profile_write(const run_profile *self, const char *path, const p2p_swarm *swarm,
                             const p2p_problem *problem);

#endif
