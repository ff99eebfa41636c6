/* The disclosure filter, which produces every real number that leaves a site in a study. Row counts bypass it. */
#ifndef P2PI_DISCLOSURE_FILTER_H
#define P2PI_DISCLOSURE_FILTER_H

#include "tables/study/design.h"

/** The values of one column in one group of Table 1, at one site. */
typedef struct {
    double rows, mean;
    double squares; /* around the mean */
} p2pi_moments;

/**
 * The functions return P2P_OK, P2P_EREFUSED if the site refuses to evaluate at this point (the fit then halves its
 * step or omits robust standard errors), or P2P_ENOSPC if the limit on sums is reached. The messages of these two
 * errors are for the local operator only. Any other error ends the node. A site that restarts repeats its calls.
 */
typedef struct {
    /** As p2pi_design_share. */
    p2p_status (*share)(void *user, const p2pi_design *design, const double *x, double *share);
    /** As p2pi_design_variances. */
    p2p_status (*variances)(void *user, const p2pi_design *design, const double *x, const double *inverse,
                            double *variances);
    /** Add noise to the exact moments of Table 1. All of them are one sum. */
    p2p_status (*moments)(void *user, p2pi_moments *moments, size_t count);
    void *user;
} p2pi_disclosure_filter;

#endif
