/* Averages slopes in batches (slope_samples.h). */
#include "core/preconditioner/optimality/slope_samples.h"

#include <math.h>

enum { BATCH = 8, SAMPLES_MAX = 8 * BATCH };

/* A batch is symmetric, so that the curvature cancels in its mean. Each is narrower, and so is rounded differently. */
static double
next_offset(const p2pi_slope_samples *self)
{
    const unsigned batch = self->count / BATCH;

    return self->radius * (2.0 * (self->count % BATCH) / (BATCH - 1) - 1) * (1 - (double)batch / SAMPLES_MAX);
}

double
p2pi_slope_samples_place(const p2pi_slope_samples *self)
{
    return self->centre + next_offset(self);
}

bool
p2pi_slope_samples_add(p2pi_slope_samples *self, double slope)
{
    const double offset = next_offset(self);

    self->sum += slope;
    self->squares += slope * slope;
    self->moment += offset * slope;
    self->spread += offset * offset;
    return ++self->count % BATCH == 0;
}

bool
p2pi_slope_samples_are_full(const p2pi_slope_samples *self)
{
    return self->count >= SAMPLES_MAX;
}

double
p2pi_slope_samples_mean(const p2pi_slope_samples *self)
{
    return self->sum / self->count;
}

double
p2pi_slope_samples_scatter(const p2pi_slope_samples *self)
{
    const double explained = self->sum * self->sum / self->count + self->moment * self->moment / self->spread;

    return sqrt(fmax(self->squares - explained, 0) / (self->count - 2));
}
