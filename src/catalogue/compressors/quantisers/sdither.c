/*
 * sdither: sparse dithering. Entries are quantised to q = floor(|x| / step + 1/2), where step = 2 ||x|| sqrt(nu / d),
 * and decoded as scale sign(x) q with the least-squares scale <|x|, q> / <q, q>. This is contractive with
 * delta >= 1 - nu, because the error is at most d (step/2)^2 even before the scale is optimised. round=random
 * replaces the 1/2 with a dither and sends step as the scale, which is unbiased with omega <= nu for any nu. The
 * codes are small and often zero, so entropy coding makes them cheap.
 *
 * Albasyoni, Safaryan, Condat, Richtarik, arXiv:2010.03246.
 */
#include "core/base/numeric/sum.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { ROUND_NEAR, ROUND_RANDOM };

static const double most_steps = 1 << 29;

typedef struct {
    double nu;
    int64_t round, code, dither, vt;
} sdither_param;

static p2p_status
sdither_open(p2pi_quantiser *self)
{
    const sdither_param *o = self->param;
    /* |x| <= ||x||, a wire format rounds step by less than a hundredth, and rounding goes up by less than 1. */
    double d = (double)self->shape.dim, largest = 1.01 * sqrt(d / o->nu) / 2 + 1;

    if (o->round == ROUND_NEAR && (o->nu > 1 || self->dither != P2PI_DITHER_BITS))
        return p2p_fail(P2P_EINVAL,
                        "compressor \"sdither\": the option dither and values of nu above 1 require round=random");
    if (largest > most_steps)
        return p2p_fail(P2P_EINVAL, "compressor \"sdither\": nu=%g: expected at least %g for dimension %zu", o->nu,
                        d / (3.9 * most_steps * most_steps), self->shape.dim);
    self->signed_codes = true;
    self->norm = P2PI_NORM_2;
    self->largest = 2 * (uint32_t)largest;
    if (o->round == ROUND_RANDOM)
        p2pi_unbiased(&self->constants, o->nu);
    else if (o->nu < 1)
        p2pi_contractive(&self->constants, 1 - o->nu);
    self->scales = 1;
    self->levels = 1;
    self->zero_is_free = true;
    return P2P_OK;
}

/* Symbols for the step that was measured. */
static void
sdither_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    const double *step = self->work;
    double dither[P2PI_CHUNK];

    if (!(*step > 0)) {
        memset(symbol, 0, y.dim * sizeof *symbol);
        return;
    }
    p2pi_quantiser_dithers(self, at, y.dim, 0.5, dither);
    p2pi_magnitude_steps(y, *step, dither, symbol);
}

/* Canonical sums in parts: chunks have a multiple of 16 entries. */
static double
least_squares_scale(p2pi_quantiser *self, p2p_view y)
{
    uint32_t symbol[P2PI_CHUNK];
    double product[16] = { 0 }, square[16] = { 0 }, squares;

    for (size_t at = 0; at < y.dim; at += P2PI_CHUNK) {
        p2p_view part = p2pi_subview(y, at, p2pi_chunk_length(y.dim, at));

        sdither_quantise(self, at, part, symbol);
        for (size_t i = 0; i < part.dim; i++) {
            double q = (symbol[i] + 1) >> 1;

            product[i % 16] += fabs(p2p_vec_get(part, i)) * q;
            square[i % 16] += q * q;
        }
    }
    squares = p2pi_sum_fold(square);
    return squares > 0 ? p2pi_sum_fold(product) / squares : *(const double *)self->work;
}

/* Sets step = 2 ||y|| sqrt(nu / d) and the scale for decoding, both rounded to the wire format. */
static void
sdither_measure(p2pi_quantiser *self, p2p_view y)
{
    const sdither_param *o = self->param;
    double *step = self->work;

    *step = p2pi_real_near(self->real, self->norm_found * (2 * sqrt(o->nu / (double)y.dim)));
    self->scale[0] = *step;
    if (o->round == ROUND_NEAR && isfinite(*step))
        self->scale[0] = p2pi_real_near(self->real, least_squares_scale(self, y));
}

static const p2pi_quantiser_vt sdither_quantiser = {
    .open = sdither_open,
    .measure = sdither_measure,
    .quantise = sdither_quantise,
    .dequantise = p2pi_dequantise_codes,
};

static const p2p_option sdither_options[] = {
    { "nu", P2P_OPT_REAL, "0.25", "(0", "1e4",
      "squared error or variance, relative to ||x||^2; at most 1 with round=near", offsetof(sdither_param, nu) },
    { "round", P2P_OPT_CHOICE, "near", "near|random", NULL, "rounding; random is unbiased",
      offsetof(sdither_param, round) },
    P2PI_OPTION_CODE(sdither_param, code),
    P2PI_OPTION_DITHER(sdither_param, dither),
    P2PI_OPTION_VT(sdither_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_sdither = {
    .entry = { .name = "sdither",
               .help = "sparse dithering: steps relative to ||x|| / sqrt d",
               .source = "arXiv:2010.03246",
               .options = sdither_options,
               .param_size = sizeof(sdither_param) },
    .family = 28,
    .quantiser = &sdither_quantiser,
    .work = sizeof(double),
};
