/*
 * Measures the optimality of gossip-lbfgs for the rules of core/judge/numerics/stopping_rules.h. A built-in problem ends with the certificate of the convergence checks
 * (core/problem/bound.h), and a user's problem with the final test (final_test.h). If the method can make no further
 * progress and has neither, it is *exhausted*, and leaves the decision to the checks.
 *
 * Whatever plans a trip follows from the shared model. The last digits of a verdict may depend on the maths library,
 * so the nodes acknowledge it in one more trip.
 */
#ifndef P2PI_LBFGS_VERDICT_H
#define P2PI_LBFGS_VERDICT_H

#include "core/lbfgs/displacement_test.h"
#include "core/lbfgs/final_test.h"

#include <p2popt/verdict.h>

/** All zeros at a restart of the model. */
typedef struct {
    uint64_t settled;                  /* trips in a row in which the error estimate has met its goal */
    uint64_t failures;                 /* rejected steps since the gain last fell */
    uint64_t tested;                   /* the trip in which the final test has measured the curvature; 0: none */
    double least_gain;                 /* at the last fall; 0: none */
    double first_slope, largest_slope; /* without and with the scales */
    double convexity;                  /* the mean of those that the nodes have declared */
    double anchor_slope, anchor_size;  /* |slope| and |b - x_0| at the *anchor*: where the slope has last halved */
    double growth;                     /* of |b - x_0| since then. It rises on a ray */
    union {
        double moved;       /* a user's problem: the length of all steps since the final test */
        double usual_least; /* a built-in one: a lower bound on f*, unless some direction is very flat */
    };
    bool wants_test;
    bool has_fallen;      /* the slope is small, compared with the first or with the gradients of the nodes */
    bool seems_zero;      /* the solution may be 0, which the checks recognise only if they begin there */
    bool has_missed_axis; /* the final test has found an entry that is too flat for the model */
    bool may_hide_valley; /* it has found no error, but cannot exclude one */
    bool is_lopsided;     /* a few entries of a large user-defined problem dwarf the others */
    bool lacks_bound;     /* the evidence shows no curvature */
    bool is_exhausted;
} p2pi_verdict_progress;

/** A result at b. */
typedef struct {
    p2p_measure measure; /* P2P_MEASURE_NONE: there is none */
    double optimality, goal, value;
    bool passes;
} p2pi_lbfgs_result;

typedef struct {
    p2p_problem *problem;
    const p2pi_shared_model *model;
    p2pi_final_test *test;
    p2pi_displacement_test displacement;
    double tolerance; /* NaN: auto; 0: the run never ends with a verdict */
    p2pi_verdict_progress *progress;
    p2pi_lbfgs_result result; /* not in checkpoints, because the data may change before they are loaded */
    p2p_vec work, typed[3];   /* scratch, the latter in the type of the problem */
} p2pi_lbfgs_verdict;

void p2pi_lbfgs_verdict_init(p2pi_lbfgs_verdict *self, p2p_problem *problem, p2pi_shared_model *model,
                             p2pi_final_test *test, double tolerance, p2pi_lbfgs_memory *memory);
void p2pi_lbfgs_verdict_restart(p2pi_lbfgs_verdict *self);
/** Look at the sums of all nodes before the model takes them. */
void p2pi_lbfgs_verdict_before(p2pi_lbfgs_verdict *self, p2pi_trip_plan plan, const p2pi_trip_terms *sums,
                               size_t nodes);
/** Judge the model after it has taken them. `accepts`: x has become b. */
void p2pi_lbfgs_verdict_after(p2pi_lbfgs_verdict *self, p2pi_trip_plan plan, const p2pi_trip_numbers *sums,
                              size_t nodes, bool accepts);
/** Returns true, and sets *out, if the stopping rules need the next trip. */
bool p2pi_lbfgs_verdict_plans(const p2pi_lbfgs_verdict *self, p2pi_trip_plan *out);
/** Returns the estimated error of the model at which a run with the automatic tolerance should end. */
double p2pi_lbfgs_verdict_aim(const p2pi_lbfgs_verdict *self);
/** Returns true if further trips are useless, and the checks should decide. The nodes may disagree. */
bool p2pi_lbfgs_verdict_needs_checks(const p2pi_lbfgs_verdict *self);
/** Returns the point at which the checks should begin. It is valid until the next call of any function here. */
p2p_view p2pi_lbfgs_verdict_start_of_checks(const p2pi_lbfgs_verdict *self);

#endif
