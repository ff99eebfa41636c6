/*
 * Computes one node's terms of a trip (trip_terms.h), one gradient at a time: the gradient at the trial point, the
 * probe of step_probe.h if it is due, the probes of the planned measurement, and the walks of the final test. Everything here is quantised before
 * any model sees it, so it may use any arithmetic.
 */
#ifndef P2PI_LOCAL_TERMS_H
#define P2PI_LOCAL_TERMS_H

#include "core/judge/numerics/walker.h"
#include "core/lbfgs/diagonal_sketch.h"
#include "core/lbfgs/final_test.h"
#include "core/lbfgs/step_probe.h"
#include "core/preconditioner/sketch/nystrom.h"

/** The gradient that is needed next. */
typedef enum {
    P2PI_NEEDS_NOTHING,
    P2PI_NEEDS_TRIAL,
    P2PI_NEEDS_STEP_PROBE,
    P2PI_NEEDS_MEASUREMENT,
    P2PI_NEEDS_WALK_POINT
} p2pi_local_need;

typedef struct {
    double at_x, at_b;
} p2pi_own_values;

typedef struct {
    p2p_problem *problem;
    const p2pi_shared_model *model;
    p2pi_final_test *test;
    p2pi_trip_terms *sums;
    p2pi_own_values *values; /* NaN: unknown */
    p2p_vec at_x, at_b;      /* the gradients of this node */
    p2pi_step_probe step_probe;

    /* The rest lasts only for one round. */
    p2pi_local_need need;
    p2pi_trip_plan plan;
    p2p_random random;
    size_t nodes;
    double rise, share;   /* of the step, and its share at which it is probed */
    p2p_vec point, other; /* in the type of the problem. `point` is where the gradient is needed */
    p2p_vec move, change;
    p2pi_hessian_sketch sketch;
    p2pi_nystrom nystrom;
    p2p_vec hessian; /* its first row; no data: sketches always need probes */
    p2pi_diagonal_sketch diagonal;
    p2pi_walker walker;
} p2pi_local_terms;

/** Returns the number of columns that measuring a sketch of this rank needs. */
size_t p2pi_local_sketch_columns(size_t rank, size_t dim);
void p2pi_local_terms_init(p2pi_local_terms *self, p2p_problem *problem, p2pi_final_test *test, p2pi_trip_terms *sums,
                           p2pi_lbfgs_memory *memory);
/** Begin a trip of so many nodes. With `reuses_gradient`, x is b and the gradient there is still valid. */
void p2pi_local_terms_begin(p2pi_local_terms *self, p2pi_trip_plan plan, size_t nodes, bool reuses_gradient,
                            p2p_random random);
/** Returns the point of the next gradient, or no vector once the terms have been added to the sums. */
p2p_view p2pi_local_terms_point(const p2pi_local_terms *self);
/** Take that gradient, which need not be finite. `value` is f_i there, or NaN if the problem must be asked. */
void p2pi_local_terms_take(p2pi_local_terms *self, p2p_view g, double value);
/** Call when x has become b. `step` is the difference of the two. */
void p2pi_local_terms_accept(p2pi_local_terms *self, p2p_vec step);

#endif
