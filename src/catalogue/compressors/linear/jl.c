/*
 * jl: a Johnson-Lindenstrauss random projection to m reals. All nodes use the same projection in a given round.
 *
 *     rademacher   sends y = A x / sqrt m for a random sign matrix A, and decodes it as A' y / sqrt m.
 *                  omega = (d - 1)/m for every x
 *     srht         computes z = H D x / sqrt N, where N is d rounded up to a power of two, H is the Walsh-Hadamard
 *                  matrix and D holds random signs. Sends m entries of z, scaled by N/m, and decodes them as
 *                  D H y / sqrt N. omega <= N/m - 1, and the cost is d log d instead of d m
 *
 * Linear and unbiased. Johnson, Lindenstrauss 1984; Achlioptas 2003; Ailon, Chazelle 2009.
 */
#include "catalogue/compressors/linear/projection.h"
#include "core/base/numeric/sum.h"
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/hadamard.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>
#include <string.h>

enum { RADEMACHER, SRHT };
enum { SUBSET = 1 /* added to comp for the stream of the entries that are kept */ };

typedef struct {
    int64_t m, kind, vt;
} jl_param;

typedef struct {
    p2pi_projection base;
    double *row; /* N, or a row of A that is d long */
    uint32_t *kept;
    p2pi_subset subset;
} jl_work;

/* ---- rademacher */

static void
next_signs(p2p_random *r, size_t d, double *row)
{
    for (size_t i = 0; i < d; i++)
        row[i] = 1;
    p2p_random_signs(r, 1, d, row);
}

/* out = A x / sqrt m. The rows of A are drawn one at a time, so that the matrix is never stored. */
static void
rademacher_project(p2pi_projection *self, const p2p_message_context *env, const double *x, double *out)
{
    const jl_work *w = (const jl_work *)self;
    p2p_random r = p2pi_draw_shared(env, self->comp);
    size_t d = self->shape.dim, m = self->frame.count;

    for (size_t j = 0; j < m; j++) {
        next_signs(&r, d, w->row);
        P2PI_SUM(out[j], d, i, w->row[i] * x[i]);
        out[j] /= sqrt((double)m);
    }
}

/* y = A' in / sqrt m, redrawing the rows of A from the shared random stream. */
static void
rademacher_restore(p2pi_projection *self, const p2p_message_context *env, const double *in, double *y)
{
    const jl_work *w = (const jl_work *)self;
    p2p_random r = p2pi_draw_shared(env, self->comp);
    size_t d = self->shape.dim, m = self->frame.count;

    memset(y, 0, d * sizeof *y);
    for (size_t j = 0; j < m; j++) {
        double scaled = in[j] / sqrt((double)m);

        next_signs(&r, d, w->row);
        for (size_t i = 0; i < d; i++)
            y[i] += w->row[i] * scaled;
    }
}

/* ---- srht */

static void
draw_kept(p2pi_projection *self, const p2p_message_context *env)
{
    jl_work *w = (jl_work *)self;
    p2p_random r = p2pi_draw_shared(env, self->comp + SUBSET);

    p2pi_subset_draw(&w->subset, &r, self->frame.count, w->kept);
}

/* out = N/m times the m kept entries of H D x / sqrt N, with x padded by zeros to length N. */
static void
srht_project(p2pi_projection *self, const p2p_message_context *env, const double *x, double *out)
{
    jl_work *w = (jl_work *)self;
    p2p_random signs = p2pi_draw_shared(env, self->comp);
    size_t d = self->shape.dim, n = p2pi_power_of_two(d), m = self->frame.count;
    double factor = 1 / sqrt((double)n);

    draw_kept(self, env);
    memcpy(w->row, x, d * sizeof *x);
    memset(w->row + d, 0, (n - d) * sizeof *x);
    p2p_random_signs(&signs, 1, n, w->row);
    p2p_hadamard(n, w->row);
    for (size_t j = 0; j < m; j++)
        out[j] = w->row[w->kept[j]] * factor * ((double)n / (double)m);
}

/* y = the first d entries of D H z / sqrt N, where z holds `in` at the kept positions and 0 elsewhere. */
static void
srht_restore(p2pi_projection *self, const p2p_message_context *env, const double *in, double *y)
{
    jl_work *w = (jl_work *)self;
    p2p_random signs = p2pi_draw_shared(env, self->comp);
    size_t d = self->shape.dim, n = p2pi_power_of_two(d);

    draw_kept(self, env);
    memset(w->row, 0, n * sizeof *w->row);
    for (size_t j = 0; j < self->frame.count; j++)
        w->row[w->kept[j]] = in[j];
    p2p_hadamard(n, w->row);
    p2p_random_signs(&signs, 1 / sqrt((double)n), n, w->row);
    memcpy(y, w->row, d * sizeof *y);
}

/* ---- opening */

static const p2pi_projection_vt transforms[] = {
    [RADEMACHER] = { .project = rademacher_project, .restore = rademacher_restore },
    [SRHT] = { .project = srht_project, .restore = srht_restore },
};

static p2p_status
jl_open(p2pi_codec *c, p2pi_arena *arena)
{
    const jl_param *o = c->part[0].param;
    size_t d = c->shape.dim, n = p2pi_power_of_two(d), m = (size_t)o->m;
    p2pi_projection *self = c->work;
    jl_work *w = c->work;

    m = m < d ? m : d;
    self->vt = &transforms[o->kind];
    self->frame = (p2pi_reals_frame){ .head = p2pi_codec_head(c, P2PI_FLAG_SHARED),
                                      .params = 2,
                                      .param = { (uint32_t)m, (uint32_t)o->kind },
                                      .count = m };
    w->row = p2pi_arena_array(arena, n, sizeof *w->row);
    w->kept = p2pi_arena_array(arena, m, sizeof *w->kept);
    c->info.constants.traits =
        P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_LINEAR | P2P_COMPRESSOR_SHARED | P2P_COMPRESSOR_RANDOM;
    c->info.constants.omega = o->kind == RADEMACHER ? ((double)d - 1) / (double)m : (double)n / (double)m - 1;
    p2pi_projection_open(c, arena);
    return o->kind == SRHT ? p2pi_subset_open(&w->subset, n, m, arena) : P2P_OK;
}

static const p2p_option jl_options[] = { { "m", P2P_OPT_INT, "16", "1", "4294967295",
                                           "number of values sent; at most the dimension", offsetof(jl_param, m) },
                                         { "kind", P2P_OPT_CHOICE, "rademacher", "rademacher|srht", NULL,
                                           "type of projection", offsetof(jl_param, kind) },
                                         P2PI_OPTION_VT(jl_param, vt),
                                         P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_jl = {
    .entry = { .name = "jl",
               .help = "random projection to m dimensions",
               .source = "Johnson, Lindenstrauss 1984",
               .options = jl_options,
               .param_size = sizeof(jl_param) },
    .family = 51,
    .scheme = &p2pi_projection_scheme,
    .open = jl_open,
    .work = sizeof(jl_work),
};
