/*
 * round: a uniform quantiser whose step is known to both ends. The code c = clip(floor(x / (step s) + 1/2), -limit,
 * limit) is decoded as step s c, where s is the scale of the current round. round=random replaces the 1/2 with a
 * dither, which is unbiased for entries within range. Codes from different nodes can be summed.
 *
 * In range (|x| <= step (limit + 1/2) s) the error is at most d (step s)^2 / 4.
 */
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { ROUND_NEAR, ROUND_RANDOM };

typedef struct {
    double step;
    int64_t limit, round, code, dither;
} round_param;

static p2p_status
round_open(p2pi_quantiser *self)
{
    const round_param *o = self->param;
    double d = (double)self->shape.dim;

    self->largest = 2 * (uint32_t)o->limit;
    self->signed_codes = true;
    self->needs_scale = self->plain_symbols = true;
    self->constants.traits = P2P_COMPRESSOR_ABSOLUTE | P2P_COMPRESSOR_ADDITIVE;
    self->constants.error2 = d * o->step * o->step / 4;
    self->constants.range = o->step * ((double)o->limit + (o->round == ROUND_NEAR ? 0.5 : 0));
    if (o->round == ROUND_RANDOM)
        self->constants.traits |= P2P_COMPRESSOR_RANDOM;
    self->symbol_bits = log2((double)self->largest + 1);
    return P2P_OK;
}

static void
round_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    const round_param *o = self->param;
    double dither[P2PI_CHUNK];

    p2pi_quantiser_dithers(self, at, y.dim, 0.5, dither);
    p2pi_steps(y, o->step * self->env->scale, dither, (uint32_t)o->limit, symbol);
}

static void
round_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    const round_param *o = self->param;

    (void)at;
    p2pi_dequantise(symbol, o->step * self->env->scale, 1, y);
}

static void
round_affine(const p2pi_quantiser *self, double *offset, double *step)
{
    const round_param *o = self->param;

    *step = o->step * self->env->scale;
    *offset = -(double)o->limit * *step;
}

static const p2pi_quantiser_vt round_quantiser = {
    .open = round_open,
    .quantise = round_quantise,
    .dequantise = round_dequantise,
    .affine = round_affine,
};

static const p2p_option round_options[] = {
    { "step", P2P_OPT_REAL, "1", "(0", "1e9", "grid spacing, as a multiple of the current round's scale",
      offsetof(round_param, step) },
    { "limit", P2P_OPT_INT, "127", "1", "1048576", "largest code", offsetof(round_param, limit) },
    { "round", P2P_OPT_CHOICE, "near", "near|random", NULL, "rounding; random is unbiased within the range",
      offsetof(round_param, round) },
    P2PI_OPTION_CODE(round_param, code),
    P2PI_OPTION_DITHER(round_param, dither),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_round = {
    .entry = { .name = "round",
               .help = "rounds to a fixed grid",
               .source = "arXiv:2105.06697",
               .options = round_options,
               .param_size = sizeof(round_param) },
    .family = 35,
    .quantiser = &round_quantiser,
};
