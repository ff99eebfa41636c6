/* The minimum and the maximum of each feature in a whole data set. */
#ifndef P2PI_FEATURE_RANGE_H
#define P2PI_FEATURE_RANGE_H

#include "core/base/arena.h"
#include "tables/data/records.h"

/** A set with more features has no ranges. */
enum { P2PI_RANGE_FEATURES = 1 << 16 };

typedef struct {
    size_t cols, rows;
    double *low, *high; /* NULL: there are too many features */
    size_t *seen;       /* rows that have an entry for the feature */
} p2pi_ranges;

/** P2P_ENOMEM. */
p2p_status p2pi_ranges_begin(p2pi_ranges *out, size_t cols, p2pi_arena *arena);
void p2pi_ranges_add(p2pi_ranges *self, const p2pi_record *row);
/** Include the zeros that the rows have left out. */
void p2pi_ranges_end(p2pi_ranges *self);

#endif
