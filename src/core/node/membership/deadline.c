#include "core/node/membership/deadline.h"

#include "core/node/common/node_state.h"

#include <math.h>

void
p2pi_deadline_received(p2pi_deadline *self, double silence)
{
    self->longest = fmaxf(self->longest, (float)silence);
}

/* A round without a tick has no measured silence, and does not count. */
void
p2pi_deadline_round(p2pi_deadline *self)
{
    if (self->longest == 0)
        return;
    self->silence[self->count++ % P2PI_SILENCES] = self->longest;
    self->longest = 0;
    if (self->granted > 0 && ++self->proven == P2PI_SILENCES)
        self->granted = 0;
}

void
p2pi_deadline_returned(p2pi_deadline *self, double seconds)
{
    self->granted = 2 * seconds;
    self->proven = 0;
}

double
p2pi_deadline_seconds(const p2pi_deadline *self, double minimum, double maximum)
{
    const size_t count = self->count < P2PI_SILENCES ? self->count : P2PI_SILENCES;
    double values[P2PI_SILENCES];
    double middle, wanted = self->granted;

    if (count > 0) {
        for (size_t i = 0; i < count; i++)
            values[i] = (double)self->silence[i];
        middle = p2pi_mean_without_extremes(values, count, (count - 1) / 2); /* the median */
        for (size_t i = 0; i < count; i++)
            values[i] = (double)fabsf(self->silence[i] - (float)middle);
        wanted = fmax(wanted, 2 * middle + 8 * p2pi_mean_without_extremes(values, count, (count - 1) / 2));
    }
    return fmin(fmax(wanted, minimum), fmax(minimum, maximum));
}
