/*
 * With collinear terms, an unpenalised fit may end at any of its optima. This module moves it to the one that R
 * reports, in which every term that is linearly dependent on earlier terms is 0.
 */
#ifndef P2PI_DEPENDENT_TERMS_H
#define P2PI_DEPENDENT_TERMS_H

#include "tables/problems/built_in.h"

#include <p2popt/internal/model_details.h>

/** The terms without an estimate, as flags for the entries of x. */
typedef struct {
    bool *is_separated; /* separated_terms.h */
    bool *is_dependent;
    bool has_accidents; /* the Hessian looks like that of a wide table, although there are enough rows */
} p2pi_missing_terms;

/**
 * Find such terms, and add their effects to the earlier ones, as long as the objective stays within the tolerance of
 * its value at x. P2P_ENOMEM.
 *
 * @param training has the Hessian of all sites, or their objective. Without both, nothing changes.
 * @param reduced  zeros, which receive x without these terms.
 * @param missing  has the separated terms, which stay, and receives the dependent ones in zeroed flags.
 */
p2p_status p2pi_dependent_terms_remove(const p2p_problem *problem, const p2p_training *training, const double *x,
                                       double *reduced, p2pi_missing_terms *missing);

#endif
