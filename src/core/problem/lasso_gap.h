/*
 * A lasso with more columns than rows has no mu. Its residual is no substitute for a bound: with a weak penalty, it is
 * tiny at any exact fit, however many entries that has. The duality gap is a bound.
 *
 * Let f = loss + lambda |w|_1, with a loss of squares whose gradient is g. The errors of the rows times
 * s = min(1, lambda / max |g_k|) are a feasible dual point, so
 *
 *     f - f* <= (1 - s)^2 loss + lambda |w|_1 + s g'w
 *
 * With an intercept b, this holds at the best b. That b lowers f by g_b^2 / (2 c), and changes g_k by at most
 * sqrt(H_kk / c) |g_b|, where c is the curvature along b.
 *
 * Source: Kim, Koh, Lustig, Boyd, Gorinevsky, IEEE J. Sel. Top. Signal Process. 1(4), 2007, section III.
 */
#ifndef P2PI_LASSO_GAP_H
#define P2PI_LASSO_GAP_H

#include "core/problem/problems.h"

/** The means over the nodes at one point. */
typedef struct {
    p2p_view x, g;
    double value;              /* f */
    double rounding;           /* bound on the norm of the error of g */
    double intercept;          /* c */
    double smoothness;         /* L. With scales, H_kk is at most L (least factor / factor of k)^2 */
    const p2pi_scales *scales; /* may be NULL */
} p2pi_lasso_point;

/** Returns the bound. p2p_problem.lasso must be positive. */
double p2pi_lasso_gap(const p2p_problem *problem, const p2pi_lasso_point *at);

#endif
