/*
 * The settings of a swarm as they travel to a guest: a description without nodes, which names no file. Its key data is
 * "FORMAT:OPTIONS", and each site adds its own path. The graph of a file becomes a list of edges.
 */
#ifndef P2PI_OFFER_H
#define P2PI_OFFER_H

#include <p2popt/card.h>

enum { P2PI_OFFER_NODES_MAX = 1000 };

/** Check that the table of a site exists, without reading it. P2P_EIO, P2P_EINVAL, P2P_EPARSE. */
p2p_status p2pi_offer_check_table(const char *data);

/** Read the table of this site, and return a digest of the names of its columns. 0: there is no readable table. */
uint32_t p2pi_offer_columns(const p2p_swarm *swarm);

/** *text is from malloc. P2P_ENOTSUP: a file cannot travel; errors of the data and the topology. */
p2p_status p2pi_offer_make(char **text, const p2p_swarm *swarm);

/**
 * Make the description of a site from an offer, which is untrusted. It opens no file of the offer.
 *
 * @param data  the table of the site, or NULL.
 * @param cards of all nodes. NULL: the nodes have no endpoints and no keys.
 * @return P2P_OK; P2P_EPROTO: the offer is not allowed; P2P_EINVAL, P2P_EPARSE: it is invalid, or does not fit the data.
 */
p2p_status p2pi_offer_open(p2p_swarm **out, const char *text, const char *data, const p2p_card *cards, size_t nodes);

#endif
