#include "core/node/agreement/check_schedule.h"

#include <math.h>

void
p2pi_check_record(p2pi_check_history *self, double at, double bound, double goal)
{
    self->at[1] = self->at[0];
    self->at[0] = at;
    self->excess[1] = self->excess[0];
    self->excess[0] = bound / goal;
    self->since++;
    if (!(self->least > 0) || bound < 0.9 * self->least) {
        self->least = bound;
        self->least_at = at;
        self->since = 0;
    }
}

int
p2pi_check_has_stalled(const p2pi_check_history *self)
{
    return self->since >= 2 && self->at[0] >= 1.5 * self->least_at;
}

int
p2pi_check_is_hopeless(const p2pi_check_history *self)
{
    return self->since >= 2 && self->at[0] >= 3 * self->least_at;
}

/*
 * The next check is where a linear rate would reach the goal. A noisy bound can suggest a wrong rate, so the
 * delay is at most half of the run, and less if checks then cost at most 1 %.
 * The shortest delay balances the cost of checks against that of needless rounds, as in Young, CACM 17(9), 1974.
 */
double
p2pi_check_delay(const p2pi_check_history *self, double now, double cost)
{
    const double excess = self->excess[0];
    double delay = excess <= 1 ? 0 : fmin(now / 2, fmax(now / 20, 100 * cost));

    if (excess > 1 && self->excess[1] > excess) {
        const double rate = log(self->excess[1] / excess) / (self->at[0] - self->at[1]);

        delay = fmin(delay, self->at[0] + log(1.1 * excess) / rate - now);
    }
    return fmax(delay, fmax(cost, sqrt(2 * cost * now)));
}
