/*
 * Estimates the error of the point at which a minimisation's Newton attempt (josephy_newton.h) has converged. A short
 * Newton step is not enough, because a Hessian from finite differences can overstate a flat direction by orders of
 * magnitude. The test therefore displaces the point, both at random and along the flattest directions, and requires
 * Newton steps to bring it back. If they do, and the Hessian is positive definite, the point is an isolated minimum:
 *
 *     error = max_k (|y_k - x_k| + b_k) / |x_k|      y: the point that came back; b: the effect of rounding errors
 *
 * As in precond_builder.h, an entry that cannot be told from 0 has no relative error.
 */
#ifndef P2PI_RETURN_TEST_H
#define P2PI_RETURN_TEST_H

#include "core/preconditioner/newton/josephy_newton.h"

typedef struct {
    p2pi_josephy_newton *attempt;
    double error;        /* the result; NaN if the test has not been passed */
    double size;         /* the largest entry of x / t that is not on a bound */
    double displacement; /* in the same norm */
    unsigned steps;
    double *blur;
    double *flat; /* the response to a random force, in which the flattest directions prevail; zeros: none */
    double x[];
} p2pi_return_test;

/**
 * Begin the test, which takes over a converged attempt and asks for points through its `state` and `y`. It ends by
 * restoring these two, whatever its result. Returns NULL if out of memory; otherwise the caller frees it.
 */
p2pi_return_test *p2pi_return_test_new(p2pi_josephy_newton *attempt);
/** Continue after p2pi_josephy_newton_take, instead of p2pi_josephy_newton_advance. */
void p2pi_return_test_advance(p2pi_return_test *self);

#endif
