/*
 * Bit packing in groups of eight symbols, which occupy exactly `width` bytes. Widths up to 8 use the byte kernels,
 * and widths up to 15 use two 64-bit words. 16-bit symbols are stored and loaded directly, and wider ones
 * individually.
 */
#include "core/compress/kernels/fixed_width.h"

#include "core/base/numeric/clones.h"
#include "core/compress/coding/bits.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/compress_kernels.h"

P2PI_CLONES static uint32_t
largest_of(const uint32_t *symbol, size_t n)
{
    uint32_t largest = 0;

    for (size_t i = 0; i < n; i++)
        largest = symbol[i] > largest ? symbol[i] : largest;
    return largest;
}

uint32_t
p2pi_largest_symbol(const uint32_t *symbol, size_t n)
{
    return largest_of(symbol, n);
}

P2PI_CLONES static uint32_t
count_equal(const uint32_t *symbol, size_t n, uint32_t v)
{
    uint32_t count = 0;

    for (size_t i = 0; i < n; i++)
        count += symbol[i] == v;
    return count;
}

uint32_t
p2pi_symbols_equal(const uint32_t *symbol, size_t n, uint32_t v)
{
    return count_equal(symbol, n, v);
}

/* Concatenates two groups of four packed symbols, of 9 to 15 bits each, into two little-endian words. */
static inline void
join_halves(uint64_t first, uint64_t second, unsigned width, uint64_t word[2])
{
    word[0] = p2pi_little64(first | second << 4 * width);
    word[1] = p2pi_little64(second >> (64 - 4 * width));
}

static inline uint64_t
join_four(const uint32_t *s, unsigned width)
{
    return s[0] | (uint64_t)s[1] << width | (uint64_t)s[2] << 2 * width | (uint64_t)s[3] << 3 * width;
}

P2PI_CLONES static uint8_t *
pack_halfwords(uint8_t *at, const uint32_t *symbol, size_t n)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        uint16_t v = p2pi_little16((uint16_t)symbol[i]);

        memcpy(at + 2 * i, &v, sizeof v);
    }
    return at + 2 * n;
}

P2PI_CLONES static void
unpack_halfwords(const uint8_t *bytes, size_t n, uint32_t *symbol)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        uint16_t v;

        memcpy(&v, bytes + 2 * i, sizeof v);
        symbol[i] = p2pi_little16(v);
    }
}

P2PI_CLONES static uint8_t *
pack_fixed(uint8_t *at, const uint32_t *symbol, size_t n, unsigned width)
{
    p2pi_bit_writer w;
    size_t i = 0;

    if (width > 8 && width < 16)
        for (; i + 8 <= n; i += 8, at += width) {
            uint64_t word[2];

            join_halves(join_four(symbol + i, width), join_four(symbol + i + 4, width), width, word);
            memcpy(at, word, sizeof word);
        }
    w = p2pi_bit_writer_of(at);
    for (; i < n; i++)
        p2pi_put_bits(&w, symbol[i], width);
    return p2pi_bits_end(&w);
}

/* Eight symbols occupy exactly `width` bytes, so widths from 9 to 15 are unpacked eight at a time from two words. */
P2PI_CLONES static void
unpack_fixed(const uint8_t *bytes, size_t len, size_t n, unsigned width, uint32_t *symbol)
{
    const uint64_t mask = (UINT64_C(1) << width) - 1;
    p2pi_bit_reader r;
    size_t i = 0;

    if (width > 8 && width < 16)
        for (; i + 8 <= n && len >= 16; i += 8, bytes += width, len -= width) {
            uint64_t word[2], second;

            memcpy(word, bytes, sizeof word);
            word[0] = p2pi_little64(word[0]);
            second = word[0] >> 4 * width | p2pi_little64(word[1]) << (64 - 4 * width);
            for (unsigned j = 0; j < 4; j++) {
                symbol[i + j] = (uint32_t)(word[0] >> j * width & mask);
                symbol[i + 4 + j] = (uint32_t)(second >> j * width & mask);
            }
        }
    r = p2pi_bit_reader_of(bytes, len);
    for (; i < n; i++)
        symbol[i] = (uint32_t)p2pi_get_bits(&r, width);
}

static uint8_t *
pack_bytes(uint8_t *at, const uint32_t *symbol, size_t n, unsigned width)
{
    uint8_t byte[P2PI_CHUNK];

    for (size_t i = 0; i < n; i += P2PI_CHUNK) {
        size_t part = p2pi_chunk_length(n, i);

        p2pi_bytes_narrow(symbol + i, part, byte);
        at = p2pi_bytes_pack(at, byte, part, width);
    }
    return at;
}

/* Fields of 8 bits are bytes already. */
static void
unpack_bytes(const uint8_t *bytes, size_t len, size_t n, unsigned width, uint32_t *symbol)
{
    uint8_t byte[P2PI_CHUNK];

    for (size_t i = 0; i < n; i += P2PI_CHUNK) {
        size_t part = p2pi_chunk_length(n, i), begin = i / 8 * width;

        if (width < 8)
            p2pi_bytes_unpack(bytes + begin, len - begin, part, width, byte);
        p2pi_bytes_widen(width < 8 ? byte : bytes + begin, part, symbol + i);
    }
}

uint8_t *
p2pi_fixed_pack(uint8_t *at, const uint32_t *symbol, size_t n, unsigned width)
{
    if (width == 16)
        return pack_halfwords(at, symbol, n);
    return width >= 1 && width <= 8 ? pack_bytes(at, symbol, n, width) : pack_fixed(at, symbol, n, width);
}

void
p2pi_fixed_unpack(const uint8_t *bytes, size_t len, size_t n, unsigned width, uint32_t *symbol)
{
    if (width == 16)
        unpack_halfwords(bytes, n, symbol);
    else if (width >= 1 && width <= 8)
        unpack_bytes(bytes, len, n, width, symbol);
    else
        unpack_fixed(bytes, len, n, width, symbol);
}

/* Repacks in place. This is safe because a chunk's output, with its spare bytes, ends before the next input. */
uint8_t *
p2pi_fixed_narrow(uint8_t *bytes, size_t n, unsigned from, unsigned to)
{
    const size_t all = (n * from + 7) / 8;
    uint32_t symbol[P2PI_CHUNK];
    uint8_t *end = bytes;

    for (size_t at = 0; at < n; at += P2PI_CHUNK) {
        size_t part = p2pi_chunk_length(n, at), begin = at / 8 * from;

        p2pi_fixed_unpack(bytes + begin, all - begin, part, from, symbol);
        end = p2pi_fixed_pack(end, symbol, part, to);
    }
    return end;
}
