/*
 * Bounds the rounding error of the gradient A's / m + lambda w of a linear model, where the slope s_j depends on the
 * score of row j. The analysis is to first order in the unit roundoff (doc/THEORY.md, B5).
 *
 * Source: Higham, Accuracy and Stability of Numerical Algorithms, 2nd edition, sections 3.1 and 4.2.
 */
#ifndef P2PI_GRADIENT_ERROR_H
#define P2PI_GRADIENT_ERROR_H

#include "core/problem/problems.h"
#include "tables/data/rows.h"

#include <float.h>

/** Relative error of a short formula, such as the derivative of a loss: eight roundings. */
#define P2PI_FORMULA_ERROR (4 * DBL_EPSILON)

/** Sums over the rows. Set the first three members, and leave the others 0. */
typedef struct {
    const p2pi_rows *a;
    const p2pi_scales *centres; /* may be NULL */
    double *centred; /* optional, for scalar slopes: a zeroed sum of slope (entry - mean) for each centre */
    p2pi_gradient_error of_slopes;  /* the error that the errors of the slopes cause */
    p2pi_gradient_error magnitudes; /* the norms of the terms, to which the error of their sum is proportional */
} p2pi_error_sums;

/** Returns a bound on the error of the score a'w + intercept + offset. `constants` is |intercept| + |offset|. */
double p2pi_score_error(const p2pi_rows *a, size_t row, const double *w, double constants);
/** Add a row with this slope, or norm of its slopes, and a bound on its error. */
void p2pi_error_sums_add(p2pi_error_sums *self, size_t row, double slope, double error);
/**
 * A worst-case sum over a column of Unix times would make the bound useless. With `centred`, that part is therefore
 * left out of the total, and this function measures it in the computed gradient g, whose penalty is lambda w.
 */
double p2pi_error_of_means(const p2pi_error_sums *self, const double *g, double lambda, const double *w);
/** Returns the bound after all rows were added. `penalty` is the norm of the gradient of the regulariser. */
p2pi_gradient_error p2pi_error_sums_total(const p2pi_error_sums *self, double penalty);

#endif
