/* Applies the comparison between sites (site_comparison.h) to a single file that is partitioned with shard=column. */
#ifndef P2PI_SITES_IN_FILE_H
#define P2PI_SITES_IN_FILE_H

#include "tables/data/dataset.h"
#include "tables/data/differences.h"
#include "tables/data/scan.h"

/**
 * Reread the file and build the profiles of `count` sites in the scan's arena. `owners` gives the site of each row.
 * With `fits`, they include the regressions (site_fit.h).
 */
p2p_status p2pi_sites_in_file_profiles(p2pi_profile **out, p2pi_scan *scan, const uint32_t *owners, size_t count,
                                       bool fits);

/**
 * Give the data set of a scan its differences, also as guesses. The file is read again if it has several sites.
 *
 * @param known     further differences.
 * @param is_robust the swarm tolerates faulty sites, so no contradiction is sought that would fail it.
 */
p2p_status p2pi_sites_in_file_compare(p2pi_scan *scan, const p2pi_differences *known, bool is_robust, p2p_data *data);

#endif
