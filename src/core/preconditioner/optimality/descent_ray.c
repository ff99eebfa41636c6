/*
 * Detects a function f that is unbounded below (descent_ray.h). With the displacement d = x - x_0 of the run, and the
 * preconditioner's scales t,
 *
 *     slope = -grad f(x)'d / |d / t|,   length = |d / t|,   reach = max |d_k|
 *
 * The slope vanishes on the way to a minimum, whereas on a ray it persists while the length grows.
 */
#include "core/preconditioner/optimality/descent_ray.h"

#include "core/base/numeric/double_vectors.h"
#include "core/preconditioner/vi/infeasibility_ray.h"

#include <math.h>

/* An entry this large leaves eight orders of magnitude before a float overflows. */
static const double REACH_MAX = 1e30;

/* ---- constants, chosen empirically */

/* The slope persists while it keeps this share of its largest value before the ray became possible. */
static const double SLOPE_SHARE = 0.5;
/* A ray is possible once |d / t| has grown by this factor, and likely once the largest entry has grown by the next. */
static const double POSSIBLE_GROWTH = 64, LIKELY_GROWTH = 1e6;
/* x also grows steadily while it recovers from tiny scales, so an entry must move this far. Small units only delay. */
static const double REACH_MIN = 1e3;
/* A slope below this multiple of the effect of rounding errors is unreliable. They too can make x drift. */
enum { ROUNDING_MARGIN = 16 };
/* With a Hessian, lines through Unix times are still solved this far beyond the length at which they hide the slope. */
enum { HESSIAN_REACH = 8 };

typedef struct {
    const p2p_problem *problem;
    p2p_view x, start;
} displacement;

/* Returns d_k, or 0 if the entry cannot be part of a ray. */
static double
outward_move(const displacement *d, size_t k)
{
    const p2pi_limits limits = p2pi_limits_of(d->problem, k);
    const double x_k = p2p_vec_get(d->x, k), d_k = x_k - p2p_vec_get(d->start, k);
    p2pi_simplex simplex;

    if ((x_k > 0) != (d_k > 0) || isfinite(d_k > 0 ? limits.upper : limits.lower))
        return 0;
    for (size_t part = 0; p2pi_next_simplex(d->problem, &part, &simplex);)
        if (k >= simplex.from && k < simplex.end)
            return 0;
    return d_k;
}

static p2pi_ray_point
measure_displacement(const p2pi_measurement *m, const p2pi_precond *next, p2p_view start)
{
    const displacement d = { m->problem, view(next->dim, m->x), start };
    double fall = 0, squares = 0, reach = 0;

    for (size_t k = 0; k < next->dim; k++) {
        const double d_k = outward_move(&d, k), scaled = d_k / p2pi_scale_value(next->scales[k]);

        fall -= m->g[k] * d_k + p2pi_limits_of(m->problem, k).l1 * fabs(d_k);
        squares += scaled * scaled;
        reach = fmax(reach, fabs(d_k));
    }
    return (p2pi_ray_point){ squares > 0 ? fall / sqrt(squares) : 0, sqrt(squares), reach };
}

/*
 * The scaled curvatures are about 1, so the rounding errors of x change the slope by about precision |d / t|. Nearly
 * collinear variables can have a minimum close to that limit, so the run continues until it is reached.
 * Tests: test_a_flat_direction_is_followed, test_a_fit_with_a_large_offset_does_not_appear_unbounded.
 */
void
p2pi_descent_ray_follow(p2pi_descent_ray *self, const p2pi_measurement *m, const p2pi_precond *next, p2p_view start)
{
    const p2pi_ray_point now = measure_displacement(m, next, start);
    const double rounding = m->sums->head.precision * now.length;
    /*
     * A step can overshoot the limit. The slope there is noise, which refutes nothing (seed 570981). A Hessian may
     * however hit a minimum, where the gradient has too few digits to show its precision.
     */
    const double limit =
        next->head->has_matrix ? p2p_dtype_epsilon(m->problem->type) * now.length / HESSIAN_REACH : rounding;
    const bool has_overshot = self->evidence == P2PI_RAY_IS_LIKELY && self->first.slope <= limit;

    self->evidence = P2PI_NO_RAY;
    if (!has_overshot && !(self->first.slope > 0 && now.slope >= SLOPE_SHARE * self->first.slope)) {
        self->first = now.slope > ROUNDING_MARGIN * rounding ? now : (p2pi_ray_point){ 0 };
        return;
    }
    const double growth = now.length / self->first.length;

    if (growth < POSSIBLE_GROWTH) /* entries that have converged dominate d at first, and dilute the slope */
        self->first.slope = fmax(self->first.slope, now.slope);
    if (growth < POSSIBLE_GROWTH || now.reach < REACH_MIN)
        return;
    const bool is_far = now.reach >= LIKELY_GROWTH * self->first.reach;
    const bool nears_rounding = self->first.slope <= ROUNDING_MARGIN * rounding;
    const bool is_hidden = self->first.slope <= rounding;

    if (is_hidden || (is_far && now.reach >= REACH_MAX))
        self->evidence = P2PI_RAY_IS_SHOWN;
    else
        self->evidence = is_far || nears_rounding ? P2PI_RAY_IS_LIKELY : P2PI_RAY_IS_POSSIBLE;
}

static double
growth_of(const void *d, size_t k)
{
    return fabs(outward_move(d, k));
}

uint32_t
p2pi_descent_ray_entries(const p2p_problem *problem, p2p_view x, p2p_view start, uint32_t *out, uint32_t most)
{
    return p2pi_fastest_entries(growth_of, &(displacement){ problem, x, start }, x.dim, out, most);
}
