/*
 * Compares the columns of one site with those of all other sites together. See "Sites that disagree" in
 * p2popt-data(7).
 */
#ifndef P2PI_SITE_COMPARISON_H
#define P2PI_SITE_COMPARISON_H

#include "tables/data/differences.h"
#include "tables/data/profile.h"

/**
 * Add at most one suspicious difference for each column, and then the contradictions (contradictions.h).
 *
 * @param sum       covers the site (profile_sum.h).
 * @param contained 0: the rows of the site are not part of the sum.
 * @return P2P_OK; P2P_EREFUSED: the numbers overflow; P2P_ENOMEM.
 */
p2p_status p2pi_site_compare(p2pi_differences *out, const p2pi_profile *site, uint32_t rank, const p2pi_profile *sum,
                             bool contained);

/** Returns a checksum that recognises a table, at another site or after a restart, or 0 if the data are no table. */
uint32_t p2pi_site_digest(const p2pi_profile *site);

#endif
