/*
 * Finds the terms whose coefficients do not exist because of separation. Some combination of terms then predicts the
 * labels of some rows perfectly and is 0 in all others, so the likelihood rises for ever along it. The gradient still
 * tends to 0, and any method may report success. The other terms tend to their estimates for the remaining rows.
 *
 * A perfectly predicted row adds nothing to the Hessian, so the combination shows as a vanishing pivot in the Hessian
 * of all sites at the fit (term_factor.h). Two other causes of such a pivot must be ruled out:
 *
 *  - Collinear terms. Their combination is 0 in all rows, so their pivot vanishes at every point. A node that has only
 *    the Hessian at the fit consults the pooled means of the columns instead, and so needs nothing more from any site.
 *  - An outlier, which dominates its column and is predicted perfectly. The other rows still determine the coefficient.
 *
 * Source: Albert, Anderson, Biometrika 71, 1984.
 */
#ifndef P2PI_SEPARATED_TERMS_H
#define P2PI_SEPARATED_TERMS_H

#include "tables/problems/built_in.h"

#include <p2popt/internal/model_details.h>

/** Returns true for a logistic, Poisson or softmax regression in which nothing keeps the coefficients finite. */
bool p2pi_problem_can_separate(const p2p_problem *problem);

/**
 * Set the flag of each entry of x that has no estimate. Returns false if the test is not possible, as with too many
 * terms or too little memory. Without a coefficient table, only the presence of some flag has a meaning.
 *
 * @param training     has the objective of all sites, or their Hessian at x.
 * @param is_separated zeroed by the caller.
 */
bool p2pi_separated_terms_find(const p2p_problem *problem, const p2p_training *training, const double *x,
                               bool *is_separated);

#endif
