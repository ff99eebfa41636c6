/*
 * Pools the level names of columns with `codes: any`, through a sum in which each site fills its own range of
 * entries.
 */
#ifndef P2PI_STUDY_LEVELS_H
#define P2PI_STUDY_LEVELS_H

#include "tables/study/study_run.h"

/** The first sum has the bytes of each site. */
size_t p2pi_levels_count_sizes(const p2p_study *self);
p2p_status p2pi_levels_fill_sizes(p2p_study *self, double *share);
p2p_status p2pi_levels_use_sizes(p2p_study *self, const double *sums);

/** The second sum has the names. Its use gives the site the levels of all sites, also for the column `site`. */
size_t p2pi_levels_count_names(const p2p_study *self);
p2p_status p2pi_levels_fill_names(p2p_study *self, double *share);
p2p_status p2pi_levels_use_names(p2p_study *self, const double *sums);

#endif
