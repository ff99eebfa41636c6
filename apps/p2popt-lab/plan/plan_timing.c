#include "plan/plan_timing.h"

#include "common/command.h"

#include <stdlib.h>

int
timing_again(plan_timing *self)
{
    const double now = command_cpu_clock();

    if (self->start == 0)
        self->first = now;
    else
        self->seconds[self->turns++] = now - self->start;
    if (self->turns == TIMING_TURNS || (self->turns >= 3 && now - self->first > 0.002))
        return 0;
    self->start = command_cpu_clock();
    return 1;
}

static int
rising(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return (x > y) - (x < y);
}

double
timing_median(plan_timing *self)
{
    qsort(self->seconds, self->turns, sizeof *self->seconds, rising);
    return self->seconds[self->turns / 2];
}
