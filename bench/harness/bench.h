/* What the bench programs share: a clock, the best of several runs, and rows for bench/run to collect. */
#ifndef BENCH_H
#define BENCH_H

#include <p2popt/status.h>
#include <stddef.h>

/** Seconds of the monotonic clock. */
double bench_now(void);

/** Seconds that the processor has worked for this thread: what else runs on the machine does not count. */
double bench_worked(void);

/** Memory as the library's own vectors have it, with every page touched; ends the program if there is none. */
void *bench_memory(size_t bytes);

/** Print one row: section, name, size, value, unit, and the value of its yardstick in the same unit (0: none). */
void bench_row(const char *section, const char *name, const char *size, double value, const char *unit,
               double yardstick);

/** The same with a second yardstick: the rate that a technique reaches at best. */
void bench_row_of(const char *section, const char *name, const char *size, double value, const char *unit,
                  double yardstick, double limit);

/** Print a line of the form key, text for the head of the report. */
void bench_note(const char *key, const char *text);

/** End the program with a line on stderr. */
void bench_fail(const char *what, const char *why) __attribute__((noreturn));

/** The same with the last error of the library, if a call has failed. */
static inline void
bench_must(p2p_status status, const char *what)
{
    if (status != P2P_OK)
        bench_fail(what, p2p_last_error());
}

/** seconds = processor time of the quickest of count runs of statement, which has one thread. */
#define BENCH_BEST(seconds, count, statement)                                                                        \
    do {                                                                                                             \
        (seconds) = 1e300;                                                                                           \
        for (int bench_i = 0; bench_i < (count); bench_i++) {                                                        \
            double bench_t = bench_worked();                                                                         \
            statement;                                                                                               \
            bench_t = bench_worked() - bench_t;                                                                      \
            if (bench_t < (seconds))                                                                                 \
                (seconds) = bench_t;                                                                                 \
        }                                                                                                            \
    } while (0)

/**
 * The same with as many runs as begin within `budget` seconds, at least one. An operation below the resolution of the clock is repeated within a run.
 */
#define BENCH_BEST_WITHIN(seconds, budget, statement)                                                                \
    do {                                                                                                             \
        const double bench_min = 1e-5, bench_end = bench_worked() + (budget);                                        \
        int bench_repeats = 1;                                                                                       \
                                                                                                                     \
        (seconds) = 1e300;                                                                                           \
        do {                                                                                                         \
            double bench_once;                                                                                       \
                                                                                                                     \
            BENCH_BEST(                                                                                              \
                bench_once, 1, for (int bench_j = 0; bench_j < bench_repeats; bench_j++) { statement; });            \
            if (bench_once < bench_min && bench_repeats < 1 << 20)                                                   \
                bench_repeats *= 2;                                                                                  \
            else if (bench_once / bench_repeats < (seconds))                                                         \
                (seconds) = bench_once / bench_repeats;                                                              \
        } while ((seconds) == 1e300 || bench_worked() < bench_end);                                                  \
    } while (0)

#endif
