/*
 * Shows that a large problem has no flat direction, which a small residual cannot, and for which the final test
 * (final_test.h) would need a Hessian. Once the model has settled at the *anchor*, it is displaced at random, and
 * the ordinary trips continue. They bring it back, except along a direction without curvature. If anything remains of
 * the displacement, only the checks can follow the slope along it (valley_search.h).
 *
 * The way back has three or four digits, and so adds a quarter to a half to the trips.
 * The rules of arithmetic in shared_model.h apply. Test: test_a_large_problem_hides_no_faint_slope.
 */
#ifndef P2PI_DISPLACEMENT_TEST_H
#define P2PI_DISPLACEMENT_TEST_H

#include "core/lbfgs/shared_model.h"

typedef struct {
    double farthest; /* the greatest distance of b from the anchor */
    double spacing;  /* of the grid at the anchor */
    bool is_away;
} p2pi_displacement_state;

typedef struct {
    p2pi_shared_model *model;
    p2pi_displacement_state *s; /* NULL: the problem needs no such test */
    p2p_vec anchor;
} p2pi_displacement_test;

void p2pi_displacement_test_init(p2pi_displacement_test *self, p2pi_shared_model *model, p2pi_lbfgs_memory *memory);
void p2pi_displacement_test_abandon(p2pi_displacement_test *self);
/** Returns true if the test has begun, and b has not come back. */
bool p2pi_displacement_test_is_away(const p2pi_displacement_test *self);
/** Returns the largest error with which the test can begin at a point of this size, or 0 if the problem needs none. */
double p2pi_displacement_test_error_max(const p2pi_displacement_test *self, double size);
/**
 * Make the model's x the anchor, and replace it by a displaced point. `error` estimates the distance of the anchor from
 * the minimum. Returns false if nothing can move, or if that error is too large.
 */
bool p2pi_displacement_test_begin(p2pi_displacement_test *self, double error, double size, size_t nodes);
/** Take a new b. Returns true if it has come back, and then makes the anchor the model's x again. */
bool p2pi_displacement_test_take(p2pi_displacement_test *self);

#endif
