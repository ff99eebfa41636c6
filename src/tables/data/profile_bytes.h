/*
 * Wire format of a profile. Sizes are in bytes, numbers are little-endian, and strings are NUL-terminated.
 *
 *     rows (8), width (4), scale (1), missing (1), whether the columns have names (1)
 *     number of classes (2), the classes (8 each)
 *     number of columns (4), and for each column:
 *         its name, its kind (1): 0 for numbers, 1 for text, or 2 for numbers with a unit, which follows
 *         number of tallies (2), and for each tally: word, rows (4), among (4)
 *         count (8), mean (8), squares (8), within (8), spreads (8)
 *         for a feature with scale=range: low (8), high (8)
 *     digest of the options (4)
 *     if the width is not 0: number of sizes (4), and for each size: of_values + 128 (1), of_rows + 128 (1)
 *         number of means (4), and for each mean: feature (4), mean (8), variance (8)
 *     if the profile has a fit, which those stored by 0.11.0 lack:
 *         has_measured_label (1), has_own_level (1), sites (8), freedom (8), residuals (8), label_squares (8)
 *         for each column: is_confirmed (1), and if it has numbers or two levels:
 *             magnitudes (8), sizes (24), slopes (24), strengths (24)
 *
 * The other members do not leave their site, and are read as 0.
 */
#ifndef P2PI_PROFILE_BYTES_H
#define P2PI_PROFILE_BYTES_H

#include "core/base/cursor.h"
#include "tables/data/profile.h"

void p2pi_profile_write(p2pi_writer *w, const p2pi_profile *profile);

/** Read and check all bytes. The result points into them and into the arena. P2P_EPROTO, P2P_ENOMEM. */
p2p_status p2pi_profile_read(p2pi_profile *out, const uint8_t *bytes, size_t len, p2pi_arena *arena);

#endif
