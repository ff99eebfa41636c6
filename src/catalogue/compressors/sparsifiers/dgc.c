/*
 * dgc: approximate top-k with a threshold estimated from a sample, as in deep gradient compression. The sample S
 * consists of the entries start, start + stride, .., and the threshold is its ceil(|S| k/d)-th largest magnitude. If
 * more than `upper` k entries reach the threshold, the k largest of them are kept. If fewer than `lower` k do, the
 * threshold is multiplied by `lower`, up to `iters` times. In any case, only the first k selected entries are sent.
 *
 * Contractive in expectation, but no constant better than 1/d holds for every vector.
 *
 * Lin, Han, Mao, Wang, Dally, ICLR 2018, arXiv:1712.01887.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/top_selection.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

typedef struct {
    p2p_count k, sample;
    double upper, lower;
    int64_t iters, index, vt;
} dgc_param;

typedef struct {
    size_t k, stride;
    uint32_t *reached;
    p2p_vec value; /* of samples, or of what has reached the threshold */
    uint32_t *chosen;
    p2pi_top top;
} sampling;

/* An odd multiple of 32, and fewer where that leaves too few samples. */
static void
choose_stride(sampling *w, const dgc_param *o, size_t d)
{
    size_t wanted = p2p_count_of(o->sample, d), least = (size_t)ceil(2 / ((double)w->k / (double)d));
    size_t enough = wanted > least ? wanted : least;

    w->stride = 1;
    if (d > least && wanted < d) {
        w->stride = (size_t)ceil((double)d / (double)enough / 32) * 32 + 1;
        while (d / w->stride < enough && w->stride > 1)
            w->stride = w->stride > 9 ? w->stride - 8 : 1;
    }
}

static p2p_status
dgc_open(p2pi_sparsifier *self)
{
    const dgc_param *o = self->param;
    size_t d = self->shape.dim;
    sampling *w = self->work;

    w->k = p2p_count_of(o->k, d);
    choose_stride(w, o, d);
    p2pi_arena_scratch(self->arena, &w->reached, d, sizeof *w->reached);
    p2pi_arena_scratch(self->arena, &w->chosen, d, sizeof *w->chosen);
    w->value = (p2p_vec){ p2pi_arena_array(self->arena, d, p2p_dtype_size(self->shape.type)), 0, self->shape.type };
    self->most = w->k;
    self->sent = self->picks_raw = true;
    self->constants.traits = w->stride > 1 ? P2P_COMPRESSOR_RANDOM : 0;
    return p2pi_top_open(&w->top, d, self->arena);
}

/* The rank-th largest magnitude of the sample. */
static double
ranked(sampling *w, size_t rank)
{
    p2p_view v = p2p_view_of(w->value);
    double least = INFINITY;

    p2pi_top_select(&w->top, v, rank, w->chosen);
    for (size_t j = 0; j < rank; j++)
        least = fmin(least, fabs(p2p_vec_get(v, w->chosen[j])));
    return least;
}

/* Estimate the k-th largest magnitude from a strided sample, whose start is chosen by the uniform variate u. */
static double
sampled_threshold(sampling *w, p2p_view x, double u)
{
    size_t start = (size_t)(u * (double)w->stride), rank;

    w->value.dim = 0;
    for (size_t i = start; i < x.dim; i += w->stride)
        w->reached[w->value.dim++] = (uint32_t)i;
    p2pi_gather(x, w->reached, 1, w->value);
    rank = (size_t)ceil((double)(w->value.dim * w->k) / (double)x.dim);
    return ranked(w, (size_t)fmax(1, fmin((double)rank, (double)w->value.dim)));
}

/* The k largest of those that have reached the threshold, in place. */
static size_t
keep_largest(sampling *w)
{
    p2pi_top_select(&w->top, p2p_view_of(w->value), w->k, w->chosen);
    for (size_t j = 0; j < w->k; j++)
        w->reached[j] = w->reached[w->chosen[j]];
    return w->k;
}

static size_t
dgc_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const dgc_param *o = self->param;
    sampling *w = self->work;
    p2p_random r = p2pi_draw(self->env, self->comp);
    double u, threshold;
    size_t n;

    p2p_random_uniform(&r, 1, &u);
    threshold = sampled_threshold(w, x, u);
    n = p2pi_reaching(x, threshold, w->reached);
    for (int64_t i = 0; w->stride > 1 && i < o->iters && n <= w->k && (double)n < o->lower * (double)w->k; i++) {
        threshold *= o->lower;
        n = p2pi_reaching(x, threshold, w->reached);
    }
    w->value.dim = n;
    p2pi_gather(x, w->reached, 1, w->value);
    const bool are_too_many = w->stride > 1 && o->iters > 0 && (double)n > (double)w->k * o->upper;
    if (are_too_many || (n > w->k && (p2pi_scan(p2p_view_of(w->value)) & P2PI_SCAN_NONFINITE)))
        n = keep_largest(w);
    n = n < w->k ? n : w->k;
    memcpy(index, w->reached, n * sizeof *index);
    return n;
}

static const p2pi_sparsifier_vt dgc_sparsifier = { .open = dgc_open, .pick = dgc_pick };

static const p2p_option dgc_options[] = {
    { "k", P2P_OPT_COUNT, "0.1%", "1", "100%", "maximum number or percentage of the entries that are sent",
      offsetof(dgc_param, k) },
    { "sample", P2P_OPT_COUNT, "1%", "1%", "100%", "sample size", offsetof(dgc_param, sample) },
    { "upper", P2P_OPT_REAL, "1.3", "1", "100", "multiple of k above which the k largest entries are selected",
      offsetof(dgc_param, upper) },
    { "lower", P2P_OPT_REAL, "0.8", "(0", "1)", "multiple of k below which the threshold is reduced by this factor",
      offsetof(dgc_param, lower) },
    { "iters", P2P_OPT_INT, "10", "0", "100", "number of threshold corrections", offsetof(dgc_param, iters) },
    P2PI_OPTION_INDEX(dgc_param, index),
    P2PI_OPTION_VT(dgc_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_dgc = {
    .entry = { .name = "dgc",
               .help = "keep about the k largest entries, using a threshold estimated from a sample",
               .source = "arXiv:1712.01887",
               .options = dgc_options,
               .param_size = sizeof(dgc_param) },
    .family = 12,
    .sparsifier = &dgc_sparsifier,
    .work = sizeof(sampling),
};
