/*
 * Variable-length unsigned integers (LEB128). Each byte holds seven bits, least significant first, and its top bit is
 * set if another byte follows. Only the shortest encoding is valid.
 */
#ifndef P2PI_VARINT_H
#define P2PI_VARINT_H

#include "core/base/cursor.h"

/** Bytes of a number below 2^35, and of any number. */
enum { P2PI_VARINT_MAX = 5, P2PI_VARINT64_MAX = 10 };

static inline size_t
p2pi_varint_bytes(uint64_t v)
{
    size_t bytes = 1;

    for (; v >= 128; v >>= 7)
        bytes++;
    return bytes;
}

static inline uint8_t *
p2pi_varint_write(uint8_t *at, uint64_t v)
{
    for (; v >= 128; v >>= 7)
        *at++ = (uint8_t)(v | 128);
    *at++ = (uint8_t)v;
    return at;
}

/** Read a number, and move *at behind it. Returns false unless it is in its shortest form and at most `limit`. */
static inline bool
p2pi_varint_read(const uint8_t **at, const uint8_t *end, uint64_t limit, uint64_t *v)
{
    *v = 0;
    for (unsigned i = 0; i < P2PI_VARINT64_MAX && *at < end; i++) {
        uint8_t byte = *(*at)++;

        if (i == P2PI_VARINT64_MAX - 1 && byte > 1)
            return false;
        *v |= (uint64_t)(byte & 127) << 7 * i;
        if (byte < 128)
            return (i == 0 || byte != 0) && *v <= limit;
    }
    return false;
}

static inline void
p2pi_write_varint(p2pi_writer *w, uint64_t v)
{
    uint8_t code[P2PI_VARINT64_MAX];

    p2pi_write_bytes(w, code, (size_t)(p2pi_varint_write(code, v) - code));
}

/** Returns 0 if the reader has failed. It also fails if the number is above `limit`. */
static inline uint64_t
p2pi_read_varint(p2pi_reader *r, uint64_t limit)
{
    uint64_t v = 0;

    r->failed = r->failed || !p2pi_varint_read(&r->at, r->end, limit, &v);
    return r->failed ? 0 : v;
}

#endif
