/* Builds the swarm configuration for the node that underlies an all-to-all. */
#ifndef P2PI_ALL_TO_ALL_SWARM_H
#define P2PI_ALL_TO_ALL_SWARM_H

#include <p2popt/swarm.h>

/** Copy the nodes of `from` into a configuration that has none yet. P2P_ENOMEM. */
p2p_status p2pi_all_to_all_swarm_copy_nodes(p2p_swarm *self, const p2p_swarm *from);

/**
 * Set the keys that an all-to-all needs.
 *
 * @param purpose a spec with the settings of the user of the all-to-all. The handshake refuses a node with
 * another one.
 * @param longest bytes of a page.
 */
p2p_status p2pi_all_to_all_swarm_describe(p2p_swarm *self, const char *purpose, size_t longest);

#endif
