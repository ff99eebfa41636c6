/* Reports the health of a running node as JSON or in the Prometheus text format. */
#ifndef NODE_HEALTH_H
#define NODE_HEALTH_H

#include <jansson.h>
#include <p2popt/internal/all.h>

/**
 * The object that `p2popt status --json` prints; NULL without memory. `swarm_file` is the path of the configuration
 * file, or NULL.
 */
json_t *node_health_json(p2p_node *node, const p2p_swarm *swarm, const char *swarm_file);

/** Parse the result of p2p_swarm_ask. No string of the object has a control character. NULL: it is no JSON. */
json_t *node_health_loads(const char *text);

/**
 * Read the members of such an object that the web page uses. The text comes from another machine, and is not trusted.
 *
 * @param health the caller sets `rank`, and `neighbours` to the length of the array.
 * @param shares set to the share of the node, and then those of its neighbours. NaN: there is none.
 * @return P2P_OK; P2P_EPROTO.
 */
p2p_status node_health_parse(const char *text, p2p_health *health, p2p_statistics *statistics,
                             p2p_neighbour *neighbours, p2p_share *shares);

/** Metrics in Prometheus' text format; to be freed; NULL without memory. */
char *node_health_metrics(p2p_node *node, size_t *len);

#endif
