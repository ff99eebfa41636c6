/*
 * Step size (learning rate) schedules as functions of the round, with an optional linear warm-up.
 * See step_schedule.h.
 */
#include "core/engine/step_schedule.h"

#include <math.h>

void
p2pi_schedule_resolve(p2p_step_schedule *self, size_t rounds)
{
    static const double TOTAL_MAX = 1e9; /* as in the option table, so that the printed parameters can be parsed */

    if (self->total == P2P_AUTO_INT && (self->kind == P2P_SCHEDULE_COSINE || self->kind == P2P_SCHEDULE_POLY))
        self->total = (int64_t)fmin(fmax((double)rounds, 1), TOTAL_MAX);
}

/* Returns the step size in round t without the warm-up; s is the completed fraction of the schedule. */
static double
shape(const p2p_step_schedule *self, double lr, double t)
{
    const double s = fmin(t, (double)self->total) / (double)self->total;

    switch (self->kind) {
    case P2P_SCHEDULE_STEP:
        return lr * pow(self->factor, floor(t / (double)self->every));
    case P2P_SCHEDULE_COSINE:
        return self->least + (lr - self->least) / 2 * (1 + cos(acos(-1) * s));
    case P2P_SCHEDULE_INV:
        return lr / (1 + self->slope * t);
    case P2P_SCHEDULE_SQRT:
        return lr / sqrt(1 + self->slope * t);
    case P2P_SCHEDULE_POLY:
        return self->least + (lr - self->least) * pow(1 - s, self->power);
    default:
        return lr;
    }
}

double
p2pi_schedule_at(const p2p_step_schedule *self, double lr, uint32_t round)
{
    const double warm = self->warmup > 0 ? fmin(1, (round + 1.0) / (double)self->warmup) : 1;

    return warm * shape(self, lr, round);
}
