/* Reads a graph in any format. All members of *out except `wanted`, `sites` and `partial` must be 0. */
#ifndef P2PI_GRAPH_FILES_H
#define P2PI_GRAPH_FILES_H

#include "core/topology/edges.h"

/**
 * Parse a text of at most 1 GiB. The ending of the path selects among formats without a signature.
 *
 * @return P2P_OK; P2P_EPARSE (path:line, what was found, what is expected); P2P_EINVAL; P2P_ENOMEM.
 */
p2p_status p2pi_graph_parse(p2pi_edges *out, const char *path, const uint8_t *bytes, size_t len);

/**
 * Read a text or a .npy file. Returns the errors of p2pi_graph_parse, or P2P_EIO.
 *
 * @param largest keep the largest component only.
 */
p2p_status p2pi_graph_read(p2pi_edges *out, const char *path, bool largest);

#endif
