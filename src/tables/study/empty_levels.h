/*
 * Drops from each model the levels that occur at no site. If `site` is a term, a site whose outcomes are all equal is
 * dropped too, because its coefficient would be infinite and its rows would not affect the other terms.
 */
#ifndef P2PI_EMPTY_LEVELS_H
#define P2PI_EMPTY_LEVELS_H

#include "tables/study/study_site.h"

/** The sum has one entry for each level in the terms of each model. */
size_t p2pi_empty_levels_count(const p2pi_study_site *site);
void p2pi_empty_levels_fill(const p2pi_study_site *site, double *share);
/** Set site->kept, and make the designs again. P2P_ENOMEM. */
p2p_status p2pi_empty_levels_use(p2pi_study_site *site, const double *sums);

#endif
