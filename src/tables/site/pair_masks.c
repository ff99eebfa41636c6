#include "tables/site/pair_masks.h"

#include "core/base/fail.h"
#include "tables/site/fixed_point.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

enum { BLOCK_WORDS = 1024 }; /* of a mask that are generated at once */

_Static_assert(sizeof(p2pi_bytes32) == crypto_kx_PUBLICKEYBYTES, "a public key has 32 bytes");

typedef struct {
    p2pi_bytes32 key;
    uint8_t secret[crypto_kx_SESSIONKEYBYTES]; /* of the pair */
} mask_partner;

struct p2pi_pair_masks {
    size_t nodes, rank;
    uint8_t secret_key[crypto_kx_SECRETKEYBYTES];
    mask_partner of[]; /* by rank */
};

p2p_status
p2pi_pair_masks_new(p2pi_pair_masks **out, size_t nodes, size_t rank)
{
    const size_t bytes = sizeof **out + nodes * sizeof(mask_partner);
    p2pi_pair_masks *self;

    if (sodium_init() < 0)
        return p2p_fail(P2P_EIO, "secure aggregation: libsodium has no source of random numbers");
    if ((*out = self = calloc(1, bytes)) == NULL)
        return p2pi_fail_memory("masks", bytes);
    self->nodes = nodes;
    self->rank = rank;
    crypto_kx_keypair(self->of[rank].key.bytes, self->secret_key);
    return P2P_OK;
}

void
p2pi_pair_masks_destroy(p2pi_pair_masks **self)
{
    if (*self != NULL)
        sodium_memzero(*self, sizeof **self + (*self)->nodes * sizeof(mask_partner));
    free(*self);
    *self = NULL;
}

const p2pi_bytes32 *
p2pi_pair_masks_key(const p2pi_pair_masks *self)
{
    return &self->of[self->rank].key;
}

/* The lower rank is the client. The secret is the session key with which it would send. */
static bool
exchange(const p2pi_pair_masks *self, size_t rank, mask_partner *p)
{
    const uint8_t *own = p2pi_pair_masks_key(self)->bytes;
    uint8_t unused[crypto_kx_SESSIONKEYBYTES];
    const int result = self->rank < rank
                           ? crypto_kx_client_session_keys(unused, p->secret, own, self->secret_key, p->key.bytes)
                           : crypto_kx_server_session_keys(p->secret, unused, own, self->secret_key, p->key.bytes);

    sodium_memzero(unused, sizeof unused);
    return result == 0;
}

p2p_status
p2pi_pair_masks_learn(p2pi_pair_masks *self, size_t rank, const p2pi_bytes32 *key)
{
    mask_partner *p = &self->of[rank];

    p->key = *key;
    return exchange(self, rank, p) ? P2P_OK
                                   : p2p_fail(P2P_EPROTO, "secure aggregation: node %zu has a weak key", rank);
}

void
p2pi_pair_masks_tag(const p2pi_pair_masks *self, const p2pi_bytes32 *context, p2pi_bytes32 *tag)
{
    crypto_generichash_state hash;

    crypto_generichash_init(&hash, NULL, 0, sizeof tag->bytes);
    crypto_generichash_update(&hash, context->bytes, sizeof context->bytes);
    for (size_t rank = 0; rank < self->nodes; rank++)
        crypto_generichash_update(&hash, self->of[rank].key.bytes, sizeof self->of[rank].key.bytes);
    crypto_generichash_final(&hash, tag->bytes, sizeof tag->bytes);
}

/* The nonce is the index of the first number of a block. */
static void
add_mask(const uint8_t *key, uint64_t *numbers, size_t count, bool subtracts)
{
    const size_t most = BLOCK_WORDS / P2PI_SUM_WORDS;
    uint8_t block[BLOCK_WORDS * sizeof *numbers], nonce[crypto_stream_chacha20_NONCEBYTES];

    for (size_t first = 0; first < count; first += most) {
        const size_t length = count - first < most ? count - first : most;

        memcpy(nonce, &(uint64_t){ first }, sizeof nonce);
        crypto_stream_chacha20(block, length * P2PI_SUM_WORDS * sizeof *numbers, nonce, key);
        p2pi_fixed_add(numbers + first * P2PI_SUM_WORDS, block, length, subtracts);
    }
    sodium_memzero(block, sizeof block);
}

void
p2pi_pair_masks_apply(const p2pi_pair_masks *self, const p2pi_bytes32 *tag, uint64_t *numbers, size_t count)
{
    uint8_t key[crypto_stream_chacha20_KEYBYTES];

    for (size_t rank = 0; rank < self->nodes; rank++)
        if (rank != self->rank) {
            crypto_generichash(key, sizeof key, tag->bytes, sizeof tag->bytes, self->of[rank].secret,
                               sizeof self->of[rank].secret);
            add_mask(key, numbers, count, rank < self->rank);
        }
    sodium_memzero(key, sizeof key);
}
