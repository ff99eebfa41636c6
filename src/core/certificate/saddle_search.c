/* Minimises the Rayleigh quotient v'H v on the idle entries, with the directions of Fletcher and Reeves (saddle_search.h). */
#include "core/certificate/saddle_search.h"

#include "core/base/numeric/double_vectors.h"

#include <math.h>
#include <p2popt/random.h>

/* Chosen empirically. The direction need not be accurate, but a barely concave one would gain too little loss. */
enum { STEPS_MAX = 64 };
/* The descent multiplies its distance by sqrt(2) at most this often. */
enum { DESCENT_PROBES_MAX = 128 };
/* The share of the steepest curvature that forward differences resolve. */
static const double RESOLUTION = 1e-4;

bool
p2pi_saddle_search_begin(p2pi_saddle_search *self, p2p_view x, p2p_view g, double probe_length, double *memory)
{
    const p2p_vec first = vec(x.dim, memory);
    p2p_random random = p2p_random_open(0, 0, 0, P2P_STREAM_BATCH);

    *self = (p2pi_saddle_search){ .x = x,
                                  .probe_length = probe_length,
                                  .g = first,
                                  .v = p2pi_nth(first, 1),
                                  .hv = p2pi_nth(first, 2),
                                  .p = p2pi_nth(first, 3),
                                  .work = p2pi_nth(first, 4) };
    double *p = self->p.data;

    p2p_vec_convert(self->g, g);
    p2p_vec_zero(self->v);
    p2p_vec_zero(self->hv);
    p2p_random_uniform(&random, x.dim, p);
    for (size_t k = 0; k < x.dim; k++)
        p[k] = p2p_vec_get(g, k) == 0 ? p[k] - 0.5 : 0;
    return p2pi_length(self->p) > 0;
}

void
p2pi_saddle_search_point(const p2pi_saddle_search *self, p2p_vec point)
{
    p2p_vec_convert(self->work, self->x);
    if (self->distance > 0)
        p2pi_add(self->work, self->distance, self->v);
    else
        p2pi_add(self->work, self->probe_length / p2pi_length(self->p), self->p);
    p2pi_assign(point, self->work);
}

/* Turn v towards p, to the least curvature in their plane. Returns false, without turning, if g is not finite. */
static bool
rotate(p2pi_saddle_search *self, p2p_view g)
{
    const double *at_x = self->g.data, length = p2pi_length(self->p);
    const p2p_vec hp = self->work; /* for the unit vector along p */

    for (size_t k = 0; k < g.dim; k++)
        p2p_vec_set(hp, k, at_x[k] == 0 ? p2p_vec_get(g, k) / self->probe_length : 0);
    const double along_v = p2pi_inner(self->v, self->hv), along_p = p2pi_inner(self->p, hp) / length;
    const double mixed = p2pi_inner(self->p, self->hv) / length;
    const double angle = atan2(-2 * mixed, along_p - along_v) / 2;
    const double of_v = self->steps > 0 ? cos(angle) : 0, of_p = self->steps > 0 ? sin(angle) : 1;

    if (!isfinite(along_p))
        return false;
    self->steepest = fmax(self->steepest, p2pi_length(hp));
    p2p_vec_axpby(self->v, of_p / length, p2p_view_of(self->p), of_v);
    p2p_vec_axpby(self->hv, of_p, p2p_view_of(hp), of_v);
    return true;
}

/* Returns false once v is good enough. */
static bool
lower_curvature(p2pi_saddle_search *self, p2p_view g)
{
    const p2p_vec residual = self->work;

    if (!rotate(self, g))
        return false;
    p2p_vec_combine(residual, 1, p2p_view_of(self->hv), -p2pi_inner(self->v, self->hv), p2p_view_of(self->v));
    const double squares = p2pi_inner(residual, residual);

    p2p_vec_axpby(self->p, -1, p2p_view_of(residual), self->steps > 0 ? squares / self->squares : 0);
    p2pi_add(self->p, -p2pi_inner(self->p, self->v), self->v);
    self->squares = squares;
    return ++self->steps < STEPS_MAX && sqrt(squares) > RESOLUTION * self->steepest && p2pi_length(self->p) > 0;
}

/* The trapezoidal rule. */
static bool
descend(p2pi_saddle_search *self, p2p_view g)
{
    p2p_vec_convert(self->work, g);
    const double slope = p2pi_inner(self->work, self->v);

    if (!(slope < 0 && isfinite(slope)))
        return false;
    self->gain -= (slope + self->slope) / 2 * (self->distance - self->from);
    self->from = self->distance;
    self->slope = slope;
    self->distance *= sqrt(2);
    return ++self->steps < DESCENT_PROBES_MAX;
}

bool
p2pi_saddle_search_step(p2pi_saddle_search *self, p2p_view g)
{
    if (self->distance > 0)
        return descend(self, g);
    if (lower_curvature(self, g))
        return true;
    self->steps = 0;
    self->distance = self->probe_length;
    return p2pi_inner(self->v, self->hv) < -RESOLUTION * self->steepest;
}
