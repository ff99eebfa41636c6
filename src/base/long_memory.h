/* Memory for arrays of any length, and what long ones gain by large pages. */
#ifndef P2PI_LONG_MEMORY_H
#define P2PI_LONG_MEMORY_H

#include "base/os/os_memory.h"

#include <stdlib.h>

enum { P2PI_MEMORY_ALIGN = 64 };

/**
 * size bytes, a multiple of P2PI_MEMORY_ALIGN and aligned to it, to be freed; NULL if there are none.
 *
 * Long arrays ask for large pages: a pass over several of them then takes about a third less time. They do not begin
 * with one, or all would compete for the same lines of the cache.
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
