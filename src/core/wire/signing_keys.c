/* Derives a node's signing key pair from its CURVE secret, because CURVE keys cannot sign. */
#include "core/wire/signing_keys.h"

#include "core/base/host.h"

#include <p2popt/internal/swarm_details.h>
#include <sodium.h>
#include <zmq.h>

p2p_status
p2pi_signing_keys(const p2p_identity *identity, uint8_t secret[P2PI_SIGNING_SECRET],
                  uint8_t public_key[P2PI_SIGNING_PUBLIC])
{
    uint8_t curve[crypto_kdf_KEYBYTES], seed[crypto_sign_SEEDBYTES];
    bool failed = zmq_z85_decode(curve, identity->secret_key) == NULL ||
                  crypto_kdf_derive_from_key(seed, sizeof seed, 1, "p2pseal_", curve) != 0 ||
                  crypto_sign_seed_keypair(public_key, secret, seed) != 0;

    sodium_memzero(curve, sizeof curve);
    sodium_memzero(seed, sizeof seed);
    return failed ? p2p_fail(P2P_EINVAL, "the secret key is invalid: no signing key can be derived from it") : P2P_OK;
}

p2p_status
p2p_identity_signing_key(const p2p_identity *self, char key[41])
{
    uint8_t secret[P2PI_SIGNING_SECRET], public_key[P2PI_SIGNING_PUBLIC];
    p2p_status st =
        self != NULL && key != NULL ? p2pi_signing_keys(self, secret, public_key) : p2pi_fail_null(__func__);

    sodium_memzero(secret, sizeof secret);
    if (st == P2P_OK)
        zmq_z85_encode(key, public_key, sizeof public_key);
    return st;
}
