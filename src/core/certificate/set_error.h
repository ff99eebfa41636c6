/*
 * The error of x on one set of sites. The set has the loss F, the gradient g and the Hessian H at x, and its best
 * constant has the loss C. If F is at most D above its minimum, the error is at most
 *
 *     D / (C - F + D),    which is 0 at the optimum of the set, and 1 for the constant.
 *
 * With N = g'H^-1 g / 2, the gain of a Newton step:
 *
 *     squares      D = N. With a 1-norm, D is a duality gap
 *     logistic     D = 2 N + slack, if the step predicts probabilities from 0 to 1 (row_terms.h)
 *     estimates    D = N. Counts and classes take 2 N, because a parabola misses half of an exponential tail
 *
 * A loss with labels is not negative, so D is at most F. A game has no loss. Its error is the length of the Newton step,
 * divided by the distance from x_0 to the end of that step.
 */
#ifndef P2PI_SET_ERROR_H
#define P2PI_SET_ERROR_H

#include "core/certificate/site_stats.h"

/** A set of sites. */
typedef struct {
    const p2pi_site_stats_shape *shape;
    const double *x;
    const double *const *all_stats; /* by site; NULL: it is not in the set */
    size_t sites;
    double *matrix; /* the sum of their matrices. It may be overwritten */
} p2pi_site_set;

/** Returns the entries of `work`. */
size_t p2pi_set_error_work(const p2pi_site_stats_shape *shape);

/**
 * Returns the error, which may be infinite, but is never NaN.
 *
 * @param step NULL, or it gets the Newton step on which a logistic bound relies. That is 0 if the bound needs none.
 */
double p2pi_set_error(const p2pi_site_set *set, double *work, double *step);

#endif
