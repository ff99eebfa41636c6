#include "config.h"

#include "base/os/os_memory.h"

#include <malloc.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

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

/* The advice applies to the whole pages within the array. */
static void
advise(void *array, size_t bytes, int advice)
{
    const size_t page = page_bytes(), before = -(uintptr_t)array % page;

    if (bytes >= before + page)
        madvise((char *)array + before, (bytes - before) / page * page, advice);
}

void
p2pi_os_prefer_huge_pages(void *array, size_t bytes)
{
    advise(array, bytes, MADV_HUGEPAGE);
}

void
p2pi_os_discard_pages(void *array, size_t bytes)
{
    advise(array, bytes, MADV_DONTNEED);
}

void
p2pi_os_trim_heap(void)
{
#ifdef __GLIBC__
    malloc_trim(0);
#endif
}

void
p2pi_os_keep_freed_memory(void)
{
#ifdef __GLIBC__
    mallopt(M_MMAP_THRESHOLD, 32 << 20);
    mallopt(M_TRIM_THRESHOLD, 512 << 20);
#endif
}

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
