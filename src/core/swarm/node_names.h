/*
 * Diagnostics identify nodes by rank, including on the wire. A node inserts the names from its own configuration only
 * when it shows a message to the user, so that other nodes cannot choose them.
 */
#ifndef P2PI_NODE_NAMES_H
#define P2PI_NODE_NAMES_H

#include <p2popt/swarm.h>

/**
 * Turn each "node 2" and "site 2" outside of quotes into "node 2 (bonn)", as far as `cap` bytes allow. swarm may be
 * NULL.
 */
void p2pi_swarm_add_names(const p2p_swarm *swarm, char *text, size_t cap);

#endif
