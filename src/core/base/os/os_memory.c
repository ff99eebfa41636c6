/* Page-level memory management and control of the C library's heap (os_memory.h). */
#include "config.h"

#include "core/base/os/os_memory.h"

#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#ifdef HAVE_MALLOC_TRIM
#include <malloc.h>
#endif

static size_t
page_bytes(void)
{
    return (size_t)sysconf(_SC_PAGESIZE);
}

void *
p2pi_os_map_zeros(size_t bytes)
{
    void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    return memory != MAP_FAILED ? memory : NULL;
}

void
p2pi_os_unmap(void *memory, size_t bytes)
{
    munmap(memory, bytes);
}

/* Returns the bytes of the whole pages within an array, and moves *array to the first one. */
static size_t
whole_pages(void **array, size_t bytes)
{
    const size_t page = page_bytes(), before = -(uintptr_t)*array % page;

    if (bytes < before + page)
        return 0;
    *array = (char *)*array + before;
    return (bytes - before) / page * page;
}

void
p2pi_os_prefer_huge_pages(void *array, size_t bytes)
{
#ifdef HAVE_LINUX_MADVISE
    if ((bytes = whole_pages(&array, bytes)) > 0)
        madvise(array, bytes, MADV_HUGEPAGE);
#else
    (void)array;
    (void)bytes;
#endif
}

/* The advice of POSIX keeps the content, so it may free nothing. */
void
p2pi_os_discard_pages(void *array, size_t bytes)
{
    if ((bytes = whole_pages(&array, bytes)) == 0)
        return;
#ifdef HAVE_LINUX_MADVISE
    madvise(array, bytes, MADV_DONTNEED);
#else
    posix_madvise(array, bytes, POSIX_MADV_DONTNEED);
#endif
}

void
p2pi_os_trim_heap(void)
{
#ifdef HAVE_MALLOC_TRIM
    malloc_trim(0);
#endif
}

void
p2pi_os_keep_freed_memory(void)
{
#ifdef HAVE_MALLOC_TRIM
    mallopt(M_MMAP_THRESHOLD, 32 << 20);
    mallopt(M_TRIM_THRESHOLD, 512 << 20);
#endif
}

static bool
is_limited(int resource)
{
    struct rlimit limit;

    return getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
}

bool
p2pi_os_memory_is_limited(void)
{
    return is_limited(RLIMIT_AS) || is_limited(RLIMIT_DATA);
}

void
p2pi_os_shrink_threads(void)
{
#ifdef HAVE_MALLOC_TRIM
    pthread_attr_t attributes;

    mallopt(M_ARENA_MAX, 1);
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, (size_t)2 << 20);
    pthread_setattr_default_np(&attributes);
    pthread_attr_destroy(&attributes);
#endif
}

#ifdef HAVE_PROC_SELF

/* The second number in the file counts the resident pages. */
size_t
p2pi_os_resident_bytes(void)
{
    FILE *file = fopen("/proc/self/statm", "re");
    const char *second = NULL;
    char line[64];

    if (file == NULL)
        return 0;
    if (fgets(line, sizeof line, file) != NULL)
        second = strchr(line, ' ');
    fclose(file);
    return second != NULL ? strtoul(second, NULL, 10) * page_bytes() : 0;
}

#else

size_t
p2pi_os_resident_bytes(void)
{
#ifdef __APPLE__
    const size_t unit = 1;
#else
    const size_t unit = 1024;
#endif
    struct rusage used;

    return getrusage(RUSAGE_SELF, &used) == 0 ? (size_t)used.ru_maxrss * unit : 0;
}

#endif
