/*
 * A bundle coalesces several short messages for one neighbour, so that they share the overhead of framing, encryption
 * and a TCP segment.
 */
#include "core/wire/bundle.h"

#include "core/base/varint.h"

enum { PREFIX = 0x01, PREFIX_MAX = 1 + P2PI_VARINT64_MAX };

static size_t
write_prefix(uint8_t out[PREFIX_MAX], size_t len)
{
    p2pi_writer w = p2pi_writer_of(out, PREFIX_MAX);

    p2pi_write_uint(&w, PREFIX, 1);
    p2pi_write_varint(&w, len);
    return (size_t)(w.at - out);
}

size_t
p2pi_bundle_bytes(p2pi_bundled bundle, size_t last, p2pi_bundled message)
{
    uint8_t prefix[PREFIX_MAX];

    return (bundle.len > 0 ? bundle.len + write_prefix(prefix, last) : 0) + message.len;
}

/*
 * Write the bundle followed by `message`. All messages but the final one have a length prefix, so the previous final
 * message, of `last` bytes, now gets one.
 */
void
p2pi_bundle_join(uint8_t *out, p2pi_bundled bundle, size_t last, p2pi_bundled message)
{
    p2pi_writer w = p2pi_writer_of(out, p2pi_bundle_bytes(bundle, last, message));
    uint8_t prefix[PREFIX_MAX];

    if (bundle.len > 0) {
        p2pi_write_bytes(&w, bundle.bytes, bundle.len - last);
        p2pi_write_bytes(&w, prefix, write_prefix(prefix, last));
        p2pi_write_bytes(&w, bundle.bytes + bundle.len - last, last);
    }
    p2pi_write_bytes(&w, message.bytes, message.len);
}

/* Returns the next message. Without a valid length prefix, that is the whole rest of the bundle. */
p2pi_bundled
p2pi_bundle_next(p2pi_reader *bundle)
{
    p2pi_reader r = *bundle;
    size_t len = p2pi_reader_left(bundle);

    if (len <= P2PI_BUNDLE_MAX && p2pi_read_uint(&r, 1) == PREFIX) {
        const size_t announced = (size_t)p2pi_read_varint(&r, P2PI_BUNDLE_MAX);

        if (announced > 0 && announced < p2pi_reader_left(&r)) {
            *bundle = r;
            len = announced;
        }
    }
    return (p2pi_bundled){ p2pi_read_bytes(bundle, len), len };
}
