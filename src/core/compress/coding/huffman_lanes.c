/*
 * Interleaved decoding of a long Huffman stream. A table lookup yields several symbols but depends on the previous
 * lookup, so several lanes decode consecutive sections at the same time. A lane may start in the middle of a code
 * word, but Huffman codes self-synchronise: it soon reaches a true boundary, and its symbols are used from there on.
 *
 * Source: Klein, Wiseman, "Parallel Huffman decoding with applications to JPEG files", Computer Journal 46(5), 2003.
 */
#include "core/compress/coding/huffman_groups.h"

#include "core/base/numeric/clones.h"
#include "core/compress/kernels/byte_symbols.h"
#include "core/compress/kernels/compress_kernels.h"

#include <sys/param.h>

enum { BITS = 11, LOOKS = P2PI_BITS_ONCE / BITS, SYMBOLS_MAX = 6, WORTH_A_TABLE = 1 << 13 };

/* Bits of a section are a multiple of UNIT, so that lanes start at a border if all codes are equally long. A lane may
 * read MARGIN bits after its section. A code has at least one bit, so both numbers also bound the symbols. */
enum { LANES = 4, UNIT = 840, SECTION = 32 * UNIT, MARGIN = 256 };

typedef struct {
    const p2pi_huffman_decoder *single;
    const uint8_t *bytes;
    uint64_t group[1 << BITS]; /* bytes from the lowest on: bits of the complete codes, their symbols, their number */
} lane_source;

typedef struct {
    uint64_t at; /* bit */
    uint8_t *to;
} lane;

#define INLINE __attribute__((always_inline)) static inline

/* Fills the entries of the w-bit table that begin with one code word. An entry, or "group", holds all symbols that
 * its bits encode completely: here that symbol, followed by the group of the remaining bits. The table for w < BITS
 * bits begins at shorter[2^w]. If the remaining group already has SYMBOLS_MAX symbols, that of fewer bits is used. */
INLINE void
fill_with_code(uint64_t *group, unsigned w, unsigned entry, const uint64_t *shorter)
{
    const unsigned length = entry >> P2PI_HUFFMAN_SYMBOL_BITS;
    const uint64_t first = UINT64_C(1) << 56 | (entry & 0xFF) << 8 | length;

    for (uint32_t bits = 0, all = 1u << (w - length); bits < all; bits++) {
        uint64_t rest = shorter[all + bits];

        for (uint32_t n = all / 2; rest >> 56 == SYMBOLS_MAX; n /= 2)
            rest = shorter[n + (bits & (n - 1))];
        group[bits << length] = first + (rest & UINT64_C(0xFF000000000000FF)) + (rest >> 8 << 16);
    }
}

/* s->group begins as zeros, which stand for a code that is too long. */
P2PI_CLONES static void
huffman_fill_groups(lane_source *s)
{
    const uint16_t *table = s->single->table;
    uint64_t shorter[1 << BITS] = { 0 };
    uint16_t code[UINT8_MAX + 1];
    size_t codes = 0;

    for (uint32_t bits = 0; bits < 1u << MIN(s->single->longest, BITS); bits++)
        if (bits >> (table[bits] >> P2PI_HUFFMAN_SYMBOL_BITS) == 0)
            code[codes++] = (uint16_t)bits;
    for (unsigned w = 1; w <= BITS; w++)
        for (size_t i = 0; i < codes; i++)
            if (table[code[i]] >> P2PI_HUFFMAN_SYMBOL_BITS <= (int)w)
                fill_with_code((w < BITS ? shorter + (1u << w) : s->group) + code[i], w, table[code[i]], shorter);
}

/* The stream from bit `at` onwards, of which at least 57 bits are valid. */
INLINE uint64_t
peek(const lane_source *s, uint64_t at)
{
    uint64_t word;

    memcpy(&word, s->bytes + at / 8, sizeof word);
    return p2pi_little64(word) >> at % 8;
}

INLINE lane
read_one(const lane_source *s, lane l)
{
    const unsigned entry = s->single->table[peek(s, l.at) & ((1u << s->single->longest) - 1)];

    *l.to = (uint8_t)entry;
    return (lane){ l.at + (entry >> P2PI_HUFFMAN_SYMBOL_BITS), l.to + 1 };
}

/* This rare case must not take registers from the lanes. */
__attribute__((noinline, cold)) static lane
read_long(const lane_source *s, lane l)
{
    return read_one(s, l);
}

/* Decodes one word in each lane. The lanes alternate, so that the latencies of their table lookups overlap. A code
 * word longer than BITS stalls its lane, and is decoded separately. */
INLINE void
read_words(const lane_source *s, lane *l, int count)
{
    uint64_t word[LANES] = { 0 };

    for (int k = 0; k < count; k++)
        word[k] = peek(s, l[k].at) | UINT64_C(1) << 63; /* the place of this bit counts the shifts */
#pragma GCC unroll 20
    for (int i = 0; i < LOOKS * count; i++) {
        const uint64_t group = s->group[word[i % count] & ((1 << BITS) - 1)];
        const uint64_t symbols = p2pi_little64(group >> 8 | group << 56);

        memcpy(l[i % count].to, &symbols, sizeof symbols);
        l[i % count].to += group >> 56;
        word[i % count] >>= group & 63;
    }
    for (int k = 0; k < count; k++)
        if (__builtin_expect(word[k] >> 63, 0))
            l[k] = read_long(s, l[k]);
        else
            l[k].at += (unsigned)__builtin_clzll(word[k]);
}

/* Each lane reads at least its section. */
P2PI_CLONES static void
huffman_read_sections(const lane_source *s, uint64_t section, lane lanes[LANES])
{
    lane l[LANES] = { lanes[0], lanes[1], lanes[2], lanes[3] }; /* in registers */
    const uint64_t end[LANES] = { l[1].at, l[2].at, l[3].at, l[3].at + section };

    for (uint64_t left = section; left >= P2PI_BITS_ONCE;) {
        for (uint64_t words = left / P2PI_BITS_ONCE; words > 0; words--)
            read_words(s, l, LANES);
        for (int k = 0; k < LANES; k++)
            left = MIN(left, end[k] - l[k].at);
    }
    for (int k = 0; k < LANES; k++)
        lanes[k] = l[k];
    for (int k = 0; k < LANES; k++)
        while (lanes[k].at < end[k])
            read_words(s, &lanes[k], 1);
}

/* Joins a speculative lane, which was decoded from `guess` to `end`, to the correctly aligned lane `truth`. Both
 * advance until they are at the same bit, after which the speculative symbols are valid and are copied. */
static lane
append(const lane_source *s, lane truth, lane guess, lane end)
{
    while (truth.at != guess.at && truth.at < end.at)
        if (truth.at < guess.at)
            truth = read_one(s, truth);
        else
            guess = read_one(s, guess);
    if (truth.at != guess.at)
        return truth;
    memcpy(truth.to, guess.to, (size_t)(end.to - guess.to));
    return (lane){ end.at, truth.to + (end.to - guess.to) };
}

static lane
read_block(const lane_source *s, lane first, uint64_t section)
{
    uint8_t guessed[LANES - 1][SECTION + MARGIN];
    lane start[LANES] = { first }, end[LANES];

    for (size_t i = 1; i < LANES; i++)
        start[i] = (lane){ first.at + i * section, guessed[i - 1] };
    memcpy(end, start, sizeof end);
    huffman_read_sections(s, section, end);
    for (size_t i = 1; i < LANES; i++)
        end[0] = append(s, end[0], start[i], end[i]);
    return end[0];
}

/*
 * Read all symbols that are not close to the end. Returns their number. The code is complete, so all bits are valid.
 */
static size_t
read_blocks(const p2pi_huffman_decoder *d, p2pi_bit_reader *r, size_t n, uint8_t *symbol)
{
    lane_source s = { .single = d, .bytes = r->bytes };
    lane l = { r->at, symbol };

    huffman_fill_groups(&s);
    for (uint64_t section = SECTION; section >= UNIT; section /= 2)
        while (l.at + LANES * section + MARGIN <= r->end && (size_t)(l.to - symbol) + LANES * section + MARGIN <= n)
            l = read_block(&s, l, section);
    while (l.at + MARGIN <= r->end && (size_t)(l.to - symbol) + MARGIN <= n)
        read_words(&s, &l, 1);
    r->at = l.at;
    return (size_t)(l.to - symbol);
}

bool
p2pi_huffman_read_bytes(const p2pi_huffman_decoder *d, p2pi_bit_reader *r, size_t n, uint8_t *symbol)
{
    const bool complete = d->table[1] != 0; /* a lone symbol has only the code 0 */
    size_t at = n >= WORTH_A_TABLE && complete ? read_blocks(d, r, n, symbol) : 0;
    uint32_t wide[P2PI_CHUNK];

    for (size_t part; at < n; at += part) {
        part = p2pi_chunk_length(n, at);
        if (!p2pi_huffman_read(d, r, part, wide))
            return false;
        p2pi_bytes_narrow(wide, part, symbol + at);
    }
    return true;
}
