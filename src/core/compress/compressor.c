/* The public compressor interface. It wraps an arena-allocated codec with the validation that every compressor needs.
 * A "lean" message omits what the configuration implies, whereas a "frame" is self-describing. An "echo" is a local
 * copy of a message without entropy coding, which is faster to decode (echo.h). */
#include <p2popt/compressor.h>
#include <p2popt/internal/compressor_frames.h>
#include <p2popt/unstable/method_details.h>

#include "core/base/fail.h"
#include "core/base/numeric/flush.h"
#include "core/compress/collective.h"
#include "core/compress/operand.h"
#include "core/compress/quantisers/steps.h"

#include <stdlib.h>
#include <string.h>

struct p2p_compressor {
    p2pi_arena *arena;
    p2pi_codec *codec;
    char spec[1024];
};

/* If the stages differ between rounds, one round decides. */
static bool
is_reducible(p2pi_codec *c)
{
    static const p2p_message_context first = { .scale = 1 };

    if (c->scheme->stages != NULL)
        c->scheme->stages(c, &first);
    return c->info.stage[0].reduction != P2PI_REDUCE_NONE;
}

static p2p_status
open_codec(p2p_compressor *self, const char *spec, const p2p_vector_shape *shape, p2pi_layers layers)
{
    const size_t count = strstr(spec, "layers(") != NULL ? layers.count : 0;
    p2p_layer *copy = p2pi_arena_array(self->arena, count, sizeof *copy);

    for (size_t i = 0; i < count && copy != NULL; i++) {
        copy[i] = layers.at[i];
        copy[i].name = p2pi_arena_text(self->arena, copy[i].name != NULL ? copy[i].name : "");
    }
    P2P_TRY(p2pi_arena_status(self->arena));
    return p2pi_codec_open_layered(&self->codec, spec, shape, (p2pi_layers){ copy, count }, self->arena);
}

p2p_status
p2pi_compressor_layered(p2p_compressor **out, const char *spec, const p2p_vector_shape *shape, p2pi_layers layers)
{
    p2p_compressor *self;
    p2p_status st;

    *out = NULL;
    if (shape->dim < 1 || shape->dim > UINT32_MAX)
        return p2p_fail(P2P_EINVAL, "compressor: dimension %zu: expected 1 to 4294967295", shape->dim);
    if ((shape->type != P2P_F32 && shape->type != P2P_F64) || shape->nodes < 1)
        return p2p_fail(P2P_EINVAL, "compressor: element type %d and %zu nodes: expected f32 or f64, and at least 1",
                        (int)shape->type, shape->nodes);
    if ((self = calloc(1, sizeof *self)) == NULL)
        return p2pi_fail_memory("compressor", sizeof *self);
    st = p2pi_arena_new(&self->arena);
    if (st == P2P_OK)
        st = open_codec(self, spec, shape, layers);
    if (st != P2P_OK)
        goto fail;
    if (is_reducible(self->codec))
        self->codec->info.constants.traits |= P2P_COMPRESSOR_REDUCIBLE;
    p2pi_codec_format(self->codec, self->spec, sizeof self->spec);
    *out = self;
    return P2P_OK;
fail:
    p2p_compressor_destroy(&self);
    return st;
}

p2p_status
p2p_compressor_new(p2p_compressor **out, const char *spec, const p2p_vector_shape *shape)
{
    return p2pi_compressor_layered(out, spec, shape, (p2pi_layers){ 0 });
}

p2pi_layers
p2pi_layers_of(const p2p_compressor *self)
{
    return self->codec->layers;
}

void
p2p_compressor_destroy(p2p_compressor **self)
{
    if (*self == NULL)
        return;
    p2pi_arena_destroy(&(*self)->arena);
    free(*self);
    *self = NULL;
}

const char *
p2p_compressor_spec(const p2p_compressor *self)
{
    return self->spec;
}

const p2p_compressor_constants *
p2p_compressor_constants_of(const p2p_compressor *self)
{
    return &self->codec->info.constants;
}

p2pi_codec *
p2pi_compressor_codec(p2p_compressor *self)
{
    return self->codec;
}

size_t
p2p_compressor_bound(const p2p_compressor *self)
{
    return self->codec->info.bound;
}

int
p2p_compressor_state(const p2p_compressor *self, size_t index, const char **name, p2p_vec *value)
{
    const p2pi_codec_info *info = &self->codec->info;

    if (index >= info->states)
        return 0;
    *name = info->state[index].name;
    *value = info->state[index].value;
    return 1;
}

static p2p_status
check_vector(const p2p_compressor *self, size_t dim, p2p_dtype type)
{
    const p2p_vector_shape *shape = &self->codec->shape;

    if (dim == shape->dim && type == shape->type)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "compressor %s: a vector of %zu %s: expected %zu %s", self->spec, dim,
                    p2p_dtype_name(type), shape->dim, p2p_dtype_name(shape->type));
}

static p2p_status
check_capacity(const p2p_compressor *self, size_t cap, size_t needed)
{
    if (cap >= needed)
        return P2P_OK;
    return p2p_fail(P2P_ENOSPC, "compressor %s: a buffer of %zu bytes: expected at least %zu", self->spec, cap,
                    needed);
}

p2p_status
p2p_compressor_encode(p2p_compressor *self, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t cap,
                      size_t *len)
{
    unsigned flush;
    p2p_status st;

    *len = 0;
    P2P_TRY(check_vector(self, x.dim, x.type));
    P2P_TRY(check_capacity(self, cap, p2p_compressor_bound(self)));
    flush = p2pi_flush_enter();
    st = p2pi_codec_encode(self->codec, x, env, buf, len);
    p2pi_flush_leave(flush);
    if (st != P2P_OK)
        return p2pi_fail_context(st, "compressor %s", self->spec);
    return P2P_OK;
}

bool
p2pi_compressor_share(p2p_compressor *self, p2pi_slots *scratch)
{
    return p2pi_arena_share(self->arena, scratch);
}

p2p_status
p2pi_echo_open(p2pi_echo *self, const p2p_compressor *compressor, p2pi_arena *arena)
{
    enum { ALIGNMENT = 64 };
    const size_t head = (p2p_compressor_bound(compressor) + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    uint8_t *space = p2pi_arena_take(arena, head + compressor->codec->shape.dim);

    *self = (p2pi_echo){ .symbols = space != NULL ? space + head : NULL };
    return space != NULL ? P2P_OK : P2P_ENOMEM;
}

p2p_status
p2pi_compressor_encode_with_echo(p2p_compressor *self, p2p_view x, const p2p_message_context *env, uint8_t *buf,
                                 size_t *len, p2pi_echo *echo)
{
    p2p_status st;

    echo->len = 0;
    self->codec->echo = echo->symbols != NULL ? echo : NULL;
    st = p2p_compressor_encode(self, x, env, buf, p2p_compressor_bound(self), len);
    self->codec->echo = NULL;
    return st;
}

static p2p_status
decode(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    unsigned flush = p2pi_flush_enter();
    p2p_status st = p2pi_codec_decode(self->codec, env, buf, len, t);

    p2pi_flush_leave(flush);
    if (st != P2P_OK)
        return p2pi_fail_context(st, "compressor %s", self->spec);
    return P2P_OK;
}

p2p_status
p2p_compressor_decode(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf, size_t len, p2p_vec y)
{
    p2pi_target t = { .y = y, .add = false, .a = 1, .factor = 1, .trusted = false };

    P2P_TRY(check_vector(self, y.dim, y.type));
    return decode(self, env, buf, len, &t);
}

p2p_status
p2p_compressor_axpy(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf, size_t len, int trusted,
                    double a, p2p_vec y)
{
    p2pi_target t = { .y = y, .add = true, .a = a, .factor = 1, .trusted = trusted };

    P2P_TRY(check_vector(self, y.dim, y.type));
    return decode(self, env, buf, len, &t);
}

p2p_status
p2p_compressor_check(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf, size_t len)
{
    p2pi_target t = { .y = { NULL, 0, P2P_F32 }, .add = false, .a = 1, .factor = 1, .trusted = false };

    return decode(self, env, buf, len, &t);
}

/* The echo has no space for the head of a message that is longer than the bound. */
p2p_status
p2pi_compressor_check_with_echo(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf, size_t len,
                                p2pi_echo *echo)
{
    p2p_status st;

    echo->len = 0;
    self->codec->echo = echo->symbols != NULL && len <= p2p_compressor_bound(self) ? echo : NULL;
    st = p2p_compressor_check(self, env, buf, len);
    self->codec->echo = NULL;
    return st;
}

void
p2pi_compressor_weigh(p2p_compressor *self, const double *weights)
{
    self->codec->weights = weights;
}

unsigned
p2pi_compressor_traits(const p2p_compressor *self)
{
    return p2pi_codec_traits(self->codec);
}

/* If the errors of different entries are uncorrelated, only the diagonal of a matrix weights them. */
double
p2p_compressor_weighted_error(const p2p_compressor *self, const double *diagonal, double largest, double *omega)
{
    const p2pi_codec *c = self->codec;

    if (p2pi_codec_traits(c) & P2PI_WEIGHS) {
        const p2pi_steps_error error = p2pi_steps_of(c->part[0].param, c->shape.dim, diagonal, NULL);

        *omega = error.omega;
        return error.weighted;
    }
    *omega = c->info.constants.traits & P2P_COMPRESSOR_LOSSLESS ? 0 : c->info.constants.omega;
    if (p2pi_codec_traits(c) & P2PI_UNCORRELATED)
        return *omega * p2p_vec_norminf((p2p_view){ diagonal, c->shape.dim, P2P_F64 });
    return *omega * largest;
}

double
p2p_compressor_nominal_bits(const p2p_compressor *self, const uint8_t *buf, size_t len)
{
    return p2pi_codec_nominal(self->codec, buf, len);
}

size_t
p2p_compressor_frame_extra(const p2p_compressor *self)
{
    return p2pi_codec_frame_extra(self->codec);
}

p2p_status
p2p_compressor_frame(p2p_compressor *self, const p2p_message_context *env, const uint8_t *lean, size_t len,
                     uint8_t *buf, size_t cap, size_t *frame_len)
{
    *frame_len = 0;
    P2P_TRY(check_capacity(self, cap, len + p2p_compressor_frame_extra(self)));
    P2P_TRY(p2p_compressor_check(self, env, lean, len));
    return p2pi_codec_frame(self->codec, env, lean, len, buf, frame_len);
}

p2p_status
p2p_compressor_unframe(p2p_compressor *self, const p2p_message_context *env, const uint8_t *frame, size_t len,
                       uint8_t *buf, size_t cap, size_t *lean_len)
{
    size_t found;
    p2p_status st;

    *lean_len = 0;
    P2P_TRY(check_capacity(self, cap, len));
    st = p2pi_codec_unframe(self->codec, env, frame, len, buf, &found);
    if (st != P2P_OK)
        return p2pi_fail_context(st, "compressor %s", self->spec);
    P2P_TRY(p2p_compressor_check(self, env, buf, found));
    *lean_len = found;
    return P2P_OK;
}
