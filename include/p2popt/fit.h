/*
 * The figures of a regression that the summed Hessian gives at the solution. p2p_training takes them for the table of
 * coefficients. p2popt-regression(7) has the formulas.
 */
#ifndef P2POPT_FIT_H
#define P2POPT_FIT_H

#include <p2popt/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A number is NaN if the model does not have it. */
typedef struct p2p_fit {
    double rows;   /* of all sites that the fit includes */
    double events; /* positive labels, counts or uncensored times */
    double deviance, log_likelihood, aic;
    double dispersion, degrees; /* of a linear model: the variance of the residuals, and its degrees of freedom */
    /**
     * The standard error of each entry of x, in the units of the table. A reference level has 0.
     * NULL: the solution is no maximum-likelihood estimate, because of a penalty or of weights=nodes.
     */
    const double *errors;
} p2p_fit;

#ifdef __cplusplus
}
#endif
#endif
