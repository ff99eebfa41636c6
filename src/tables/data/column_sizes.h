/*
 * The magnitude of each feature over all nodes' rows, rounded to a power of 2. All nodes hold the same values, so
 * they derive the same scale factors (tables/problems/column_scales.h).
 *
 * The mean and variance are kept only for features that are frequently nonzero. The mean of a rare feature is close
 * to 0 anyway, would add many bytes for text data, and could reveal the value in a single row.
 */
#ifndef P2PI_COLUMN_SIZES_H
#define P2PI_COLUMN_SIZES_H

#include "core/base/arena.h"
#include "tables/data/records.h"

/** A set with more features has no sizes. Their bytes must fit into one message. */
enum { P2PI_SIZES_MAX = 1 << 20 };
/** The exponent of a feature that is 0 in all rows. It is below all others. */
enum { P2PI_NO_SIZE = INT8_MIN };

/** The binary exponents of two root mean squares. */
typedef struct {
    int8_t of_values; /* the values that are not 0 */
    int8_t of_rows;   /* all rows */
} p2pi_column_size;

/**
 * A feature is frequent if it is not 0 in at least one of this many rows. The mean of another is below 1/4 of its
 * size.
 */
enum { P2PI_FREQUENT_ROWS = 16 };

typedef struct {
    size_t feature;
    double mean, variance; /* finite */
} p2pi_column_mean;

typedef struct {
    size_t count; /* later features are 0 in all rows. 0: the sizes are not known */
    p2pi_column_size *of;
    size_t mean_count;
    p2pi_column_mean *means; /* ascending, and below `count` */
} p2pi_column_sizes;

/** The size of a feature with this sum of squares, whose `values` of all `rows` are not 0. */
p2pi_column_size p2pi_column_size_of(double squares, double values, double rows);
/**
 * Append the mean of a feature that is not 0 in this share of the rows, if it is frequent. The array must have space.
 */
void p2pi_column_sizes_add_mean(p2pi_column_sizes *self, p2pi_column_mean mean, double share);
/** Keep only the means that stem from at least `least` values of these rows. That of one value would reveal it. */
void p2pi_column_sizes_forget_rare_means(p2pi_column_sizes *self, double rows, double least);
/** The copy is in the arena. P2P_ENOMEM. */
p2p_status p2pi_column_sizes_copy(p2pi_column_sizes *out, const p2pi_column_sizes *sizes, p2pi_arena *arena);
/**
 * Give each feature the larger one of its two sizes, and pool the means. The result is in the arena. P2P_ENOMEM.
 *
 * @param share of the rows of `other` in the rows of both.
 */
p2p_status p2pi_column_sizes_join(p2pi_column_sizes *self, const p2pi_column_sizes *other, double share,
                                  p2pi_arena *arena);

/** The values of a feature that are not 0. */
typedef struct {
    double count, mean;
    double squares; /* around the mean */
} p2pi_value_sums;

/** The sums from which the sizes follow. All members are 0 at first. The owner frees `of`. */
typedef struct {
    size_t rows, count, capacity;
    bool is_too_wide;
    p2pi_value_sums *of;
} p2pi_column_sums;

/** P2P_ENOMEM. */
p2p_status p2pi_column_sums_add(p2pi_column_sums *self, const p2pi_record *row);
/** P2P_ENOMEM. */
p2p_status p2pi_column_sums_sizes(const p2pi_column_sums *self, p2pi_arena *arena, p2pi_column_sizes *out);

#endif
