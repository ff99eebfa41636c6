/* The parts of a log-likelihood that do not depend on the coefficients. They follow lm and glm of R. */
#ifndef P2PI_LIKELIHOOD_H
#define P2PI_LIKELIHOOD_H

#include "problem/regression.h"

/**
 * Add up the facts of a linear, logistic or Poisson model over the rows of a site. lambda stays 0.
 *
 * @param signs for two classes: a number for each row, which is positive for an event.
 */
p2pi_regression p2pi_likelihood_of(p2pi_regression_family family, const p2p_data *data, const double *signs);

#endif
