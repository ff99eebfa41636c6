/*
 * Builds a swarm's graph. Node names in a user's graph file refer to the sites with those names
 * (topology/site_names.h).
 */
#ifndef P2PI_SITE_GRAPH_H
#define P2PI_SITE_GRAPH_H

#include <p2popt/swarm.h>
#include <p2popt/topology.h>

/** As p2p_topology_new, with the mixing, the seed and the names of the swarm. */
p2p_status p2pi_site_graph(p2p_topology **out, const p2p_swarm *swarm, const char *spec, size_t nodes);

#endif
