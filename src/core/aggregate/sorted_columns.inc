/* Sorts the columns of a block in the rows' element type. The including file defines REAL and FN(name). */

/* Put the smaller of each two values above the larger. */
static inline __attribute__((always_inline)) void
FN(compare_exchange)(REAL *upper, REAL *lower)
{
    P2PI_INDEPENDENT
    for (size_t k = 0; k < P2PI_COLUMNS; k++) {
        REAL a = upper[k], b = lower[k];

        upper[k] = a < b ? a : b;
        lower[k] = a > b ? a : b;
    }
}

/*
 * block = count rows, at most GROUP, each column sorted while its values are in registers. A row may be the block's.
 */
INLINE void
FN(sort_group)(size_t count, const REAL *const *row, REAL *block)
{
    P2PI_INDEPENDENT
    for (size_t k = 0; k < P2PI_COLUMNS; k++) {
        REAL x[GROUP];

        for (size_t i = 0; i < count; i++)
            x[i] = row[i][k];
#define EXCHANGE(i, j)                                                                                               \
    if ((j) < count) {                                                                                               \
        REAL a = x[i], b = x[j];                                                                                     \
                                                                                                                     \
        x[i] = a < b ? a : b;                                                                                        \
        x[j] = a > b ? a : b;                                                                                        \
    }
#include "core/aggregate/sorting_network.def"
#undef EXCHANGE
        for (size_t i = 0; i < count; i++)
            block[i * P2PI_STRIDE_OF(REAL) + k] = x[i];
    }
}

/* Each count is compiled by itself. */
P2PI_CLONES static void
FN(sorted_group)(size_t count, const REAL *const *row, REAL *block)
{
    switch (count) {
#define GROUP_OF(n)                                                                                                  \
    case n:                                                                                                          \
        FN(sort_group)(n, row, block);                                                                               \
        break;
        GROUP_OF(1)
        GROUP_OF(2)
        GROUP_OF(3)
        GROUP_OF(4)
        GROUP_OF(5)
        GROUP_OF(6)
        GROUP_OF(7)
        GROUP_OF(8)
        GROUP_OF(9)
        GROUP_OF(10)
        GROUP_OF(11)
        GROUP_OF(12)
        GROUP_OF(13)
        GROUP_OF(14)
        GROUP_OF(15)
        GROUP_OF(16)
#undef GROUP_OF
    }
}

/* Merge sorted groups of GROUP rows to the end of Batcher's sort. */
P2PI_CLONES static void
FN(sorted_merge)(size_t count, REAL *block)
{
    const size_t stride = P2PI_STRIDE_OF(REAL);

    for (size_t p = GROUP; p < count; p *= 2)
        for (size_t k = p; k > 0; k /= 2)
            for (size_t j = k % p; j + k < count; j += 2 * k)
                for (size_t i = j; i < j + k && i + k < count; i++)
                    if ((i ^ (i + k)) < 2 * p) /* both in one group of 2 p rows */
                        FN(compare_exchange)(block + i * stride, block + (i + k) * stride);
}

/* block = the columns from at on of rows first, first + 1, ..., sorted. */
static void
FN(sorted_rows)(const p2pi_rule_input *rows, size_t at, size_t first, size_t count, REAL *block)
{
    const size_t stride = P2PI_STRIDE_OF(REAL);
    const REAL *row[GROUP];

    for (size_t done = 0; done < count; done += GROUP) {
        size_t size = count - done < GROUP ? count - done : GROUP;

        for (size_t i = 0; i < size; i++)
            row[i] = p2pi_columns_at(rows, first + done + i, at, block + (done + i) * stride);
        FN(sorted_group)(size, row, block + done * stride);
    }
    FN(sorted_merge)(count, block);
}

/*
 * The values in the middle of a block go where a sort of the whole would put them, once its first count - count / 2
 * rows are sorted, and the others too. Of the last of the first part and the first of the second, of their next
 * neighbours and so on, the smaller ones are the smaller half of all.
 */
P2PI_CLONES static void
FN(sorted_meet)(size_t count, REAL *block)
{
    enum { LANES = 64 / sizeof(REAL) };
    const size_t stride = P2PI_STRIDE_OF(REAL), second = count - count / 2;

    for (REAL *x = block; x < block + P2PI_COLUMNS; x += LANES) {
        REAL below[LANES], above[LANES];

        for (size_t k = 0; k < LANES; k++) {
            below[k] = count % 2 ? x[k] : -INFINITY; /* of an odd count the first value has no partner */
            above[k] = INFINITY;
        }
        for (size_t i = 0; i < count / 2; i++)
            for (size_t k = 0; k < LANES; k++) {
                REAL a = x[(second - 1 - i) * stride + k], b = x[(second + i) * stride + k];
                REAL smaller = a < b ? a : b, larger = a > b ? a : b;

                below[k] = smaller > below[k] ? smaller : below[k];
                above[k] = larger < above[k] ? larger : above[k];
            }
        memcpy(x + (second - 1) * stride, below, sizeof below);
        memcpy(x + second * stride, above, sizeof above);
    }
}

/* sum = rows of the block added up in order; own, unless NULL, comes first. */
P2PI_CLONES static void
FN(sorted_sum)(const REAL *own, size_t count, const REAL *block, double *sum)
{
    for (size_t k = 0; k < P2PI_COLUMNS; k++)
        sum[k] = own == NULL ? 0 : (double)own[k];
    for (size_t j = 0; j < count; j++)
        for (size_t k = 0; k < P2PI_COLUMNS; k++)
            sum[k] += (double)block[j * P2PI_STRIDE_OF(REAL) + k];
}

/*
 * sum = the sum, per column, of rows first, first + 1, ... without the cut smallest and the cut largest, and of row 0
 * if own.
 */
static void
FN(sorted_middle)(const p2pi_rule_input *rows, size_t at, size_t first, size_t cut, bool own, REAL *sorted,
                  double *sum)
{
    const size_t stride = P2PI_STRIDE_OF(REAL);
    size_t count = rows->count - first, half = count - count / 2;
    const REAL *x;
    double spare[P2PI_COLUMNS];

    if (cut == 0)
        for (size_t j = 0; j < count; j++)
            FN(sorted_rows)(rows, at, first + j, 1, sorted + j * stride);
    else if (count - 2 * cut > 2)
        FN(sorted_rows)(rows, at, first, count, sorted);
    else {
        FN(sorted_rows)(rows, at, first, half, sorted);
        FN(sorted_rows)(rows, at, first + half, count / 2, sorted + half * stride);
        FN(sorted_meet)(count, sorted);
    }
    x = own ? p2pi_columns_at(rows, 0, at, spare) : NULL;
    FN(sorted_sum)(x, count - 2 * cut, sorted + cut * stride, sum);
}
