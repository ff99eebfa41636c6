/* Detects swarms in which each site has its own data file. */
#ifndef LOCAL_DATA_H
#define LOCAL_DATA_H

#include <p2popt/unstable/spec_traits.h>

#include <stdbool.h>

/** Returns true if the `shard` setting is "own", with or without options. */
static inline bool
has_local_data(const p2p_swarm *swarm)
{
    return (p2p_swarm_spec(swarm, "shard")->traits & P2P_SPEC_OWN_TABLES) != 0;
}

#endif
