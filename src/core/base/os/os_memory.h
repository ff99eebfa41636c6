/* Page-level memory management and control of the C library's heap. */
#ifndef P2PI_OS_MEMORY_H
#define P2PI_OS_MEMORY_H

#include <stddef.h>

/** Map pages of zeros, which cost no memory until they are written. Returns NULL if there are none. */
void *p2pi_os_map_zeros(size_t bytes);
/** Release a result of p2pi_os_map_zeros. */
void p2pi_os_unmap(void *memory, size_t bytes);

/** Ask for huge pages within an array. The kernel may refuse them. */
void p2pi_os_prefer_huge_pages(void *array, size_t bytes);
/** Offer the whole pages within an array to the kernel. The array stays usable, but its content may be lost. */
void p2pi_os_discard_pages(void *array, size_t bytes);

/** Return the free pages of the heap to the kernel. */
void p2pi_os_trim_heap(void);
/**
 * Make malloc retain large blocks after they are freed. This affects the whole process, so the library never calls
 * it.
 */
void p2pi_os_keep_freed_memory(void);
/** Returns true if the addresses or the data of this process are limited, as by ulimit -v or -d. */
bool p2pi_os_memory_is_limited(void);
/**
 * Make later threads cheap: glibc otherwise gives each a stack of 8 MiB, and reserves 64 MiB for its heap. This too
 * affects the whole process.
 */
void p2pi_os_shrink_threads(void);

/** Returns the resident memory of this process in bytes, or 0 if it is unknown. Without /proc, it is the peak. */
size_t p2pi_os_resident_bytes(void);

#endif
