/* Encodes and decodes an array without its blocks of zeros. See zero_blocks.h. */
#include "core/node/state/zero_blocks.h"

#include "core/base/cursor.h"

#include <string.h>
#include <sys/param.h>

enum { BLOCK = 512, LENGTH_BYTES = 8, SAVING_MIN = 2048 };

/* Returns the bytes of the block at this offset that must be stored. */
static size_t
stored_bytes(p2pi_span array, size_t at)
{
    static const char zeros[BLOCK];
    const size_t len = MIN(BLOCK, array.len - at);

    return memcmp(array.at + at, zeros, len) == 0 ? 0 : len;
}

size_t
p2pi_zero_blocks_length(p2pi_span array)
{
    size_t len = LENGTH_BYTES;

    for (size_t at = 0; array.at != NULL && at < array.len; at += BLOCK)
        len += 1 + stored_bytes(array, at);
    return array.at != NULL && len + SAVING_MIN <= array.len ? len : array.len;
}

void
p2pi_zero_blocks_write(p2pi_span array, p2pi_put_fn *put, void *user)
{
    uint8_t head[LENGTH_BYTES];
    p2pi_writer w = p2pi_writer_of(head, sizeof head);

    p2pi_write_uint(&w, array.len, LENGTH_BYTES);
    put(user, head, sizeof head);
    for (size_t at = 0; at < array.len; at += BLOCK) {
        const size_t len = stored_bytes(array, at);

        put(user, &(uint8_t){ len > 0 }, 1);
        put(user, array.at + at, len);
    }
}

size_t
p2pi_zero_blocks_read(p2pi_span form, void *out)
{
    p2pi_reader r = p2pi_reader_of((const uint8_t *)form.at, form.len);
    const uint64_t total = p2pi_read_uint(&r, LENGTH_BYTES);

    for (uint64_t at = 0; at < total && !r.failed; at += BLOCK) {
        const size_t len = (size_t)MIN(BLOCK, total - at);
        const uint8_t *block = p2pi_read_uint(&r, 1) != 0 ? p2pi_read_bytes(&r, len) : NULL;

        if (out != NULL && block != NULL)
            memcpy((char *)out + at, block, len);
        else if (out != NULL)
            memset((char *)out + at, 0, len);
    }
    return r.failed || p2pi_reader_left(&r) > 0 || total >= SIZE_MAX ? SIZE_MAX : (size_t)total;
}
