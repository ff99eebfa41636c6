/* Aligned memory for arrays. Long arrays use huge pages. */
#ifndef P2PI_LONG_MEMORY_H
#define P2PI_LONG_MEMORY_H

#include "core/base/os/os_memory.h"

#include <stdlib.h>

enum { P2PI_MEMORY_ALIGN = 64 };

/**
 * As malloc, but aligned to P2PI_MEMORY_ALIGN. size must be a multiple of that.
 *
 * Huge pages save a third of the time of a pass over several long arrays. An array is not aligned to a huge page,
 * because all arrays would then compete for the same lines of the cache.
 */
static inline void *
p2pi_long_memory(size_t size)
{
    enum { LONG = 1 << 21 };
    char *memory = aligned_alloc(P2PI_MEMORY_ALIGN, size);

    if (memory != NULL && size >= LONG)
        p2pi_os_prefer_huge_pages(memory, size);
    return memory;
}

#endif
