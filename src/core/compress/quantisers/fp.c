/*
 * fp: conversion to a narrow floating-point format: binary16, bfloat16, or one of the two 8-bit formats of the OCP
 * specification. Rounding is either to nearest (ties to even) or stochastic. Subnormal numbers are kept, and overflow
 * saturates at the largest finite value. scale=max first scales max |x| to that value, so that the whole range of the
 * format is used. The relative error of a normal number is at most 2^-(mantissa bits + 1).
 *
 * Micikevicius et al., arXiv:2209.05433; OCP 8-bit floating point specification, 2023.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/float_kernels.h"
#include "core/compress/kernels/halves.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { TYPE_F16, TYPE_BF16, TYPE_E4M3, TYPE_E5M2 };
enum { ROUND_NEAR, ROUND_RANDOM };
enum { SCALE_NONE, SCALE_MAX };

/* e4m3 has no infinity: only its last pattern is not a number. */
static const p2pi_small_float formats[] = {
    [TYPE_F16] = P2PI_BINARY16,
    [TYPE_BF16] = P2PI_BFLOAT16,
    [TYPE_E4M3] = { 4, 3, 7, 0x7E },
    [TYPE_E5M2] = { 5, 2, 15, 0x7B },
};

typedef struct {
    int64_t type, round, scale, code, dither, vt;
} fp_param;

static const p2pi_small_float *
format_of(const p2pi_quantiser *self)
{
    return &formats[((const fp_param *)self->param)->type];
}

/* A contraction of every vector only where the range is that of the entries. */
static void
fp_constants(p2pi_quantiser *self, const fp_param *o)
{
    self->constants.traits = o->round == ROUND_RANDOM ? P2P_COMPRESSOR_RANDOM : 0;
    if (o->type == TYPE_BF16 && self->shape.type == P2P_F32 && o->round == ROUND_NEAR)
        p2pi_contractive(&self->constants, 1 - ldexp(1, -16));
}

static p2p_status
fp_open(p2pi_quantiser *self)
{
    const fp_param *o = self->param;
    const p2pi_small_float *f = format_of(self);

    if (o->scale == SCALE_NONE && o->vt != 0)
        return p2p_fail(P2P_EINVAL,
                        "compressor \"fp\": vt sets the format of the scale, but scale=none does not send a scale");
    self->params = 1;
    self->param_value[0] = (uint32_t)o->type;
    self->largest = (UINT32_C(2) << (f->exponent_bits + f->mantissa_bits)) - 1;
    self->plain_symbols = o->scale == SCALE_NONE;
    self->norm = o->scale == SCALE_MAX ? P2PI_NORM_INF : P2PI_NORM_NONE;
    fp_constants(self, o);
    self->scales = o->scale == SCALE_MAX;
    self->reach = p2pi_small_float_value(f, f->top);
    return P2P_OK;
}

static void
fp_measure(p2pi_quantiser *self, p2p_view y)
{
    (void)y;
    if (self->scales > 0)
        self->scale[0] = p2pi_real_up(self->real, self->norm_found / self->reach);
}

static void
fp_quantise(p2pi_quantiser *self, size_t at, p2p_view y, uint32_t *symbol)
{
    const fp_param *o = self->param;
    double dither[P2PI_CHUNK], divisor = self->scales > 0 && self->scale[0] > 0 ? self->scale[0] : 1;
    p2p_vec u = { dither, y.dim, P2P_F64 };

    if (o->round == ROUND_RANDOM)
        p2pi_draw_dithers_at(self->env, self->comp, self->dither, at, u);
    p2pi_small_floats(format_of(self), y, divisor, o->round == ROUND_RANDOM ? dither : NULL, symbol);
}

static size_t
fp_first_bad(const p2pi_quantiser *self, const uint32_t *symbol, size_t n)
{
    return p2pi_small_floats_first_bad(format_of(self), symbol, n);
}

static void
fp_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    (void)at;
    p2pi_from_small_floats(format_of(self), symbol, self->scales > 0 ? self->scale[0] : 1, y);
}

/* Returns the wire format whose patterns are the symbols, or P2PI_REAL_F32 if there is none. */
static p2pi_real
real_of(const p2pi_quantiser *self)
{
    const fp_param *o = self->param;

    if (o->scale != SCALE_NONE || o->type > TYPE_BF16)
        return P2PI_REAL_F32;
    return o->type == TYPE_F16 ? P2PI_REAL_F16 : P2PI_REAL_BF16;
}

static bool
fp_pack(const p2pi_quantiser *self, p2p_view y, uint8_t *fields)
{
    return !(self->constants.traits & P2P_COMPRESSOR_RANDOM) && p2pi_halves_store(real_of(self), y, fields);
}

/* A fast path that decodes 16-bit fields straight into the target. Returns false if it does not apply. */
static bool
fp_give(const p2pi_quantiser *self, const p2pi_fields *fields, const p2pi_target *t)
{
    p2pi_chunk chunk;
    const p2p_vec v = t->add ? p2pi_chunk_vec(&chunk, t->y.dim, t->y.type) : t->y;

    if (fields->width != 16 || !p2pi_halves_load(real_of(self), fields->stream, v))
        return false;
    p2pi_target_give(t, v);
    return true;
}

static const p2pi_quantiser_vt fp_quantiser = {
    .open = fp_open,
    .measure = fp_measure,
    .quantise = fp_quantise,
    .first_bad = fp_first_bad,
    .dequantise = fp_dequantise,
    .pack = fp_pack,
    .give = fp_give,
};

static const p2p_option fp_options[] = {
    { "type", P2P_OPT_CHOICE, "f16", "f16|bf16|e4m3|e5m2", NULL, "floating-point format", offsetof(fp_param, type) },
    { "round", P2P_OPT_CHOICE, "near", "near|random", NULL, "rounding; random is unbiased within the range",
      offsetof(fp_param, round) },
    { "scale", P2P_OPT_CHOICE, "none", "none|max", NULL,
      "max: scale the largest magnitude to the largest value of the format", offsetof(fp_param, scale) },
    P2PI_OPTION_CODE(fp_param, code),
    P2PI_OPTION_DITHER(fp_param, dither),
    P2PI_OPTION_VT(fp_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_fp = {
    .entry = { .name = "fp",
               .help = "16-bit or 8-bit floating-point numbers",
               .source = "arXiv:2209.05433",
               .options = fp_options,
               .param_size = sizeof(fp_param) },
    .family = 37,
    .quantiser = &fp_quantiser,
};
