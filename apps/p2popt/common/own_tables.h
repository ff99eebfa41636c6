/* Swarms in which each site has its own table. */
#ifndef OWN_TABLES_H
#define OWN_TABLES_H

#include <p2popt/swarm.h>
#include <string.h>

/** Returns 1 if the key shard is "own", with or without options. */
static inline int
has_own_tables(const p2p_swarm *swarm)
{
    const char *shard = p2p_swarm_get(swarm, "shard");

    return strcmp(shard, "own") == 0 || strncmp(shard, "own:", 4) == 0;
}

#endif
