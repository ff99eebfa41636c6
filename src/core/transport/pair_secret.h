/* Secrets that only the holders of two CURVE key pairs can derive. */
#ifndef P2PI_PAIR_SECRET_H
#define P2PI_PAIR_SECRET_H

#include <p2popt/node.h>
#include <stddef.h>
#include <stdint.h>

/**
 * Hash `subject`, keyed with the X25519 secret of both key pairs. Each use needs its own subject.
 *
 * @param size  bytes of the secret: 16 to 64.
 * @param other public key in Z85.
 * @return false if a key is invalid.
 */
bool p2pi_pair_secret(uint8_t *secret, size_t size, const p2p_identity *own, const char *other, const void *subject,
                      size_t len);

/** The token with which two nodes of a swarm meet at a relay. One of them is the client. Returns false as above. */
bool p2pi_edge_token(uint8_t token[32], const p2p_identity *own, const char *other, const char *swarm_name,
                     bool is_client);

#endif
