/*
 * The componentwise backward error of a point x, for a variational inequality whose feasible set has the form of
 * limits.h. Such a problem has no objective whose error could be bounded, and a norm of F would be dominated by the
 * entries with the largest units. The backward error is independent of the units of every entry:
 *
 *     r_k = min(1, |the part of F_k not balanced by an active bound| / S_k)
 *
 * S_k is the change in F_k when each entry moves by its own magnitude (core/preconditioner/vi/row_norm_probes.h),
 * excluding any offset (spans.h). On a simplex, the constant component of F is removed first. Because a large payoff
 * can give an unused entry a large S_k, the best response k is assigned at least
 *
 *     r_k = min(1, duality gap / sum_j x_j S_j)^2
 *
 * Source: Oettli, Prager, Numer. Math. 6, 1964.
 */
#ifndef P2PI_BACKWARD_ERROR_H
#define P2PI_BACKWARD_ERROR_H

#include "core/problem/limits.h"

typedef struct {
    double largest, mean; /* of the r_k */
    size_t entry;         /* with the largest one */
} p2pi_backward_error;

/** x is in the set, f is F(x), and sizes has the S_k. */
p2pi_backward_error p2pi_backward_error_at(const p2p_problem *problem, p2p_view x, p2p_view f, const double *sizes);

#endif
