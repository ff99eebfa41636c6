/* A short name for some bytes: their FNV-1a hash of 64 bits. The library does not export its own function. */
#ifndef BYTE_DIGEST_H
#define BYTE_DIGEST_H

#include <stdint.h>

/** The digest of no bytes. */
#define BYTE_DIGEST_START UINT64_C(0xcbf29ce484222325)

static inline uint64_t
byte_digest_add(uint64_t digest, uint8_t byte)
{
    return (digest ^ byte) * UINT64_C(0x100000001b3);
}

#endif
