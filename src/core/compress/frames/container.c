/*
 * Concatenates several messages, such as those of a vector's layers or of successive compressors (container.h).
 *
 * A *lean* message omits what the configuration implies, whereas a *frame* is self-describing.
 */
#include "core/compress/frames/container.h"

#include "core/base/varint.h"
#include "core/compress/coding/bits.h"
#include "core/compress/frames/frame_head.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/operand.h"

#include <string.h>

void
p2pi_container_set_bounds(const p2pi_container *self, p2pi_codec_info *info)
{
    info->bound = P2PI_BITS_SPARE;
    info->frame_extra = 0;
    for (size_t i = 0; i < self->count; i++) {
        info->bound += P2PI_VARINT_MAX + self->codec[i]->info.bound;
        info->frame_extra += P2PI_VARINT_MAX + p2pi_codec_frame_extra(self->codec[i]);
    }
}

/* The environment of codec i. */
static p2p_message_context
env_of(const p2pi_container *self, const p2p_message_context *env, size_t i)
{
    p2p_message_context own = *env;

    own.slot += self->slots * (uint32_t)i;
    return own;
}

/* Moves a part that was written at `at` + P2PI_VARINT_MAX back to `at`, with a length prefix if `measured`. Returns
 * its end. */
static uint8_t *
settle(uint8_t *at, size_t len, bool measured)
{
    const uint8_t *written = at + P2PI_VARINT_MAX;

    if (measured)
        at = p2pi_varint_write(at, len);
    memmove(at, written, len);
    return at + len;
}

p2p_status
p2pi_container_encode(const p2pi_container *self, size_t i, p2p_view x, const p2p_message_context *env, uint8_t *at,
                      uint8_t **end)
{
    const p2p_message_context own = env_of(self, env, i);
    p2pi_codec *c = self->codec[i];
    size_t len;

    P2P_TRY(p2pi_codec_encode(c, x, &own, at + P2PI_VARINT_MAX, &len));
    *end = settle(at, len, i + 1 < self->count);
    return P2P_OK;
}

static p2p_status
read_measured(const uint8_t **at, const uint8_t *end, const uint8_t **part, size_t *len)
{
    uint64_t bytes;

    *part = NULL;
    *len = 0;
    if (!p2pi_varint_read(at, end, UINT32_MAX, &bytes) || bytes > (uint64_t)(end - *at))
        return p2p_fail(P2P_EPROTO, "container: a part is truncated");
    *part = *at;
    *len = (size_t)bytes;
    *at += bytes;
    return P2P_OK;
}

/* Finds the message of codec i and advances *at past it. The last message has no length prefix. */
static p2p_status
next(const p2pi_container *self, size_t i, const uint8_t **at, const uint8_t *end, const uint8_t **message,
     size_t *len)
{
    if (i + 1 < self->count)
        return read_measured(at, end, message, len);
    *message = *at;
    *len = (size_t)(end - *at);
    *at = end;
    return P2P_OK;
}

p2p_status
p2pi_container_decode_to(const p2pi_container *self, size_t i, const p2p_message_context *env, const uint8_t **at,
                         const uint8_t *end, const p2pi_target *t)
{
    const p2p_message_context own = env_of(self, env, i);
    const uint8_t *message;
    size_t len;

    P2P_TRY(next(self, i, at, end, &message, &len));
    return p2pi_codec_decode(self->codec[i], &own, message, len, t);
}

p2p_status
p2pi_container_decode(const p2pi_container *self, size_t i, const p2p_message_context *env, const uint8_t **at,
                      const uint8_t *end, bool trusted, p2p_vec out)
{
    return p2pi_container_decode_to(
        self, i, env, at, end, &(p2pi_target){ .y = out, .add = false, .a = 1, .factor = 1, .trusted = trusted });
}

/* Encodes x with the first codec, and with each later codec the error that the previous ones have left. */
p2p_status
p2pi_container_encode_errors(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    const p2pi_container *self = c->work;
    const uint8_t *sent = buf;
    uint8_t *end = buf;

    P2P_TRY(p2pi_container_encode(self, 0, x, env, buf, &end));
    for (size_t i = 1; i < self->count; i++) {
        P2P_TRY(p2pi_container_decode(self, i - 1, env, &sent, end, true, self->part));
        p2p_vec_sub(self->rest, x, p2p_view_of(self->part));
        x = p2p_view_of(self->rest);
        P2P_TRY(p2pi_container_encode(self, i, x, env, end, &end));
    }
    *len = (size_t)(end - buf);
    return P2P_OK;
}

p2p_status
p2pi_container_give(const p2pi_target *t, p2p_vec sum)
{
    const size_t bad = p2p_vec_first_nonfinite(p2p_view_of(sum));

    if (bad < sum.dim)
        return p2p_fail(P2P_EPROTO, "container: entry %zu would not be finite", bad);
    p2pi_target_give(t, sum);
    return P2P_OK;
}

p2p_status
p2pi_container_frame(p2pi_codec *c, const p2p_message_context *env, const uint8_t *lean, size_t len, uint8_t *buf,
                     size_t *frame_len)
{
    const p2pi_container *self = c->work;
    const p2pi_frame_head head = p2pi_codec_head(c, 0);
    const uint8_t *end = lean + len, *message;
    uint8_t *at = p2pi_varint_write(buf + P2PI_FRAME_HEAD, self->count);
    size_t bytes;

    for (size_t i = 0; i < self->count; i++) {
        const p2p_message_context own = env_of(self, env, i);

        P2P_TRY(next(self, i, &lean, end, &message, &bytes));
        P2P_TRY(p2pi_codec_frame(self->codec[i], &own, message, bytes, at + P2PI_VARINT_MAX, &bytes));
        at = settle(at, bytes, true);
    }
    *frame_len = (size_t)(at - buf);
    p2pi_frame_head_write(&head, *frame_len - P2PI_FRAME_HEAD, buf);
    return P2P_OK;
}

/* buf needs only the length of the frame: no message is longer than its frame, and dropping the header leaves enough
 * space for a length prefix. */
p2p_status
p2pi_container_unframe(p2pi_codec *c, const p2p_message_context *env, const uint8_t *frame, size_t len, uint8_t *buf,
                       size_t *lean_len)
{
    const p2pi_container *self = c->work;
    const p2pi_frame_head head = p2pi_codec_head(c, 0);
    const uint8_t *from = frame + P2PI_FRAME_HEAD, *end = frame + len, *part;
    uint8_t *at = buf;
    uint64_t count;
    size_t bytes;

    P2P_TRY(p2pi_frame_head_check(&head, frame, len));
    if (frame[P2PI_FRAME_FLAGS] != 0)
        return p2p_fail(P2P_EPROTO, "container: flags 0x%02x: expected 0", frame[P2PI_FRAME_FLAGS]);
    if (!p2pi_varint_read(&from, end, UINT32_MAX, &count) || count != self->count)
        return p2p_fail(P2P_EPROTO, "container: number of frames missing, or not the %zu of the configuration",
                        self->count);
    for (size_t i = 0; i < self->count; i++) {
        const p2p_message_context own = env_of(self, env, i);

        P2P_TRY(read_measured(&from, end, &part, &bytes));
        P2P_TRY(p2pi_codec_unframe(self->codec[i], &own, part, bytes, at + P2PI_VARINT_MAX, &bytes));
        at = settle(at, bytes, i + 1 < self->count);
    }
    if (from != end)
        return p2p_fail(P2P_EPROTO, "container: bytes are left over");
    *lean_len = (size_t)(at - buf);
    return P2P_OK;
}

double
p2pi_container_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len)
{
    const p2pi_container *self = c->work;
    const uint8_t *end = buf + len, *message;
    double bits = 0;
    size_t bytes;

    for (size_t i = 0; i < self->count; i++)
        if (next(self, i, &buf, end, &message, &bytes) == P2P_OK)
            bits += p2pi_codec_nominal(self->codec[i], message, bytes);
    return bits;
}
