/* Serves a node's Prometheus metrics over HTTP. */
#ifndef METRICS_SERVER_H
#define METRICS_SERVER_H

#include <p2popt/internal/all.h>

typedef struct MHD_Daemon metrics_server;

/**
 * Reply to GET /metrics on other threads. Destroy the server before the node.
 *
 * @param address as for http_address_parse.
 * @param where   set to the address in use, such as "127.0.0.1:9100".
 * @return P2P_OK; P2P_EINVAL: invalid address; P2P_EIO: the address cannot be bound.
 */
p2p_status metrics_server_new(metrics_server **out, p2p_node *node, const char *address, char *where, size_t cap);
void metrics_server_destroy(metrics_server **self);

#endif
