/*
 * The FNV-1a hash (Fowler, Noll and Vo), a cheap and portable hash for fingerprints and hash tables. It is not
 * cryptographically secure. Some hashes are sent in messages, so changing the function changes the protocol.
 */
#ifndef P2PI_FNV_H
#define P2PI_FNV_H

#include <stddef.h>
#include <stdint.h>

/** The standard hashes of no bytes. */
#define P2PI_FNV32_START UINT32_C(0x811c9dc5)
#define P2PI_FNV64_START UINT64_C(0xcbf29ce484222325)

/* ---- One step. The standard takes a byte, but a whole word works too */

static inline uint32_t
p2pi_fnv32_step(uint32_t hash, uint32_t word)
{
    return (hash ^ word) * UINT32_C(0x01000193);
}

static inline uint64_t
p2pi_fnv64_step(uint64_t hash, uint64_t word)
{
    return (hash ^ word) * UINT64_C(0x100000001b3);
}

/* ---- Many bytes. hash: the result for the preceding bytes, or an initial value */

static inline uint32_t
p2pi_fnv32(uint32_t hash, const void *data, size_t len)
{
    for (size_t i = 0; i < len; i++)
        hash = p2pi_fnv32_step(hash, ((const uint8_t *)data)[i]);
    return hash;
}

static inline uint64_t
p2pi_fnv64(uint64_t hash, const void *data, size_t len)
{
    for (size_t i = 0; i < len; i++)
        hash = p2pi_fnv64_step(hash, ((const uint8_t *)data)[i]);
    return hash;
}

#endif
