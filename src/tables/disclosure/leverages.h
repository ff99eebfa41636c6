/*
 * Measures how exposed each row is by its leverage: the largest fraction that it contributes to the sum of squares of
 * any linear combination of the given columns. In a group of m rows, the leverage is at least 1/m, so this one number
 * detects rare levels, outliers, and small differences between models, subgroups or studies. A site uses only its
 * local rows, so other members cannot weaken the test by fabricating data.
 */
#ifndef P2PI_LEVERAGES_H
#define P2PI_LEVERAGES_H

#include "core/base/arena.h"

#include <stdbool.h>

/** A row stands out if it has this fraction of a sum. A fraction of exactly 0.9 counts, also after rounding. */
#define P2PI_DOMINANT (0.9 - 1e-9)

/** Set the first two members, and zero the others. */
typedef struct {
    p2pi_arena *arena;
    size_t rows;
    size_t columns;
    double *of_rows, *remainder;
    struct p2pi_unit_column *units;
} p2pi_leverages;

/**
 * Add a column. A combination of the earlier columns changes no leverage. Cost: O(rows x rank). P2P_ENOMEM.
 *
 * @param factor NULL, or the zeroed factor R of the columns A, with R'R = A'A, packed as in
 *               tables/statistics/triangular.h. It gets one more column.
 */
p2p_status p2pi_leverages_add(p2pi_leverages *self, const double *column, double *factor);

/** Call it after a column was added. */
static inline bool
p2pi_stands_out(const p2pi_leverages *self, size_t row)
{
    return !(self->of_rows[row] < P2PI_DOMINANT);
}

#endif
