/*
 * binary, levels: quantisers with a bounded range, set by a per-round scale s that both ends know without
 * communicating. These are the quantisers of Dyna-COLD, which are contractive within their range: if s exceeds the
 * largest innovation, the next innovation is smaller, so s can shrink every round.
 *
 *     binary   z = [x < 0], decoded +- s/2;                                error at most s/2 where |x| <= s
 *     levels   cells of width w = 2^(1-bits) on [-1, 1], clipped: k = floor(x / s / w), decoded (k + 1/2) w s
 *
 * The codes are all-reducible. Zhang, You, Xie, arXiv:2105.06697.
 */
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

typedef struct {
    int64_t bits, code;
} bounded_param;

/* binary has no option bits. It is one bit, with cells of width 1 centred at +-1/2. */
static p2p_status
bounded_open(p2pi_quantiser *self)
{
    const bounded_param *o = self->param;
    const unsigned bits = o->bits > 0 ? (unsigned)o->bits : 1;

    self->params = o->bits > 0;
    self->param_value[0] = bits;
    self->largest = (UINT32_C(1) << bits) - 1;
    self->needs_scale = self->plain_symbols = true;
    self->constants.traits = P2P_COMPRESSOR_ABSOLUTE | P2P_COMPRESSOR_ADDITIVE;
    self->constants.error2 = (double)self->shape.dim * ldexp(1, -2 * (int)bits);
    self->constants.range = 1;
    return P2P_OK;
}

/* ---- binary */

static void
binary_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    (void)at;
    p2pi_select(symbol, self->env->scale * 0.5, self->env->scale * -0.5, y);
}

/* Symbol k decodes to offset + k step: s/2 for 0, and -s/2 for 1. */
static void
binary_affine(const p2pi_quantiser *self, double *offset, double *step)
{
    *offset = self->env->scale * 0.5;
    *step = -self->env->scale;
}

/* ---- levels */

static void
levels_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    const bounded_param *o = self->param;

    (void)at;
    p2pi_cells(y, self->env->scale, (unsigned)o->bits, symbol);
}

static void
levels_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    const bounded_param *o = self->param;

    (void)at;
    p2pi_from_cells(symbol, self->env->scale, (unsigned)o->bits, y);
}

/* Symbol k decodes to offset + k step, the centre of cell k of [-s, s]. */
static void
levels_affine(const p2pi_quantiser *self, double *offset, double *step)
{
    const bounded_param *o = self->param;

    *step = ldexp(self->env->scale, 1 - (int)o->bits);
    *offset = 0.5 * *step - self->env->scale;
}

static const p2pi_quantiser_vt binary_quantiser = {
    .open = bounded_open,
    .quantise = p2pi_quantise_signs,
    .quantise_bytes = p2pi_quantise_sign_bytes,
    .dequantise = binary_dequantise,
    .affine = binary_affine,
};

static const p2pi_quantiser_vt levels_quantiser = {
    .open = bounded_open,
    .quantise = levels_quantise,
    .dequantise = levels_dequantise,
    .affine = levels_affine,
};

static const p2p_option binary_options[] = { P2PI_OPTION_CODE(bounded_param, code), P2PI_OPTIONS_END };

static const p2p_option levels_options[] = {
    { "bits", P2P_OPT_INT, "2", "1", "16", "2^bits cells on [-1, 1] times the scale", offsetof(bounded_param, bits) },
    P2PI_OPTION_CODE(bounded_param, code),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_binary = {
    .entry = { .name = "binary",
               .help = "one bit per entry, relative to the current round's scale",
               .source = "arXiv:2105.06697",
               .options = binary_options,
               .param_size = sizeof(bounded_param) },
    .family = 33,
    .quantiser = &binary_quantiser,
};

const p2pi_compressor_vt p2pi_compressor_levels = {
    .entry = { .name = "levels",
               .help = "uniform quantisation, relative to the current round's scale",
               .source = "arXiv:2105.06697",
               .options = levels_options,
               .param_size = sizeof(bounded_param) },
    .family = 34,
    .quantiser = &levels_quantiser,
};
