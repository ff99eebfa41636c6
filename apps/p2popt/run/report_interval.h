/* The rounds between two reports, if the user does not set them. */
#ifndef REPORT_INTERVAL_H
#define REPORT_INTERVAL_H

#include <math.h>
#include <stdint.h>

/**
 * Returns `every` or more. The nodes wait while f is evaluated for a report, which takes `seconds`. These evaluations
 * may take ten seconds of a run, but ten evaluations are always allowed.
 */
static inline uint32_t
report_interval(uint32_t rounds, uint32_t every, double seconds)
{
    const double spared = ceil((double)rounds / 10 * fmin(seconds, 1));

    return spared > every ? (uint32_t)spared : every;
}

#endif
