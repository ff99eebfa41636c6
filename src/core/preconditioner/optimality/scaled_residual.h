/*
 * A scale-invariant residual. The norm of the gradient depends on the units of the entries, so one entry can mask the
 * errors in all the others. Measuring it in the variables x / t, with the preconditioner's scales t (precond.h),
 * removes that dependence.
 */
#ifndef P2PI_SCALED_RESIDUAL_H
#define P2PI_SCALED_RESIDUAL_H

#include "core/preconditioner/curvature/curvature_sums.h"
#include "core/problem/limits.h"

/** The measurements of one convergence check, as seen by the root. */
typedef struct {
    const p2p_problem *problem;
    const p2pi_curvature_sums *sums;
    double weight; /* total weight of the nodes in the sums */
    double *x, *g; /* the point, and the mean gradient */
    bool is_field; /* g is that of prox_field.h */
} p2pi_measurement;

typedef struct {
    double size;  /* |x / t| */
    double slope; /* |(prox(x - t^2 g) - x) / t| */
} p2pi_scaled_residual;

/** Reads only the head and the scales of the preconditioner. `work` must hold 3 dim doubles. */
p2pi_scaled_residual p2pi_scaled_residual_of(const p2pi_measurement *m, const p2pi_precond *precond, double *work);

/*
 * A column of Unix times is so nearly parallel to the column of ones that any multiple of diag(t)^-2 would swamp the
 * curvature along its slope, and the huge intercept would dominate |x / t|. A matrix is therefore regularised by D'D,
 * where D centres the variables of a linear model with such offsets before it scales them. Otherwise D = diag(1 / t).
 */
typedef struct {
    const p2pi_precond *precond;
    const p2pi_scales *centres; /* NULL unless an offset costs the Hessian half of its digits */
} p2pi_regulariser;

p2pi_regulariser p2pi_regulariser_of(const p2p_problem *problem, const p2pi_precond *precond);
/** Returns the scale of the centred variable k, which is at least t_k. */
double p2pi_regulariser_scale(p2pi_regulariser self, size_t k);
/** Set `row` to row k of sqrt(curvature) D. */
void p2pi_regulariser_row(p2pi_regulariser self, size_t k, double curvature, double *row);
/** Returns |D x|. `work` must hold dim doubles. */
double p2pi_regulariser_norm(p2pi_regulariser self, const double *x, double *work);

/* ---- saturated entries, which have a gradient but almost no curvature, so that their measured scales are huge */

/** `work` has dim entries. */
double p2pi_median_scale(size_t dim, const double *t, double *work);
/**
 * Let a scale exceed the median only as far as t_k |g_k| stays within this multiple of its typical value. Returns the
 * largest factor by which a scale has shrunk. `work` has dim entries.
 */
double p2pi_limit_scales(size_t dim, double *t, const double *g, double multiple, double *work);
/** The same for the scales and the size of a preconditioner. Returns true if they change. `work` has 3 dim entries. */
bool p2pi_limit_saturated_scales(const p2pi_measurement *m, const p2pi_precond *precond, double *work);

#endif
