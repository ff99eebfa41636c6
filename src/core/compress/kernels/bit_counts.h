/* Positional population count: for each bit position, the number of words in a long list that have that bit set. */
#ifndef P2PI_BIT_COUNTS_H
#define P2PI_BIT_COUNTS_H

#include <stddef.h>
#include <stdint.h>

/** Counts of words with bit b: the sum of lane[b]. Zeros at first. */
typedef struct {
    uint32_t lane[32][16];
} p2pi_bit_tally;

static inline uint64_t
p2pi_bit_tally_of(const p2pi_bit_tally *t, unsigned b)
{
    uint64_t sum = 0;

    for (size_t j = 0; j < 16; j++)
        sum += t->lane[b][j];
    return sum;
}

/** At most P2PI_CHUNK words, none of which reaches bit `bits`. */
void p2pi_bit_tally_add(p2pi_bit_tally *t, const uint32_t *word, size_t n, unsigned bits);

/** word_j = the bits of symbol_j + 1, modulo 2^32, and all below its first: bit l is set where it is at least 2^l. */
void p2pi_smear(const uint32_t *symbol, size_t n, uint32_t *word);

#endif
