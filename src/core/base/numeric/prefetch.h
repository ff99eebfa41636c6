/*
 * Software prefetching for long loops. The hardware prefetcher stops at page boundaries and idles while a loop
 * computes.
 */
#ifndef P2PI_PREFETCH_H
#define P2PI_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

/**
 * A loop uses these bytes now: request as many bytes further ahead. Addresses beyond the array are harmless. The
 * bytes go to the second cache, which can have more requests in flight than the first.
 */
static inline __attribute__((always_inline)) void
p2pi_prefetch(const void *now, size_t bytes)
{
    enum { LINE = 64, AHEAD = 4096 };

    for (size_t i = 0; i < bytes; i += LINE)
        __builtin_prefetch((const void *)((uintptr_t)now + AHEAD + i), 0, 2);
}

#endif
