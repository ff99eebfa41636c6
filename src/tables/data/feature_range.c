/* The minimum and the maximum of each feature in a whole data set (feature_range.h). */
#include "tables/data/feature_range.h"

#include <math.h>

p2p_status
p2pi_ranges_begin(p2pi_ranges *out, size_t cols, p2pi_arena *arena)
{
    *out = (p2pi_ranges){ 0 };
    if (cols > P2PI_RANGE_FEATURES)
        return P2P_OK;
    if ((out->low = p2pi_arena_array(arena, 2 * cols, sizeof *out->low)) == NULL ||
        (out->seen = p2pi_arena_array(arena, cols, sizeof *out->seen)) == NULL)
        return P2P_ENOMEM;
    out->cols = cols;
    out->high = out->low + cols;
    for (size_t k = 0; k < cols; k++) {
        out->low[k] = INFINITY;
        out->high[k] = -INFINITY;
    }
    return P2P_OK;
}

void
p2pi_ranges_add(p2pi_ranges *self, const p2pi_record *row)
{
    for (size_t i = 0; self->low != NULL && i < row->count; i++) {
        const size_t k = row->columns != NULL ? row->columns[i] : i;
        const double value = row->values[i];

        self->low[k] = value < self->low[k] ? value : self->low[k];
        self->high[k] = value > self->high[k] ? value : self->high[k];
        self->seen[k]++;
    }
    self->rows++;
}

/* Extends the ranges to the zeros that sparse rows omit. */
void
p2pi_ranges_end(p2pi_ranges *self)
{
    for (size_t k = 0; k < self->cols; k++)
        if (self->seen[k] < self->rows) {
            self->low[k] = fmin(self->low[k], 0);
            self->high[k] = fmax(self->high[k], 0);
        }
}
