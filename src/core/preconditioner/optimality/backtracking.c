/*
 * The descent test (backtracking.h): f(x) - f(c) is the integral of the slope of f along the line from c to x.
 *
 * c is the origin of the restart cycle and x the checked point, so the slope at s in [0, 1] is
 * grad f(c + s (x - c))'(x - c).
 */
#include "core/preconditioner/optimality/backtracking.h"

#include "core/base/numeric/vector_entry.h"

#include <math.h>

/* Error margin, as a multiple of the difference between the two Simpson estimates. Chosen empirically. */
enum { ERROR_MARGIN = 2 };

/*
 * Returns a pessimistic estimate of f(x) - f(c), from the slopes at 0, 1/4, 1/2 and 3/4 of the way and at the end.
 * The weights are those of Simpson's rule, with one panel and with two.
 */
static double
simpson_upper_estimate(const double slopes[P2PI_LINE_PROBES], double at_end)
{
    const double coarse = (slopes[0] + 4 * slopes[2] + at_end) / 6;
    const double fine = (slopes[0] + 4 * slopes[1] + 2 * slopes[2] + 4 * slopes[3] + at_end) / 12;

    return fine + ERROR_MARGIN * fabs(fine - coarse);
}

/*
 * An increase within the rounding error of f is accepted. That error is the relative precision times the magnitude of
 * the terms of f, which is taken at the origin because huge values at a bad point would excuse any increase.
 *
 * Cycles that overshoot shorten the scales, which inflates that magnitude, and the origins could then drift far uphill.
 * No increase may therefore exceed half of the digits of *range. Test: test_no_cycle_drifts_uphill_from_a_minimum.
 */
bool
p2pi_descends(const p2p_problem *problem, const p2pi_precond *precond, const p2pi_curvature_head *measured,
              p2p_view x, p2p_view sum, double weight, double *range)
{
    /* size = |c / t| + |t g| for the scales t, and its square has the units of f. */
    double terms = precond->head->size * precond->head->size;
    double slope = 0;
    double penalty = 0;

    for (size_t k = 0; k < x.dim; k++) {
        const double x_k = p2pi_vector_entry(x, k);
        const double c_k = precond->origin[k];

        slope += p2pi_vector_entry(sum, k) * (x_k - c_k);
        /* The gradients cover only the smooth part, so the change of the 1-norm is added separately. */
        penalty += p2pi_limits_of(problem, k).l1 * (fabs(x_k) - fabs(c_k));
        terms += fabs(precond->gradient[k] * c_k);
    }
    const double rise = simpson_upper_estimate(measured->slopes, slope) / weight + penalty;

    *range = (*range > 0 ? *range : terms) + fmax(-rise, 0);
    return rise <= fmin(measured->precision * terms, sqrt(measured->precision) * *range);
}

/* Returns g'(x - c), with the mean gradient g at c. */
static double
slope_at_origin(const p2pi_precond *precond, p2p_view x)
{
    double slope = 0;

    for (size_t k = 0; k < x.dim; k++)
        slope += precond->gradient[k] * (p2pi_vector_entry(x, k) - precond->origin[k]);
    return slope;
}

double
p2pi_linear_gain(const p2p_problem *problem, const p2pi_precond *precond, p2p_view x)
{
    double penalty = 0;

    for (size_t k = 0; k < x.dim; k++)
        penalty += p2pi_limits_of(problem, k).l1 * (fabs(p2pi_vector_entry(x, k)) - fabs(precond->origin[k]));
    return -slope_at_origin(precond, x) - penalty;
}

/*
 * By the trapezoidal rule, f falls if its slope rises along the line by less than twice the linear gain. Convex terms
 * can only add to that rise, so no single one may exceed the allowance of all.
 */
bool
p2pi_may_descend(const p2p_problem *problem, const p2pi_precond *precond, p2p_view x, double slope, double weight)
{
    const double rise = slope - problem->weight * slope_at_origin(precond, x);

    return rise <= 2 * weight * p2pi_linear_gain(problem, precond, x);
}
