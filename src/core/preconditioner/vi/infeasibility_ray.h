/*
 * Infeasibility detection. A variational inequality without a solution, such as an infeasible or unbounded linear
 * program, would run to its round limit, but its iterates diverge along a ray that serves as a certificate. Let
 * d = x - c be the displacement between the origins of two successive restart cycles (vi_restarts.h), and
 * D = F(x) - F(c). If the feasible set contains the ray, F is affine and d'D = 0, then every solution z satisfies
 *
 *     (x - z)'D >= -F(x)'d                    (Farkas' lemma, for a linear program)
 *
 * A cycle passes the test if no feasible z within one displacement of x satisfies this, with lengths measured in the
 * variables x / t. Compression noise prevents a single cycle from showing much more. On a ray, however, the scales
 * grow and the displacement roughly doubles in each cycle. A ray is reported once consecutive cycles have passed
 * while the gain -F(x)'d grew by the reciprocal of the automatic tolerance. Meanwhile the growing scales amplify any
 * weak coupling to a distant constraint until it fails the test. The result is strong evidence, but not rigorous.
 *
 * Source: Applegate, Diaz, Lu, Lubin, "Infeasibility detection with primal-dual hybrid gradient for large-scale
 * linear programming", arXiv:2102.04592.
 */
#ifndef P2PI_INFEASIBILITY_RAY_H
#define P2PI_INFEASIBILITY_RAY_H

#include "core/preconditioner/precond.h"
#include "core/problem/limits.h"

/** State at the root, zero-initialised and free of pointers. Only p2pi_infeasibility_ray_follow updates it. */
typedef struct {
    double first_gain; /* gain of the first of the consecutive passing cycles; 0: the last cycle failed */
    uint64_t is_shown; /* 1: the problem appears to have no solution */
} p2pi_infeasibility_ray;

/** Test the move to the next origin x, with f = F(x). Call this before renewing the preconditioner. */
void p2pi_infeasibility_ray_follow(p2pi_infeasibility_ray *self, const p2p_problem *problem,
                                   const p2pi_precond *precond, p2p_view x, p2p_view f);
/** List up to `most` entries that diverge along the ray, fastest first. Returns their number. */
uint32_t p2pi_infeasibility_ray_entries(const p2p_problem *problem, const p2pi_precond *precond, uint32_t *out,
                                        uint32_t most);

typedef double p2pi_speed_fn(const void *context, size_t k);

/** The same for any ray, given the speed at which each entry grows. Slow entries are left out. */
uint32_t p2pi_fastest_entries(p2pi_speed_fn *speed_of, const void *context, size_t dim, uint32_t *out, uint32_t most);

#endif
