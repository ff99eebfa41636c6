#include "core/method/first_step.h"

#include <math.h>

static const double shortest = 1e-30, longest = 1e30;
static const double steepest = 1e100; /* a longer gradient moves x_0 even in the first trial */

double
p2pi_resolved_distance(p2p_view x, p2p_view y, double roundings)
{
    const double epsilon = p2p_dtype_epsilon(x.type);
    const double distance = p2p_vec_distance(x, y);

    return distance > roundings * epsilon * p2p_vec_norm2(x) ? distance : 0;
}

/*
 * A huge gradient needs a shorter trial. If a huge column causes it, the curvature is its square. A longer trial would
 * then change the gradient, and look like noise (tests/cli/cases/figures-beyond-a-float).
 * The product of two step sizes must not underflow.
 */
void
p2pi_first_step_begin(p2pi_first_step *self, p2p_view g_0)
{
    const double size = fmax(1, 1e-10 * p2p_vec_norm2(g_0));

    *self = (p2pi_first_step){ .step = shortest / fmin(size * size, steepest) };
}

static bool
end_with(p2pi_first_step *self, double step)
{
    self->step = step;
    return false;
}

/* A gradient such as exp(x) overflows soon after its curvature begins to grow. With f32, rounding hides that for longer. */
static double
growth_of(const p2pi_first_step *self, p2p_dtype type, double changed, double before)
{
    if (changed <= 1e-12 * self->speed)
        return type == P2P_F32 ? 30 : 1000;
    return before > 0 && self->curvature > 1.5 * before ? 2 : 10;
}

/* A set can stop the point before the gradient has changed enough. A linear f then gets the step that crosses the set. */
static bool
lengthen(p2pi_first_step *self, double moved, double changed, double slope, double growth)
{
    if (moved > 0 && moved < 1.01 * self->moved)
        return end_with(self, changed > 0 ? 0.1 / self->curvature : moved / self->speed);
    self->low = self->step;
    self->moved = moved;
    self->step *= growth;
    return self->step * fmax(1, slope) < longest ? 1 : end_with(self, 0);
}

/* The trial has left the domain of f. */
static bool
shorten(p2pi_first_step *self)
{
    self->high = self->step;
    if (self->high < 1.05 * self->low || self->low == 0)
        return end_with(self, self->low / 2);
    self->step = sqrt(self->low * self->high);
    return true;
}

bool
p2pi_first_step_next(p2pi_first_step *self, p2p_view x_0, p2p_view g_0, p2p_view x, p2p_view g)
{
    const double moved = p2pi_resolved_distance(x_0, x, 256), slope = p2p_vec_norm2(g_0);
    const double changed = moved > 0 ? p2pi_resolved_distance(g_0, g, 4) : 0, before = self->curvature;

    if (p2p_vec_first_nonfinite(g) < g.dim)
        return shorten(self);
    if (self->trials++ == 0 && slope < steepest && (self->random = p2p_vec_distance(g_0, g) > 1e-3 * slope))
        return end_with(self, 0);
    self->speed = fmax(self->speed, moved / self->step);
    self->curvature = moved > 0 ? changed / moved : 0;
    if (changed > 0.1 * self->speed)
        self->high = self->step;
    else if (self->high == 0)
        return lengthen(self, moved, changed, slope, growth_of(self, x.type, changed, before));
    else
        self->low = self->step;
    /* If g_0 is a rounding error, the first move that x resolves is already too long. */
    if (self->high < 1.05 * self->low || self->low == 0 || (self->moved == 0 && self->curvature > 0))
        return end_with(self, fmin(self->step, 1 / self->curvature));
    self->step = sqrt(self->low * self->high);
    return true;
}
