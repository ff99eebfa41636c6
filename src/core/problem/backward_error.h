/*
 * A game has no value f whose error could be bounded, and a norm of F is dominated by the entries with the largest
 * units.
 *
 * The backward error of a point x of a game whose set has limits (limits.h). It depends on the unit of no entry.
 *
 *     r_k = min(1, |the part of F_k that no bound holds| / S_k)
 *
 * S_k is the change of F_k if each entry moves by its own size (core/preconditioner/game_probes.h), without an offset (spans.h).
 * On a simplex, F first loses its constant part. A large payoff can give an unused entry a large S_k,
 * so the best reply k has at least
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
