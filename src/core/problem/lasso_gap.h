/*
 * Bounds the suboptimality of a lasso by its duality gap. With more columns than rows, a lasso is not strongly
 * convex. Nor can the residual replace a bound, because with a weak penalty it is tiny at any exact fit, however
 * dense.
 *
 * Let f = loss + lambda |w|_1, where the squared loss has the gradient g. Scaling the rows' prediction errors by
 * s = min(1, lambda / max |g_k|) gives a dual feasible point, so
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
    double intercept_rounding; /* bound on the error of g_b */
    double intercept;          /* c */
    double smoothness;         /* L. With scales, H_kk is at most L (least factor / factor of k)^2 */
    const p2pi_scales *scales; /* may be NULL */
} p2pi_lasso_point;

/** Returns the bound. p2p_problem.lasso must be positive. */
double p2pi_lasso_gap(const p2p_problem *problem, const p2pi_lasso_point *at);

#endif
