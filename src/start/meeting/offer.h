/*
 * An offer is the swarm configuration as it is sent to a guest, with no nodes and no file names. Its `data` setting
 * is reduced to "FORMAT:OPTIONS", to which each site adds its own path, and a graph file is inlined as an edge list.
 */
#ifndef P2PI_OFFER_H
#define P2PI_OFFER_H

#include <p2popt/swarm.h>

enum { P2PI_OFFER_NODES_MAX = 1000 };

/** Check that a site's data file exists, without reading it. P2P_EIO, P2P_EINVAL, P2P_EPARSE. */
p2p_status p2pi_offer_check_table(const char *data);

/** Read this site's data file and return a digest of its column names, or 0 if there is no readable tabular file. */
uint32_t p2pi_offer_columns(const p2p_swarm *swarm);

/** *text is from malloc. P2P_ENOTSUP: a file cannot travel; errors of the data and the topology. */
p2p_status p2pi_offer_make(char **text, const p2p_swarm *swarm);

/**
 * Build a site's configuration from an offer. The offer is untrusted, so no file that it names is opened.
 *
 * @param data  the site's data file, or NULL.
 * @param records the peer records of all nodes, or NULL for nodes without endpoints and keys.
 * @return P2P_OK; P2P_EPROTO if the offer is not allowed; P2P_EINVAL or P2P_EPARSE if it is invalid or does not match
 *     the data.
 */
p2p_status p2pi_offer_open(p2p_swarm **out, const char *text, const char *data, const p2p_peer *records,
                           size_t nodes);

#endif
