/* Secrets that only the holders of two CURVE key pairs can derive. */
#include "core/transport/pair_secret.h"

#include <sodium.h>
#include <string.h>
#include <zmq.h>

enum { NAME_HASH_BYTES = 16 };

/*
 * Hash `subject`, keyed with the X25519 secret of both key pairs. The raw result of X25519 is not uniform, so it
 * never leaves this function.
 */
bool
p2pi_pair_secret(uint8_t *secret, size_t size, const p2p_identity *own, const char *other, const void *subject,
                 size_t len)
{
    uint8_t scalar[crypto_scalarmult_SCALARBYTES], point[crypto_scalarmult_BYTES], shared[crypto_scalarmult_BYTES];
    const bool valid = zmq_z85_decode(scalar, own->secret_key) != NULL && zmq_z85_decode(point, other) != NULL &&
                       crypto_scalarmult(shared, scalar, point) == 0;

    if (valid)
        crypto_generichash(secret, size, subject, len, shared, sizeof shared);
    sodium_memzero(scalar, sizeof scalar);
    sodium_memzero(shared, sizeof shared);
    return valid;
}

/*
 * Derive the token with which two nodes meet at a relay, as their pair secret for the swarm's name and the client's
 * public key.
 */
bool
p2pi_edge_token(uint8_t token[32], const p2p_identity *own, const char *other, const char *swarm_name, bool is_client)
{
    uint8_t subject[NAME_HASH_BYTES + sizeof own->public_key];

    crypto_generichash(subject, NAME_HASH_BYTES, (const uint8_t *)swarm_name, strlen(swarm_name), NULL, 0);
    memcpy(subject + NAME_HASH_BYTES, is_client ? own->public_key : other, sizeof own->public_key);
    return p2pi_pair_secret(token, 32, own, other, subject, sizeof subject);
}
