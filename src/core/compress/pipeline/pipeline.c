/* Opens a pipeline: sets up its parts, computes the sizes, and combines the constants of sparsifier and quantiser.
 * These are p->s and p->q, and either may be NULL. */
#include "core/compress/pipeline/pipeline.h"

#include "core/base/varint.h"
#include "core/compress/coding/bits.h"

#include <math.h>

/* ---- opening */

static p2p_status
check_combination(const p2pi_pipeline_work *p, const p2pi_codec *c)
{
    const char *first = c->part[0].member->entry.name, *second = c->part[1].member->entry.name;

    if (p->s->everything)
        return p2p_fail(P2P_EINVAL, "compressor \"%s+%s\": %s keeps every entry: write %s alone", first, second,
                        first, second);
    if (p->s->real != p2pi_real_of(c->shape.type))
        return p2p_fail(P2P_EINVAL, "compressor \"%s+%s\": set vt on %s, which encodes the values", first, second,
                        second);
    if (p->q->vt->restore != NULL && p->s->sent)
        return p2p_fail(P2P_EINVAL,
                        "compressor \"%s+%s\": %s needs a support that is not sent, such as that of randk", first,
                        second, second);
    return P2P_OK;
}

static void
take_scratch(p2pi_pipeline_work *p, const p2pi_codec *c, p2pi_arena *arena)
{
    size_t entry = p2p_dtype_size(c->shape.type), dim = c->shape.dim;
    bool picks = p->s != NULL && !p->s->everything;

    p2pi_arena_scratch(arena, &p->clean, dim, entry);
    if (picks)
        p2pi_arena_scratch(arena, &p->value, p->most, entry);
    if (picks || p->sparse_form)
        p2pi_arena_scratch(arena, &p->index, p->most, sizeof *p->index);
    if (p->q == NULL)
        return;
    p2pi_arena_scratch(arena, &p->symbol, p2pi_quantiser_symbols(p->q, p->most), sizeof *p->symbol);
    p->q->scale = p2pi_arena_array(arena, p2pi_quantiser_scales(p->q, p->most) + 1, sizeof *p->q->scale);
}

/* ---- constants */

/* Adds the error of rounding to a wire format narrower than the element type, whose unit roundoff is `unit`. */
static void
round_constants(p2p_compressor_constants *k, p2pi_real real, p2p_dtype type)
{
    double unit = p2pi_real_unit(real);

    if (p2pi_real_unit(p2pi_real_of(type)) >= unit)
        return;
    k->traits &= ~(unsigned)P2P_COMPRESSOR_LOSSLESS;
    k->omega = (1 + k->omega) * (1 + unit * unit) - 1;
    k->delta *= 1 - unit * unit;
    k->bias += unit;
    k->variance *= (1 + unit) * (1 + unit);
}

/* The constants of sparsifier a followed by quantiser b. For unbiased parts, the second moments 1 + omega multiply.
 * Otherwise the quantiser's error is relative to the squared norm that the sparsifier has kept. */
static p2p_compressor_constants
combined_constants(const p2p_compressor_constants *a, const p2p_compressor_constants *b, p2pi_codec_info *info)
{
    p2p_compressor_constants k = P2PI_NO_CONSTANTS;

    k.traits = (a->traits & (P2P_COMPRESSOR_SPARSE | P2P_COMPRESSOR_SHARED | P2P_COMPRESSOR_RANDOM |
                             P2P_COMPRESSOR_STATEFUL | P2P_COMPRESSOR_ADAPTIVE)) |
               (b->traits & P2P_COMPRESSOR_RANDOM);
    k.traits |= p2pi_correlation(a);
    if (a->traits & b->traits & P2P_COMPRESSOR_UNBIASED) {
        k.traits |= P2P_COMPRESSOR_UNBIASED;
        k.omega = (1 + a->omega) * (1 + b->omega) - 1;
    } else if (a->traits & b->traits & P2P_COMPRESSOR_CONTRACTIVE) {
        k.traits |= P2P_COMPRESSOR_CONTRACTIVE;
        k.delta = a->delta * b->delta;
    } else if ((a->traits & P2P_COMPRESSOR_CONTRACTIVE) && (b->traits & P2P_COMPRESSOR_UNBIASED)) {
        info->moment = 1 + b->omega;
        info->gain = a->delta;
        k.bias = a->traits & P2P_COMPRESSOR_RANDOM ? a->bias : sqrt(1 - a->delta);
        k.variance = (a->traits & P2P_COMPRESSOR_RANDOM ? a->variance : 0) + b->omega;
        if (b->omega < 1) {
            k.traits |= P2P_COMPRESSOR_CONTRACTIVE;
            k.delta = a->delta * (1 - b->omega);
        }
    }
    return k;
}

static void
fill_constants(p2pi_pipeline_work *p, p2pi_codec *c)
{
    p2p_compressor_constants k;

    c->info.moment = c->info.gain = NAN;
    if (p->s != NULL && p->q != NULL)
        k = combined_constants(&p->s->constants, &p->q->constants, &c->info);
    else if (p->s != NULL) {
        k = p->s->constants;
        round_constants(&k, p->s->real, c->shape.type);
    } else
        k = p->q->constants;
    if (k.traits & P2P_COMPRESSOR_UNBIASED) {
        c->info.moment = 1 + k.omega;
        c->info.gain = 1;
    }
    c->info.constants = k;
}

/* ---- bits as papers count them */

static double
quantised_bits(const p2pi_quantiser *q, size_t k, bool zero)
{
    const size_t scales = q->vt->scales != NULL ? q->vt->scales(q, k) : q->scales;
    const size_t symbols = q->vt->symbols != NULL ? q->vt->symbols(q, k) : k;
    const double scale_bits = (double)scales * 8 * (double)p2pi_real_bytes(q->real);
    const double symbol_bits = q->symbol_bits > 0 ? q->symbol_bits : p2pi_bit_length(q->largest);

    return zero && q->zero_is_free ? scale_bits : scale_bits + q->param_bits + (double)symbols * symbol_bits;
}

/* The theoretical size of n values, plus ceil(log2 d) bits for each index if indices are sent. */
static double
nominal_bits(const p2pi_pipeline_work *p, const p2pi_codec *c, size_t n, bool zero)
{
    double values = p->q != NULL ? quantised_bits(p->q, n, zero) : (double)n * 8 * (double)p2pi_real_bytes(p->real);

    if (p->s == NULL || !p->s->sent)
        return values;
    return values + (double)n * ceil(log2(c->shape.dim < 2 ? 2 : (double)c->shape.dim));
}

static double
pipeline_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len)
{
    enum { COUNT_BITS = 32 };
    const p2pi_pipeline_work *p = c->work;
    const uint8_t *at = buf + 1;
    const bool zero = (buf[0] & P2PI_FLAG_ZERO) != 0;
    uint64_t n = p->most;

    if (p->s != NULL && zero && !p->s->counted_as_most)
        n = p->s->least;
    else if (p->s != NULL && buf[0] & P2PI_FLAG_SPARSE && !p->s->counted_as_most)
        p2pi_varint_read(&at, buf + len, UINT32_MAX, &n);
    else if (p->s != NULL && p->q == NULL && !(p->flags & P2PI_FLAG_SPARSE)) /* permk: one more at some nodes */
        n = (len - 1) / p2pi_real_bytes(p->real);
    return nominal_bits(p, c, (size_t)n, zero) + (p->s != NULL && p->s->number_counts ? COUNT_BITS : 0);
}

static size_t
message_bound(const p2pi_pipeline_work *p, const p2pi_codec *c)
{
    size_t bytes = 1 + P2PI_VARINT_MAX + P2PI_BITS_SPARE, reals = p2pi_real_bytes(p->real);

    /* The bound is exact if every entry is sent as a real, so that the message can be sent from this buffer. */
    if (p->q == NULL && p->s->everything)
        return 1 + p->most * reals;
    if (p->flags & P2PI_FLAG_SPARSE)
        bytes += p2pi_index_bound(p->most, c->shape.dim, p->s->index);
    if (p->q == NULL)
        return bytes + p->most * reals;
    bytes += p->q->sent_params * P2PI_VARINT_MAX;
    return bytes + p2pi_quantiser_scales(p->q, p->most) * reals +
           p2pi_value_bound(p2pi_quantiser_symbols(p->q, p->most), p->q->largest, p->q->code);
}

/* The messages of linear and additive compressors must be summable, so their layout cannot depend on x. */
static bool
has_fixed_layout(const p2pi_pipeline_work *p)
{
    if (p->s == NULL)
        return (p->q->constants.traits & P2P_COMPRESSOR_ADDITIVE) != 0;
    return p->q == NULL && (p->s->constants.traits & P2P_COMPRESSOR_LINEAR) != 0;
}

/* The last part reads its shared options from `last`. */
static p2p_status
open_parts(p2pi_codec *c, const p2pi_choice *last, p2pi_arena *arena)
{
    const p2pi_choice *first = c->part[1].member != NULL ? &c->part[0] : last;
    p2pi_pipeline_work *p = p2pi_arena_take(arena, sizeof *p);

    if (p == NULL)
        return P2P_ENOMEM;
    c->work = p;
    if (c->part[0].member != NULL)
        P2P_TRY(p2pi_sparsifier_open(p, c, first, arena));
    if (c->part[1].member != NULL)
        P2P_TRY(p2pi_quantiser_open(p, c, last, arena));
    if (p->s != NULL && p->q != NULL)
        P2P_TRY(check_combination(p, c));
    p->most = p->s != NULL ? p->s->most : c->shape.dim;
    p->real = p->q != NULL ? p->q->real : p->s->real;
    p->family = c->part[p->s == NULL].member->family;
    p->inner = p->s != NULL && p->q != NULL ? c->part[1].member->family : 0;
    p->flags = p->q != NULL ? P2PI_FLAG_SYMBOLS : 0;
    if (p->s != NULL && !p->s->everything)
        p->flags |= p->s->sent ? P2PI_FLAG_SPARSE : P2PI_FLAG_SHARED;
    p->fixed_layout = has_fixed_layout(p);
    p->sparse_form = p->s == NULL && p->q->signed_codes && !p->fixed_layout;
    take_scratch(p, c, arena);
    fill_constants(p, c);
    for (size_t i = 0; p->s != NULL && i < p->s->states; i++)
        c->info.state[c->info.states++] = p->s->state[i];
    c->info.constants.bits_nominal =
        p->s != NULL && p->s->least != p->s->most ? NAN : nominal_bits(p, c, p->most, false);
    c->info.bound = message_bound(p, c);
    p2pi_pipeline_set_stages(c);
    return P2P_OK;
}

p2p_status
p2pi_pipeline_open(p2pi_codec *c, p2pi_arena *arena)
{
    return open_parts(c, &c->part[c->part[1].member != NULL], arena);
}

/* Gives scheme c an internal pipeline as its operand, made of the sparsifier `picks` and the quantiser `codes`. Both
 * receive the scheme's work memory as their parameters. */
p2p_status
p2pi_private_pipeline(p2pi_codec *c, p2pi_arena *arena, const p2pi_compressor_vt *picks,
                      const p2pi_compressor_vt *codes)
{
    p2pi_codec *inner = c->operand[0] = p2pi_arena_take(arena, sizeof *inner);

    if (inner == NULL)
        return P2P_ENOMEM;
    inner->scheme = &p2pi_pipeline;
    inner->shape = c->shape;
    inner->comp = c->comp;
    inner->part[0] = (p2pi_choice){ picks, c->work };
    inner->part[1] = (p2pi_choice){ codes, c->work };
    P2P_TRY(open_parts(inner, &c->part[0], arena));
    p2pi_inherit_info(c);
    return P2P_OK;
}

p2p_status
p2pi_private_open(p2pi_sparsifier *self)
{
    self->most = self->shape.dim;
    self->sent = true;
    self->constants.traits = P2P_COMPRESSOR_STATEFUL;
    return P2P_OK;
}

const p2pi_scheme p2pi_pipeline = {
    .encode = p2pi_pipeline_encode,
    .decode = p2pi_pipeline_decode,
    .frame = p2pi_pipeline_frame,
    .unframe = p2pi_pipeline_unframe,
    .nominal = pipeline_nominal,
    .emit = p2pi_pipeline_emit,
    .absorb = p2pi_pipeline_absorb,
    .finish = p2pi_pipeline_finish,
};
