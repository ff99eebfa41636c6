/*
 * An epoch can leap to a distant plateau of f. The gradient vanishes there, so the point would pass as a solution.
 * Test: test_the_check_shortens_a_move_that_overshoots.
 *
 * The test of descent. A program gives no values, so the root integrates the slopes of f along the line from the origin
 * of the metric to the point. It applies Simpson's rule with one panel and with two. Twice their difference counts against
 * the move, so a leap to a plateau fails. The result is an estimate.
 */
#ifndef P2PI_BACKTRACKING_H
#define P2PI_BACKTRACKING_H

#include "core/preconditioner/curvature_sums.h"
#include "core/problem/limits.h"

/**
 * Returns true if f has not risen beyond its rounding error.
 *
 * @param sum of the gradients at x, from nodes with this weight.
 */
bool p2pi_descends(const p2p_problem *problem, const p2pi_precond *precond, const p2pi_curvature_head *measured,
                   p2p_view x, p2p_view sum, double weight);

#endif
