/* Measures a node's computing time in seconds, and decides when its local steps have filled `round-duration`. */
#include "core/node/state/work_clock.h"

#include <math.h>
#include <string.h>

static const double TIME_ROUNDING = 1e-9; /* relative. A step that fits exactly must not fail by a rounding error */

/* Returns the total computing time, including the interval that is still running. */
static double
seconds_until(const p2pi_work_clock *self, double now)
{
    return self->seconds + (self->running ? fmax(now - self->since, 0) : 0);
}

void
p2pi_work_clock_run(p2pi_work_clock *self, bool running, double now)
{
    self->seconds = seconds_until(self, now);
    self->running = running;
    self->since = now;
}

/* Returns the fraction of the time from `began` to `now` that the node spent computing. */
double
p2pi_work_clock_share(const p2pi_work_clock *self, double began, double now)
{
    return now > began ? fmin(seconds_until(self, now) / (now - began), 1) : 0;
}

void
p2pi_work_clock_begin_round(p2pi_work_clock *self, double now)
{
    memset(&self->round, 0, sizeof self->round);
    self->round.began = self->round.step_began = now;
}

/*
 * Count a local step. Returns true if the round must end, because another step of the mean duration would not fit
 * into the round duration. The round also ends if a virtual clock stands still, or it would never end.
 */
static bool
count_step(p2pi_work_clock *self, double round_duration, double now)
{
    const double passed = now - self->round.began;

    self->steps++;
    self->round.steps++;
    self->round.step_began = now;
    return passed <= 0 || passed + passed / (double)self->round.steps > round_duration * (1 + TIME_ROUNDING);
}

bool
p2pi_work_clock_report(p2pi_work_clock *self, double size, double round_duration, double now)
{
    self->round.reported++;
    self->round.size += size;
    return count_step(self, round_duration, now);
}

/*
 * Count the step whose gradient has just been completed. The duration is a fraction of the round duration. If the
 * clock has stood still, a step of the library counts as the whole round. Its size is always 1, since only the
 * application reports step sizes.
 */
p2p_local_step
p2pi_work_clock_end_step(p2pi_work_clock *self, double round_duration, double now)
{
    const double duration = now > self->round.began ? (now - self->round.step_began) / round_duration : 1;

    if (self->round.reported > 0)
        return (p2p_local_step){ .last = 1,
                                 .size = self->round.size,
                                 .duration = (now - self->round.began) / round_duration };
    return (p2p_local_step){ .last = count_step(self, round_duration, now), .size = 1, .duration = duration };
}
