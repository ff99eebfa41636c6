/* Checks that no frame of a CURVE stream has been deleted or merged, which ZeroMQ omits. See frame_order.h. */
#include "core/transport/dial/frame_order.h"

#include <string.h>
#include <sys/param.h>

enum { GREETING = 64, MECHANISM_AT = 12, LONG_FLAG = 2, NAME = 8, NONCE = 8 };

static uint64_t
big_endian(const uint8_t *bytes, size_t len)
{
    uint64_t value = 0;

    for (size_t i = 0; i < len; i++)
        value = value << 8 | bytes[i];
    return value;
}

/*
 * Validate a frame's flags, length, command name and nonce. It is called after each byte, and returns true until they
 * are complete. After the handshake the nonces count the frames, so a gap reveals a deleted one.
 */
static bool
check_head(p2pi_frame_order *self)
{
    const size_t header = self->head[0] & LONG_FLAG ? 9 : 2;
    const uint8_t *body = self->head + header;

    if (self->filled < header + NAME + NONCE)
        return true;
    const uint64_t len = big_endian(self->head + 1, header - 1), index = self->frames++ - 1;

    self->filled = 0;
    self->skipped = len - NAME - NONCE;
    if (index == 0)
        self->is_client = memcmp(body, "\5HELLO", 6) == 0;
    if (len < NAME + NONCE)
        return false;
    return index < P2PI_HANDSHAKE_FRAMES ||
           ((self->head[0] & ~LONG_FLAG) == 0 && big_endian(body + NAME, NONCE) == index + self->is_client);
}

/*
 * Scan the next bytes of the stream, skipping frame bodies. Returns false if a frame is missing or altered. A stream
 * without CURVE is skipped entirely after its greeting.
 */
bool
p2pi_frame_order_follow(p2pi_frame_order *self, const uint8_t *bytes, size_t len)
{
    for (size_t at = 0; at < len;) {
        const size_t skipped = (size_t)MIN(self->skipped, len - at);

        self->skipped -= skipped;
        if ((at += skipped) == len)
            break;
        self->head[self->filled++] = bytes[at++];
        if (self->frames > 0 && !check_head(self))
            return false;
        if (self->filled == GREETING) {
            self->skipped = memcmp(self->head + MECHANISM_AT, "CURVE", 6) == 0 ? 0 : UINT64_MAX;
            self->filled = 0;
            self->frames = 1;
        }
    }
    return true;
}
