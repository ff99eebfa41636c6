/* The mean of the problems of several nodes. All vectors have dim doubles. */
#ifndef P2PI_MEAN_PROBLEM_H
#define P2PI_MEAN_PROBLEM_H

#include <p2popt/problem.h>

typedef struct {
    p2p_problem **parts; /* of doubles. The first one provides the common regulariser or set */
    size_t count, dim;
    double weight; /* sum of the weights that the parts include. The mean divides by it */
} p2pi_mean_problem;

/** The mean value and the mean gradient, without the regulariser. Either may be NULL. Only g needs `work`. */
p2p_status p2pi_mean_evaluate(const p2pi_mean_problem *self, const double *x, double *value, double *g, double *work);

/** f(x) + psi(x): the mean value and the common regulariser. */
p2p_status p2pi_mean_value(const p2pi_mean_problem *self, const double *x, double *value);

/** |x - prox(x - g)|, which is 0 at a solution. g is set to the mean gradient or operator. */
p2p_status p2pi_mean_residual(const p2pi_mean_problem *self, const double *x, double *residual, double *g,
                              double *work);

#endif
