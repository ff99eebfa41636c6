/*
 * Robust column statistics for a shared file in a swarm with up to f Byzantine nodes. Each shard is treated as a
 * site.
 */
#ifndef P2PI_ROBUST_TABLE_H
#define P2PI_ROBUST_TABLE_H

#include "tables/data/differences.h"
#include "tables/data/scan.h"

#include <p2popt/data.h>

/**
 * Reread the file, and replace the feature means and scaling in scan->profile by those of confirmed_profile.h.
 *
 * @param shard       supplies the shard spec and the number of nodes.
 * @param column      the partitioning column, or "".
 * @param unprotected receives the columns whose information comes from at most f shards.
 * @return P2P_OK; an error from reading or partitioning the file.
 */
p2p_status p2pi_robust_table(p2pi_scan *scan, const p2p_shard *shard, const char *column, size_t f,
                             p2pi_differences *unprotected);

#endif
