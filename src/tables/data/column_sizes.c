/*
 * Computes and merges the "size" of each feature: the binary exponent of its root mean square, over its non-zero
 * values (`of_values`) and over all rows (`of_rows`). A feature that is frequently non-zero also keeps its mean and
 * variance.
 */
#include "tables/data/column_sizes.h"

#include "core/base/grow.h"

#include <float.h>
#include <math.h>
#include <sys/param.h>

/* Returns log2(sqrt(square)), rounded to an integer. It avoids log2(), whose last bit depends on the machine. */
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

static bool
is_frequent(double share)
{
    return share * P2PI_FREQUENT_ROWS >= 1;
}

void
p2pi_column_sizes_add_mean(p2pi_column_sizes *self, p2pi_column_mean mean, double share)
{
    if (is_frequent(share) && isfinite(mean.mean) && isfinite(mean.variance))
        self->means[self->mean_count++] = mean;
}

/*
 * Drop each mean m that may come from fewer than `least` rows, because it could reveal their values. By Cauchy and
 * Schwarz, a feature is not 0 in at least rows m^2 / (m^2 + variance) rows. A mean that fails is small.
 */
void
p2pi_column_sizes_forget_rare_means(p2pi_column_sizes *self, double rows, double least)
{
    const double too_few = least - 0.5; /* between two counts, so that rounding errors do not decide */
    size_t kept = 0;

    for (size_t i = 0; i < self->mean_count; i++) {
        const p2pi_column_mean m = self->means[i];

        if (rows * m.mean * m.mean > too_few * (m.mean * m.mean + m.variance))
            self->means[kept++] = m;
    }
    self->mean_count = kept;
}

/* Allocates `count` sizes and an empty list with capacity for `means` means. */
static p2p_status
reserve(p2pi_column_sizes *self, size_t count, size_t means, p2pi_arena *arena)
{
    *self = (p2pi_column_sizes){ .count = count };
    self->of = p2pi_arena_array(arena, count, sizeof *self->of);
    self->means = p2pi_arena_array(arena, means, sizeof *self->means);
    return self->of != NULL && self->means != NULL ? P2P_OK : P2P_ENOMEM;
}

p2p_status
p2pi_column_sizes_copy(p2pi_column_sizes *out, const p2pi_column_sizes *sizes, p2pi_arena *arena)
{
    *out = (p2pi_column_sizes){ 0 };
    if (sizes->count == 0)
        return P2P_OK;
    P2P_TRY(reserve(out, sizes->count, sizes->mean_count, arena));
    memcpy(out->of, sizes->of, sizes->count * sizeof *out->of);
    for (size_t i = 0; i < sizes->mean_count; i++)
        out->means[out->mean_count++] = sizes->means[i];
    return P2P_OK;
}

/* ---- the rows of two sites */

static p2pi_column_size
size_at(const p2pi_column_sizes *self, size_t k)
{
    return k < self->count ? self->of[k] : p2pi_column_size_of(0, 0, 1);
}

static bool
has_mean(const p2pi_column_sizes *self, size_t next, size_t k)
{
    return next < self->mean_count && self->means[next].feature == k;
}

/* Returns the mean and variance of feature k, and advances the cursor *next through self->means. A rare feature has
 * no entry, and is given mean 0 and its root mean square as the standard deviation. */
static p2pi_column_mean
take_mean(const p2pi_column_sizes *self, size_t *next, size_t k)
{
    const int size = (int)size_at(self, k).of_rows;

    if (has_mean(self, *next, k))
        return self->means[(*next)++];
    return (p2pi_column_mean){ k, 0, size == P2PI_NO_SIZE ? 0 : ldexp(1, 2 * size) };
}

/*
 * Returns the mean and variance of two groups of rows together. `share` is the fraction of the rows that belong to b.
 * Source: Chan, Golub, LeVeque, The American Statistician 37(3), 1983.
 */
static p2pi_column_mean
pool(p2pi_column_mean a, p2pi_column_mean b, double share)
{
    const double apart = b.mean - a.mean;

    return (p2pi_column_mean){ a.feature, a.mean + share * apart,
                               (1 - share) * (a.variance + share * apart * apart) + share * b.variance };
}

/* Merges `other`, which has the fraction `share` of the combined rows. A feature keeps its mean if it is frequent on
 * either side. */
p2p_status
p2pi_column_sizes_join(p2pi_column_sizes *self, const p2pi_column_sizes *other, double share, p2pi_arena *arena)
{
    const p2pi_column_sizes a = *self, b = *other;
    size_t next_a = 0, next_b = 0;

    *self = (p2pi_column_sizes){ 0 };
    if (a.count == 0 || b.count == 0)
        return P2P_OK;
    P2P_TRY(reserve(self, MAX(a.count, b.count), a.mean_count + b.mean_count, arena));
    for (size_t k = 0; k < self->count; k++) {
        self->of[k].of_values = MAX(size_at(&a, k).of_values, size_at(&b, k).of_values);
        self->of[k].of_rows = MAX(size_at(&a, k).of_rows, size_at(&b, k).of_rows);
        if (has_mean(&a, next_a, k) || has_mean(&b, next_b, k))
            p2pi_column_sizes_add_mean(self, pool(take_mean(&a, &next_a, k), take_mean(&b, &next_b, k), share), 1);
    }
    return P2P_OK;
}

/* ---- the sums of rows */

static size_t
feature_at(const p2pi_record *row, size_t i)
{
    return row->columns != NULL ? row->columns[i] : i;
}

/* Source: Welford, Technometrics 4, 1962. */
static void
add_value(p2pi_value_sums *self, double value)
{
    const double from = value - self->mean;

    self->count++;
    self->mean += from / self->count;
    self->squares += from * (value - self->mean);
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
    for (size_t i = 0; i < row->count; i++)
        if (row->values[i] != 0)
            add_value(&self->of[feature_at(row, i)], row->values[i]);
    return P2P_OK;
}

/* The sums cover only non-zero values, so the moments over all rows come from pooling them with the zeros. */
p2p_status
p2pi_column_sums_sizes(const p2pi_column_sums *self, p2pi_arena *arena, p2pi_column_sizes *out)
{
    const size_t count = self->is_too_wide ? 0 : self->count;
    const double rows = (double)self->rows;
    size_t frequent = 0;

    for (size_t k = 0; k < count; k++)
        frequent += is_frequent(self->of[k].count / rows);
    P2P_TRY(reserve(out, count, frequent, arena));
    for (size_t k = 0; k < count; k++) {
        const p2pi_value_sums *v = &self->of[k];
        const p2pi_column_mean of_zeros = { k, 0, 0 }, of_values = { k, v->mean, v->squares / fmax(v->count, 1) };

        out->of[k] = p2pi_column_size_of(v->squares + v->count * v->mean * v->mean, v->count, rows);
        p2pi_column_sizes_add_mean(out, pool(of_zeros, of_values, v->count / rows), v->count / rows);
    }
    return P2P_OK;
}
