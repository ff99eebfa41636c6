/*
 * The figure of a robust run: a bound on the error of x that no f sites can make too small. It needs no trust in the
 * rounds that have led to x. p2popt-verdict(7): CERTIFYING A BYZANTINE-ROBUST RUN.
 *
 * The posts give the error of x on any set of sites (set_error.h). The figure of a set K is the largest error on K without
 * any f or fewer sites. One of these sets is exactly the honest sites of K, and no false post enters its error.
 *
 * The figure *covers* the largest K that meets the limit and omits at most f sites. Among sets of one size, the least
 * figure decides. If no K meets the limit, the least figure of all decides. A site without a post is always omitted.
 * An attacker can make an honest site look unusual, so an omitted site need not be an attacker.
 *
 * The same posts give the same bits on all machines.
 */
#ifndef P2PI_ERROR_BOUND_H
#define P2PI_ERROR_BOUND_H

#include "core/certificate/site_stats.h"

#include <p2popt/status.h>

/** Returns true if a node cannot afford the errors of all sets. Only the test of the losses is then possible. */
bool p2pi_error_bound_has_too_many_sets(size_t sites, size_t f, size_t dim);

/** Find the figure, and a flag for each site. With more than f missing posts, it is NaN and covers no site. P2P_ENOMEM. */
p2p_status p2pi_error_bound_find(const p2pi_all_stats *all, double *error_bound, bool *is_covered);

/**
 * List the Newton steps on which a logistic figure relies, for the sets that include one site. P2P_ENOMEM.
 *
 * @param steps gets *count vectors from malloc.
 */
p2p_status p2pi_error_bound_steps(const p2pi_all_stats *all, const bool *is_covered, size_t site, double **steps,
                                  size_t *count);

#endif
