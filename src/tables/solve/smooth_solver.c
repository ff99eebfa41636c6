/*
 * Newton's method with a line search. Near the minimum, rounding hides the decrease in the objective while the
 * gradient is still shrinking. There, a step is accepted if it reduces the gradient, and the solver stops when no
 * step does.
 *
 * Source: Nocedal, Wright, "Numerical optimization", 2006: algorithms 3.2, 3.3 (added multiples of the identity),
 * 7.1.
 */
#include "tables/solve/smooth_solver.h"

#include "core/base/dense/dense.h"
#include "core/base/numeric/double_vectors.h"

#include <float.h>
#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <stdlib.h>

/* Maximum number of Cholesky factorisations for one step. */
enum { SHIFTS_MAX = 40 };
/* The first non-zero shift, relative to the largest diagonal entry, and the ratio of consecutive shifts. */
static const double FIRST_SHIFT = 1e-12, SHIFT_GROWTH = 10;
/* The largest relative residual of an inexact Newton step, known as the forcing term. */
static const double FORCING_MAX = 0.1;
/* The largest gradient norm of a solution, relative to max(initial norm, 1). */
static const double ACCEPTED_GRADIENT = 1e-8;

enum { STEPS_MAX = 300, CHOLESKY_MAX = 4096 };

/* The sum being minimised, and the vectors a step needs, dim entries each. */
typedef struct {
    const p2pi_mean_problem *mean;
    size_t dim;
    p2pi_solver_progress *progress;
    double *x, *g, *step;  /* iterate, gradient there, Newton step */
    double *next, *next_g; /* a candidate and its gradient */
    double *work, *residual, *along, *product;
    double *hessian, *hessian_part; /* NULL: conjugate gradients */
    double value;
} smooth_search;

/* ---- the Newton step by Cholesky */

static p2p_status
mean_hessian(const smooth_search *s)
{
    const size_t all = s->dim * s->dim;

    P2P_TRY(p2p_problem_hessian(s->mean->parts[0], view(s->dim, s->x), s->hessian));
    for (size_t i = 1; i < s->mean->count; i++) {
        P2P_TRY(p2p_problem_hessian(s->mean->parts[i], view(s->dim, s->x), s->hessian_part));
        p2p_vec_axpy(vec(all, s->hessian), 1, view(all, s->hessian_part));
    }
    p2p_vec_scale(vec(all, s->hessian), 1 / s->mean->weight);
    return P2P_OK;
}

/* Solve (H + shift I) step = -g, with the least shift tried that makes the matrix positive definite. */
static p2p_status
cholesky_step(const smooth_search *s)
{
    double shift = 0, largest = 0;

    for (int tries = 0; tries < SHIFTS_MAX; tries++) {
        P2P_TRY(mean_hessian(s));
        for (size_t i = 0; i < s->dim; i++) {
            largest = fmax(largest, fabs(s->hessian[i * s->dim + i]));
            s->hessian[i * s->dim + i] += shift;
            s->step[i] = -s->g[i];
        }
        if (p2pi_dense_solve_positive(s->dim, s->hessian, s->step))
            return P2P_OK;
        if (shift > 0)
            shift *= SHIFT_GROWTH;
        else
            shift = largest > 0 ? FIRST_SHIFT * largest : p2p_vec_norm2(view(s->dim, s->g));
    }
    return p2p_fail(P2P_EDIVERGED, "no shift makes the Hessian positive definite: the problem has no minimum here");
}

/* ---- the Newton step by conjugate gradients */

static p2p_status
mean_product(const smooth_search *s, const double *v, double *h)
{
    p2p_vec_zero(vec(s->dim, h));
    for (size_t i = 0; i < s->mean->count; i++) {
        P2P_TRY(p2p_problem_hvp(s->mean->parts[i], view(s->dim, s->x), view(s->dim, v), vec(s->dim, s->work)));
        p2p_vec_axpy(vec(s->dim, h), 1 / s->mean->weight, view(s->dim, s->work));
    }
    return P2P_OK;
}

/*
 * Solve H step = -g to a residual that shrinks with the gradient, so that convergence is faster than linear. A
 * direction of no curvature ends the iteration; if it is the first, the step is steepest descent.
 */
static p2p_status
conjugate_step(const smooth_search *s)
{
    const size_t d = s->dim;
    const double norm = p2p_vec_norm2(view(d, s->g)), goal = norm * fmin(FORCING_MAX, sqrt(norm));
    double rr = norm * norm;

    p2p_vec_zero(vec(d, s->step));
    for (size_t i = 0; i < d; i++)
        s->residual[i] = s->along[i] = -s->g[i];
    for (size_t k = 0; k < 10 * d && sqrt(rr) > goal; k++) {
        double curvature, length, before = rr;

        P2P_TRY(mean_product(s, s->along, s->product));
        curvature = p2p_vec_dot(view(d, s->along), view(d, s->product));
        if (curvature <= 0) {
            if (k == 0)
                p2p_vec_copy(vec(d, s->step), view(d, s->along));
            return P2P_OK;
        }
        length = rr / curvature;
        p2p_vec_axpy(vec(d, s->step), length, view(d, s->along));
        p2p_vec_axpy(vec(d, s->residual), -length, view(d, s->product));
        rr = p2p_vec_dot(view(d, s->residual), view(d, s->residual));
        p2p_vec_axpby(vec(d, s->along), 1, view(d, s->residual), rr / before);
    }
    return P2P_OK;
}

/* ---- the search */

/* Move along the step; *moved = false when no length makes value or gradient smaller. */
static p2p_status
line_search(smooth_search *s, bool *moved)
{
    const size_t d = s->dim;
    const double slope = p2p_vec_dot(view(d, s->g), view(d, s->step));
    const double norm = p2p_vec_norm2(view(d, s->g)), rounding = 256 * DBL_EPSILON * fabs(s->value);
    const double shortest = 1e-40; /* a singular Hessian gives a very long step */
    double length, value = s->value;
    p2p_status st;

    *moved = false;
    for (length = 1; length > shortest; length /= 2) {
        p2p_vec_combine(vec(d, s->next), 1, view(d, s->x), length, view(d, s->step));
        st = p2pi_mean_evaluate(s->mean, s->next, &value, s->next_g, s->work);
        if (st == P2P_EDIVERGED) /* the step is so long that f overflows */
            continue;
        P2P_TRY(st);
        if (value <= s->value + 1e-4 * length * slope && -slope > rounding)
            break;
        if (value <= s->value + rounding && p2p_vec_norm2(view(d, s->next_g)) < norm)
            break;
        if (-slope * length <= rounding)
            return P2P_OK;
    }
    if (length <= shortest)
        return P2P_OK;
    p2p_vec_copy(vec(d, s->x), view(d, s->next));
    p2p_vec_copy(vec(d, s->g), view(d, s->next_g));
    s->value = value;
    *moved = true;
    return P2P_OK;
}

static p2p_status
run_newton(smooth_search *s)
{
    double start, norm;

    P2P_TRY(p2pi_mean_evaluate(s->mean, s->x, &s->value, s->g, s->work));
    start = norm = p2p_vec_norm2(view(s->dim, s->g));
    for (; p2pi_solver_continues(s->progress, norm, STEPS_MAX) && !isnan(norm); s->progress->done++) {
        bool moved;

        P2P_TRY(p2pi_solver_report(s->progress, norm));
        P2P_TRY(s->hessian ? cholesky_step(s) : conjugate_step(s));
        P2P_TRY(line_search(s, &moved));
        if (!moved)
            break;
        norm = p2p_vec_norm2(view(s->dim, s->g));
    }
    if (norm > ACCEPTED_GRADIENT * fmax(start, 1) && !p2pi_solver_at_limit(s->progress, norm))
        return p2p_fail(P2P_EDIVERGED, "problem \"%s\": no minimum found: the gradient's norm is still %.3g",
                        p2p_problem_spec(s->mean->parts[0]), norm);
    return P2P_OK;
}

p2p_status
p2pi_solve_smooth(const p2pi_mean_problem *f, p2pi_solver_progress *progress, double *x)
{
    const size_t dim = f->dim;
    smooth_search s = { .mean = f, .dim = dim, .progress = progress, .x = x };
    double *memory = calloc(8 * dim, sizeof *memory);
    p2p_status st = P2P_OK;

    if (memory == NULL)
        return p2p_fail(P2P_ENOMEM, "optimum: no memory for vectors of %zu entries", dim);
    s.g = memory;
    s.step = s.g + dim;
    s.next = s.step + dim;
    s.next_g = s.next + dim;
    s.work = s.next_g + dim;
    s.residual = s.work + dim;
    s.along = s.residual + dim;
    s.product = s.along + dim;
    if (dim <= CHOLESKY_MAX) {
        s.hessian = malloc(dim * dim * sizeof *s.hessian);
        s.hessian_part = f->count > 1 ? malloc(dim * dim * sizeof *s.hessian) : s.hessian;
        if (s.hessian == NULL || s.hessian_part == NULL)
            st = p2p_fail(P2P_ENOMEM, "optimum: no memory for a Hessian of %zu x %zu", dim, dim);
    }
    if (st == P2P_OK)
        st = run_newton(&s);
    if (s.hessian_part != s.hessian)
        free(s.hessian_part);
    free(s.hessian);
    free(memory);
    return st;
}
