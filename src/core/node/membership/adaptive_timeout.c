/*
 * Adapts a neighbour's timeout to its longest silence in each recent round, using their median and their median
 * absolute deviation. See adaptive_timeout.h.
 */
#include "core/node/membership/adaptive_timeout.h"

#include "core/node/common/node_state.h"

#include <math.h>

/* Weights of the median and the median absolute deviation in the timeout, chosen empirically. */
enum { MEDIAN_FACTOR = 2, DEVIATION_FACTOR = 8 };

void
p2pi_adaptive_timeout_received(p2pi_adaptive_timeout *self, double silence)
{
    self->longest = fmaxf(self->longest, (float)silence);
}

/* Silences are measured at ticks, so a round without a tick yields no sample and is not counted. */
void
p2pi_adaptive_timeout_round(p2pi_adaptive_timeout *self)
{
    if (self->longest == 0)
        return;
    self->silence[self->count++ % P2PI_SILENCES] = self->longest;
    self->longest = 0;
    if (self->backoff > 0 && ++self->backoff_rounds == P2PI_SILENCES)
        self->backoff = 0;
}

/*
 * Back off because the neighbour exceeded a timeout of `seconds` and then rejoined. A neighbour that rejoins in the
 * same session was merely slow, and would exceed the same timeout again.
 * Test: a_neighbour_that_was_only_slow_gets_more_time.
 */
void
p2pi_adaptive_timeout_returned(p2pi_adaptive_timeout *self, double seconds)
{
    self->backoff = 2 * seconds;
    self->backoff_rounds = 0;
}

/*
 * Returns max(backoff, MEDIAN_FACTOR median + DEVIATION_FACTOR deviation), clamped to [minimum, maximum]. The minimum
 * wins if the two conflict.
 */
double
p2pi_adaptive_timeout_seconds(const p2pi_adaptive_timeout *self, double minimum, double maximum)
{
    const size_t count = self->count < P2PI_SILENCES ? self->count : P2PI_SILENCES;
    double values[P2PI_SILENCES];
    double middle, wanted = self->backoff;

    if (count > 0) {
        for (size_t i = 0; i < count; i++)
            values[i] = (double)self->silence[i];
        middle = p2pi_mean_without_extremes(values, count, (count - 1) / 2); /* the median */
        for (size_t i = 0; i < count; i++)
            values[i] = (double)fabsf(self->silence[i] - (float)middle);
        wanted = fmax(wanted, MEDIAN_FACTOR * middle +
                                  DEVIATION_FACTOR * p2pi_mean_without_extremes(values, count, (count - 1) / 2));
    }
    return fmin(fmax(wanted, minimum), fmax(minimum, maximum));
}
