/*
 * Without memory: the n-th allocation of the library fails, and all after it. Link with $(failing_memory_ldflags): the
 * linker then leads the library's calls of malloc and its kin here; those of other libraries are left alone.
 */
#ifndef FAILING_MEMORY_H
#define FAILING_MEMORY_H

#include <stddef.h>

/** From now on n allocations succeed, then all fail; n = -1: all succeed. */
void failing_memory_after(long n);
/** Returns the sum of the bytes of all requests so far, also of those that were freed. */
size_t failing_memory_requested(void);

#endif
