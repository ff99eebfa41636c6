/* Chooses the default number of rounds between reports. */
#ifndef REPORT_INTERVAL_H
#define REPORT_INTERVAL_H

#include <math.h>
#include <stddef.h>
#include <stdint.h>

/**
 * Returns `every` or more. The nodes wait while f is evaluated for a report, which takes `seconds`. These evaluations
 * may take ten seconds of a run, but ten evaluations are always allowed. A report of a long iterate costs a third of
 * a round, so only each tenth round has one.
 */
static inline uint32_t
report_interval(uint32_t rounds, uint32_t every, size_t dim, double seconds)
{
    enum { LONG_ITERATE = 10000 };
    const double tenth = (double)rounds / 10;
    const double spared = ceil(fmax(tenth * fmin(seconds, 1), dim > LONG_ITERATE ? fmin(tenth, 10) : 0));

    return spared > every ? (uint32_t)spared : every;
}

#endif
