/*
 * Tells a broken export from real drift when a site of a continuous swarm reads its file again. The reference is the
 * file that the site used last, because the pooled statistics only show how the data were at the founding.
 */
#ifndef P2PI_RELOADED_ROWS_H
#define P2PI_RELOADED_ROWS_H

#include "core/base/cursor.h"
#include "tables/data/scan.h"

/** The number of versions of its file that a site recognises. */
enum { P2PI_VERSIONS_MAX = 64 };

/** What a site remembers of a file. It never leaves the site. */
typedef struct {
    uint32_t checksums[P2PI_VERSIONS_MAX]; /* p2pi_scan_checksum of it, then of the versions before it; 0: none */
    p2pi_row_marks marks;
    p2pi_profile profile; /* with the minimum of each column */
} p2pi_earlier_rows;

/**
 * Write the record of a scan: the checksums (4 bytes each), the number of marks (2), the marks (4 each), the length of
 * the profile (4), the profile, and the minima (8 each).
 *
 * @param earlier the record of the version before, or NULL.
 */
void p2pi_earlier_rows_write(p2pi_writer *w, const p2pi_scan *scan, const p2pi_earlier_rows *earlier);
/** The result points into the bytes and the arena. P2P_EPROTO, P2P_ENOMEM. */
p2p_status p2pi_earlier_rows_read(p2pi_earlier_rows *out, p2pi_reader *r, p2pi_arena *arena);

/**
 * Check the rows that were appended to the earlier file, or all rows if it was replaced. A replacement that brings the
 * site much closer to the swarm is a correction, and passes. So does a column in the file's option `differs`.
 *
 * @return P2P_OK; P2P_EREFUSED names the column; errors of p2pi_scan_read; P2P_ENOMEM.
 */
p2p_status p2pi_reloaded_rows_check(p2pi_scan *scan, const p2pi_earlier_rows *earlier, const p2pi_profile *pooled,
                                    uint32_t rank);

#endif
