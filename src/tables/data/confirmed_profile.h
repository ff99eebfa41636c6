/*
 * Pools the sites' column statistics so that f Byzantine sites cannot control the result. In a robust swarm, this
 * confirmed profile replaces the plain sum (profile_sum.h).
 *
 *     mean, variance      trimmed mean over the sites, dropping the f lowest and f highest values
 *     minimum, maximum    the most extreme values reached by f + 1 sites
 *     levels, classes     those present at f + 1 sites
 *     rows, width         the sum and the maximum, with each site's contribution capped
 *
 * Each statistic therefore lies between the values of two honest sites, or within a fixed factor of them.
 */
#ifndef P2PI_CONFIRMED_PROFILE_H
#define P2PI_CONFIRMED_PROFILE_H

#include "tables/data/differences.h"
#include "tables/data/profile.h"

/** The profiles of a swarm. */
typedef struct {
    const p2pi_profile **of; /* by rank; NULL: the site has none */
    size_t nodes, f;
} p2pi_site_profiles;

/** Returns the profile whose columns most sites have, or NULL if there is no profile. */
const p2pi_profile *p2pi_profiles_usual(const p2pi_site_profiles *sites);

/**
 * Combine the profiles. Equal inputs give equal bits.
 *
 * @param out   points into the profiles and into the arena.
 * @param usual gives the order of the columns. All profiles must pass p2pi_profile_compare with it.
 * @return P2P_OK; P2P_EREFUSED: too few sites have a profile, or values in a column; P2P_ENOMEM.
 */
p2p_status p2pi_profiles_confirm(p2pi_profile *out, const p2pi_site_profiles *sites, const p2pi_profile *usual,
                                 p2pi_arena *arena);

/**
 * Replace the feature statistics in a shared file's profile by the confirmed statistics of its shards. A column is
 * left unchanged if too few shards have values in it, or if the confirmed values do not vary. P2P_ENOMEM.
 */
p2p_status p2pi_profiles_confirm_scaling(p2pi_profile *whole, const p2pi_site_profiles *sites, p2pi_arena *arena);

/**
 * Report the features of `whole` whose information comes from at most f sites, because all other sites have the same
 * constant value or lack the level. An attacker can claim the opposite effect for such a feature, and no aggregator
 * can tell which site is lying.
 */
void p2pi_profiles_find_unprotected(p2pi_differences *out, const p2pi_site_profiles *sites,
                                    const p2pi_profile *whole);

/** Compare each site with the others (site_comparison.h). It finds nothing if the profiles cannot be added. */
void p2pi_profiles_compare(p2pi_differences *out, const p2pi_site_profiles *sites, const p2pi_profile *usual,
                           p2pi_arena *arena);

/**
 * Look for a contradiction (contradictions.h) that f Byzantine sites cannot have invented. P2P_ENOMEM.
 *
 * @param out its column counts in the profile of that site. The kind is P2PI_DIFFERS_NOT if there is none.
 */
p2p_status p2pi_profiles_find_contradiction(p2pi_difference *out, const p2pi_site_profiles *sites, uint32_t rank);

/** As p2pi_profile_covers, but a feature of the site may have further levels. */
p2p_status p2pi_profile_admits(const p2pi_profile *confirmed, size_t f, const p2pi_profile *site, const char *name);

#endif
