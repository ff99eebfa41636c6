/*
 * A scale-invariant residual. The norm of the gradient depends on the units of the entries, so one entry can mask the
 * errors in all the others. Measuring it in the variables x / t, with the preconditioner's scales t (precond.h),
 * removes that dependence.
 */
#ifndef P2PI_SCALING_H
#define P2PI_SCALING_H

#include "core/preconditioner/curvature_sums.h"
#include "core/problem/limits.h"

/** The measurements of one convergence check, as seen by the root. */
typedef struct {
    const p2p_problem *problem;
    const p2pi_curvature_sums *sums;
    double weight; /* total weight of the nodes in the sums */
    double *x, *g; /* the point, and the mean gradient */
} p2pi_measurement;

typedef struct {
    double size;  /* |x / t| */
    double slope; /* |(prox(x - t^2 g) - x) / t| */
} p2pi_scaled_residual;

/** Reads only the head and the scales of the preconditioner. `work` must hold 3 dim doubles. */
p2pi_scaled_residual p2pi_scaling_residual(const p2pi_measurement *m, const p2pi_precond *precond, double *work);

#endif
