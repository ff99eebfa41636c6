/*
 * Kernels for the aggregators, whose input vectors are called rows (columns.h). They process blocks of P2PI_COLUMNS
 * entries in double precision, and sum in a fixed order.
 */
#include "core/aggregate/columns.h"

#include "core/base/numeric/clones.h"
#include "core/base/numeric/sum.h"

#include <math.h>
#include <string.h>

enum { GROUP = 4 }; /* rows that columns_add takes at a time */

#define LARGEST ((REAL)P2PI_LARGEST(TYPE))
#define KERNELS "core/aggregate/columns.inc"
#include "core/base/numeric/both_types.inc"

/* Call the kernel of the type. */
#define BOTH(type, f32_call, f64_call) ((type) == P2P_F32 ? (f32_call) : (f64_call))

/*
 * Returns the index of the first entry that is NaN or exceeds P2PI_LARGEST in magnitude, or x.dim if there is none.
 */
size_t
p2pi_columns_unsound(p2p_view x)
{
    return BOTH(x.type, columns_unsound_f32(x.dim, x.data), columns_unsound_f64(x.dim, x.data));
}

static size_t
columns_left(size_t dim, size_t at)
{
    return dim - at < P2PI_COLUMNS ? dim - at : P2PI_COLUMNS;
}

/* Returns the block of row j that starts at entry `at`. An incomplete last block is zero-padded in `spare`. */
const void *
p2pi_columns_at(const p2pi_rule_input *rows, size_t j, size_t at, void *spare)
{
    enum { CACHE_LINE = 64 };
    size_t n = columns_left(rows->dim, at), size = p2p_dtype_size(rows->type);
    const char *from = (const char *)rows->row[j] + at * size;

    /*
     * The kernels interleave more rows than the hardware prefetcher can track. Prefetch the next block into the
     * L2 cache, because it would not fit into L1 together with the current one.
     */
    for (size_t byte = P2PI_COLUMNS * size; byte < 2 * P2PI_COLUMNS * size && at + 2 * P2PI_COLUMNS <= rows->dim;
         byte += CACHE_LINE)
        __builtin_prefetch(from + byte, 0, 2);
    if (n == P2PI_COLUMNS)
        return from;
    memcpy(spare, from, n * size);
    memset((char *)spare + n * size, 0, (P2PI_COLUMNS - n) * size);
    return spare;
}

static void
load_row(const p2pi_rule_input *rows, size_t j, size_t at, double *block)
{
    double spare[P2PI_COLUMNS];
    const void *v = p2pi_columns_at(rows, j, at, spare);

    BOTH(rows->type, columns_load_f32(v, block), columns_load_f64(v, block));
}

void
p2pi_columns_load(const p2pi_rule_input *rows, size_t at, double *block)
{
    for (size_t j = 0; j < rows->count; j++)
        load_row(rows, j, at, block + j * P2PI_STRIDE);
}

void
p2pi_columns_store(p2p_vec z, size_t at, const double *block)
{
    size_t n = columns_left(z.dim, at);

    BOTH(z.type, columns_store_f32(n, block, (float *)z.data + at),
         columns_store_f64(n, block, (double *)z.data + at));
}

/* A batch of terms c_i v_i, which are added in one pass so that the sum can stay in a register. */
typedef struct {
    double c[GROUP];
    const void *row[GROUP];
    size_t filled;
} group;

static void
group_flush(group *g, p2p_dtype type, double *sum)
{
    if (g->filled == 0)
        return;
    for (; g->filled < GROUP; g->filled++) {
        g->c[g->filled] = 0;
        g->row[g->filled] = g->row[0];
    }
    BOTH(type, columns_add_f32(g->c, g->row, sum), columns_add_f64(g->c, g->row, sum));
    g->filled = 0;
}

static void
group_add(group *g, double c, const void *row, p2p_dtype type, double *sum)
{
    g->c[g->filled] = c;
    g->row[g->filled++] = row;
    if (g->filled == GROUP)
        group_flush(g, type, sum);
}

/* One block of sum_j c_j v_j. */
static void
blend_block(const p2pi_rule_input *rows, const double *c, size_t at, double *sum)
{
    double spare[GROUP][P2PI_COLUMNS];
    group g = { .filled = 0 };

    memset(sum, 0, P2PI_COLUMNS * sizeof *sum);
    for (size_t j = 0; j < rows->count; j++)
        if (c[j] != 0)
            group_add(&g, c[j], p2pi_columns_at(rows, j, at, spare[g.filled]), rows->type, sum);
    group_flush(&g, rows->type, sum);
}

void
p2pi_columns_blend(const p2pi_rule_input *rows, const double *c, p2p_vec z)
{
    double sum[P2PI_COLUMNS];

    for (size_t at = 0; at < rows->dim; at += P2PI_COLUMNS) {
        blend_block(rows, c, at, sum);
        p2pi_columns_store(z, at, sum);
    }
}

/* z = v_0 + sum_j c_j (v_j - v_0) for the rows v_j. */
void
p2pi_columns_pull(const p2pi_rule_input *rows, const double *c, p2p_vec z)
{
    double x[P2PI_COLUMNS], sum[P2PI_COLUMNS], spare[P2PI_COLUMNS];

    for (size_t at = 0; at < rows->dim; at += P2PI_COLUMNS) {
        load_row(rows, 0, at, x);
        memcpy(sum, x, sizeof sum);
        for (size_t j = 1; j < rows->count; j++)
            if (c[j] != 0) {
                const void *v = p2pi_columns_at(rows, j, at, spare);

                BOTH(rows->type, columns_add_difference_f32(c[j], v, x, sum),
                     columns_add_difference_f64(c[j], v, x, sum));
            }
        p2pi_columns_store(z, at, sum);
    }
}

/* r_j = |v_j - sum_i c_i v_i|^2 for each row v_j. */
void
p2pi_columns_spread(const p2pi_rule_input *rows, const double *c, double *r)
{
    double centre[P2PI_COLUMNS], spare[P2PI_COLUMNS];

    memset(r, 0, rows->count * sizeof *r);
    for (size_t at = 0; at < rows->dim; at += P2PI_COLUMNS) {
        blend_block(rows, c, at, centre);
        for (size_t j = 0; j < rows->count; j++) {
            const void *v = p2pi_columns_at(rows, j, at, spare);

            r[j] += BOTH(rows->type, columns_distance_f32(v, centre), columns_distance_f64(v, centre));
        }
    }
}

void
p2pi_columns_from_first(const p2pi_rule_input *rows, double *coefficient, double *r)
{
    memset(coefficient, 0, rows->count * sizeof *coefficient);
    coefficient[0] = 1;
    p2pi_columns_spread(rows, coefficient, r);
}

/* sum = sum_j c_j times row j of a loaded block. */
static void
combine_block(size_t count, const double *c, const double *block, double *sum)
{
    group g = { .filled = 0 };

    memset(sum, 0, P2PI_COLUMNS * sizeof *sum);
    for (size_t j = 0; j < count; j++)
        if (c[j] != 0)
            group_add(&g, c[j], block + j * P2PI_STRIDE, P2P_F64, sum);
    group_flush(&g, P2P_F64, sum);
}

void
p2pi_columns_transform(const p2pi_rule_input *rows, const double *matrix, size_t count, double *block,
                       void *const *out)
{
    double sum[P2PI_COLUMNS];

    for (size_t at = 0; at < rows->dim; at += P2PI_COLUMNS) {
        p2pi_columns_load(rows, at, block);
        for (size_t i = 0; i < count; i++) {
            p2p_vec z = { out[i], rows->dim, rows->type };

            combine_block(rows->count, matrix + i * rows->count, block, sum);
            p2pi_columns_store(z, at, sum);
        }
    }
}
