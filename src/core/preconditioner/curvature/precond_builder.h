/*
 * The root turns the sums of a convergence check into the next preconditioner (precond.h) and estimates the error of
 * the checked point. The estimate uses the Newton step, because on an ill-conditioned problem a small gradient does
 * not imply a small error.
 *
 * Let A be the mean Hessian in the variables R x of the previous preconditioner, and |A| the same matrix with its
 * eigenvalues replaced by their magnitudes. The new matrix is
 *
 *     R'|A|R + FLOOR precision D'D                   D is normally diag(1 / t); see scaled_residual.h
 *
 * where the second term stands in for curvature lost to rounding. If p is the constrained Newton step and b_k the
 * uncertainty that gradient noise leaves in entry k, then
 *
 *     error = max_k (|p_k| + b_k) / |x_k|            an entry within a few b_k of 0 does not count
 *
 * The estimate is trusted only if the curvature is confirmed, meaning that two checks agree on it within a factor of
 * 4. It then indicates a local minimum or a point of inflection.
 */
#ifndef P2PI_PRECOND_BUILDER_H
#define P2PI_PRECOND_BUILDER_H

#include "core/preconditioner/optimality/scaled_residual.h"

/** A direction stretched by this factor can hide four digits of the error from the residual. Chosen empirically. */
enum { P2PI_HIDING_STRETCH = 10000 };

typedef enum {
    P2PI_UNSOLVED,
    P2PI_IS_MINIMUM,    /* the error meets the tolerance */
    P2PI_IS_STATIONARY, /* the gradient has vanished, but the error is unknown */
    P2PI_IS_SADDLE,     /* stationary with some negative curvature; the next cycle moves away */
    P2PI_IS_IMPRECISE,  /* rounding keeps the gradient above the tolerance, and the error is unknown */
    P2PI_IS_AT_FLOOR    /* noise keeps the estimated error above the tolerance */
} p2pi_solution_kind;

typedef struct {
    p2pi_solution_kind kind;
    double error;       /* NaN if no Hessian was measured */
    double excess;      /* a cautious estimate of f - f*; valid if `error` is */
    double residual;    /* in the variables x / t */
    double progress;    /* Newton decrement relative to |x / t|; without a Hessian, the residual */
    double distance;    /* to the minimum along the Newton step, in x / t; 0 unless the curvature there is known */
    bool is_confirmed;  /* with a matrix: two checks agree on the curvature */
    bool is_unresolved; /* some direction is too flat for one Hessian, so the matrix may be far too steep */
    bool is_flat;       /* some direction has so little curvature that the residual can hide a large error */
    bool is_at_noise;   /* the gradient is within its rounding errors */
    bool is_at_radius;  /* x is at the edge of the trust region, so a longer cycle would not have helped */
} p2pi_newton_result;

/** The tolerance, and observations that relax or veto a verdict. Filled in by criterion_newton.c. */
typedef struct {
    double tolerance;  /* NaN: auto */
    double residual;   /* unscaled (core/problem/residual.h); exposes scales that are far too small */
    bool has_stalled;  /* the method has stopped improving, so its own rounding errors count as noise */
    double stalled_at; /* `progress` during the stall, if known; a much better point cancels the stall */
    double excess;     /* if positive, a tolerance for f - f*. `tolerance` then applies only to the residual */
} p2pi_demand;

/** Returns the relative error that the automatic tolerance requires. */
double p2pi_newton_goal(const p2p_problem *problem);
/**
 * Classify the checked point and fill in `next`, leaving its step limit and seal to the caller. `next` has a matrix
 * if the sums contain a Hessian. `last` is the preconditioner they were measured with. Fails with P2P_ENOMEM.
 */
p2p_status p2pi_precond_build(const p2pi_measurement *m, const p2pi_precond *last, p2pi_demand demand,
                              const p2pi_precond *next, p2pi_newton_result *out);

#endif
