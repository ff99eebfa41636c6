/*
 * Sums that determine whether fixed-width coding is shortest for a long list whose alphabet is too large for a
 * histogram (wide_sums.h).
 */
#include "core/compress/kernels/wide_sums.h"

#include "core/base/numeric/clones.h"

#include <string.h>

/* Indices of the sums of one chunk. There are three sums of quotients. */
enum { LARGEST = 0, SUM = 1, QUOTIENTS = 2, LOGARITHMS = 5, SUMS = 6 };
/* The layout of an IEEE 754 float. */
enum { FRACTION_BITS = 23, EXPONENT_BIAS = 127 };

/*
 * Sum what the lengths of the competing codes depend on: the quotients of three consecutive Rice parameters, and
 * floor(log2(v + 1)), which is read from the exponent of a float. Symbols are below 2^16, so the conversion is exact
 * and no sum of a chunk overflows.
 */
P2PI_CLONES static void
sum_chunk(uint32_t part[SUMS], unsigned parameter, const uint32_t *symbol, size_t n)
{
    uint32_t largest = 0, sum = 0, first = 0, second = 0, third = 0, exponents = 0;

    for (size_t i = 0; i < n; i++) {
        uint32_t v = symbol[i], bits;
        float next = (float)(int32_t)(v + 1);

        memcpy(&bits, &next, sizeof bits);
        largest = v > largest ? v : largest;
        sum += v;
        first += v >> parameter;
        second += v >> (parameter + 1);
        third += v >> (parameter + 2);
        exponents += bits >> FRACTION_BITS;
    }
    memcpy(part, (uint32_t[]){ largest, sum, first, second, third, exponents - EXPONENT_BIAS * (uint32_t)n },
           SUMS * sizeof *part);
}

void
p2pi_wide_sums_add(p2pi_wide_sums *s, const uint32_t *symbol, size_t n)
{
    uint32_t part[SUMS];

    sum_chunk(part, s->parameter, symbol, n);
    s->n += n;
    s->largest = part[LARGEST] > s->largest ? part[LARGEST] : s->largest;
    s->sum += part[SUM];
    for (int i = 0; i < 3; i++)
        s->shifted[i] += part[QUOTIENTS + i];
    s->logarithms += part[LOGARITHMS];
}
