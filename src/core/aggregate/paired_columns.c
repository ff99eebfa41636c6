/* Kernels that fill a matrix with one value for each pair of rows (paired_columns.h). */
#include "core/aggregate/paired_columns.h"

#include "core/aggregate/sorted_columns.h"
#include "core/base/numeric/clones.h"

#include <string.h>

enum { TILE = 4 };

/* Vectors are handed to inline functions by address: how they are passed by value depends on the processor. */
typedef double eight __attribute__((vector_size(64), may_alias));
typedef double four __attribute__((vector_size(32), aligned(8), may_alias));

#define INLINE static inline __attribute__((always_inline))

INLINE void
widen_f64(const eight *sum, eight *wide)
{
    *wide = *sum;
}

INLINE void
widen_f32(const float *sum, eight *wide)
{
    double *lane = (double *)wide;

    for (size_t k = 0; k < 8; k++)
        lane[k] = (double)sum[k] + (double)sum[k + 8];
}

/* pair[t] += the sum of sum[t]'s eight lanes, for t < width: neighbours first, then pairs of them, then halves. */
INLINE void
add_folded(size_t width, const eight *sum, double *pair)
{
    eight ab = __builtin_shufflevector(sum[0], sum[1], 0, 8, 2, 10, 4, 12, 6, 14) +
               __builtin_shufflevector(sum[0], sum[1], 1, 9, 3, 11, 5, 13, 7, 15);
    eight cd = __builtin_shufflevector(sum[2], sum[3], 0, 8, 2, 10, 4, 12, 6, 14) +
               __builtin_shufflevector(sum[2], sum[3], 1, 9, 3, 11, 5, 13, 7, 15);
    eight abcd = __builtin_shufflevector(ab, cd, 0, 1, 8, 9, 4, 5, 12, 13) +
                 __builtin_shufflevector(ab, cd, 2, 3, 10, 11, 6, 7, 14, 15);
    four folded = __builtin_shufflevector(abcd, abcd, 0, 1, 2, 3) + __builtin_shufflevector(abcd, abcd, 4, 5, 6, 7);

    if (width == TILE)
        *(four *)pair += folded;
    else
        for (size_t t = 0; t < width; t++)
            pair[t] += folded[t];
}

#define KERNELS "core/aggregate/paired_columns.inc"
#include "core/base/numeric/both_types.inc"

static void
add_block(const p2pi_rule_input *rows, size_t at, const double *centre, double *block, double *pair)
{
    if (rows->type == P2P_F32)
        add_block_f32(rows, at, centre, (float *)block, pair);
    else
        add_block_f64(rows, at, centre, block, pair);
}

static void
mirror_upper_triangle(size_t count, double *pair)
{
    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < i; j++)
            pair[i * count + j] = pair[j * count + i];
}

void
p2pi_paired_distances(const p2pi_rule_input *rows, double *block, double *pair)
{
    memset(pair, 0, rows->count * rows->count * sizeof *pair);
    for (size_t at = 0; at < rows->dim; at += P2PI_COLUMNS)
        add_block(rows, at, NULL, block, pair);
    mirror_upper_triangle(rows->count, pair);
}

/* pair_ij = (v_i - z)'(v_j - z) for the coordinate-wise median z. */
void
p2pi_paired_products(const p2pi_rule_input *rows, double *block, double *pair)
{
    double *sorted = block + rows->count * P2PI_STRIDE, centre[P2PI_COLUMNS];

    memset(pair, 0, rows->count * rows->count * sizeof *pair);
    for (size_t at = 0; at < rows->dim; at += P2PI_COLUMNS) {
        p2pi_sorted_median(rows, at, sorted, centre);
        add_block(rows, at, centre, block, pair);
    }
    mirror_upper_triangle(rows->count, pair);
}

/*
 * Returns true if the pairwise values prove that no entry exceeds P2PI_LARGEST. Each term of the entrywise bound
 * |v_j| <= |v_0| + |v_0 - z| + |v_j - z| is limited to a quarter of it, where z is the median or row 0.
 */
bool
p2pi_paired_are_sound(const p2pi_rule_input *rows, const double *pair)
{
    const double most = P2PI_LARGEST(rows->type) / 4;
    bool sound = p2p_vec_norminf((p2p_view){ rows->row[0], rows->dim, rows->type }) <= most;

    for (size_t k = 0; k < rows->count * rows->count; k++)
        sound &= pair[k] <= most * most;
    return sound;
}
