/* An integer hash formed from the first bytes of BLAKE2b, read as little-endian. */
#ifndef P2PI_SHORT_HASH_H
#define P2PI_SHORT_HASH_H

#include "core/base/cursor.h"

#include <sodium.h>

typedef crypto_generichash_state p2pi_short_hash;

static inline void
p2pi_short_hash_begin(p2pi_short_hash *self)
{
    crypto_generichash_init(self, NULL, 0, crypto_generichash_BYTES_MIN);
}

/** self is a p2pi_short_hash. Its type lets the function serve as a visitor. */
static inline void
p2pi_short_hash_add(void *self, const void *bytes, size_t len)
{
    crypto_generichash_update(self, bytes, len);
}

/** width: 1 to 8 bytes. */
static inline uint64_t
p2pi_short_hash_end(p2pi_short_hash *self, size_t width)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    p2pi_reader r;

    crypto_generichash_final(self, hash, sizeof hash);
    r = p2pi_reader_of(hash, sizeof hash);
    return p2pi_read_uint(&r, width);
}

#endif
