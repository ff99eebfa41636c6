/*
 * Multi-symbol Huffman tables. Their frequently used entries stay in the L1 cache, and short lists use smaller tables
 * or none.
 */
#include "core/compress/coding/huffman_groups.h"

#include "core/base/numeric/clones.h"
#include "core/compress/coding/huffman_x86.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/compress_kernels.h"

enum { JOINT_CODES = 1 << 14, ROOT = 1 << 7 /* its square root */, JOINED_MAX = 4, LONGEST_JOINT = 32 };

/* A concatenation of code words. */
typedef struct {
    uint32_t bits, length;
} joint;

/* Joint codes of `joined` neighbours s_0, s_1, ..: number s_0 + A s_1 + A^2 s_2 .. for A symbols. */
typedef struct {
    size_t joined, count;
    joint code[JOINT_CODES];
} joint_codes;

static joint
concatenate_codes(joint a, joint b)
{
    return (joint){ a.bits | b.bits << a.length, a.length + b.length };
}

/* Replaces the codes by all their concatenated pairs, so that one lookup encodes twice as many symbols. */
static void
square(joint_codes *t)
{
    const size_t count = t->count;
    joint single[ROOT];

    memcpy(single, t->code, count * sizeof *single);
    for (size_t second = 0; second < count; second++)
        for (size_t first = 0; first < count; first++)
            t->code[first + count * second] = concatenate_codes(single[first], single[second]);
    t->count = count * count;
    t->joined *= 2;
}

/*
 * Tabulates the concatenated codes of groups of symbols. The group size doubles while the table stays small compared
 * with the n symbols to write, and the longest joint code fits.
 */
static void
fill_joint_codes(joint_codes *t, const p2pi_huffman_encoder *e, size_t alphabet, size_t n)
{
    const size_t capacity = n / 8 < JOINT_CODES ? n / 8 : JOINT_CODES;

    t->count = alphabet;
    t->joined = 1;
    for (size_t s = 0; s < alphabet; s++)
        t->code[s] = e->length[s] > 0 ? (joint){ e->bits[s], e->length[s] } : (joint){ 0, 0 };
    while (t->joined < JOINED_MAX && t->count * t->count <= capacity && 2 * t->joined * e->longest <= LONGEST_JOINT)
        square(t);
}

/* Writes four joint codes, with a single store in the usual case that they fit into one word. */
__attribute__((always_inline)) static inline void
put_four(p2pi_bit_writer *w, const joint *code, const uint16_t *number)
{
    const joint a = code[number[0]], b = code[number[1]], c = code[number[2]], d = code[number[3]];
    const unsigned half = a.length + b.length, all = half + c.length + d.length;
    const uint64_t low = a.bits | (uint64_t)b.bits << a.length, high = c.bits | (uint64_t)d.bits << c.length;

    if (all <= P2PI_BITS_ONCE)
        p2pi_put_bits(w, low | high << half, all);
    else
        for (size_t i = 0; i < 4; i++)
            p2pi_put_bits(w, code[number[i]].bits, code[number[i]].length);
}

P2PI_CLONES static void
huffman_write_groups(const p2pi_huffman_encoder *e, size_t alphabet, p2pi_bit_writer *writer, const uint8_t *symbol,
                     size_t n)
{
    p2pi_bit_writer w = *writer; /* a copy stays in registers, whereas byte stores may alias *writer */
    joint_codes t;
    size_t at, part;

    fill_joint_codes(&t, e, alphabet, n);
    for (at = 0; n - at >= t.joined; at += part) {
        uint16_t number[P2PI_CHUNK];
        size_t count = (p2pi_chunk_length(n, at)) / t.joined, i;

        part = count * t.joined;
        p2pi_bytes_join(symbol + at, part, alphabet, t.joined, number);
        for (i = 0; i + 4 <= count; i += 4)
            put_four(&w, t.code, number + i);
        for (; i < count; i++)
            p2pi_put_bits(&w, t.code[number[i]].bits, t.code[number[i]].length);
    }
    for (; at < n; at++)
        p2pi_put_bits(&w, e->bits[symbol[at]], e->length[symbol[at]]);
    *writer = w;
}

void
p2pi_huffman_write_bytes(const p2pi_huffman_encoder *e, size_t alphabet, p2pi_bit_writer *writer,
                         const uint8_t *symbol, size_t n)
{
    const size_t done = p2pi_huffman_write_x86(e, alphabet, writer, symbol, n);

    huffman_write_groups(e, alphabet, writer, symbol + done, n - done);
}
