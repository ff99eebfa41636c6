/* The Byzantine tolerance of a topology, for p2popt topology check --max-byzantine. */
#ifndef TOPOLOGY_ATTACKERS_H
#define TOPOLOGY_ATTACKERS_H

#include <p2popt/internal/all.h>

/**
 * Print the effect of `attackers` Byzantine nodes at the worst places.
 *
 * @param tolerates set to true if the honest nodes always stay connected.
 * @return P2P_OK; P2P_ENOMEM, P2P_ENOTSUP.
 */
p2p_status attackers_check(const p2p_topology *t, size_t attackers, bool *tolerates);

/**
 * Check that control messages are protected against `attackers` > 0 nodes. P2P_EINVAL gives the reason why they are
 * not.
 */
p2p_status attackers_control(const p2p_topology *t, size_t attackers);

#endif
