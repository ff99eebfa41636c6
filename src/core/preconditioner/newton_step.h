/*
 * On an ill-conditioned problem, a small gradient does not show a small error. The Newton step does.
 *
 * The root turns the sums of a check into the next metric (precond.h), and estimates the error of the point.
 *
 * A is the mean Hessian in the variables R x of the last metric, and |A| has its absolute eigenvalues. The new matrix is
 *
 *     R'|A|R + FLOOR precision diag(t)^-2
 *
 * The second term replaces curvatures that rounding hides. With the Newton step p within the set, and with b_k the part
 * of entry k that the noise of the gradient leaves open,
 *
 *     error = max_k (|p_k| + b_k) / |x_k|            an entry within a few b_k of 0 does not count
 *
 * The estimate is trusted only if the curvature is confirmed: two checks agree on it within a factor of 4. It then shows a
 * local minimum, or a point of inflection.
 */
#ifndef P2PI_NEWTON_STEP_H
#define P2PI_NEWTON_STEP_H

#include "core/preconditioner/scaling.h"

typedef enum {
    P2PI_UNSOLVED,
    P2PI_IS_MINIMUM,    /* the error meets the tolerance */
    P2PI_IS_STATIONARY, /* the gradient has vanished, but the error is unknown */
    P2PI_IS_SADDLE,   /* the gradient has vanished, but some curvature is negative. The next epoch leaves the point */
    P2PI_IS_IMPRECISE /* rounding keeps the gradient above the tolerance, and the error is unknown */
} p2pi_solution_kind;

typedef struct {
    p2pi_solution_kind kind;
    double error;      /* NaN: the check has measured no Hessian */
    double residual;   /* in the variables x / t */
    double progress;   /* the length of the Newton step against that of x, in the metric; else the residual */
    bool is_confirmed; /* with a matrix: two checks agree on the curvature */
    bool is_at_noise;  /* the gradient is within its rounding errors */
    bool is_at_radius; /* of the last metric, so a longer epoch would not have come further */
} p2pi_newton_result;

/** The tolerance of the verdict, and the findings of the checks that loosen or refute it. */
typedef struct {
    double tolerance;  /* NaN: auto */
    double residual;   /* in the variables x (core/problem/residual.h). It refutes scales that are far too small */
    bool has_stalled;  /* the method comes no closer, so its own rounding errors count as noise */
    double stalled_at; /* the progress of that stall, if it is known. A far better point ends the stall */
} p2pi_demand;

/** Returns the error that the tolerance auto stands for. */
double p2pi_newton_goal(const p2p_problem *problem);
/** Fill `next` except for its name. Sums with a Hessian give it a matrix. `last` is their metric. P2P_ENOMEM. */
p2p_status p2pi_newton_estimate(const p2pi_measurement *m, const p2pi_precond *last, p2pi_demand demand,
                                const p2pi_precond *next, p2pi_newton_result *out);

#endif
