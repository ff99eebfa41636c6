/*
 * Compares a problem's gradient g with central differences of its objective f. p2p_problem_check measures the error
 * of a smooth problem, whereas p2p_problem_gradient_warning must tell a wrong gradient from an imperfect one.
 */
#include "core/problem/call_checks.h"

#include "core/base/numeric/probe_direction.h"
#include "core/base/text.h"
#include "core/problem/limits.h"

#include <p2popt/internal/problem_details.h>
#include <p2popt/random.h>

#include <float.h>
#include <math.h>
#include <stdlib.h>

enum { COORDINATES = 20 }; /* random entries that p2p_problem_check compares */

/* ---- constants of the warning, chosen empirically */

/* The longest step, as a share of each entry's magnitude. There are STEPS steps, each GROWTH times the last. */
static const double LONGEST_SHARE = 0x1p-5;
enum { STEPS = 3, GROWTH = 8 };
/* An error below this share of the gradient's terms may come from an inexact inner solver. */
static const double CLEAR_SHARE = 0.05;
/* The error of a wrong gradient is proportional to the step, to within this share. */
static const double PROPORTIONAL_WITHIN = 0.25;
/* The callbacks may make this many rounding errors of single precision, whatever the type of x. */
enum { ROUNDINGS = 8 };

/* The three points origin + (0, 1, 2) t direction, and what a comparison along them has found. */
typedef struct {
    p2p_vec origin, direction, point, g; /* one allocation, which begins at `origin` */
    double f[3];
    double change, predicted; /* of f per step, from the central difference and from g at the middle point */
    double terms;             /* the 2-norm of the terms of `predicted` */
    double rounding;          /* the change of f that a relative change of 1 in f or x could cause */
    size_t moved;             /* number of entries */
} difference;

static p2p_status
allocate(p2p_problem *self, p2p_view x, difference *d)
{
    const size_t bytes = self->dim * p2p_dtype_size(self->type);
    p2p_vec *const vectors[] = { &d->origin, &d->direction, &d->point, &d->g };
    const size_t count = sizeof vectors / sizeof *vectors;
    char *memory;

    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    if ((memory = calloc(count, bytes)) == NULL)
        return p2pi_fail_memory("gradient check", count * bytes);
    for (size_t i = 0; i < count; i++)
        *vectors[i] = (p2p_vec){ memory + i * bytes, self->dim, self->type };
    p2p_vec_copy(d->origin, x);
    return P2P_OK;
}

/* The operator of a saddle-point problem is the negated derivative in the entries that it maximises over. */
static double
sign_of(const p2p_problem *self, size_t k)
{
    return self->layers[p2pi_layer_of_entry(self, k)].flags & P2P_LAYER_MAXIMISE ? -1 : 1;
}

/* The prediction uses the step between the rounded points, which may differ from t direction. */
static p2p_status
compare(p2p_problem *self, difference *d, double t)
{
    const p2p_view origin = p2p_view_of(d->origin), point = p2p_view_of(d->point);

    for (int i = 0; i < 3; i++) {
        p2p_vec_combine(d->point, 1, origin, i * t, p2p_view_of(d->direction));
        if (i == 1)
            P2P_TRY(p2p_problem_grad(self, point, NULL, 0, d->g));
        P2P_TRY(p2p_problem_value(self, point, NULL, 0, &d->f[i]));
    }
    d->change = (d->f[2] - d->f[0]) / 2;
    d->rounding = fabs(d->f[1]);
    d->predicted = d->terms = 0;
    d->moved = 0;
    for (size_t k = 0; k < point.dim; k++) {
        const double x_k = p2p_vec_get(point, k), step = (x_k - p2p_vec_get(origin, k)) / 2;

        if (step == 0)
            continue;
        const double g_k = sign_of(self, k) * p2p_vec_get(p2p_view_of(d->g), k);

        d->predicted += g_k * step;
        d->terms = hypot(d->terms, g_k * step);
        d->rounding += fabs(g_k * x_k);
        d->moved++;
    }
    return P2P_OK;
}

static p2p_status
find_worst_error(p2p_problem *self, p2p_view x, double h, difference *d, double *worst)
{
    p2p_random r = p2p_random_open(0, 0, 0, P2P_STREAM_INIT);

    *worst = 0;
    for (int i = 0; i < COORDINATES; i++) {
        double u;

        p2p_random_uniform(&r, 1, &u);
        const size_t k = (size_t)(u * (double)self->dim);

        p2p_vec_zero(d->direction);
        p2p_vec_set(d->direction, k, 1);
        p2p_vec_combine(d->origin, 1, x, -h, p2p_view_of(d->direction));
        P2P_TRY(compare(self, d, h));
        if (d->moved == 0)
            return p2p_fail(P2P_EINVAL, "step %g: does not change x[%zu] = %g", h, k, p2p_vec_get(x, k));
        *worst = fmax(*worst, fabs(d->change - d->predicted) / h / fmax(1, p2p_vec_norminf(p2p_view_of(d->g))));
    }
    return P2P_OK;
}

p2p_status
p2p_problem_check(p2p_problem *self, p2p_view x, double h, double *worst)
{
    difference d = { 0 };
    p2p_status st;

    if (!(h > 0) || !isfinite(h))
        return p2p_fail(P2P_EINVAL, "step %g: expected a positive number", h);
    P2P_TRY(allocate(self, x, &d));
    st = find_worst_error(self, x, h, &d, worst);
    free(d.origin.data);
    return st;
}

/* ---- the warning */

static double
magnitude(p2p_view start, p2p_view x, size_t k)
{
    return fmax(fabs(p2p_vec_get(x, k)), fabs(p2p_vec_get(start, k)));
}

/* Returns the smallest magnitude other than 0, or 1 if there is none. */
static double
least_magnitude(p2p_view start, p2p_view x)
{
    double least = INFINITY;

    for (size_t k = 0; k < x.dim; k++)
        if (magnitude(start, x, k) > 0)
            least = fmin(least, magnitude(start, x, k));
    return isinf(least) ? 1 : least;
}

/*
 * Choose a random direction in which each entry moves in its own units. An entry that has stayed at 0, perhaps because
 * the gradient omits it, borrows the smallest unit. The end of four steps is feasible, so the two that are taken stay
 * in the convex set, and away from any pole on its boundary.
 */
static p2p_status
choose_direction(p2p_problem *self, p2p_view start, difference *d)
{
    const p2p_view x = p2p_view_of(d->origin);

    P2P_TRY(p2p_problem_prox(self, 0, d->origin));
    const double least = least_magnitude(start, x);

    for (size_t k = 0; k < x.dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self, k);
        const double x_k = p2p_vec_get(x, k), size = fmax(magnitude(start, x, k), least);
        const double move = 4 * LONGEST_SHARE * size * p2pi_direction_entry(k, self->gradients);
        const bool is_blocked = move > 0 ? x_k >= limits.upper : x_k <= limits.lower;

        p2p_vec_set(d->point, k, is_blocked ? x_k - move : x_k + move);
    }
    P2P_TRY(p2p_problem_prox(self, 0, d->point));
    p2p_vec_combine(d->direction, 0.25, p2p_view_of(d->point), -0.25, x);
    return P2P_OK;
}

/*
 * Returns the largest error of a step of length t that a correct gradient can explain. If f is convex or concave
 * along the line, even with kinks, the prediction lies between the two one-sided differences. At a node's own
 * optimum, the gradient is no scale for an inner solver's error, so the curvature estimates its terms as well.
 */
static double
explained_error(const difference *d, double t)
{
    const double bend = fabs(d->f[2] - 2 * d->f[1] + d->f[0]);

    return bend + CLEAR_SHARE * (d->terms + bend / (t * LONGEST_SHARE * sqrt((double)d->moved)));
}

/*
 * A correct gradient usually passes at the shortest step. Otherwise longer ones follow, because the error that noise,
 * rounding, a jump or a third derivative causes is not proportional to the step. NaN fails each comparison.
 */
static bool
clearly_disagrees(p2p_problem *self, difference *d)
{
    double t = pow(GROWTH, 1 - STEPS);

    if (compare(self, d, t) != P2P_OK || !(fabs(d->change - d->predicted) > explained_error(d, t)))
        return false;
    for (int i = 1; i < STEPS; i++) {
        const double expected = GROWTH * (d->change - d->predicted);

        t *= GROWTH;
        if (compare(self, d, t) != P2P_OK ||
            !(fabs(d->change - d->predicted - expected) < PROPORTIONAL_WITHIN * fabs(expected)))
            return false;
    }
    return d->change != 0 && fabs(d->change - d->predicted) > ROUNDINGS * (double)FLT_EPSILON * d->rounding;
}

p2p_text
p2p_problem_gradient_warning(p2p_problem *self, p2p_view start, p2p_view x)
{
    p2p_text text = { "" };
    difference d = { 0 };

    if (p2p_vec_first_nonfinite(x) == x.dim && allocate(self, x, &d) == P2P_OK &&
        choose_direction(self, start, &d) == P2P_OK && clearly_disagrees(self, &d))
        p2pi_text_append(text.s, sizeof text.s,
                         "a short step changes the objective by %.3g, but the gradient predicts %.3g", d.change,
                         d.predicted);
    free(d.origin.data);
    return text;
}
