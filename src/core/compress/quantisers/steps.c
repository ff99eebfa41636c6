/*
 * steps: random dithering with a separate quantisation step h_j for each entry. In a block B with norm N, and with u
 * uniformly distributed,
 *
 *     v_j  ->  N h_j sign(v_j) floor(|v_j| / (N h_j) + u)
 *
 * If both ends know per-entry weights L_j, as in methods with smoothness matrices, the error should be small in the
 * weighted norm. Subject to sum h_j^-2 = beta^2, the optimal steps are
 *
 *     h_j = sqrt(t_B / L_j) / b_B,  t_B the sum of L_j over the block
 *     b_B = beta t_B / sqrt(sum over blocks of t_B^2)
 *
 * The quantiser is unbiased. The variance of entry j is at most N h_j |v_j|, so omega is the largest norm of a
 * block's steps.
 *
 *     message: a real for each block's norm, then for each entry a bit for its sign and the bits of ceil(1/h_j)
 *
 * Wang, Safaryan, Richtarik, NeurIPS 2022, arXiv:2106.03524.
 */
#include "core/compress/quantisers/steps.h"

#include "core/compress/coding/bits.h"
#include "core/compress/compress_draws.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

enum { FAMILY = 38 };

typedef struct {
    double *h;       /* the steps for the current weights */
    double *norm;    /* one per block */
    double *uniform; /* one per entry */
    p2p_vec value;
} stepping;

/* ---- steps */

static double
weight_at(const double *weights, size_t j)
{
    return weights != NULL ? weights[j] : 1;
}

static double
block_weight(const p2pi_steps_param *o, size_t d, const double *weights, size_t b)
{
    double sum = 0;

    for (size_t j = p2pi_steps_block(o, d, b); j < p2pi_steps_block(o, d, b + 1); j++)
        sum += weight_at(weights, j);
    return sum;
}

/* Computes the optimal steps h_j, and returns the largest block norms of h_j (omega) and of L_j h_j (weighted). */
p2pi_steps_error
p2pi_steps_of(const p2pi_steps_param *o, size_t d, const double *weights, double *h)
{
    p2pi_steps_error error = { 0, 0 };
    double squares = 0;

    for (size_t b = 0; b < (size_t)o->blocks; b++)
        squares += pow(block_weight(o, d, weights, b), 2);
    for (size_t b = 0; b < (size_t)o->blocks; b++) {
        const double t = block_weight(o, d, weights, b);
        double plain = 0, weighted = 0;

        for (size_t j = p2pi_steps_block(o, d, b); j < p2pi_steps_block(o, d, b + 1); j++) {
            const double L = weight_at(weights, j), step = sqrt(t / L) * sqrt(squares) / (o->beta * t);

            plain += step * step;
            weighted += L * L * step * step;
            if (h != NULL)
                h[j] = step;
        }
        error.omega = fmax(error.omega, sqrt(plain));
        error.weighted = fmax(error.weighted, sqrt(weighted));
    }
    return error;
}

/* Bits of an entry's magnitude, which is at most ceil(1/h). */
static unsigned
width(double h)
{
    return p2pi_bit_length((uint64_t)ceil(1 / h));
}

static void
take_weights(const p2pi_codec *c)
{
    const stepping *self = c->work;

    p2pi_steps_of(c->part[0].param, c->shape.dim, c->weights, self->h);
}

/* ---- messages */

static size_t
norms_bytes(const p2pi_codec *c)
{
    const p2pi_steps_param *o = c->part[0].param;

    return (size_t)o->blocks * p2pi_real_bytes(c->real);
}

static size_t
message_bits(const p2pi_codec *c)
{
    const stepping *self = c->work;
    size_t bits = 8 * norms_bytes(c);

    for (size_t j = 0; j < c->shape.dim; j++)
        bits += 1 + width(self->h[j]);
    return bits;
}

/* Writes the block norms and reads them back, so that the encoder uses the same rounded values as the receivers. */
static p2p_status
measure(const p2pi_codec *c, p2p_view x, uint8_t *buf)
{
    const stepping *self = c->work;
    const p2pi_steps_param *o = c->part[0].param;
    const size_t blocks = (size_t)o->blocks;

    for (size_t b = 0; b < blocks; b++) {
        const size_t begin = p2pi_steps_block(o, x.dim, b), end = p2pi_steps_block(o, x.dim, b + 1);

        self->norm[b] = p2p_vec_norm2(p2pi_subview(x, begin, end - begin));
    }
    if (p2pi_reals_store(c->real, (p2p_view){ self->norm, blocks, P2P_F64 }, buf) < blocks)
        return p2pi_real_overflow(c->real, "norm", INFINITY);
    p2pi_reals_load(c->real, buf, (p2p_vec){ self->norm, blocks, P2P_F64 });
    return P2P_OK;
}

/* A message holds the block norms, and then a sign bit and a level of at most ceil(1 / h_j) for each entry. */
static p2p_status
steps_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    const stepping *self = c->work;
    const p2pi_steps_param *o = c->part[0].param;
    p2p_random r = p2pi_draw(env, c->comp);
    p2pi_bit_writer w = p2pi_bit_writer_of(buf + norms_bytes(c));

    P2P_TRY(p2pi_clean_input(x, self->value));
    take_weights(c);
    P2P_TRY(measure(c, p2p_view_of(self->value), buf));
    p2p_random_uniform(&r, x.dim, self->uniform);
    for (size_t b = 0; b < (size_t)o->blocks; b++)
        for (size_t j = p2pi_steps_block(o, x.dim, b); j < p2pi_steps_block(o, x.dim, b + 1); j++) {
            const double v = p2p_vec_get(p2p_view_of(self->value), j), step = self->norm[b] * self->h[j];
            const double level = step > 0 ? floor(fabs(v) / step + self->uniform[j]) : 0;

            p2pi_put_bits(&w, v < 0 && level > 0, 1);
            p2pi_put_bits(&w, (uint64_t)fmin(level, ceil(1 / self->h[j])), width(self->h[j]));
        }
    *len = (size_t)(p2pi_bits_end(&w) - buf);
    return P2P_OK;
}

static p2p_status
steps_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    const stepping *self = c->work;
    const p2pi_steps_param *o = c->part[0].param;
    const size_t d = c->shape.dim, blocks = (size_t)o->blocks, norms = norms_bytes(c);
    p2pi_bit_reader r;

    (void)env;
    take_weights(c);
    if (len != (message_bits(c) + 7) / 8)
        return p2p_fail(P2P_EPROTO, "message: %zu bytes: expected %zu", len, (message_bits(c) + 7) / 8);
    if (p2pi_reals_first_bad(c->real, buf, blocks, c->shape.type) < blocks)
        return p2p_fail(P2P_EPROTO, "message: a norm is not finite");
    p2pi_reals_load(c->real, buf, (p2p_vec){ self->norm, blocks, P2P_F64 });
    r = p2pi_bit_reader_of(buf + norms, len - norms);
    for (size_t b = 0; b < blocks; b++)
        for (size_t j = p2pi_steps_block(o, d, b); j < p2pi_steps_block(o, d, b + 1); j++) {
            const uint64_t negative = p2pi_get_bits(&r, 1), level = p2pi_get_bits(&r, width(self->h[j]));
            const double sign = negative ? -1 : 1;

            if (self->norm[b] < 0 || (double)level > ceil(1 / self->h[j]) || (negative && level == 0))
                return p2p_fail(P2P_EPROTO, "message: entry %zu has an invalid code", j);
            /* An entry of no weight has an infinite step. */
            p2p_vec_set(self->value, j, level > 0 ? sign * (self->norm[b] * self->h[j]) * (double)level : 0);
        }
    if (p2p_vec_first_nonfinite(p2p_view_of(self->value)) < d)
        return p2p_fail(P2P_EPROTO, "message: an entry would not be finite");
    if (p2pi_get_bits(&r, (unsigned)(r.end - r.at)) != 0)
        return p2p_fail(P2P_EPROTO, "message: bits are set after its end");
    p2pi_target_give(t, self->value);
    return P2P_OK;
}

static double
steps_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len)
{
    (void)buf, (void)len;
    take_weights(c);
    return (double)message_bits(c);
}

/* ---- opening */

/* Bounds the message size for any weights, by giving each entry a sign and ceil(beta) levels. */
static size_t
most_bytes(const p2pi_codec *c)
{
    const p2pi_steps_param *o = c->part[0].param;

    return norms_bytes(c) + (c->shape.dim * (1 + p2pi_bit_length((uint64_t)ceil(o->beta))) + 7) / 8;
}

static p2p_status
steps_open(p2pi_codec *c, p2pi_arena *arena)
{
    const p2pi_steps_param *o = c->part[0].param;
    const size_t d = c->shape.dim;
    stepping *self = c->work;

    if ((size_t)o->blocks > d)
        return p2p_fail(P2P_EINVAL, "compressor \"steps\": blocks=%lld: expected at most the dimension, %zu",
                        (long long)o->blocks, d);
    self->h = p2pi_arena_array(arena, d, sizeof *self->h);
    self->norm = p2pi_arena_array(arena, (size_t)o->blocks, sizeof *self->norm);
    p2pi_arena_scratch(arena, &self->uniform, d, sizeof *self->uniform);
    p2pi_scratch_vector(c, arena, &self->value);
    if (self->h == NULL)
        return P2P_ENOMEM;
    c->info.bound = most_bytes(c) + P2PI_BITS_SPARE;
    p2pi_unbiased(&c->info.constants, p2pi_steps_of(o, d, NULL, self->h).omega);
    c->info.moment = 1 + c->info.constants.omega;
    c->info.gain = 1;
    c->info.constants.bits_nominal = (double)message_bits(c);
    return P2P_OK;
}

static const p2pi_scheme steps_scheme = { .encode = steps_encode,
                                          .decode = steps_decode,
                                          .frame = p2pi_wrapped_frame,
                                          .unframe = p2pi_wrapped_unframe,
                                          .nominal = steps_nominal };

static const p2p_option steps_options[] = {
    { "beta", P2P_OPT_REAL, "20", "1", "1e6", "level budget: the square root of the sum of h^-2",
      offsetof(p2pi_steps_param, beta) },
    { "blocks", P2P_OPT_INT, "1", "1", "1024", "number of blocks, each with its own norm",
      offsetof(p2pi_steps_param, blocks) },
    P2PI_OPTION_VT(p2pi_steps_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_steps = {
    .entry = { .name = "steps",
               .help = "random rounding with a spacing for each entry",
               .source = "arXiv:2106.03524",
               .options = steps_options,
               .param_size = sizeof(p2pi_steps_param) },
    .family = FAMILY,
    .scheme = &steps_scheme,
    .open = steps_open,
    .work = sizeof(stepping),
    .traits = P2PI_WEIGHS,
};
