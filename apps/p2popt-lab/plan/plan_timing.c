/* Measures the median running time of a loop body. */
#include "plan/plan_timing.h"

#include "common/command.h"

#include <p2popt/internal/comparison.h>

bool
timing_again(plan_timing *self)
{
    const double now = command_cpu_clock();

    if (self->start == 0)
        self->first = now;
    else
        self->seconds[self->turns++] = now - self->start;
    if (self->turns == TIMING_TURNS || (self->turns >= 3 && now - self->first > 0.002))
        return false;
    self->start = command_cpu_clock();
    return true;
}

double
timing_median(const plan_timing *self)
{
    return self->turns > 0 ? p2p_median_of(self->seconds, self->turns).median : 0;
}
