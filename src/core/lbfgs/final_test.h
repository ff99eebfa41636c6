/*
 * The test with which gossip-lbfgs may end a user-defined run. A quasi-Newton model knows only the directions that
 * the run has moved in, so its error estimate proves nothing. One trip therefore measures the curvature afresh. The
 * test accepts only clear cases, by rules at least as strict as those of the convergence checks, and everything else
 * goes to these checks by a hand-over. It never reports a failure itself.
 *
 * A problem of up to P2PI_SMALL_DIM_MAX entries measures A = L' Hessian L, where L L' is the model's inverse Hessian,
 * with one probe per free entry and one more to confirm them. e bounds the error of A. If A - MARGIN e I is positive
 * definite, M = L (A - MARGIN e I)^-1 L' exceeds the inverse Hessian, and
 *
 *     |x_k - x*_k| <= sqrt(M_kk g'M g)
 *
 * A larger problem measures its diagonal (diagonal_sketch.h), and needs a small residual in these scales. It has
 * passed displacement_test.h before.
 *
 * The verdict must be the same at all nodes, so the rules of shared_model.h apply to everything but the probes.
 */
#ifndef P2PI_FINAL_TEST_H
#define P2PI_FINAL_TEST_H

#include "core/lbfgs/shared_model.h"
#include "core/lbfgs/trip_terms.h"

typedef struct {
    const p2pi_shared_model *model;
    size_t dim;         /* of the matrices; 0: the problem is too large for them */
    double *factor;     /* L, and later a factor of M, by columns. Those of held entries are 0 */
    double *is_free;    /* as it was for L */
    double *own, *seen; /* scratch: this node's A, and its product with the confirming probe */
    double h;           /* the multiple of a column that is probed */
    size_t next;        /* the column that is probed; dim: the confirming probe */
    p2p_vec curvatures; /* of a large problem */
} p2pi_final_test;

void p2pi_final_test_init(p2pi_final_test *self, const p2pi_shared_model *model, p2pi_lbfgs_memory *memory);
/** Returns the number of entries in the lower triangle of A. */
size_t p2pi_final_test_triangle(const p2pi_final_test *self);
/** Call before the trip of the test. Returns false if the model has no L. */
bool p2pi_final_test_prepare(p2pi_final_test *self);

/**
 * Measure this node's A. Take the change of the gradient at the last probe, unless it has no data, and get the next
 * probe near the model's x. Returns false after the last one, which adds A and its error to the sums.
 */
bool p2pi_final_test_probe(p2pi_final_test *self, p2p_vec change, p2p_vec point, p2pi_trip_terms *sums);

/** Take the sums of all nodes, before the model does. Returns false unless a matrix is clearly positive definite. */
bool p2pi_final_test_conclude(p2pi_final_test *self, const p2pi_trip_terms *sums, size_t nodes);

/** Both are relative to b. */
typedef struct {
    double optimality; /* the measure of the verdict */
    double distance;   /* the Euclidean distance to the minimum, in the user's units */
} p2pi_test_measures;

/** With matrices, the measure is the largest relative error of a free entry of b. `error` bounds that of t g. */
p2pi_test_measures p2pi_final_test_error(const p2pi_final_test *self, double error);
/**
 * Without them, it is the residual in the scales of the curvatures, and the distance is the diagonal Newton step.
 * `noise` is the mean square of the error of an entry of t g.
 */
p2pi_test_measures p2pi_final_test_residual(const p2pi_final_test *self, double noise);

#endif
