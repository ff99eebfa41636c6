/*
 * Tests the rows that a site has added to its file on their own. In the statistics of the whole file, the earlier rows
 * would hide a change of units or codes.
 */
#ifndef P2PI_NEW_ROWS_H
#define P2PI_NEW_ROWS_H

#include "tables/data/differences.h"
#include "tables/data/scan.h"

enum { P2PI_NEW_ROWS, P2PI_EARLIER_ROWS };

/**
 * Read the file again, and get the profiles of its new rows and, unless `earlier` is 0, of the earlier ones. They are
 * in the arena of the scan, and have the confirmations of `pooled`. Errors of p2pi_scan_read; P2P_ENOMEM.
 */
p2p_status p2pi_new_rows_split(p2pi_profile **parts, p2pi_scan *scan, size_t earlier, const p2pi_profile *pooled);

/**
 * Find out whether the new rows contradict (contradictions.h) the site's earlier rows or the swarm. This reads the
 * file again, and sends nothing. A file that is no table, or whose columns do not fit `pooled`, has no contradiction.
 *
 * @param out     its column counts in the profile of the scan. The kind is P2PI_DIFFERS_NOT if there is none.
 * @param earlier the number of rows at the start of the file that are not new. 0: the file has been replaced.
 * @param pooled  the swarm's profile, without the new rows. Without a fit, as in a robust swarm, it is no evidence.
 * @return P2P_OK; errors of p2pi_scan_read; P2P_ENOMEM.
 */
p2p_status p2pi_new_rows_find_contradiction(p2pi_difference *out, p2pi_scan *scan, size_t earlier, uint32_t rank,
                                            const p2pi_profile *pooled);

#endif
