/*
 * terngrad: stochastic ternary quantisation. With r = ||x||_inf, rounded up, and a dither u, the code c_i = sign(x_i)
 * min(floor(|x_i| / r + u_i), 1) is decoded as r c_i. This is unbiased with omega = (sqrt d - 1)/2, a bound that is
 * attained when one entry is 1 + sqrt d times the others. clip > 0 first clips the entries at that many standard
 * deviations (2.5 in the paper), which introduces bias.
 *
 * Wen et al., arXiv:1705.07878.
 */
#include "core/base/numeric/sum.h"
#include "core/compress/compress_draws.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

typedef struct {
    double clip;
    int64_t mirror, code, dither, vt;
} terngrad_param;

static p2p_status
terngrad_open(p2pi_quantiser *self)
{
    const terngrad_param *o = self->param;

    self->largest = 2;
    self->signed_codes = true;
    self->norm = P2PI_NORM_INF;
    self->constants.traits = P2P_COMPRESSOR_RANDOM | P2P_COMPRESSOR_MAX_NORM;
    if (o->clip == 0)
        p2pi_unbiased(&self->constants, (sqrt((double)self->shape.dim) - 1) / 2);
    self->scales = 1;
    self->symbol_bits = log2(3);
    self->zero_is_free = true;
    return P2P_OK;
}

static double
standard_deviation(p2p_view y)
{
    double d = (double)y.dim, mean, squares;

    P2PI_SUM(mean, y.dim, i, p2p_vec_get(y, i));
    mean /= d;
    P2PI_SUM(squares, y.dim, i, (p2p_vec_get(y, i) - mean) * (p2p_vec_get(y, i) - mean));
    return sqrt(squares / d);
}

/* Sets the scale to the largest magnitude after clipping at `clip` standard deviations. */
static void
terngrad_measure(p2pi_quantiser *self, p2p_view y)
{
    const terngrad_param *o = self->param;
    double *limit = self->work, largest = self->norm_found;

    if (o->clip > 0) {
        *limit = o->clip * standard_deviation(y);
        *limit = y.type == P2P_F32 ? (double)(float)*limit : *limit;
        largest = fmin(largest, *limit);
    }
    self->scale[0] = p2pi_real_up(self->real, largest);
}

/*
 * 1 - u, on the grid of u: an entry is kept where u < |x| / r, as in other implementations with the same random
 * numbers.
 */
static void
mirror(unsigned bits, uint32_t *dither, size_t n)
{
    for (size_t i = 0; i < n; i++)
        dither[i] ^= UINT32_MAX << (32 - bits);
}

static void
terngrad_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    const terngrad_param *o = self->param;
    const double *limit = self->work;
    const unsigned bits = self->dither;
    uint32_t dither[P2PI_CHUNK];
    p2pi_chunk clipped;
    p2p_vec v = p2pi_chunk_vec(&clipped, y.dim, y.type);

    if (!(self->scale[0] > 0)) {
        memset(symbol, 0, y.dim * sizeof *symbol);
        return;
    }
    if (o->clip > 0) {
        p2pi_clip(y, *limit, v);
        y = p2p_view_of(v);
    }
    p2pi_draw_dither_words(self->env, self->comp, bits, at, y.dim, dither);
    if (o->mirror)
        mirror(bits, dither, y.dim);
    p2pi_quantise(y, self->scale[0], 1, dither, symbol);
}

static const p2pi_quantiser_vt terngrad_quantiser = {
    .open = terngrad_open,
    .measure = terngrad_measure,
    .quantise = terngrad_quantise,
    .dequantise = p2pi_dequantise_codes,
};

static const p2p_option terngrad_options[] = {
    { "clip", P2P_OPT_REAL, "0", "0", "100", "clip entries at this many standard deviations; 0: no clipping",
      offsetof(terngrad_param, clip) },
    { "mirror", P2P_OPT_BOOL, "0", NULL, NULL, "dither with 1 - u instead of u", offsetof(terngrad_param, mirror) },
    P2PI_OPTION_CODE(terngrad_param, code),
    P2PI_OPTION_DITHER(terngrad_param, dither),
    P2PI_OPTION_VT(terngrad_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_terngrad = {
    .entry = { .name = "terngrad",
               .help = "rounds randomly to -1, 0 or 1 times the largest magnitude",
               .source = "arXiv:1705.07878",
               .options = terngrad_options,
               .param_size = sizeof(terngrad_param) },
    .family = 22,
    .quantiser = &terngrad_quantiser,
    .work = sizeof(double),
    .traits = P2PI_UNCORRELATED,
};
