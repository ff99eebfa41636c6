/* Models a simulated node's processor by converting this thread's CPU time into virtual time. */
#include "core/transport/sim/sim_processor.h"

#include <math.h>
#include <time.h>

static double
cpu_seconds(void)
{
    struct timespec t;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec + 1e-9 * (double)t.tv_nsec;
}

bool
p2pi_processor_work(p2pi_processor *self, bool working, double now)
{
    bool before;

    if (self == NULL || self->factor == 0)
        return false;
    before = self->working;
    self->free_at = p2pi_processor_time(self, now);
    if ((self->working = working))
        self->since = cpu_seconds();
    return before;
}

/*
 * Charge the CPU time since the last call, and return the virtual time at which that work is complete, at least
 * `now`.
 */
double
p2pi_processor_time(p2pi_processor *self, double now)
{
    if (self == NULL)
        return now;
    if (self->working) {
        const double before = self->since;

        self->since = cpu_seconds();
        self->free_at += self->factor * (self->since - before);
    }
    return fmax(self->free_at, now);
}
