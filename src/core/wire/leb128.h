/* Unsigned numbers in LEB128: seven bits in each byte, the lowest ones first. The highest bit announces another byte. */
#ifndef P2PI_LEB128_H
#define P2PI_LEB128_H

#include "core/base/cursor.h"

static inline void
p2pi_write_leb128(p2pi_writer *w, uint64_t value)
{
    for (; value >= 128; value >>= 7)
        p2pi_write_uint(w, value | 128, 1);
    p2pi_write_uint(w, value, 1);
}

/** The reader fails if the number is above `maximum`. */
static inline uint64_t
p2pi_read_leb128(p2pi_reader *r, uint64_t maximum)
{
    uint64_t value = 0, byte = 128;

    for (unsigned shift = 0; byte >= 128 && shift < 64; shift += 7) {
        byte = p2pi_read_uint(r, 1);
        value |= (byte & 127) << shift;
        r->failed |= shift == 63 && byte > 1;
    }
    r->failed |= value > maximum;
    return r->failed ? 0 : value;
}

#endif
