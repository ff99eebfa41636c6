/* Access to the file paths in the spec of a topology or of its mixing weights. */
#ifndef P2PI_GRAPH_PATHS_H
#define P2PI_GRAPH_PATHS_H

#include <p2popt/internal/topology_details.h>

/**
 * Let `map` change each path, also in a nested spec. An invalid spec stays as it is.
 *
 * @param family "topology" or "mixing".
 * @return P2P_OK; P2P_ENOSPC: the spec becomes too long; an error of `map`.
 */
p2p_status p2pi_graph_paths_map(const char *family, p2p_text *spec, p2p_path_fn *map, void *user);

#endif
