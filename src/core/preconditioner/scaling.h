/*
 * A norm of the gradient depends on the units of the entries, so one entry can hide the errors of all others. The
 * residual in the variables x / t, with the scales t of a metric (precond.h), depends on the units of no entry.
 */
#ifndef P2PI_SCALING_H
#define P2PI_SCALING_H

#include "core/preconditioner/curvature_sums.h"
#include "core/problem/limits.h"

/** The results of a check. The arrays have doubles. */
typedef struct {
    const p2p_problem *problem;
    const p2pi_curvature_sums *sums;
    double weight; /* of the nodes in the sums */
    double *x, *g; /* the point, and the mean gradient */
} p2pi_measurement;

typedef struct {
    double size;  /* |x / t| */
    double slope; /* |(prox(x - t^2 g) - x) / t| */
} p2pi_scaled_residual;

/** Only the head and the scales of the metric are read. work: 4 dim doubles. */
p2pi_scaled_residual p2pi_scaling_residual(const p2pi_measurement *m, const p2pi_precond *precond, double *work);

#endif
