/* The limit on how much a compressed file may expand, so that a small file cannot use up the memory or the time. */
#ifndef P2PI_EXPANSION_H
#define P2PI_EXPANSION_H

#include <p2popt/status.h>
#include <stdint.h>

/** Deflate reaches a factor of 1,030 if the bytes merely repeat. Real tables rarely exceed 100. */
enum { P2PI_EXPANSION_MAX = 400, P2PI_EXPANSION_FREE_BYTES = 64 << 20 };

/** Fails with P2P_EPARSE if `packed` bytes have given too many others. */
static inline p2p_status
p2pi_expansion_check(const char *name, uint64_t packed, uint64_t size)
{
    if (size <= P2PI_EXPANSION_FREE_BYTES || size / P2PI_EXPANSION_MAX <= packed)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE,
                    "%s: expands to more than %d MiB and %d times its size: if that is right, save it without "
                    "compression",
                    name, P2PI_EXPANSION_FREE_BYTES >> 20, P2PI_EXPANSION_MAX);
}

#endif
