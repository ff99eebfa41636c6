/*
 * A profile of all sites that f of them cannot control. It replaces the sum (profile_sum.h) in a robust swarm.
 *
 *     mean, variance      the mean over the sites, without the f lowest and the f highest values
 *     minimum, maximum    the extreme values that f + 1 sites reach
 *     levels, classes     those that f + 1 sites have
 *     rows, width         the sum and the maximum, with a limit for each site
 *
 * Each number thus lies between those of two honest sites, or within a fixed factor of them.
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
 * Give the features of the profile of a common table the confirmed numbers of its shards. A column keeps its own if too
 * few shards have numbers in it, or if the confirmed ones do not vary. P2P_ENOMEM.
 */
p2p_status p2pi_profiles_confirm_scaling(p2pi_profile *whole, const p2pi_site_profiles *sites, p2pi_arena *arena);

/**
 * Add the sites on which a feature of `whole` rests, if they are at most f: all other sites have one common value, or
 * lack its level. An attacker can claim the opposite effect, and no rule can tell which site lies.
 */
void p2pi_profiles_find_unprotected(p2pi_differences *out, const p2pi_site_profiles *sites,
                                    const p2pi_profile *whole);

/** Compare each site with the others (site_comparison.h). It finds nothing if the profiles cannot be added. */
void p2pi_profiles_compare(p2pi_differences *out, const p2pi_site_profiles *sites, const p2pi_profile *usual,
                           p2pi_arena *arena);

/** As p2pi_profile_covers, but a feature of the site may have further levels. */
p2p_status p2pi_profile_admits(const p2pi_profile *confirmed, size_t f, const p2pi_profile *site, const char *name);

#endif
