/*
 * A graph file may name its nodes, and a swarm may name its sites, each in its own order. If both do, a name in the file
 * means the site of that name, and a number means that rank. Otherwise the order of the file gives the ranks.
 */
#ifndef P2PI_SITE_NAMES_H
#define P2PI_SITE_NAMES_H

#include "core/topology/edges.h"

/** Give the nodes of a file the ranks of edges->sites. P2P_EINVAL: a name fits no site, or is used twice; P2P_ENOMEM. */
p2p_status p2pi_edges_match_sites(p2pi_edges *edges);

/** As p2p_topology_new. `sites` is NULL, or has a name or NULL for each node. */
p2p_status p2pi_topology_of_sites(p2p_topology **out, const char *spec, const char *mixing, size_t nodes,
                                  uint64_t seed, const char *const *sites);

#endif
