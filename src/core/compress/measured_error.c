/* Estimates a compressor's relative squared error on Gaussian test vectors (measured_error.h). Generating Gaussian
 * numbers costs much more than compressing them, so a long test vector is assembled from pieces of one sample. It
 * must still have the full length, because the error of many compressors depends on the dimension; that of qsgd grows
 * with its square root. */
#include "core/compress/measured_error.h"

#include "core/base/numeric/flush.h"
#include "core/base/spec.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/operand.h"
#include "core/compress/wrappers/layers.h"

#include <math.h>
#include <p2popt/random.h>

enum { ENTRIES_MIN = 4096, SAMPLE = 1 << 17, LONG = 1 << 21 };

typedef struct {
    p2pi_codec *codec;
    p2p_vec sample, v, q;
    uint8_t *message;
    double error, norm; /* sums of squares */
    double kept;        /* sum of <C(v), v> */
} error_probe;

/* The pieces begin at random places. A period would give the vector a low rank. */
static void
draw_vector(const error_probe *t, uint32_t draw)
{
    p2p_random random = p2p_random_open(0, P2P_NODE_SHARED, draw, P2P_STREAM_METHOD);
    const p2p_view sample = p2p_view_of(t->sample);

    p2p_random_normal(&random, sample.dim, t->sample.data);
    p2p_vec_convert(p2pi_subvector(t->v, 0, sample.dim), sample);
    for (size_t at = sample.dim; at < t->v.dim; at += P2PI_CHUNK) {
        const size_t n = p2pi_chunk_length(t->v.dim, at);
        uint32_t word;

        p2p_random_words(&random, 1, &word);
        p2p_vec_convert(p2pi_subvector(t->v, at, n), p2pi_subview(sample, word % (SAMPLE - P2PI_CHUNK), n));
    }
}

/* Compresses one test vector v, and accumulates |C(v) - v|^2, |v|^2 and <C(v), v>. */
static p2p_status
add_draw(error_probe *t, uint32_t draw)
{
    const p2p_message_context env = { .node = P2P_NODE_SHARED, .round = draw, .scale = 1 };
    const p2p_view v = p2p_view_of(t->v);
    double distance, length;
    size_t len;

    draw_vector(t, draw);
    P2P_TRY(p2pi_codec_encode(t->codec, v, &env, t->message, &len));
    P2P_TRY(p2pi_codec_decode(t->codec, &env, t->message, len,
                              &(p2pi_target){ .y = t->q, .add = false, .a = 1, .factor = 1, .trusted = true }));
    distance = p2p_vec_distance(p2p_view_of(t->q), v);
    length = p2p_vec_norm2(v);
    t->error += distance * distance;
    t->norm += length * length;
    t->kept += p2p_vec_dot(p2p_view_of(t->q), v);
    return P2P_OK;
}

static p2p_status
open_trial(error_probe *t, const p2pi_codec *c, p2pi_arena *arena)
{
    const size_t n = c->shape.dim < SAMPLE ? c->shape.dim : SAMPLE;
    char spec[P2PI_SPEC_MAX];

    t->sample = (p2p_vec){ p2pi_arena_array(arena, n, sizeof(double)), n, P2P_F64 };
    t->v = p2pi_take_vector(c, arena);
    t->q = p2pi_take_vector(c, arena);
    t->message = p2pi_arena_take(arena, c->info.bound);
    p2pi_codec_format(c, spec, sizeof spec);
    return p2pi_codec_open_layered(&t->codec, spec, &c->shape, c->layers, arena); /* this checks the arena */
}

/*
 * A few draws say little about a compressor that makes few random decisions, such as jl:m=1 or bernoulli:whole=1. An
 * unbiased compressor shows this by a mean that is far from its input. Its bound is then the better estimate.
 */
static double
error_of(const error_probe *t)
{
    const p2p_compressor_constants *k = &t->codec->info.constants;

    return (k->traits & P2P_COMPRESSOR_UNBIASED) && fabs(t->kept / t->norm - 1) > 0.25 ? k->omega
                                                                                       : t->error / t->norm;
}

static p2p_status
measure_error(const p2pi_codec *c, double *error)
{
    const unsigned flush = p2pi_flush_enter();
    error_probe t = { 0 };
    p2pi_arena *arena;
    p2p_status st = p2pi_arena_new(&arena);

    if (st == P2P_OK)
        st = open_trial(&t, c, arena);
    for (uint32_t draw = 0; st == P2P_OK && (draw == 0 || draw < ENTRIES_MIN / c->shape.dim); draw++)
        st = add_draw(&t, draw);
    if (st == P2P_OK)
        *error = error_of(&t);
    p2pi_arena_destroy(&arena);
    p2pi_flush_leave(flush);
    return st;
}

/* A trial needs two vectors, so a long vector is measured by layers if its compressor has them. */
p2p_status
p2pi_measured_error(const p2pi_codec *c, double *error)
{
    const p2pi_codec *layer;
    double sum = 0, own = 0;

    if (c->shape.dim < LONG || p2pi_codec_of_layer(c, 0) == NULL)
        return measure_error(c, error);
    for (size_t i = 0; (layer = p2pi_codec_of_layer(c, i)) != NULL; i++) {
        P2P_TRY(measure_error(layer, &own));
        sum += own * (double)layer->shape.dim;
    }
    *error = sum / (double)c->shape.dim;
    return P2P_OK;
}
