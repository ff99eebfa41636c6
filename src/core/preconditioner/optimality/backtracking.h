/*
 * The descent test that triggers backtracking. A restart cycle can overshoot onto a distant plateau of f, where the
 * gradient vanishes and the point would be mistaken for a solution. Test:
 * test_the_check_shortens_a_move_that_overshoots.
 *
 * A user-defined problem supplies no function values, so the root estimates the change in f by integrating the
 * directional derivative from the origin of the cycle to the checked point. It applies Simpson's rule with one panel
 * and with two, and adds twice their difference as an error margin, which is what rejects a leap onto a plateau. The
 * result is an estimate rather than a bound.
 */
#ifndef P2PI_BACKTRACKING_H
#define P2PI_BACKTRACKING_H

#include "core/preconditioner/curvature/curvature_sums.h"
#include "core/problem/limits.h"

/**
 * Returns true if f(x) does not exceed f at the preconditioner's origin by more than its rounding error.
 *
 * @param measured holds the slopes along the line, summed over the nodes.
 * @param sum the sum of the gradients at x, over nodes whose total weight is `weight`.
 * @param range 0 at first. The calls keep in it the first magnitude of f, plus all decreases since.
 */
bool p2pi_descends(const p2p_problem *problem, const p2pi_precond *precond, const p2pi_curvature_head *measured,
                   p2p_view x, p2p_view sum, double weight, double *range);
/** Returns f(c) - f(x) for the origin c, as predicted by the gradient there. */
double p2pi_linear_gain(const p2p_problem *problem, const p2pi_precond *precond, p2p_view x);
/**
 * The part of this test that one node can do alone. Returns false if its own term shows that f(x) exceeds f(c).
 *
 * @param slope that of the node's corrected function (coordinates.h) at x, along x - c.
 * @param weight the total weight of the nodes.
 */
bool p2pi_may_descend(const p2p_problem *problem, const p2pi_precond *precond, p2p_view x, double slope,
                      double weight);

#endif
