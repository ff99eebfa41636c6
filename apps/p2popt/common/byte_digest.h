/* The 64-bit FNV-1a hash. It is duplicated here because the library does not export its implementation. */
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
