/*
 * Treats eight symbols as one 64-bit word. Its fields are packed or unpacked in three steps, each applied to all
 * words: singles to pairs, pairs to fours, and fours to eights. Eight fields of `width` bits occupy exactly `width`
 * bytes.
 */
#include "core/compress/kernels/byte_symbols.h"

#include "core/base/numeric/clones.h"
#include "core/compress/coding/bits.h"
#include "core/compress/kernels/compress_kernels.h"

enum { LANES = 64, WORDS = P2PI_CHUNK / 8 };

P2PI_CLONES static uint32_t
largest_byte(const uint8_t *symbol, size_t n)
{
    uint8_t largest = 0;

    for (size_t i = 0; i < n; i++)
        largest = symbol[i] > largest ? symbol[i] : largest;
    return largest;
}

uint32_t
p2pi_bytes_largest(const uint8_t *symbol, size_t n)
{
    return largest_byte(symbol, n);
}

P2PI_CLONES static uint32_t
least_byte(const uint8_t *symbol, size_t n)
{
    uint8_t least = UINT8_MAX;

    for (size_t i = 0; i < n; i++)
        least = symbol[i] < least ? symbol[i] : least;
    return least;
}

uint32_t
p2pi_bytes_min(const uint8_t *symbol, size_t n)
{
    return least_byte(symbol, n);
}

/* Each lane counts P2PI_BYTES_COUNTED / LANES symbols at most: no byte overflows. */
P2PI_CLONES static uint32_t
count_equal_bytes(const uint8_t *symbol, size_t n, uint8_t v)
{
    uint8_t lane[LANES] = { 0 };
    uint32_t count = 0;
    size_t i;

    for (i = 0; i + LANES <= n; i += LANES)
        for (size_t j = 0; j < LANES; j++)
            lane[j] = (uint8_t)(lane[j] + (symbol[i + j] == v));
    for (; i < n; i++)
        count += symbol[i] == v;
    for (size_t j = 0; j < LANES; j++)
        count += lane[j];
    return count;
}

uint32_t
p2pi_bytes_equal(const uint8_t *symbol, size_t n, uint8_t v)
{
    return count_equal_bytes(symbol, n, v);
}

P2PI_CLONES static void
add_bytes(uint8_t *restrict sum, const uint8_t *symbol, size_t n)
{
    for (size_t i = 0; i < n; i++)
        sum[i] = (uint8_t)(sum[i] + symbol[i]);
}

void
p2pi_bytes_add(uint8_t *sum, const uint8_t *symbol, size_t n)
{
    add_bytes(sum, symbol, n);
}

/* `bits` ones in the low end of every part of a word that is `part` bits wide. */
static uint64_t
low_bits(unsigned bits, unsigned part)
{
    return UINT64_MAX / (UINT64_MAX >> (64 - part)) * (UINT64_MAX >> (64 - bits));
}

/* Packs each group of eight byte-sized symbols into the low 8 * width bits of a word. */
P2PI_CLONES static void
join_fields(const uint8_t *symbol, size_t words, unsigned width, uint64_t *joined)
{
    const uint64_t one = low_bits(width, 16), two = low_bits(2 * width, 32), four = low_bits(4 * width, 64);

    for (size_t i = 0; i < words; i++) {
        uint64_t v;

        memcpy(&v, symbol + 8 * i, sizeof v);
        v = p2pi_little64(v);
        v = (v & one) | (v >> (8 - width) & one << width);
        v = (v & two) | (v >> (16 - 2 * width) & two << 2 * width);
        v = (v & four) | (v >> (32 - 4 * width) & four << 4 * width);
        joined[i] = p2pi_little64(v);
    }
}

/* The inverse of join_fields(). */
P2PI_CLONES static void
part_fields(const uint64_t *joined, size_t words, unsigned width, uint8_t *symbol)
{
    const uint64_t one = low_bits(width, 16), two = low_bits(2 * width, 32), four = low_bits(4 * width, 64);

    for (size_t i = 0; i < words; i++) {
        uint64_t v = p2pi_little64(joined[i]);

        v = (v & four) | (v & four << 4 * width) << (32 - 4 * width);
        v = (v & two) | (v & two << 2 * width) << (16 - 2 * width);
        v = (v & one) | (v & one << width) << (8 - width);
        v = p2pi_little64(v);
        memcpy(symbol + 8 * i, &v, sizeof v);
    }
}

/* With one bit per symbol, only the low byte of each joined word is in use. */
P2PI_CLONES static void
store_joined_bits(const uint64_t *joined, size_t words, uint8_t *at)
{
    for (size_t i = 0; i < words; i++)
        at[i] = (uint8_t)p2pi_little64(joined[i]);
}

static void
store_joined(const uint64_t *joined, size_t words, unsigned width, uint8_t *at)
{
    for (size_t i = 0; i < words; i++)
        memcpy(at + i * width, joined + i, sizeof joined[i]);
}

uint8_t *
p2pi_bytes_pack(uint8_t *at, const uint8_t *symbol, size_t n, unsigned width)
{
    uint64_t joined[WORDS];
    p2pi_bit_writer w;

    join_fields(symbol, n / 8, width, joined);
    if (width == 1)
        store_joined_bits(joined, n / 8, at);
    else
        store_joined(joined, n / 8, width, at);
    at += n / 8 * width;
    w = p2pi_bit_writer_of(at);
    for (size_t i = n / 8 * 8; i < n; i++)
        p2pi_put_bits(&w, symbol[i], width);
    return p2pi_bits_end(&w);
}

void
p2pi_bytes_unpack(const uint8_t *bytes, size_t len, size_t n, unsigned width, uint8_t *symbol)
{
    uint64_t joined[WORDS];
    p2pi_bit_reader r;
    size_t words;

    for (words = 0; words < n / 8 && len >= sizeof *joined; words++, bytes += width, len -= width)
        memcpy(joined + words, bytes, sizeof *joined);
    part_fields(joined, words, width, symbol);
    r = p2pi_bit_reader_of(bytes, len);
    for (size_t i = 8 * words; i < n; i++)
        symbol[i] = (uint8_t)p2pi_get_bits(&r, width);
}

/* Combines each two adjacent bytes into the number first + base * second. */
P2PI_CLONES static void
pair_symbols(const uint8_t *symbol, size_t pairs, uint16_t base, uint16_t *number)
{
    for (size_t i = 0; i < pairs; i++) {
        uint16_t v;

        memcpy(&v, symbol + 2 * i, sizeof v);
        v = p2pi_little16(v);
        number[i] = (uint16_t)((v & 0xFF) + base * (v >> 8));
    }
}

P2PI_CLONES static void
pair_numbers(uint16_t *number, size_t pairs, uint16_t base)
{
    for (size_t i = 0; i < pairs; i++)
        number[i] = (uint16_t)(number[2 * i] + base * number[2 * i + 1]);
}

P2PI_CLONES static void
number_symbols(const uint8_t *symbol, size_t n, uint16_t *number)
{
    for (size_t i = 0; i < n; i++)
        number[i] = symbol[i];
}

void
p2pi_bytes_join(const uint8_t *symbol, size_t n, size_t base, size_t neighbours, uint16_t *number)
{
    if (neighbours == 1)
        number_symbols(symbol, n, number);
    else
        pair_symbols(symbol, n / 2, (uint16_t)base, number);
    if (neighbours == 4)
        pair_numbers(number, n / 4, (uint16_t)(base * base));
}

P2PI_CLONES static void
widen_bytes(const uint8_t *symbol, size_t n, uint32_t *wide)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        wide[i] = symbol[i];
}

void
p2pi_bytes_widen(const uint8_t *symbol, size_t n, uint32_t *wide)
{
    widen_bytes(symbol, n, wide);
}

void
p2pi_bytes_widen_backwards(const uint8_t *symbol, size_t n, uint32_t *wide)
{
    uint8_t part[P2PI_CHUNK];

    for (size_t end = n, begin; end > 0; end = begin) {
        begin = (end - 1) / P2PI_CHUNK * P2PI_CHUNK;
        memcpy(part, symbol + begin, end - begin);
        widen_bytes(part, end - begin, wide + begin);
    }
}

P2PI_CLONES static void
low_bytes(const uint32_t *wide, size_t n, uint8_t *symbol)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++)
        symbol[i] = (uint8_t)wide[i];
}

void
p2pi_bytes_narrow(const uint32_t *wide, size_t n, uint8_t *symbol)
{
    low_bytes(wide, n, symbol);
}
