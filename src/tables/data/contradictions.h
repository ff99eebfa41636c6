/*
 * Decides whether a site's units or codes contradict those of the other sites. See "Sites that disagree" in
 * p2popt-data(7). It depends only on two profiles, so it can be repeated whenever a site's data change.
 */
#ifndef P2PI_CONTRADICTIONS_H
#define P2PI_CONTRADICTIONS_H

#include "tables/data/differences.h"
#include "tables/data/profile.h"

/**
 * Add the columns whose conversion reconciles the site best with the others, if there are any. A profile without a
 * fit (site_fit.h) gives none.
 *
 * @param out must have the other differences of this site (site_comparison.h), which show where its codes are unusual.
 * @param sum contains the site.
 */
void p2pi_contradictions_find(p2pi_differences *out, const p2pi_profile *site, uint32_t rank,
                              const p2pi_profile *sum);

#endif
