/*
 * Matches the nodes of a graph file to the sites of a swarm, which may be listed in different orders. If both have
 * names, a name in the file refers to the site with that name, and a number to that rank. Otherwise ranks follow the
 * order in the file.
 */
#ifndef P2PI_SITE_NAMES_H
#define P2PI_SITE_NAMES_H

#include "core/topology/edges.h"

/**
 * Give the nodes of a file the ranks of edges->sites. P2P_EINVAL: a name fits no site, or is used twice; P2P_ENOMEM.
 */
p2p_status p2pi_edges_match_sites(p2pi_edges *edges);

/** As p2p_topology_new. `sites` is NULL, or has a name or NULL for each node. */
p2p_status p2pi_topology_of_sites(p2p_topology **out, const char *spec, const char *mixing, size_t nodes,
                                  uint64_t seed, const char *const *sites);

#endif
