/* Compares and adds the profiles of sites. `us` and `them` name their owners in messages, such as "node 2". */
#ifndef P2PI_PROFILE_SUM_H
#define P2PI_PROFILE_SUM_H

#include "tables/data/profile.h"

/** Check that two profiles have the same options and columns, in any order. P2P_EREFUSED names a difference. */
p2p_status p2pi_profile_compare(const p2pi_profile *a, const char *us, const p2pi_profile *b, const char *them);

/**
 * Add the rows of another profile. Its columns may have another order.
 *
 * @param self afterwards also points into `other` and into the arena.
 * @return P2P_OK; P2P_EREFUSED names the option, the label or the column that differs; P2P_ENOMEM.
 */
p2p_status p2pi_profile_sum(p2pi_profile *self, const char *us, const p2pi_profile *other, const char *them,
                            p2pi_arena *arena);

/** Check that a sum has the same columns as a site, and all its levels, classes and features. P2P_EREFUSED. */
p2p_status p2pi_profile_covers(const p2pi_profile *sum, const char *us, const p2pi_profile *site, const char *them);

/** Returns a level of the site that the sum lacks, or NULL. */
const char *p2pi_profile_new_level(const p2pi_column_profile *sum, const p2pi_column_profile *site);

/** Returns false if the numbers of a site cannot be part of a sum that covers it. */
bool p2pi_profile_may_contain(const p2pi_profile *sum, const p2pi_profile *site);

/** The numbers of a column at some sites. */
typedef struct {
    double count, mean;
    double within, total; /* standard deviations: around the mean of each site, and around the common mean */
    double spread;        /* the mean of the sites' standard deviations */
} p2pi_moments;

/** Separate a site's column from a sum that contains it. Both results are 0 if either side has no numbers. */
void p2pi_profile_split_moments(const p2pi_column_profile *own, const p2pi_column_profile *all, p2pi_moments *here,
                                p2pi_moments *others);

#endif
