/* Extrapolates the rate of convergence (rate_monitor.h). The constants were chosen with the battery and its faults. */
#include "core/lbfgs/rate_monitor.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

/* Trips of a period. The gain of L-BFGS is erratic, so the first decision needs several. */
enum { PERIOD = 8, PERIODS_MIN = 4 };
/*
 * After TRIPS_MIN trips of one round, the method gives up if it expects to need more than TRIPS_LEFT_MAX, about as
 * many as acold needs with a Newton attempt. Longer trips lower both limits by the square root of their rounds,
 * because acold slows down on long graphs too.
 */
enum { TRIPS_MIN = 80, TRIPS_LEFT_MAX = 300, TRIPS_MAX = 1000 };
/* One restart costs less than a hand-over, but a swarm that has had this many will probably have more. */
enum { RESTARTS_MAX = 3 };
/* A trip that must go round a failed link, or wait for a new tree, crosses the graph up to so many times. */
enum { CROSSINGS_MAX = 6 };

void
p2pi_rate_monitor_round(p2pi_rate_monitor *self)
{
    self->idle_rounds++;
}

uint32_t
p2pi_rate_monitor_delay(const p2pi_rate_monitor *self, size_t diameter)
{
    return self->idle_rounds - (uint32_t)MIN(self->idle_rounds, CROSSINGS_MAX * (diameter + 1));
}

void
p2pi_rate_monitor_restart(p2pi_rate_monitor *self)
{
    self->is_slow |= ++self->restarts >= RESTARTS_MAX;
}

/* Returns the trips to the goal, at the rate of the last half of the run. The gain falls as the square of the error. */
static double
trips_left(const p2pi_rate_monitor *self, double error, double goal)
{
    const size_t periods = MIN(self->trips / PERIOD / 2 + 1, P2PI_RATE_MARKS - 1);
    const double rate = log(self->gains[periods] / self->gains[0]) / (double)(2 * PERIOD * periods);

    return log(error / goal) / rate;
}

void
p2pi_rate_monitor_trip(p2pi_rate_monitor *self, const p2pi_model_head *model, double goal)
{
    if (model->jumps) /* the way back begins above the least gain, and would look like a stall */
        *self = (p2pi_rate_monitor){ .restarts = self->restarts, .is_slow = self->is_slow };
    self->trips++;
    self->rounds += self->idle_rounds;
    self->idle_rounds = 0;
    if (model->gain > 0 && !model->stays)
        self->gains[0] = self->gains[0] > 0 ? fmin(self->gains[0], model->gain) : model->gain;
    if (self->trips % PERIOD != 0)
        return;
    const double cost = sqrt((double)self->rounds / self->trips);

    if (self->trips >= PERIODS_MIN * PERIOD && self->trips * cost >= TRIPS_MIN)
        self->is_slow |= self->trips >= TRIPS_MAX || !(trips_left(self, model->error, goal) * cost <= TRIPS_LEFT_MAX);
    memmove(self->gains + 1, self->gains, (P2PI_RATE_MARKS - 1) * sizeof *self->gains);
}
