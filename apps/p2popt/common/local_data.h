/* Tells whether each site of a swarm has its own data file, or all share one. */
#ifndef LOCAL_DATA_H
#define LOCAL_DATA_H

#include <p2popt/internal/privacy.h>
#include <p2popt/unstable/spec_traits.h>

/** Returns true if the `shard` setting is "own", with or without options. */
static inline bool
has_local_data(const p2p_swarm *swarm)
{
    return (p2p_swarm_spec(swarm, "shard")->traits & P2P_SPEC_OWN_TABLES) != 0;
}

/** Returns true if several nodes share a file other than a bundled sample, which needs the consent of each. */
static inline bool
shares_user_file(const p2p_swarm *swarm)
{
    return p2p_swarm_size(swarm) > 1 && p2p_swarm_shares_user_file(swarm);
}

#endif
