/*
 * ndither and edither: exponential dithering with the levels 0, base^(1-s), .., 1/base, 1. Let r be the norm, rounded
 * up, and let t = |x|/r lie between the levels l_j <= t < l_(j+1). Then t is rounded up with probability
 * (t - l_j)/(l_(j+1) - l_j), which is unbiased; round=near rounds to the nearest level instead. Level c is decoded as
 * r sign(x) l_c. ndither (natural dithering) uses base 2.
 *
 * omega = (b + 1/b + 2)/4 - 1 + a min(1, a), a = sqrt d b^(1-s).
 *
 * Horvath et al., arXiv:1905.10988; Beznosikov, Horvath, Richtarik, Safaryan, arXiv:2002.12410 (general base).
 */
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { ROUND_RANDOM, ROUND_NEAR };
enum { NORM_2, NORM_INF };

/* Both members' options; ndither leaves base at 0. */
typedef struct {
    double base;
    int64_t levels, norm, round, code, dither, vt;
} dithering_param;

static p2p_status
dithering_open(p2pi_quantiser *self)
{
    const dithering_param *o = self->param;
    const double base = o->base > 0 ? o->base : 2;
    const double a = sqrt((double)self->shape.dim) * pow(base, 1 - (double)o->levels);
    p2pi_ladder *ladder = self->work;

    ladder->count = (uint32_t)o->levels;
    ladder->level[o->levels] = 1;
    for (size_t j = (size_t)o->levels; j > 1; j--)
        ladder->level[j - 1] = ladder->level[j] / base;
    self->params = 1;
    self->param_value[0] = (uint32_t)o->levels;
    self->signed_codes = true;
    self->norm = o->norm == NORM_2 ? P2PI_NORM_2 : P2PI_NORM_INF;
    self->largest = 2 * (uint32_t)o->levels;
    if (o->round == ROUND_RANDOM)
        p2pi_unbiased(&self->constants, (base + 1 / base + 2) / 4 - 1 + a * fmin(1, a));
    self->scales = 1;
    self->symbol_bits = 1 + log2((double)o->levels + 1);
    self->zero_is_free = true;
    return P2P_OK;
}

static void
dithering_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    double dither[P2PI_CHUNK];

    if (!(self->scale[0] > 0)) {
        memset(symbol, 0, y.dim * sizeof *symbol);
        return;
    }
    p2pi_quantiser_dithers(self, at, y.dim, nextafter(0.5, 0), dither);
    p2pi_climb(self->work, y, self->scale[0], dither, symbol);
}

static void
dithering_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    (void)at;
    p2pi_from_ladder(self->work, symbol, self->scale[0], y);
}

static const p2pi_quantiser_vt dithering_quantiser = {
    .open = dithering_open,
    .measure = p2pi_measure_norm,
    .quantise = dithering_quantise,
    .dequantise = dithering_dequantise,
};

#define OPTION_LEVELS                                                                                                \
    {                                                                                                                \
        "levels", P2P_OPT_INT, "8", "1", "63", "number of levels above 0", offsetof(dithering_param, levels)         \
    }

static const p2p_option ndither_options[] = { OPTION_LEVELS,
                                              P2PI_OPTION_NORM(dithering_param),
                                              P2PI_OPTION_ROUND(dithering_param, "random|near"),
                                              P2PI_OPTION_CODE(dithering_param, code),
                                              P2PI_OPTION_DITHER(dithering_param, dither),
                                              P2PI_OPTION_VT(dithering_param, vt),
                                              P2PI_OPTIONS_END };

static const p2p_option edither_options[] = { OPTION_LEVELS,
                                              { "base", P2P_OPT_REAL, "2", "(1", "16", "ratio of neighbouring levels",
                                                offsetof(dithering_param, base) },
                                              P2PI_OPTION_NORM(dithering_param),
                                              P2PI_OPTION_ROUND(dithering_param, "random|near"),
                                              P2PI_OPTION_CODE(dithering_param, code),
                                              P2PI_OPTION_DITHER(dithering_param, dither),
                                              P2PI_OPTION_VT(dithering_param, vt),
                                              P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_ndither = {
    .entry = { .name = "ndither",
               .help = "natural dithering: rounds to powers of two, relative to a norm",
               .source = "arXiv:1905.10988",
               .options = ndither_options,
               .param_size = sizeof(dithering_param) },
    .family = 26,
    .quantiser = &dithering_quantiser,
    .work = sizeof(p2pi_ladder),
};

const p2pi_compressor_vt p2pi_compressor_edither = {
    .entry = { .name = "edither",
               .help = "exponential dithering: rounds to powers of a base, relative to a norm",
               .source = "arXiv:2002.12410",
               .options = edither_options,
               .param_size = sizeof(dithering_param) },
    .family = 27,
    .quantiser = &dithering_quantiser,
    .work = sizeof(p2pi_ladder),
};
