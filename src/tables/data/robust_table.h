/* A common table in a swarm that tolerates f Byzantine nodes. Its shards count as sites with their own files. */
#ifndef P2PI_ROBUST_TABLE_H
#define P2PI_ROBUST_TABLE_H

#include "tables/data/differences.h"
#include "tables/data/scan.h"

#include <p2popt/data.h>

/**
 * Read the file again, and give the features of scan->profile the means and the scaling of confirmed_profile.h.
 *
 * @param shard       has the rule and the number of nodes.
 * @param column      that of the rule, or "".
 * @param unprotected gets the columns that rest on at most f shards.
 * @return P2P_OK; errors of the file and of the rule.
 */
p2p_status p2pi_robust_table(p2pi_scan *scan, const p2p_shard *shard, const char *column, size_t f,
                             p2pi_differences *unprotected);

#endif
