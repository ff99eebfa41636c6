#include "tables/data/column_sizes.h"

#include "core/base/grow.h"

#include <float.h>
#include <math.h>
#include <sys/param.h>

/* The power of 2 that is nearest to the root. It needs no logarithm, whose last bit depends on the machine. */
static int8_t
exponent_of_root(double square)
{
    int exponent;

    if (!(square > 0))
        return P2PI_NO_SIZE;
    frexp(fmin(square, DBL_MAX), &exponent);
    return (int8_t)fmax(-INT8_MAX, fmin(INT8_MAX, floor(exponent / 2.0)));
}

p2pi_column_size
p2pi_column_size_of(double squares, double values, double rows)
{
    if (values == 0)
        return (p2pi_column_size){ P2PI_NO_SIZE, P2PI_NO_SIZE };
    return (p2pi_column_size){ exponent_of_root(squares / values), exponent_of_root(squares / rows) };
}

p2p_status
p2pi_column_sizes_join(p2pi_column_sizes *self, const p2pi_column_sizes *other, p2pi_arena *arena)
{
    const p2pi_column_sizes longer = self->count >= other->count ? *self : *other;
    const p2pi_column_sizes shorter = self->count >= other->count ? *other : *self;

    *self = (p2pi_column_sizes){ 0 };
    if (shorter.count == 0)
        return P2P_OK;
    if ((self->of = p2pi_arena_array(arena, longer.count, sizeof *self->of)) == NULL)
        return P2P_ENOMEM;
    self->count = longer.count;
    memcpy(self->of, longer.of, longer.count * sizeof *self->of);
    for (size_t k = 0; k < shorter.count; k++) {
        self->of[k].of_values = MAX(self->of[k].of_values, shorter.of[k].of_values);
        self->of[k].of_rows = MAX(self->of[k].of_rows, shorter.of[k].of_rows);
    }
    return P2P_OK;
}

/* ---- the sums of rows */

static size_t
feature_at(const p2pi_record *row, size_t i)
{
    return row->columns != NULL ? row->columns[i] : i;
}

p2p_status
p2pi_column_sums_add(p2pi_column_sums *self, const p2pi_record *row)
{
    const size_t width = row->count > 0 ? feature_at(row, row->count - 1) + 1 : 0;

    self->rows++;
    self->is_too_wide |= width > P2PI_SIZES_MAX;
    if (self->is_too_wide)
        return P2P_OK;
    if (width > self->count) {
        P2P_TRY(p2pi_grow("data", &self->of, &self->capacity, width, sizeof *self->of));
        memset(self->of + self->count, 0, (width - self->count) * sizeof *self->of);
        self->count = width;
    }
    for (size_t i = 0; i < row->count; i++) {
        self->of[feature_at(row, i)].squares += row->values[i] * row->values[i];
        self->of[feature_at(row, i)].values += row->values[i] != 0;
    }
    return P2P_OK;
}

p2p_status
p2pi_column_sums_sizes(const p2pi_column_sums *self, p2pi_arena *arena, p2pi_column_sizes *out)
{
    *out = (p2pi_column_sizes){ .count = self->is_too_wide ? 0 : self->count };
    if ((out->of = p2pi_arena_array(arena, out->count, sizeof *out->of)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < out->count; k++)
        out->of[k] = p2pi_column_size_of(self->of[k].squares, self->of[k].values, (double)self->rows);
    return P2P_OK;
}
