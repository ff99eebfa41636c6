/*
 * Estimates L and mu for methods that need them when the problem does not provide them. This takes about 160 local
 * gradient evaluations and no messages. The caller evaluates the gradients (reverse communication), so they may come
 * from the application.
 *
 * L is 1.5 times the largest |g - g'| / |x - x'| seen in three phases: power iteration at x_0, gradient descent on
 * f_i, and power iteration at the point reached. The descent detects curvature that grows along the way, as in
 * Poisson regression, and is skipped for variational inequalities. mu is the smallest curvature along the descent,
 * but at least L / 10000. Neither estimate is a guaranteed bound.
 */
#ifndef P2PI_ESTIMATOR_H
#define P2PI_ESTIMATOR_H

#include <p2popt/problem.h>

typedef struct p2pi_estimator p2pi_estimator;

/** The problem is borrowed, and only its set and its flags are used. x_0 is copied. P2P_ENOMEM. */
p2p_status p2pi_estimator_new(p2pi_estimator **out, p2p_problem *problem, p2p_view x_0);
void p2pi_estimator_destroy(p2pi_estimator **self);

/**
 * Returns the point of the next gradient, and sets its minibatch. The last point is x_0. No data: the search has
 * ended.
 */
p2p_view p2pi_estimator_point(const p2pi_estimator *self, uint32_t *draw);
/** Use the gradient at that point. Errors of the prox. */
p2p_status p2pi_estimator_use(p2pi_estimator *self, p2p_view g);
/** Compute all gradients by the problem, and use them. Errors of the problem. */
p2p_status p2pi_estimator_run(p2pi_estimator *self);

/** Returns the point that the descent has reached, or x_0. */
p2p_view p2pi_estimator_descended(const p2pi_estimator *self);
/** Get the estimates. They are 0 if the gradient is 0 everywhere. Returns false if the gradients are random. */
bool p2pi_estimator_result(const p2pi_estimator *self, double *smoothness, double *convexity);

#endif
