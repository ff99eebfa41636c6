/*
 * Simulates running out of memory. Link with $(failing_memory_ldflags), which redirects the library's calls of
 * malloc, calloc, realloc and aligned_alloc to wrappers that can fail. Other libraries are not affected.
 */
#ifndef FAILING_MEMORY_H
#define FAILING_MEMORY_H

#include <stddef.h>

/** From now on n allocations succeed, then all fail; n = -1: all succeed. */
void failing_memory_after(long n);
/** Returns the sum of the bytes of all requests so far, also of those that were freed. */
size_t failing_memory_requested(void);

#endif
