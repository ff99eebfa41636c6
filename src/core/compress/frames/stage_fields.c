/* Chunked access to the packed integers that a stage of collective execution reduces (stage_fields.h). */
#include "core/compress/frames/stage_fields.h"

#include "core/compress/coding/bits.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/fixed_width.h"

#include <string.h>

static size_t
bytes_of(size_t n, unsigned width)
{
    return (n * width + 7) / 8;
}

unsigned
p2pi_fields_width(const p2pi_stage *stage)
{
    return p2pi_bit_length(stage->largest);
}

/* Packs into a temporary buffer, because the packer may overwrite bytes past the end of its output. */
static void
put(unsigned width, size_t at, size_t n, const uint32_t *value, uint8_t *bytes)
{
    uint8_t packed[4 * P2PI_CHUNK + P2PI_BITS_SPARE];

    if (width == 8) {
        p2pi_bytes_narrow(value, n, bytes + at);
        return;
    }
    p2pi_fixed_pack(packed, value, n, width);
    memcpy(bytes + at / 8 * width, packed, bytes_of(n, width));
}

/* Unpacks n fields from field `at`, which must be a multiple of 8 so that it starts on a byte boundary. */
static void
get(unsigned width, size_t at, size_t n, const uint8_t *bytes, uint32_t *value)
{
    p2pi_fixed_unpack(bytes + at / 8 * width, bytes_of(n, width), n, width, value);
}

void
p2pi_fields_put(const p2pi_stage *stage, size_t at, size_t n, const uint32_t *value, uint8_t *bytes)
{
    put(p2pi_fields_width(stage), at, n, value, bytes);
}

void
p2pi_fields_get(const p2pi_stage *stage, size_t at, size_t n, const uint8_t *bytes, uint32_t *value)
{
    get(p2pi_fields_width(stage), at, n, bytes, value);
}

/* Each field has space for the sum of all nodes. Two lists therefore add like two long little-endian integers. */
void
p2pi_fields_add(const p2pi_stage *stage, size_t at, size_t n, uint8_t *into, const uint8_t *other)
{
    const unsigned width = p2pi_fields_width(stage);
    const size_t end = bytes_of(at + n, width);
    size_t i = at / 8 * width;
    uint64_t carry = 0, a, b, sum;

    if (width == 8) {
        p2pi_bytes_add(into + at, other + at, n);
        return;
    }
    for (; i + sizeof sum <= end; i += sizeof sum) {
        memcpy(&a, into + i, sizeof a);
        memcpy(&b, other + i, sizeof b);
        sum = a + b + carry;
        carry = (a + b < a) | (sum < carry);
        memcpy(into + i, &sum, sizeof sum);
    }
    for (; i < end; i++, carry >>= 8) {
        carry += (uint64_t)into[i] + other[i];
        into[i] = (uint8_t)carry;
    }
}

p2p_status
p2pi_fields_check(const p2pi_stage *stage, const uint8_t *bytes, const char *what)
{
    uint32_t value[P2PI_CHUNK], found;

    if (p2pi_fields_width(stage) == 8 && p2pi_bytes_largest(bytes, stage->count) <= stage->largest)
        return P2P_OK;
    for (size_t at = 0, n; at < stage->count; at += n) {
        n = p2pi_chunk_length(stage->count, at);
        p2pi_fields_get(stage, at, n, bytes, value);
        if ((found = p2pi_largest_symbol(value, n)) > stage->largest)
            return p2p_fail(P2P_EPROTO, "reduced stage: %s is %u: expected 0 to %u", what, found, stage->largest);
    }
    return P2P_OK;
}

/* Fields of at most 8 bits need not be widened to words. */
static void
repack_bytes(size_t n, unsigned width, const uint8_t *from, unsigned to_width, uint8_t *to)
{
    uint8_t value[P2PI_CHUNK], packed[P2PI_CHUNK + P2PI_BITS_SPARE];

    if (width < 8 && to_width == 8) {
        p2pi_bytes_unpack(from, bytes_of(n, width), n, width, to);
        return;
    }
    if (width < 8) {
        p2pi_bytes_unpack(from, bytes_of(n, width), n, width, value);
        from = value;
    }
    if (to_width < 8) {
        p2pi_bytes_pack(packed, from, n, to_width);
        from = packed;
    }
    memcpy(to, from, bytes_of(n, to_width));
}

void
p2pi_fields_repack(size_t n, unsigned width, const uint8_t *from, unsigned to_width, uint8_t *to)
{
    uint32_t value[P2PI_CHUNK];

    for (size_t at = 0, part; at < n; at += part) {
        part = p2pi_chunk_length(n, at);
        if (width <= 8 && to_width <= 8)
            repack_bytes(part, width, from + at / 8 * width, to_width, to + at / 8 * to_width);
        else {
            get(width, at, part, from, value);
            put(to_width, at, part, value, to);
        }
    }
}

p2pi_stage
p2pi_fields_stage(p2pi_reduction reduction, size_t count, uint32_t largest)
{
    return (p2pi_stage){
        .reduction = reduction, .count = count, .largest = largest, .bytes = bytes_of(count, p2pi_bit_length(largest))
    };
}
