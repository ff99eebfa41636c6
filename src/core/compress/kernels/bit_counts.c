/*
 * Counts bits with carry-save adders. Bitwise full adders reduce eight words and the remainder of earlier ones to a
 * single word of weight eight, and those words are reduced in the same way. The few remaining words are counted bit
 * by bit.
 */
#include "core/compress/kernels/bit_counts.h"

#include "core/base/numeric/clones.h"
#include "core/compress/kernels/compress_kernels.h"

#include <string.h>

enum { LANES = 16, GROUP = 8 * LANES, PLANES = 7 };

static_assert(P2PI_CHUNK <= 8 * GROUP, "the eights of a chunk are one group");

/* A full adder for each bit position: stores the low bit of *a + b + c in *a, and returns the carry. */
static inline uint32_t
add(uint32_t *a, uint32_t b, uint32_t c)
{
    uint32_t differ = *a ^ b, carry = (*a & b) | (differ & c);

    *a = differ ^ c;
    return carry;
}

/* Reduces n words, a multiple of GROUP, to n / 8 carry words of weight 8. `rest` accumulates the remainder, as LANES
 * words each of weight 1, 2 and 4. */
P2PI_CLONES static void
add_words(const uint32_t *word, size_t n, uint32_t *eights, uint32_t *rest)
{
    for (size_t i = 0; i < n; i += GROUP, word += GROUP, eights += LANES) {
        P2PI_INDEPENDENT
        for (size_t j = 0; j < LANES; j++) {
            const uint32_t *w = word + j;
            uint32_t one = rest[j], two = rest[LANES + j], four = rest[2 * LANES + j];
            uint32_t a = add(&one, w[0], w[LANES]), b = add(&one, w[2 * LANES], w[3 * LANES]), c = add(&two, a, b);
            uint32_t d = add(&one, w[4 * LANES], w[5 * LANES]), e = add(&one, w[6 * LANES], w[7 * LANES]);

            eights[j] = add(&four, c, add(&two, d, e));
            rest[j] = one;
            rest[LANES + j] = two;
            rest[2 * LANES + j] = four;
        }
    }
}

/*
 * Adds bit c of plane[p][j], with the weight 2^p, to lane[c][j]. The sum over the planes fits in a byte, so the bits
 * b, b + 8, b + 16 and b + 24 are counted together in the four bytes of one word.
 */
P2PI_CLONES static void
count_planes(uint32_t plane[PLANES][LANES], unsigned bits, uint32_t lane[32][LANES])
{
    for (unsigned b = 0; b < 8 && b < bits; b++) {
        uint32_t count[LANES];

        for (size_t j = 0; j < LANES; j++) {
            count[j] = 0;
            for (unsigned p = 0; p < PLANES; p++)
                count[j] += (plane[p][j] >> b & 0x01010101) << p;
        }
        for (unsigned c = b; c < bits; c += 8)
            for (size_t j = 0; j < LANES; j++)
                lane[c][j] += count[j] >> (c - b) & 0xFF;
    }
}

/* A bit in plane[k] has the weight 2^k. The first reduction fills planes 0 to 2, and that of its carries the rest. */
void
p2pi_bit_tally_add(p2pi_bit_tally *t, const uint32_t *word, size_t n, unsigned bits)
{
    uint32_t eights[GROUP] = { 0 }, plane[PLANES][LANES] = { { 0 } };
    size_t added = n / GROUP * GROUP;

    add_words(word, added, eights, plane[0]);
    if (added < n) {
        uint32_t last[GROUP] = { 0 };

        memcpy(last, word + added, (n - added) * sizeof *word);
        add_words(last, GROUP, eights + added / 8, plane[0]);
    }
    add_words(eights, GROUP, plane[6], plane[3]);
    count_planes(plane, bits, t->lane);
}

/* Sets all bits below the leading one of symbol + 1, so that bit b tells whether symbol + 1 >= 2^b. */
P2PI_CLONES static void
smear_words(const uint32_t *symbol, size_t n, uint32_t *word)
{
    P2PI_INDEPENDENT
    for (size_t i = 0; i < n; i++) {
        uint32_t v = symbol[i] + 1;

        v |= v >> 1;
        v |= v >> 2;
        v |= v >> 4;
        v |= v >> 8;
        word[i] = v | v >> 16;
    }
}

void
p2pi_smear(const uint32_t *symbol, size_t n, uint32_t *word)
{
    smear_words(symbol, n, word);
}
