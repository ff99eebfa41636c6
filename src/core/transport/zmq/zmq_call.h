/* A single request-reply exchange with a node, for clients that are not nodes themselves. */
#ifndef P2PI_ZMQ_CALL_H
#define P2PI_ZMQ_CALL_H

#include "core/transport/zmq/zmq_tunnel.h"

#include <p2popt/node.h>

/**
 * Send a message until a reply arrives.
 *
 * @param key      public key of the node. Without encryption, key and identity are NULL.
 * @param longest  bytes of the longest reply. This also limits a reply of several frames.
 * @param seconds  how long to try.
 * @param reply    len bytes from malloc, followed by a NUL.
 * @return P2P_OK; P2P_ETIMEDOUT; P2P_EIO (no such address); P2P_EPROTO (too many bytes); P2P_ENOMEM.
 */
p2p_status p2pi_zmq_call(const p2pi_way *way, const char *key, const p2p_identity *identity, const uint8_t *message,
                         size_t size, size_t longest, double seconds, uint8_t **reply, size_t *len);

#endif
