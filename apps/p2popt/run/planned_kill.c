/* p2popt run --kill NODE:ROUND, which kills and restarts a node to test failure and rejoin. */
#include "run/planned_kill.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

planned_kill
planned_kill_read(const command *caller, const char *text)
{
    char rank[16];
    const int length = (int)strcspn(text, ":");

    if (text[length] != ':' || length >= (int)sizeof rank)
        exit(command_usage_error(caller, "--kill %s: expected NODE:ROUND, such as 3:50", text));
    snprintf(rank, sizeof rank, "%.*s", length, text);
    return (planned_kill){ (size_t)command_integer(caller, "kill, node", rank, 0, INT32_MAX),
                           (uint32_t)command_integer(caller, "kill, round", text + length + 1, 1, UINT32_MAX) };
}

p2p_status
planned_kill_check(planned_kill self, const p2p_swarm *swarm, size_t nodes)
{
    const char *rounds = p2p_swarm_get(swarm, "rounds");

    if (self.round == 0)
        return P2P_OK;
    if (nodes < 2)
        return p2p_fail(P2P_EINVAL, "--kill requires at least 2 nodes, but the swarm has only 1");
    if (self.rank >= nodes)
        return p2p_fail(P2P_EINVAL, "--kill: node %zu: expected 0 to %zu", self.rank, nodes - 1);
    if (strcmp(rounds, "auto") != 0 && self.round >= strtoul(rounds, NULL, 10))
        return p2p_fail(P2P_EINVAL, "--kill: round %u: expected less than --rounds %s", (unsigned)self.round, rounds);
    return P2P_OK;
}
