/*
 * Kernels for coordinate-wise aggregators, which sort many columns at once with a sorting network (sorted_columns.h).
 */
#include "core/aggregate/sorted_columns.h"

#include "core/base/numeric/clones.h"

#include <math.h>
#include <string.h>

#define INLINE static inline __attribute__((always_inline))

enum { GROUP = 16 }; /* rows sorted in registers */

#define KERNELS "core/aggregate/sorted_columns.inc"
#include "core/base/numeric/both_types.inc"

/*
 * For one block of columns, averages the rows from `first` on without the `cut` smallest and `cut` largest values of
 * each column. With `own`, row 0 is included untrimmed.
 */
static void
middle_mean(const p2pi_rule_input *rows, size_t at, size_t first, size_t cut, bool own, double *sorted, double *mean)
{
    double number = (double)(rows->count - first - 2 * cut + (own != 0));

    if (rows->type == P2P_F32)
        sorted_middle_f32(rows, at, first, cut, own, (float *)sorted, mean);
    else
        sorted_middle_f64(rows, at, first, cut, own, sorted, mean);
    for (size_t k = 0; k < P2PI_COLUMNS; k++)
        mean[k] /= number;
}

void
p2pi_sorted_median(const p2pi_rule_input *rows, size_t at, double *sorted, double *median)
{
    middle_mean(rows, at, 0, (rows->count - 1) / 2, false, sorted, median);
}

void
p2pi_sorted_trimmed(const p2pi_rule_input *rows, size_t first, size_t cut, bool own, double *sorted, p2p_vec z)
{
    double mean[P2PI_COLUMNS];

    for (size_t at = 0; at < rows->dim; at += P2PI_COLUMNS) {
        middle_mean(rows, at, first, cut, own, sorted, mean);
        p2pi_columns_store(z, at, mean);
    }
}

P2PI_CLONES static void
sorted_distances_to(const double *centre, size_t count, const double *value, double *distance)
{
    for (size_t j = 0; j < count; j++)
        for (size_t k = 0; k < P2PI_COLUMNS; k++)
            distance[j * P2PI_STRIDE + k] = fabs(value[j * P2PI_STRIDE + k] - centre[k]);
}

/* A SIMD vector of eight doubles, and the result of comparing two of them: all bits of a lane set, or none. */
typedef double lanes __attribute__((vector_size(64), may_alias));
typedef int64_t masks __attribute__((vector_size(64), may_alias));

/*
 * Removes the value with the largest distance from each column, as in one pass of bubble sort: the farthest value so
 * far is carried down the rows, and swapped for any that is at least as far.
 */
P2PI_CLONES static void
sorted_drop_farthest(size_t count, double *distance, double *value)
{
    for (size_t k = 0; k < P2PI_COLUMNS; k += 8) {
        masks out_distance = *(masks *)(distance + k), out_value = *(masks *)(value + k);

        for (size_t at = k; at < (count - 1) * P2PI_STRIDE; at += P2PI_STRIDE) {
            masks d = *(masks *)(distance + at + P2PI_STRIDE), v = *(masks *)(value + at + P2PI_STRIDE);
            masks farther = (lanes)d >= (lanes)out_distance;

            *(masks *)(distance + at) = (farther & out_distance) | (~farther & d);
            *(masks *)(value + at) = (farther & out_value) | (~farther & v);
            out_distance = (farther & d) | (~farther & out_distance);
            out_value = (farther & v) | (~farther & out_value);
        }
    }
}

/* z_k = the mean of column k without the `cut` values that are farthest from its median. */
void
p2pi_sorted_near_median(const p2pi_rule_input *rows, size_t cut, double *block, p2p_vec z)
{
    size_t count = rows->count;
    double *distance = block + count * P2PI_STRIDE, centre[P2PI_COLUMNS];

    for (size_t at = 0; at < rows->dim; at += P2PI_COLUMNS) {
        p2pi_sorted_median(rows, at, distance, centre);
        p2pi_columns_load(rows, at, block);
        sorted_distances_to(centre, count, block, distance);
        for (size_t gone = 0; gone < cut; gone++)
            sorted_drop_farthest(count - gone, distance, block);
        sorted_sum_f64(NULL, count - cut, block, centre);
        for (size_t k = 0; k < P2PI_COLUMNS; k++)
            centre[k] /= (double)(count - cut);
        p2pi_columns_store(z, at, centre);
    }
}
