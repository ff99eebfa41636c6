#include "bench.h"

#include "core/base/long_memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static double
seconds_of(clockid_t clock)
{
    struct timespec t;

    clock_gettime(clock, &t);
    return (double)t.tv_sec + 1e-9 * (double)t.tv_nsec;
}

double
bench_now(void)
{
    return seconds_of(CLOCK_MONOTONIC);
}

double
bench_worked(void)
{
    return seconds_of(CLOCK_THREAD_CPUTIME_ID);
}

void *
bench_memory(size_t bytes)
{
    void *memory = p2pi_long_memory((bytes + P2PI_MEMORY_ALIGN - 1) / P2PI_MEMORY_ALIGN * P2PI_MEMORY_ALIGN);

    if (memory == NULL)
        bench_fail("memory", "there is not enough");
    return memset(memory, 1, bytes);
}

void
bench_row(const char *section, const char *name, const char *size, double value, const char *unit, double yardstick)
{
    bench_row_of(section, name, size, value, unit, yardstick, 0);
}

void
bench_row_of(const char *section, const char *name, const char *size, double value, const char *unit,
             double yardstick, double limit)
{
    printf("row\t%s\t%s\t%s\t%.6g\t%s\t%.6g\t%.6g\n", section, name, size, value, unit, yardstick, limit);
    fflush(stdout);
}

void
bench_note(const char *key, const char *text)
{
    printf("note\t%s\t%s\n", key, text);
    fflush(stdout);
}

void
bench_fail(const char *what, const char *why)
{
    fprintf(stderr, "bench: %s: %s\n", what, why);
    exit(1);
}
