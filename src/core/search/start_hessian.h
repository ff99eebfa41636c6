/*
 * A node measures the curvature of f_i before the rounds, in any units and without messages. The caller computes the
 * gradients, about 6 dim + 180.
 *
 * The curvature at x_0 may be far below that on the way, as for x^4 at 0. So the result is the sum of two Hessians: at the
 * end of the descent of estimator.h, and at x_0. Each takes three passes of probes (core/preconditioner/probes.h). A pass works in
 * the variables of the previous result, so it sees flatter directions.
 */
#ifndef P2PI_START_HESSIAN_H
#define P2PI_START_HESSIAN_H

#include "core/problem/problems.h"

typedef struct p2pi_start_hessian p2pi_start_hessian;

/**
 * The problem has limits (limits.h). It is borrowed, and so is x_0, which lies in its set. P2P_ENOMEM.
 *
 * @param hessian zeros, which become the lower triangle, row by row. Negative eigenvalues change their sign. The zeros
 *                stay if the gradients are random or not finite, or if the last two passes disagree.
 */
p2p_status p2pi_start_hessian_new(p2pi_start_hessian **out, p2p_problem *problem, p2p_view x_0, double *hessian,
                                  p2pi_arena *arena);
/** self may be NULL. */
void p2pi_start_hessian_free(p2pi_start_hessian *self);

/** As p2pi_estimator_point. */
p2p_view p2pi_start_hessian_point(const p2pi_start_hessian *self, uint32_t *draw);
/** Use the gradient at that point, which need not be finite. */
void p2pi_start_hessian_use(p2pi_start_hessian *self, p2p_view g);

#endif
