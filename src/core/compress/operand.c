/*
 * Helpers shared by the schemes: their options, properties and vectors, and calls to a codec or to the one that it
 * wraps (operand.h).
 *
 * A *lean* message omits what the configuration implies, whereas a *frame* is self-describing.
 */
#include "core/compress/operand.h"

#include "core/base/option_value.h"
#include "core/compress/kernels/compress_kernels.h"

#include <string.h>

/* The head, and the counts that a configuration implies. */
enum { FRAME_EXTRA = 64 };

/* ---- opening */

void *
p2pi_choice_option(const p2pi_choice *part, const char *key, p2p_option_type type)
{
    const p2p_option *o = part->member ? p2pi_option_find(part->member->entry.options, p2pi_span_of(key)) : NULL;

    return o != NULL && o->type == type ? (char *)part->param + o->offset : NULL;
}

int64_t
p2pi_choice_word(const p2pi_choice *part, const char *key)
{
    const int64_t *word = p2pi_choice_option(part, key, P2P_OPT_CHOICE);

    return word != NULL ? *word : 0;
}

p2pi_real
p2pi_choice_real(const p2pi_choice *part, p2p_dtype type)
{
    const int64_t vt = p2pi_choice_word(part, "vt");

    return vt == 0 ? p2pi_real_of(type) : (p2pi_real)(vt - 1);
}

void
p2pi_inherit_info(p2pi_codec *c)
{
    c->info = c->operand[0]->info;
    c->info.constants.traits &= ~(unsigned)P2P_COMPRESSOR_MAX_NORM; /* the operand may get other entries than x */
    c->info.constants.bias = c->info.constants.variance = NAN;
    c->info.stages = 1;
    c->info.stage[0] = (p2pi_stage){ .reduction = P2PI_REDUCE_NONE, .count = 0, .largest = 0, .bytes = 0 };
}

p2p_vec
p2pi_take_vector(const p2pi_codec *c, p2pi_arena *arena)
{
    const p2p_vector_shape s = c->shape;

    return (p2p_vec){ p2pi_arena_array(arena, s.dim, p2p_dtype_size(s.type)), s.dim, s.type };
}

void
p2pi_scratch_vector(const p2pi_codec *c, p2pi_arena *arena, p2p_vec *v)
{
    *v = (p2p_vec){ NULL, c->shape.dim, c->shape.type };
    p2pi_arena_scratch(arena, &v->data, v->dim, p2p_dtype_size(v->type));
}

p2p_vec
p2pi_keep_state(p2pi_codec *c, const char *name, p2p_vec value)
{
    c->info.state[c->info.states++] = (p2pi_codec_state){ name, value };
    return value;
}

void
p2pi_keep_common(p2pi_codec *c, const char *name, p2p_vec value)
{
    c->info.common |= 1u << c->info.states;
    p2pi_keep_state(c, name, value);
}

/* ---- messages */

p2p_status
p2pi_check_input(p2p_view x)
{
    const size_t bad = p2p_vec_first_nonfinite(x);

    return bad == x.dim ? P2P_OK : p2p_fail(P2P_EINVAL, "entry %zu is not finite (%g)", bad, p2p_vec_get(x, bad));
}

p2p_status
p2pi_clean_input(p2p_view x, p2p_vec y)
{
    P2P_TRY(p2pi_check_input(x));
    p2pi_clean(x, y);
    return P2P_OK;
}

p2p_status
p2pi_refuse_message(const char *what)
{
    return p2p_fail(P2P_EPROTO, "message: %s", what);
}

p2p_status
p2pi_codec_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    while (c->scheme->encode == NULL)
        c = c->operand[0];
    return c->scheme->encode(c, x, env, buf, len);
}

p2p_status
p2pi_codec_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    while (c->scheme->decode == NULL)
        c = c->operand[0];
    return c->scheme->decode(c, env, buf, len, t);
}

double
p2pi_codec_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len)
{
    if (c->scheme->nominal != NULL)
        return c->scheme->nominal(c, buf, len);
    return c->operand[0] != NULL ? p2pi_codec_nominal(c->operand[0], buf, len) : c->info.constants.bits_nominal;
}

/* ---- frames */

p2p_status
p2pi_codec_frame(p2pi_codec *c, const p2p_message_context *env, const uint8_t *lean, size_t len, uint8_t *buf,
                 size_t *frame_len)
{
    if (c->scheme->frame != NULL)
        return c->scheme->frame(c, env, lean, len, buf, frame_len);
    if (c->operand[0] != NULL)
        return p2pi_codec_frame(c->operand[0], env, lean, len, buf, frame_len);
    memcpy(buf, lean, len);
    *frame_len = len;
    return P2P_OK;
}

p2p_status
p2pi_codec_unframe(p2pi_codec *c, const p2p_message_context *env, const uint8_t *frame, size_t len, uint8_t *buf,
                   size_t *lean_len)
{
    if (c->scheme->unframe != NULL)
        return c->scheme->unframe(c, env, frame, len, buf, lean_len);
    if (c->operand[0] != NULL)
        return p2pi_codec_unframe(c->operand[0], env, frame, len, buf, lean_len);
    memcpy(buf, frame, len);
    *lean_len = len;
    return P2P_OK;
}

size_t
p2pi_codec_frame_extra(const p2pi_codec *c)
{
    size_t extra = FRAME_EXTRA + c->info.frame_extra;

    for (size_t i = 0; i < P2PI_OPERANDS_MAX && c->operand[i] != NULL; i++)
        extra += p2pi_codec_frame_extra(c->operand[i]);
    return extra;
}

p2pi_frame_head
p2pi_codec_head(const p2pi_codec *c, uint8_t flags)
{
    return (p2pi_frame_head){ .family = c->part[0].member->family,
                              .inner = 0,
                              .flags = flags,
                              .type = c->shape.type,
                              .real = c->real,
                              .dim = c->shape.dim };
}

p2p_status
p2pi_wrapped_frame(p2pi_codec *c, const p2p_message_context *env, const uint8_t *lean, size_t len, uint8_t *buf,
                   size_t *frame_len)
{
    const p2pi_frame_head head = p2pi_codec_head(c, 0);

    (void)env;
    p2pi_frame_head_write(&head, len, buf);
    memcpy(buf + P2PI_FRAME_HEAD, lean, len);
    *frame_len = P2PI_FRAME_HEAD + len;
    return P2P_OK;
}

p2p_status
p2pi_wrapped_unframe(p2pi_codec *c, const p2p_message_context *env, const uint8_t *frame, size_t len, uint8_t *buf,
                     size_t *lean_len)
{
    const p2pi_frame_head head = p2pi_codec_head(c, 0);

    (void)env;
    P2P_TRY(p2pi_frame_head_check(&head, frame, len));
    if (frame[P2PI_FRAME_FLAGS] != 0)
        return p2p_fail(P2P_EPROTO, "frame: flags 0x%02x: expected 0x00", frame[P2PI_FRAME_FLAGS]);
    *lean_len = len - P2PI_FRAME_HEAD;
    memcpy(buf, frame + P2PI_FRAME_HEAD, *lean_len);
    return P2P_OK;
}
