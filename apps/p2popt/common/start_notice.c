/* Warns people who start their nodes by hand that a robust swarm does not wait long for its last members. */
#include "common/start_notice.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

void
start_notice_print(const command *cmd, const p2p_swarm *swarm)
{
    const size_t nodes = p2p_swarm_size(swarm), f = MIN(p2p_swarm_tolerated(swarm), nodes);
    const size_t needed = MAX(strtoul(p2p_swarm_get(swarm, "min-nodes"), NULL, 10), nodes - f);

    if (needed < nodes)
        fprintf(stderr,
                "p2popt %s: start all nodes at about the same time: once %zu are running, they wait for the rest "
                "only for "
                "--return-timeout (default: 5 times --max-round-timeout, normally 5 minutes); "
                "to wait for everybody, use --min-nodes %zu\n",
                cmd->name, needed, nodes);
}
