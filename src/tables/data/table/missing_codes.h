/*
 * Detects sentinel numbers that probably mean a missing value, such as -99 in a column of weights. A few such cells
 * can ruin a fit, and nobody is in a position to inspect the data of all sites.
 */
#ifndef P2PI_MISSING_CODES_H
#define P2PI_MISSING_CODES_H

#include <stddef.h>

enum { P2PI_EXTREMES = 5 };

/** The lowest distinct values of a column, in ascending order. */
typedef struct {
    size_t count;
    struct {
        double value;
        size_t rows;
    } of[P2PI_EXTREMES];
} p2pi_tail;

/** Zero it first. The upper tail has the negatives of its values. */
typedef struct {
    p2pi_tail tails[2];
} p2pi_extremes;

/** Count a finite number. */
void p2pi_extremes_add(p2pi_extremes *self, double value);

/** Returns the rows of the lowest (side 0) or highest (side 1) value if it looks like a code, and else 0. */
size_t p2pi_extremes_code(const p2pi_extremes *self, size_t side, double *code);

#endif
