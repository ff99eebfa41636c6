/*
 * adacomp: adaptive residual compression. Given the residual R, let G = R + g and H = R + factor g. The vector is
 * divided into bins of consecutive entries, and an entry is selected if |H_i| reaches the largest |G| in its bin. It
 * is sent as sign(G_i) s, where s is the mean of the bin maxima, and the unsent part of G becomes the new R. The
 * number of entries sent thus adapts to the activity in each bin.
 *
 * Chen et al., AAAI 2018, arXiv:1712.02679.
 */
#include "core/compress/error_memory.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline.h"

#include "core/base/numeric/sum.h"

#include <math.h>

typedef struct {
    double factor;
    int64_t bin;
} adacomp_param;

typedef struct {
    const adacomp_param *o;
    p2pi_error_memory residual; /* R; it is G while a message is made */
    p2p_view x;
    double *largest; /* of each bin */
    size_t bins;
    double scale;
} binning;

/* ---- the parts */

/* x is G. */
static size_t
bins_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    binning *w = (binning *)self->param;
    size_t bin = (size_t)w->o->bin, k = 0;
    double sum;

    for (size_t b = 0; b < w->bins; b++) {
        size_t begin = b * bin, end = begin + bin < x.dim ? begin + bin : x.dim;

        w->largest[b] = p2p_vec_norminf(p2pi_subview(x, begin, end - begin));
        for (size_t i = begin; i < end && w->largest[b] > 0; i++)
            if (fabs(p2p_vec_get(x, i) + (w->o->factor - 1) * p2p_vec_get(w->x, i)) >= w->largest[b])
                index[k++] = (uint32_t)i;
    }
    P2PI_SUM(sum, w->bins, i, w->largest[i]);
    w->scale = sum / (double)w->bins;
    return k;
}

static p2p_status
signs_open(p2pi_quantiser *self)
{
    self->largest = 1;
    self->scales = 1;
    return P2P_OK;
}

static void
signs_measure(p2pi_quantiser *self, p2p_view y)
{
    const binning *w = self->param;

    (void)y;
    self->scale[0] = p2pi_real_near(self->real, w->scale);
}

static const p2pi_sparsifier_vt bins_vt = { .open = p2pi_private_open, .pick = bins_pick };
static const p2pi_quantiser_vt signs_vt = {
    .open = signs_open,
    .measure = signs_measure,
    .quantise = p2pi_quantise_signs,
    .dequantise = p2pi_dequantise_signs,
};
static const p2pi_compressor_vt bins = { .entry = { .name = "adacomp" }, .family = 13, .sparsifier = &bins_vt };
static const p2pi_compressor_vt signs = { .entry = { .name = "adacomp" }, .quantiser = &signs_vt };

/* ---- the scheme */

static p2p_status
adacomp_open(p2pi_codec *c, p2pi_arena *arena)
{
    binning *w = c->work;

    w->o = c->part[0].param;
    w->bins = (c->shape.dim - 1) / (size_t)w->o->bin + 1;
    w->largest = p2pi_arena_array(arena, w->bins, sizeof *w->largest);
    P2P_TRY(p2pi_private_pipeline(c, arena, &bins, &signs));
    p2pi_error_memory_open(&w->residual, c, "R", arena);
    return P2P_OK;
}

static p2p_status
adacomp_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    binning *w = c->work;

    w->x = x;
    return p2pi_error_memory_encode(&w->residual, 1, c, x, env, buf, len);
}

static const p2pi_scheme adacomp_scheme = { .encode = adacomp_encode };

static const p2p_option adacomp_options[] = {
    { "bin", P2P_OPT_INT, "50", "1", "16384", "number of consecutive entries per bin", offsetof(adacomp_param, bin) },
    { "factor", P2P_OPT_REAL, "2", "1", "8", "weight of the new vector in the selection",
      offsetof(adacomp_param, factor) },
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_adacomp = {
    .entry = { .name = "adacomp",
               .help = "keeps the most active entries of each bin and accumulates the rest",
               .source = "arXiv:1712.02679",
               .options = adacomp_options,
               .param_size = sizeof(adacomp_param) },
    .family = 13,
    .scheme = &adacomp_scheme,
    .open = adacomp_open,
    .work = sizeof(binning),
};
