/* Detects numeric columns that probably encode categories, because they contain only a few distinct integers. */
#ifndef P2PI_CODES_H
#define P2PI_CODES_H

#include "tables/data/profile.h"

enum { P2PI_CODES_MAX = 8 };

/** Zero it first. */
typedef struct {
    size_t count; /* distinct values; above P2PI_CODES_MAX: the column has too many */
    struct {
        double value;
        size_t rows;
    } of[P2PI_CODES_MAX];
} p2pi_codes;

/** Count a finite number of a column that may still have codes. */
void p2pi_codes_add(p2pi_codes *self, double value);

/**
 * If all values are integers, give the column a tally for each code with at least P2PI_LEVEL_ROWS_MIN rows.
 * P2P_ENOMEM.
 */
p2p_status p2pi_codes_tally(const p2pi_codes *self, p2pi_column_profile *column, p2pi_arena *arena);

#endif
