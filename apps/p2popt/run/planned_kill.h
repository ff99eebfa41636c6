/* p2popt run --kill NODE:ROUND, which kills and restarts a node to test failure and rejoin. */
#ifndef PLANNED_KILL_H
#define PLANNED_KILL_H

#include "common/command.h"

typedef struct {
    size_t rank;
    uint32_t round; /* from 1; 0: no node is killed */
} planned_kill;

/** Read the argument of the option. An error ends the process. */
planned_kill planned_kill_read(const command *caller, const char *text);

/** Returns P2P_EINVAL if the swarm has no such node or round, or no other node that continues. */
p2p_status planned_kill_check(planned_kill self, const p2p_swarm *swarm, size_t nodes);

#endif
