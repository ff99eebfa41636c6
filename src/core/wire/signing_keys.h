/*
 * Signing keys. CURVE keys cannot sign, so a signing key pair is derived from the CURVE secret with libsodium's
 * crypto_kdf, which leaves a node with only one secret. The swarm configuration lists both public keys of each node.
 */
#ifndef P2PI_SIGNING_KEYS_H
#define P2PI_SIGNING_KEYS_H

#include <p2popt/node.h>
#include <p2popt/status.h>
#include <stdint.h>

enum { P2PI_DIGEST = 32, P2PI_SIGNATURE = 64, P2PI_SIGNING_SECRET = 64, P2PI_SIGNING_PUBLIC = 32 }; /* bytes */

/** The signing keys that belong to an identity. P2P_EINVAL: its secret key is invalid. */
p2p_status p2pi_signing_keys(const p2p_identity *identity, uint8_t secret[P2PI_SIGNING_SECRET],
                             uint8_t public_key[P2PI_SIGNING_PUBLIC]);

#endif
