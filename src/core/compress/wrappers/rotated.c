/*
 * rotated(C) applies C after a random rotation R, which both ends derive from the seed:
 *
 *     z = R x / rms(x);    message = (s, C(z));    decoded = s R' C(z)
 *
 * The entries of z are close to standard normal whatever x is. C therefore needs no range from the method, and its
 * error on any vector is about the error that p2pi_measured_error finds.
 *
 * If C is unbiased, s = rms(x), and the result is unbiased with the omega of C. Otherwise s = rms(x) |z|^2 / <C(z),
 * z>, which makes the error orthogonal to x. With a uniformly distributed R, that result would be unbiased too. Our R
 * is a product of randomised Hadamard transforms, which leaves a small bias in short vectors, so no class is
 * declared.
 *
 * Vargaftik et al., DRIVE, arXiv:2105.08339, and EDEN, arXiv:2108.08842.
 */
#include "core/compress/compress_draws.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/kernels/hadamard.h"
#include "core/compress/operand.h"

#include <float.h>
#include <math.h>
#include <p2popt/unstable/spec_traits.h>
#include <string.h>

enum {
    FAMILY = 64,
    SIGNS_COMP = 3, /* the random stream of R. The parts of C use the streams 0 and 1 */
    PASSES = 3,
    FACTOR_BYTES = 4
};

/* A quantiser with a fixed range covers this many standard deviations, which clips about 1 % of the entries of z. */
static const double COVERED_DEVIATIONS = 2.5;

typedef struct {
    p2p_vec z, decoded; /* scratch: z and C(z), of the element type */
    p2p_vec wide;       /* scratch: doubles for the transform. It has no data if the element type is f64 */
    size_t block;       /* the largest power of two that does not exceed the dimension */
    double scale;       /* of the round, as C sees it */
} rotated_work;

/* ---- the rotation */

/* Mix each entry with its mirror image, because the two blocks may hardly overlap. This map is its own inverse. */
static void
fold(double *z, size_t dim)
{
    const double half = sqrt(0.5);

    for (size_t i = 0, j = dim - 1; i < j; i++, j--) {
        const double a = z[i] * half, b = z[j] * half;

        z[i] = a + b;
        z[j] = a - b;
    }
}

/*
 * Random signs and a Hadamard transform, or their inverse. The second pass takes the last block, the others the
 * first.
 */
static void
transform_block(const p2pi_codec *c, const p2p_message_context *env, size_t pass, bool is_inverse, double *z)
{
    const size_t n = ((const rotated_work *)c->work)->block;
    double *block = pass == 1 ? z + c->shape.dim - n : z;
    p2p_random signs = p2pi_draw(env, c->comp + SIGNS_COMP);

    signs.next = pass * ((n + 31) / 32);
    if (is_inverse)
        p2p_hadamard(n, block);
    p2p_random_signs(&signs, 1 / sqrt((double)n), n, block);
    if (!is_inverse)
        p2p_hadamard(n, block);
}

/* v = factor R v, or factor R' v. Overlapping blocks avoid padding, which would lengthen the message. */
static void
rotate(const p2pi_codec *c, const p2p_message_context *env, bool is_inverse, double factor, p2p_vec v)
{
    const p2p_vec z = v.type == P2P_F64 ? v : ((const rotated_work *)c->work)->wide;

    if (z.data != v.data)
        p2p_vec_convert(z, p2p_view_of(v));
    p2p_vec_scale(z, factor);
    for (size_t k = 0; k < PASSES; k++) {
        const size_t pass = is_inverse ? PASSES - 1 - k : k;

        transform_block(c, env, pass, is_inverse, z.data);
        if (pass == (is_inverse ? 1 : 0))
            fold(z.data, z.dim);
    }
    if (z.data != v.data)
        p2p_vec_convert(v, p2p_view_of(z));
}

/* ---- the factor s: the upper 32 bits of an IEEE binary64, little-endian. It has the range of a double */

static void
store_factor(double factor, uint8_t *bytes)
{
    uint64_t bits;

    memcpy(&bits, &factor, sizeof bits);
    for (size_t i = 0; i < FACTOR_BYTES; i++)
        bytes[i] = (uint8_t)(bits >> (32 + 8 * i));
}

/* The factor is sent as the high 32 bits of a double, little-endian. */
static double
load_factor(const uint8_t *bytes)
{
    uint64_t bits = 0;
    double factor;

    for (size_t i = 0; i < FACTOR_BYTES; i++)
        bits |= (uint64_t)bytes[i] << (32 + 8 * i);
    memcpy(&factor, &bits, sizeof factor);
    return factor;
}

/* A rotation keeps the norm, so the result can be checked without computing it. */
static bool
is_representable(double factor, p2p_view decoded)
{
    const double largest = decoded.type == P2P_F32 ? FLT_MAX : DBL_MAX;

    return factor * p2p_vec_norm2(decoded) <= largest / (2 * sqrt((double)decoded.dim));
}

/*
 * Returns s / rms(x). A deterministic contraction keeps at least delta / 2 of z. A random one, such as randk with a
 * single entry, can keep arbitrarily little, and would have an infinite variance without this floor.
 */
static double
bias_correction(const p2pi_codec *c)
{
    const rotated_work *w = c->work;
    const p2p_compressor_constants *inner = &c->operand[0]->info.constants;
    double kept;

    if (inner->traits & P2P_COMPRESSOR_UNBIASED)
        return 1;
    kept = p2p_vec_dot(p2p_view_of(w->decoded), p2p_view_of(w->z)) / (double)c->shape.dim;
    kept = fmax(kept, inner->delta / 2);
    return kept > 0 ? 1 / kept : 0;
}

/* ---- messages */

static p2p_status
decode_operand(const p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, bool trusted)
{
    const rotated_work *w = c->work;
    p2p_message_context inner = *env;

    inner.scale = w->scale;
    return p2pi_codec_decode(
        c->operand[0], &inner, buf, len,
        &(p2pi_target){ .y = w->decoded, .add = false, .a = 1, .factor = 1, .trusted = trusted });
}

static p2p_status
rotated_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    const rotated_work *w = c->work;
    p2p_message_context inner = *env;
    double rms, factor;

    P2P_TRY(p2pi_clean_input(x, w->z));
    rms = p2p_vec_norm2(p2p_view_of(w->z)) / sqrt((double)x.dim);
    if (isinf(rms))
        return p2pi_real_overflow(p2pi_real_of(x.type), "the norm", rms);
    store_factor(rms >= DBL_MIN ? rms : 0, buf);
    rms = load_factor(buf); /* dividing by the rounded value keeps an unbiased C unbiased */
    rotate(c, env, false, rms > 0 ? 1 / rms : 0, w->z);
    inner.scale = w->scale;
    P2P_TRY(p2pi_codec_encode(c->operand[0], p2p_view_of(w->z), &inner, buf + FACTOR_BYTES, len));
    P2P_TRY(decode_operand(c, env, buf + FACTOR_BYTES, *len, true));
    factor = rms * bias_correction(c);
    if (!is_representable(factor, p2p_view_of(w->decoded)))
        return p2pi_real_overflow(p2pi_real_of(x.type), "the scale", factor);
    store_factor(factor, buf);
    *len += FACTOR_BYTES;
    return P2P_OK;
}

static p2p_status
rotated_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    const rotated_work *w = c->work;
    double factor;

    if (len < FACTOR_BYTES)
        return p2pi_refuse_message("it ends before the scale of the rotated vector");
    factor = load_factor(buf);
    P2P_TRY(decode_operand(c, env, buf + FACTOR_BYTES, len - FACTOR_BYTES, t->trusted));
    if (signbit(factor) || !is_representable(factor, p2p_view_of(w->decoded)))
        return p2pi_refuse_message("the scale of the rotated vector is negative, too large or not a number");
    if (t->y.data == NULL)
        return P2P_OK;
    rotate(c, env, true, factor, w->decoded);
    p2pi_target_give(t, w->decoded);
    return P2P_OK;
}

static double
rotated_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len)
{
    return 8 * FACTOR_BYTES + p2pi_codec_nominal(c->operand[0], buf + FACTOR_BYTES, len - FACTOR_BYTES);
}

static void
declare_constants(p2pi_codec *c)
{
    const p2p_compressor_constants *inner = &c->operand[0]->info.constants;
    p2p_compressor_constants *k = &c->info.constants;

    *k = P2PI_NO_CONSTANTS;
    k->traits = P2P_COMPRESSOR_RANDOM | (inner->traits & (P2P_COMPRESSOR_STATEFUL | P2P_COMPRESSOR_ADAPTIVE));
    k->bits_nominal = inner->bits_nominal + 8 * FACTOR_BYTES;
    if (inner->traits & P2P_COMPRESSOR_UNBIASED)
        p2pi_unbiased(k, inner->omega);
    c->info.moment = 1 + k->omega;
    c->info.gain = inner->traits & P2P_COMPRESSOR_UNBIASED ? 1 : NAN;
}

static p2p_status
rotated_open(p2pi_codec *c, p2pi_arena *arena)
{
    const p2p_compressor_constants *inner = &c->operand[0]->info.constants;
    rotated_work *w = c->work;

    if (p2p_has_error_feedback(inner->traits))
        return p2p_fail(P2P_EINVAL, "compressor \"rotated\": cannot wrap a compressor with memory, because the "
                                    "rotation changes in every round");
    p2pi_inherit_info(c);
    c->info.bound += FACTOR_BYTES;
    declare_constants(c);
    w->block = p2pi_power_of_two(c->shape.dim / 2 + 1);
    w->scale = isfinite(inner->range) ? COVERED_DEVIATIONS / inner->range : 1;
    p2pi_scratch_vector(c, arena, &w->z);
    p2pi_scratch_vector(c, arena, &w->decoded);
    w->wide = (p2p_vec){ NULL, c->shape.dim, P2P_F64 };
    if (c->shape.type != P2P_F64)
        p2pi_arena_scratch(arena, &w->wide.data, c->shape.dim, sizeof(double));
    return P2P_OK;
}

static const p2pi_scheme rotated_scheme = {
    .encode = rotated_encode,
    .decode = rotated_decode,
    .frame = p2pi_wrapped_frame,
    .unframe = p2pi_wrapped_unframe,
    .nominal = rotated_nominal,
};

const p2pi_compressor_vt p2pi_compressor_rotated = {
    .entry = { .name = "rotated",
               .help = "applies another compressor after a random rotation, and removes its bias",
               .source = "arXiv:2105.08339",
               .options = NULL,
               .param_size = 0 },
    .family = FAMILY,
    .scheme = &rotated_scheme,
    .open = rotated_open,
    .operands = 1,
    .work = sizeof(rotated_work),
};
