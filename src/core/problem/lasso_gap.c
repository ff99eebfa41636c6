/*
 * The duality gap of f = loss + lambda |w|_1, where the squared loss has the gradient g (lasso_gap.h):
 *
 *     f - f* <= (1 - s)^2 loss + lambda |w|_1 + s g'w,   s = min(1, lambda / max |g_k|)
 *
 * An intercept with the gradient g_b and the curvature c adds g_b^2 / (2 c). Minimising over it changes each g_k by a
 * bounded amount, which counts as an error of g_k, like its rounding error.
 */
#include "core/problem/lasso_gap.h"

#include <math.h>

/* f* is not negative, so f is a bound too. */
double
p2pi_lasso_gap(const p2p_problem *problem, const p2pi_lasso_point *at)
{
    const size_t weights = problem->dim - problem->intercept.count;
    const double lambda = problem->lasso;
    const double slope = weights < problem->dim ? fabs(p2p_vec_get(at->g, weights)) + at->intercept_rounding : 0;
    const double of_intercept = slope > 0 ? slope * slope / (2 * at->intercept) : 0;
    const double change = sqrt(2 * of_intercept * at->smoothness) * p2pi_scales_min(at->scales, problem->dim);
    double largest = lambda, one_norm = 0, product = 0;

    for (size_t k = 0; k < weights; k++) {
        const double w_k = p2p_vec_get(at->x, k), g_k = p2p_vec_get(at->g, k);
        const double error = at->rounding + change / (at->scales != NULL ? at->scales->factors[k] : 1);

        largest = fmax(largest, fabs(g_k) + error);
        one_norm += fabs(w_k);
        product += g_k * w_k + error * fabs(w_k);
    }
    const double s = lambda / largest, loss = fmax(at->value - lambda * one_norm, 0);
    const double gap = of_intercept + (1 - s) * (1 - s) * loss + fabs(lambda * one_norm + s * product);

    return fmin(gap, at->value);
}
