/*
 * hdc: compression by superposition, as in hyperdimensional computing. x is viewed as a row-major matrix. Each row is
 * multiplied elementwise by its key, a random sign vector, and the rows are summed in groups of `ratio`:
 *
 *     m_g = sum of B_l W_l over the rows l of group g;   decoded: row l is B_l m_g
 *
 * The other rows of the group act as noise, so the result is unbiased over the keys, with omega = ratio - 1. Keys are
 * redrawn every round so that the noise averages out over time. With keys=own, each node draws different keys, which
 * also reduces the noise in a mean over nodes. With keys=shared, all nodes use the same keys, and the messages are
 * all-reducible.
 *
 * Rosato, Panella, Osipov, Kleyko, arXiv:2106.09831.
 */
#include "catalogue/compressors/linear/projection.h"
#include "core/base/numeric/clones.h"
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <string.h>
#include <sys/param.h>

enum { KEYS_OWN, KEYS_SHARED };

typedef struct {
    int64_t rows, ratio, keys, vt;
} hdc_param;

typedef struct {
    p2pi_projection base;
    size_t cols, ratio;
    bool shared;
} superposition;

static p2p_random
open_keys(const p2pi_projection *self, const p2p_message_context *env)
{
    const superposition *w = (const superposition *)self;
    p2p_random r = p2pi_draw_shared(env, self->comp);

    if (!w->shared)
        r.node = env->node;
    return r;
}

/* Returns the index in the message to which entry i is added: its column within the sum of its group of rows. */
static size_t
cell_of(const superposition *w, size_t i)
{
    return i / (w->cols * w->ratio) * w->cols + i % w->cols;
}

/* y_i = x_i or y_i += x_i. The highest bit of key i changes the sign of x_i. */
P2PI_CLONES static void
hdc_bind(size_t n, const uint32_t *key, const double *restrict x, bool add, double *restrict y)
{
    for (size_t i = 0; i < n; i++) {
        const double v = (1 - 2 * (int)(key[i] >> 31)) * x[i];

        y[i] = add ? y[i] + v : v;
    }
}

/* Returns the number of entries from i on that are in the same row and before `end`. */
static size_t
run_length(const superposition *w, size_t i, size_t end)
{
    return MIN(w->cols - i % w->cols, end - i);
}

/* Cells are cleared just before their first use, while they are in the cache. */
static void
hdc_project_entries(p2pi_projection *self, const p2p_message_context *env, p2p_view x, double *out)
{
    const superposition *w = (const superposition *)self;
    p2p_random r = open_keys(self, env);
    uint32_t key[P2PI_CHUNK];
    double entry[P2PI_CHUNK];
    size_t cleared = 0;

    for (size_t at = 0; at < x.dim; at += P2PI_CHUNK) {
        const size_t length = p2pi_chunk_length(x.dim, at);

        p2p_random_words(&r, length, key);
        p2p_vec_convert((p2p_vec){ entry, length, P2P_F64 }, p2pi_subview(x, at, length));
        for (size_t i = 0, n; i < length; i += n) {
            const size_t cell = cell_of(w, at + i);

            n = run_length(w, at + i, at + length);
            for (; cleared < cell + n; cleared++)
                out[cleared] = 0;
            hdc_bind(n, key + i, entry + i, true, out + cell);
        }
    }
    memset(out + cleared, 0, (self->frame.count - cleared) * sizeof *out);
}

static void
hdc_project(p2pi_projection *self, const p2p_message_context *env, const double *x, double *out)
{
    hdc_project_entries(self, env, (p2p_view){ x, self->shape.dim, P2P_F64 }, out);
}

static void
hdc_restore(p2pi_projection *self, const p2p_message_context *env, const double *in, double *y)
{
    const superposition *w = (const superposition *)self;
    p2p_random r = open_keys(self, env);
    uint32_t key[P2PI_CHUNK];

    for (size_t at = 0; at < self->shape.dim; at += P2PI_CHUNK) {
        const size_t end = at + p2pi_chunk_length(self->shape.dim, at);

        p2p_random_words(&r, end - at, key);
        for (size_t i = at, n; i < end; i += n) {
            n = run_length(w, i, end);
            hdc_bind(n, key + (i - at), in + cell_of(w, i), false, y + i);
        }
    }
}

static const p2pi_projection_vt superpose = { .project = hdc_project,
                                              .restore = hdc_restore,
                                              .project_entries = hdc_project_entries };

static p2p_status
hdc_open(p2pi_codec *c, p2pi_arena *arena)
{
    const hdc_param *o = c->part[0].param;
    const size_t d = c->shape.dim, rows = (size_t)o->rows < d ? (size_t)o->rows : d;
    p2pi_projection *self = c->work;
    superposition *w = c->work;

    if (o->ratio > o->rows)
        return p2p_fail(P2P_EINVAL, "compressor \"hdc\": ratio=%lld: expected at most the number of rows, %lld",
                        (long long)o->ratio, (long long)o->rows);
    w->cols = (d - 1) / rows + 1;
    w->ratio = (size_t)o->ratio;
    w->shared = o->keys == KEYS_SHARED;
    self->vt = &superpose;
    self->frame = (p2pi_reals_frame){ .head = p2pi_codec_head(c, P2PI_FLAG_SHARED),
                                      .params = 3,
                                      .param = { (uint32_t)rows, (uint32_t)w->ratio, (uint32_t)o->keys },
                                      .count = ((rows - 1) / w->ratio + 1) * w->cols };
    p2pi_unbiased(&c->info.constants, (double)w->ratio - 1);
    if (w->shared)
        c->info.constants.traits |= P2P_COMPRESSOR_SHARED | P2P_COMPRESSOR_LINEAR;
    p2pi_projection_open(c, arena);
    return P2P_OK;
}

static const p2p_option hdc_options[] = {
    { "rows", P2P_OPT_INT, "16", "1", "4294967295", "rows of the matrix; at most the dimension",
      offsetof(hdc_param, rows) },
    { "ratio", P2P_OPT_INT, "2", "1", "4294967295", "number of rows per sum; at most the number of rows",
      offsetof(hdc_param, ratio) },
    { "keys", P2P_OPT_CHOICE, "own", "own|shared", NULL, "random signs: different at each node, or shared",
      offsetof(hdc_param, keys) },
    P2PI_OPTION_VT(hdc_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_hdc = {
    .entry = { .name = "hdc",
               .help = "sums groups of rows after multiplying them by random signs",
               .source = "arXiv:2106.09831",
               .options = hdc_options,
               .param_size = sizeof(hdc_param) },
    .family = 73,
    .scheme = &p2pi_projection_scheme,
    .open = hdc_open,
    .work = sizeof(superposition),
};
