/*
 * maxnorm and multiscale: all-reducible quantisers. The nodes agree on a scale w, the largest of their norms, and
 * quantise each entry to a multiple of w/S:
 *
 *     stage 0   MAX   w = max_i norm(x_i), rounded up
 *     stage 1   MIN   multiscale: for each entry the largest level count S_t at which (|x|/w) S_t <= S_0 at all nodes
 *     last      SUM   c_i = sign(x_i) floor((|x_i|/w) S_t + u)
 *     out       (w/S_t) (sum of c_i)/n
 *
 * Integer sums do not depend on the order of summation, so all nodes get bitwise identical results. A point-to-point
 * message uses the sender's norm, and the symbol for each entry carries both its code and its t. With k > 0, the
 * vector is first reduced to k random coordinates, the same at all nodes, and scaled by d/k.
 *
 * Unbiased; the variance of an entry is at most (w/S_0)^2/4. Vineeth S, "Unbiased single-scale and multi-scale
 * quantizers for distributed optimization", 2021; the scale is chosen before rounding, which keeps it unbiased.
 */
#include "catalogue/compressors/quantisers/max_norm.h"

#include "core/compress/kernels/compress_kernels.h"

#include <math.h>
#include <stdlib.h>

enum { LEVELS_MAX = 1 << 20, COMP_COORDINATES = 2 };
enum { NORM_2, NORM_INF };

/* ---- coordinates */

static p2p_status
coordinates_open(p2pi_sparsifier *self)
{
    p2pi_max_norm *w = (p2pi_max_norm *)self->param;
    size_t k = p2p_count_of(w->o->k, self->shape.dim);

    self->least = self->most = k;
    self->constants.traits = P2P_COMPRESSOR_RANDOM | (k < self->shape.dim ? P2P_COMPRESSOR_CORRELATED : 0);
    if (w->o->scale)
        p2pi_unbiased(&self->constants, (double)self->shape.dim / (double)k - 1);
    return p2pi_subset_open(&w->subset, self->shape.dim, k, self->arena);
}

static size_t
coordinates_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    p2pi_max_norm *w = (p2pi_max_norm *)self->param;
    p2p_random r = p2pi_draw_shared(self->env, w->comp + COMP_COORDINATES);

    p2pi_subset_draw(&w->subset, &r, self->most, index);
    self->factor = w->o->scale ? (double)x.dim / (double)self->most : 1;
    return self->most;
}

/* ---- codes */

static p2p_status
codes_open(p2pi_quantiser *self)
{
    const p2pi_max_norm *w = self->param;
    const double b = (double)self->shape.dim, s = w->level[0];
    const uint64_t symbols = (2 * (uint64_t)w->level[0] + 1) * w->count;

    if (symbols > UINT32_MAX)
        return p2p_fail(P2P_EINVAL, "compressor \"multiscale\": %zu scales of up to %u levels: too many symbols",
                        w->count, w->level[0]);
    self->params = 2;
    self->param_value[0] = w->level[0];
    self->param_value[1] = (uint32_t)w->count;
    self->signed_codes = w->count == 1;
    self->largest = (uint32_t)symbols - 1;
    self->norm = w->o->norm == NORM_2 ? P2PI_NORM_2 : P2PI_NORM_INF;
    self->constants.traits = P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_RANDOM;
    self->constants.omega = fmin(b / (4 * s * s), w->o->norm == NORM_2 ? sqrt(b) / s : (1 + sqrt(b)) / (2 * s));
    self->name = w->count == 1 ? "maxnorm" : "multiscale";
    self->scales = 1;
    self->symbol_bits = p2pi_bit_length(2 * w->level[0]) + p2pi_bit_length(w->count - 1);
    self->zero_is_free = true;
    return P2P_OK;
}

/* symbol = zigzag(c) * (number of scales) + scale index, where zigzag maps 0, -1, 1, -2, .. to 0, 1, 2, 3, .. */
static void
codes_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    const p2pi_max_norm *w = self->param;
    uint32_t own[P2PI_CHUNK];

    p2pi_max_norm_scales(w, self->scale[0], y, own);
    p2pi_max_norm_quantise(w, self->env, self->scale[0], at, y, own, symbol);
    for (size_t i = 0; i < y.dim; i++) {
        const int32_t code = (int32_t)(symbol[i] - w->level[0]);

        symbol[i] = (uint32_t)(2 * abs(code) - (code < 0)) * (uint32_t)w->count + own[i];
    }
}

/* Splits each symbol into its scale index and its zigzag code, and decodes them as a mean over one node. */
static void
codes_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    const p2pi_max_norm *w = self->param;
    const uint32_t count = (uint32_t)w->count;
    uint32_t scale[P2PI_CHUNK], field[P2PI_CHUNK];

    (void)at;
    for (size_t i = 0; i < y.dim; i++) {
        const uint32_t zigzag = symbol[i] / count;

        scale[i] = symbol[i] % count;
        field[i] = w->level[0] + (zigzag >> 1 ^ -(zigzag & 1));
    }
    p2pi_max_norm_mean(w, self->scale[0], 1, scale, field, y);
}

static const p2pi_sparsifier_vt coordinates_vt = { .open = coordinates_open, .pick = coordinates_pick };
static const p2pi_quantiser_vt codes_vt = {
    .open = codes_open,
    .measure = p2pi_measure_norm,
    .quantise = codes_quantise,
    .dequantise = codes_dequantise,
};
static const p2pi_compressor_vt coordinates = { .entry = { .name = "k" },
                                                .family = 3,
                                                .sparsifier = &coordinates_vt };
static const p2pi_compressor_vt single_codes = { .entry = { .name = "maxnorm" },
                                                 .family = 30,
                                                 .quantiser = &codes_vt };
static const p2pi_compressor_vt multi_codes = { .entry = { .name = "multiscale" },
                                                .family = 31,
                                                .quantiser = &codes_vt };

/* ---- opening */

static p2p_status
read_levels(p2pi_max_norm *w, const char *text)
{
    const char *at = text;

    while (*at != '\0') {
        char *end;
        unsigned long level = strtoul(at, &end, 10);
        const bool is_level = *at >= '0' && *at <= '9' && level >= 1 && level <= LEVELS_MAX;
        const bool ends_well = *end == '\0' || (*end == '/' && end[1] != '\0');

        if (!is_level || w->count == P2PI_SCALES_MAX || !ends_well)
            break;
        w->level[w->count++] = (uint32_t)level;
        at = *end == '/' ? end + 1 : end;
    }
    p2pi_sort_words(w->level, w->count);
    for (size_t t = 1; t < w->count; t++)
        if (w->level[t] == w->level[t - 1])
            w->count = 0;
    if (*at == '\0' && w->count > 0)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "compressor \"multiscale\": levels=%.80s: expected up to %d different numbers from 1 to %d, such "
                    "as 7/31/127",
                    text, P2PI_SCALES_MAX, LEVELS_MAX);
}

static p2p_status
max_norm_open(p2pi_codec *c, p2pi_arena *arena)
{
    const p2pi_max_norm_param *o = c->part[0].param;
    const p2pi_compressor_vt *codes = o->level > 0 ? &single_codes : &multi_codes;
    const bool all = o->k.count == 0 && o->k.share == 0;
    p2pi_max_norm *w = c->work;
    p2pi_pipeline_work *p;

    if (codes == &single_codes)
        w->level[w->count++] = (uint32_t)o->level;
    else
        P2P_TRY(read_levels(w, o->levels.s));
    w->o = o;
    w->comp = c->comp;
    P2P_TRY(p2pi_private_pipeline(c, arena, all ? NULL : &coordinates, codes));
    p = c->operand[0]->work;
    w->dither = p->q->dither;
    p2pi_arena_scratch(arena, &w->scale, p->most, sizeof *w->scale);
    w->y.dim = p->most;
    p2pi_max_norm_stages(c, w);
    return P2P_OK;
}

static const p2pi_scheme max_norm_scheme = {
    .emit = p2pi_max_norm_emit,
    .absorb = p2pi_max_norm_absorb,
    .finish = p2pi_max_norm_finish,
};

#define OPTIONS_COMMON                                                                                               \
    P2PI_OPTION_NORM(p2pi_max_norm_param),                                                                           \
        { "k",                                                                                                       \
          P2P_OPT_COUNT,                                                                                             \
          "0",                                                                                                       \
          "0",                                                                                                       \
          "100%",                                                                                                    \
          "number of random entries, the same at all nodes; 0: all entries",                                         \
          offsetof(p2pi_max_norm_param, k) },                                                                        \
        { "scale",                                                                                                   \
          P2P_OPT_BOOL,                                                                                              \
          "1",                                                                                                       \
          NULL,                                                                                                      \
          NULL,                                                                                                      \
          "multiply the k entries by d/k, which removes the bias",                                                   \
          offsetof(p2pi_max_norm_param, scale) },                                                                    \
        P2PI_OPTION_CODE(p2pi_max_norm_param, code), P2PI_OPTION_DITHER(p2pi_max_norm_param, dither),                \
        P2PI_OPTION_VT(p2pi_max_norm_param, vt), P2PI_OPTIONS_END

static const p2p_option max_norm_options[] = { { "levels", P2P_OPT_INT, "8", "1", "1048576",
                                                 "number of levels above 0", offsetof(p2pi_max_norm_param, level) },
                                               OPTIONS_COMMON };

static const p2p_option multiscale_options[] = { { "levels", P2P_OPT_TEXT, "7/31/127", NULL, NULL,
                                                   "number of levels of each scale",
                                                   offsetof(p2pi_max_norm_param, levels) },
                                                 OPTIONS_COMMON };

const p2pi_compressor_vt p2pi_compressor_maxnorm = {
    .entry = { .name = "maxnorm",
               .help = "quantisation relative to the largest norm of all nodes, for all-reduces",
               .source = "Vineeth S, 2021",
               .options = max_norm_options,
               .param_size = sizeof(p2pi_max_norm_param) },
    .family = 30,
    .scheme = &max_norm_scheme,
    .open = max_norm_open,
    .work = sizeof(p2pi_max_norm),
};

const p2pi_compressor_vt p2pi_compressor_multiscale = {
    .entry = { .name = "multiscale",
               .help = "maxnorm with finer levels for small entries",
               .source = "Vineeth S, 2021",
               .options = multiscale_options,
               .param_size = sizeof(p2pi_max_norm_param) },
    .family = 31,
    .scheme = &max_norm_scheme,
    .open = max_norm_open,
    .work = sizeof(p2pi_max_norm),
};
