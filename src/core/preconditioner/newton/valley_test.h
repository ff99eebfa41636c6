/*
 * Looks for a hidden error at the point x where the Newton attempt (josephy_newton.h) of a variational inequality has
 * converged. Along a direction that is flatter than the errors of the Jacobian, Newton steps are short however far
 * away the solution is, and the force that points to it is lost in the norm of the residual. Unlike return_test.h, this
 * test must accept a solution that is not unique, so it measures that force with the operator itself:
 *
 * 1. Inverse iteration finds the flattest direction of the Jacobian.
 * 2. A long predictor step follows it, and corrector steps lead back to the floor of the valley, as in a continuation
 *    method. The secant u from x to that point no longer depends on the errors of the Jacobian.
 * 3. A straight line is fitted to samples of u'F(x + s u), whose scatter shows the noise.
 *
 * The attempt fails if the force at x is significant, and the root of the line is far from x.
 * Tests: seeds 600079, 612791 and 613659 of tests/campaigns/transformed_problems.py.
 *
 * Source: Allgower, Georg, "Introduction to Numerical Continuation Methods", 2003, chapter 2.
 */
#ifndef P2PI_VALLEY_TEST_H
#define P2PI_VALLEY_TEST_H

#include "core/preconditioner/newton/josephy_newton.h"

typedef struct p2pi_valley_test p2pi_valley_test;

/**
 * Begin the test, which takes over a converged attempt and asks for points through its `state` and `y`. It ends by
 * restoring `y`, and the state too unless it has found an error. `start` is the initial point, and may be empty.
 * A step that cannot be computed ends the test without a finding, so the caller must check account.lacks_memory.
 * Returns NULL if out of memory; otherwise the caller frees it.
 */
p2pi_valley_test *p2pi_valley_test_new(p2pi_josephy_newton *attempt, p2p_view start);
/** Continue after p2pi_josephy_newton_take, instead of p2pi_josephy_newton_advance. */
void p2pi_valley_test_advance(p2pi_valley_test *self);
/** Returns the point under test. */
const double *p2pi_valley_test_origin(const p2pi_valley_test *self);

#endif
