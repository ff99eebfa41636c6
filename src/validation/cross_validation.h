/*
 * K-fold cross-validation of the penalty lambda, as a sequence of sums over all sites.
 *
 * The penalties fall from 100 to 1e-5, by the factor sqrt(10). For each of them, Newton's method fits the model without
 * each fold, from the fit of the penalty before. The K fits share their sums. One more sum has the losses on the folds.
 * Source: Hastie, Tibshirani and Friedman, The Elements of Statistical Learning, 2009, section 7.10.
 */
#ifndef P2PI_CROSS_VALIDATION_H
#define P2PI_CROSS_VALIDATION_H

#include <p2popt/unstable/validation.h>

typedef struct p2pi_cross_validation p2pi_cross_validation;

/** P2P_EINVAL unless the spec names a problem with the option lambda, and does not set it. */
p2p_status p2pi_cross_validation_check(const char *spec);

/**
 * @param spec borrowed.
 * @param data the rows of this site, with rows in each of its folds; copied.
 * @return P2P_OK; P2P_ENOTSUP: Newton's method cannot fit the problem; the errors of p2p_problem_new.
 */
p2p_status p2pi_cross_validation_new(p2pi_cross_validation **out, const char *spec, const p2p_data *data,
                                     size_t folds);
void p2pi_cross_validation_destroy(p2pi_cross_validation **self);

/** Entries of the next sum; 0: the penalty is chosen. */
size_t p2pi_cross_validation_count(const p2pi_cross_validation *self);
/** Write the share of this site into zeroed entries. */
p2p_status p2pi_cross_validation_fill(p2pi_cross_validation *self, double *share);
/** P2P_EDIVERGED: not even the largest penalty has a fit. A later failure only ends the list of penalties. */
p2p_status p2pi_cross_validation_use(p2pi_cross_validation *self, const double *sums);

/** After the last sum: set the members of the cross-validation. They point into self. */
void p2pi_cross_validation_result(const p2pi_cross_validation *self, p2p_validation *out);

#endif
