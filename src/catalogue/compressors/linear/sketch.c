/*
 * sketch: the count sketch. Each of `rows` hash functions assigns every entry a column and a sign, and a cell holds
 * the signed sum of its entries. Each row thus estimates an entry as its sign times its cell. With k=0, the decoder
 * takes the mean of these estimates, which is unbiased with omega = (d - 1)/(rows cols). With k > 0, it takes their
 * median and keeps the k largest entries (the heavy hitters). An entry is found with probability 1 - exp(-c rows) if
 * x_i^2 exceeds a constant times ||x||^2/cols.
 *
 * All nodes use the same hash functions, so their sketches can be summed. With k=0, the functions are redrawn every
 * round so that the errors average out over time. With k > 0, they are fixed so that sketches from different rounds
 * can be summed as well.
 *
 * second=1 also sends the exact values of the heavy hitters, which takes a second exchange in an all-reduce.
 * memory=1 applies error feedback in sketch space: U = momentum U + S(x), A += U, y is decoded from A, A -= S(y).
 *
 * Charikar, Chen, Farach-Colton 2002; Ivkin et al., arXiv:1903.04488.
 */
#include "catalogue/compressors/linear/projection.h"
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/top_selection.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>
#include <string.h>

enum { ROWS_MAX = 64 };

typedef struct {
    p2p_count cols, k;
    int64_t rows, second, memory, vt;
    double momentum;
} sketch_param;

typedef struct {
    p2pi_projection base;
    size_t rows, cols, k;    /* k = 0: all entries, means */
    double momentum, *u, *a; /* memory: cells */
    double *taken;           /* cells of what was restored */
    uint32_t *hash;          /* rows x dim: 2 column + [sign is +] */
    p2p_random drawn;        /* from where */
    bool redrawn;            /* in each round */
    bool built;
    double *estimate;
    uint32_t *index;
    p2pi_top top;
} sketch;

/* Signs and orders are random, so branches on them would be slow. */
static const double sign_of[2] = { -1, 1 };

/*
 * Draw each entry's column and sign in every row, packed as 2 column + sign bit, unless the random stream is
 * unchanged.
 */
static void
build(p2pi_projection *self, const p2p_message_context *env)
{
    sketch *w = (sketch *)self;
    const size_t d = self->shape.dim;
    const p2p_random from =
        w->redrawn ? p2pi_draw_shared(env, self->comp) : p2p_random_open(env->seed, 0, 0, P2P_STREAM_SHARED);

    if (w->built && w->drawn.seed == from.seed && w->drawn.round == from.round && w->drawn.stream == from.stream)
        return;
    for (size_t j = 0; j < w->rows; j++) {
        p2p_random r = from;
        uint32_t *hash = w->hash + j * d;

        r.node = (uint32_t)j;
        p2p_random_words(&r, d, hash);
        for (size_t i = 0; i < d; i++) {
            uint32_t column = (uint32_t)((double)(hash[i] >> 8) * 0x1p-24 * (double)w->cols);

            hash[i] = 2 * column + (hash[i] & 1);
        }
    }
    w->drawn = from;
    w->built = true;
}

/* Adds every entry of x, with its sign, to one cell per row. A hash value is 2 * column + the sign bit. */
static void
sketch_project(p2pi_projection *self, const p2p_message_context *env, const double *x, double *out)
{
    sketch *w = (sketch *)self;
    size_t d = self->shape.dim;

    build(self, env);
    memset(out, 0, w->rows * w->cols * sizeof *out);
    for (size_t j = 0; j < w->rows; j++) {
        const uint32_t *hash = w->hash + j * d;
        double *cell = out + j * w->cols;

        for (size_t i = 0; i < d; i++)
            cell[hash[i] / 2] += sign_of[hash[i] & 1] * x[i];
    }
}

/* The estimate of entry i from row j of the sketch. */
static double
estimate_in(const sketch *w, size_t d, const double *cells, size_t j, size_t i)
{
    uint32_t hash = w->hash[j * d + i];
    double cell = cells[j * w->cols + hash / 2];

    return sign_of[hash & 1] * cell;
}

/* Sorts v in place, by an insertion sort without an early exit, and returns its median. */
static double
median_of(double *v, size_t n)
{
    for (size_t i = 1; i < n; i++)
        for (size_t j = i; j > 0; j--) {
            const double a = v[j - 1], b = v[j];

            v[j - 1] = a < b ? a : b;
            v[j] = a > b ? a : b;
        }
    return n % 2 ? v[n / 2] : (v[n / 2 - 1] + v[n / 2]) / 2;
}

static void
mean_estimates(const sketch *w, size_t d, const double *cells, double *y)
{
    for (size_t i = 0; i < d; i++) {
        double sum = 0;

        for (size_t j = 0; j < w->rows; j++)
            sum += estimate_in(w, d, cells, j, i);
        y[i] = sum / (double)w->rows;
    }
}

static void
pick_heavy(sketch *w, size_t d, const double *cells)
{
    double row[ROWS_MAX];

    for (size_t i = 0; i < d; i++) {
        for (size_t j = 0; j < w->rows; j++)
            row[j] = estimate_in(w, d, cells, j, i);
        w->estimate[i] = median_of(row, w->rows) + 0.0;
    }
    p2pi_top_select(&w->top, (p2p_view){ w->estimate, d, P2P_F64 }, w->k, w->index);
}

static void
sketch_restore(p2pi_projection *self, const p2p_message_context *env, const double *in, double *y)
{
    sketch *w = (sketch *)self;

    build(self, env);
    if (w->k == 0) {
        mean_estimates(w, self->shape.dim, in, y);
        return;
    }
    pick_heavy(w, self->shape.dim, in);
    memset(y, 0, self->shape.dim * sizeof *y);
    /* With second=1 the exact values follow the cells. */
    for (size_t j = 0; j < w->k; j++)
        y[w->index[j]] = self->late > 0 ? in[w->rows * w->cols + j] : w->estimate[w->index[j]];
}

/* The heavy hitters of the cells, by their values in x. */
static void
exact_values(p2pi_projection *self, const p2p_message_context *env, const double *x, double *reals)
{
    sketch *w = (sketch *)self;

    build(self, env);
    pick_heavy(w, self->shape.dim, reals);
    for (size_t j = 0; j < w->k; j++)
        reals[w->rows * w->cols + j] = x[w->index[j]];
}

/* Momentum and error accumulation on the sketch: u <- momentum u + cells, a <- a + u, and a replaces the cells. */
static void
gather_cells(p2pi_projection *self, double *cells)
{
    sketch *w = (sketch *)self;

    for (size_t i = 0; i < w->rows * w->cols; i++) {
        w->u[i] = w->momentum * w->u[i] + cells[i];
        w->a[i] += w->u[i];
        cells[i] = w->a[i];
    }
}

/* Subtracts the sketch of the decoded vector from the accumulator, which leaves the error for later rounds. */
static void
take_off_cells(p2pi_projection *self, const p2p_message_context *env, const double *restored)
{
    sketch *w = (sketch *)self;

    sketch_project(self, env, restored, w->taken);
    for (size_t i = 0; i < w->rows * w->cols; i++)
        w->a[i] -= w->taken[i];
}

static const p2pi_projection_vt count_sketch = { .project = sketch_project, .restore = sketch_restore };
static const p2pi_projection_vt exact_sketch = { .project = sketch_project,
                                                 .restore = sketch_restore,
                                                 .project_late = exact_values };
static const p2pi_projection_vt keeping_sketch = {
    .project = sketch_project, .restore = sketch_restore, .gather = gather_cells, .settle = take_off_cells
};

static p2p_status
check_options(const sketch *w, const sketch_param *o)
{
    if (o->second && w->k == 0)
        return p2p_fail(
            P2P_EINVAL,
            "compressor \"sketch\": second=1 sends the values of the heavy hitters, so it also requires k=");
    if (o->second && o->memory)
        return p2p_fail(P2P_EINVAL, "compressor \"sketch\": second=1 and memory=1 cannot be combined, because the "
                                    "memory of a sketch does not hold exact values");
    if (o->momentum > 0 && !o->memory)
        return p2p_fail(P2P_EINVAL, "compressor \"sketch\": momentum requires memory=1");
    return P2P_OK;
}

static void
keep_cells(p2pi_codec *c, sketch *w, double momentum, p2pi_arena *arena)
{
    const size_t cells = w->rows * w->cols;

    w->momentum = momentum;
    w->u = p2pi_arena_array(arena, cells, sizeof *w->u);
    w->a = p2pi_arena_array(arena, cells, sizeof *w->a);
    w->taken = p2pi_arena_array(arena, cells, sizeof *w->taken);
    p2pi_keep_common(c, "U", (p2p_vec){ w->u, cells, P2P_F64 });
    p2pi_keep_common(c, "A", (p2p_vec){ w->a, cells, P2P_F64 });
    c->info.constants.traits = P2P_COMPRESSOR_SHARED | P2P_COMPRESSOR_STATEFUL;
    c->info.constants.omega = NAN;
}

static p2p_status
sketch_open(p2pi_codec *c, p2pi_arena *arena)
{
    const sketch_param *o = c->part[0].param;
    size_t d = c->shape.dim;
    p2pi_projection *self = c->work;
    sketch *w = c->work;

    w->rows = (size_t)o->rows;
    w->cols = o->cols.share > 0 ? p2p_count_of(o->cols, d) : (size_t)o->cols.count;
    w->k = o->k.share > 0 || o->k.count > 0 ? p2p_count_of(o->k, d) : 0;
    P2P_TRY(check_options(w, o));
    if (o->second)
        self->vt = &exact_sketch;
    else
        self->vt = o->memory ? &keeping_sketch : &count_sketch;
    self->late = o->second ? w->k : 0;
    self->frame = (p2pi_reals_frame){ .head = p2pi_codec_head(c, P2PI_FLAG_SHARED),
                                      .params = 2,
                                      .param = { (uint32_t)w->rows, (uint32_t)w->cols },
                                      .count = w->rows * w->cols + self->late };
    w->hash = p2pi_arena_array(arena, w->rows * d, sizeof *w->hash);
    p2pi_arena_scratch(arena, &w->estimate, d, sizeof *w->estimate);
    p2pi_arena_scratch(arena, &w->index, d, sizeof *w->index);
    c->info.constants.traits = P2P_COMPRESSOR_SHARED;
    w->redrawn = w->k == 0 && !o->memory;
    if (w->k == 0) {
        c->info.constants.traits |= P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_LINEAR | P2P_COMPRESSOR_RANDOM;
        c->info.constants.omega = ((double)d - 1) / (double)(w->rows * w->cols);
    }
    if (o->memory)
        keep_cells(c, w, o->momentum, arena);
    p2pi_projection_open(c, arena);
    return w->k > 0 ? p2pi_top_open(&w->top, d, arena) : P2P_OK;
}

static const p2p_option sketch_options[] = {
    { "rows", P2P_OPT_INT, "5", "1", "64", "number of hash functions", offsetof(sketch_param, rows) },
    { "cols", P2P_OPT_COUNT, "1%", "1", "100%", "cells per hash function: a count, or a percentage of the dimension",
      offsetof(sketch_param, cols) },
    { "k", P2P_OPT_COUNT, "1%", "0", "100%", "number of heavy hitters kept; 0: estimate all entries by their means",
      offsetof(sketch_param, k) },
    { "second", P2P_OPT_BOOL, "0", NULL, NULL, "send the exact values of the heavy hitters too",
      offsetof(sketch_param, second) },
    { "memory", P2P_OPT_BOOL, "0", NULL, NULL, "error feedback within the sketch", offsetof(sketch_param, memory) },
    { "momentum", P2P_OPT_REAL, "0", "0", "1)", "momentum, with memory=1", offsetof(sketch_param, momentum) },
    P2PI_OPTION_VT(sketch_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_sketch = {
    .entry = { .name = "sketch",
               .help = "count sketch: hashed sums of entries with random signs",
               .source = "arXiv:1903.04488",
               .options = sketch_options,
               .param_size = sizeof(sketch_param) },
    .family = 50,
    .scheme = &p2pi_projection_scheme,
    .open = sketch_open,
    .work = sizeof(sketch),
};
