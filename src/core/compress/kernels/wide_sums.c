/*
 * Sums that determine whether fixed-width coding is shortest for a long list whose alphabet is too large for a
 * histogram (wide_sums.h).
 */
#include "core/compress/kernels/wide_sums.h"

#include "core/base/numeric/clones.h"

#include <string.h>

/* The exponent field of a float is the logarithm, 127 more; 2^16 is exact. No sum reaches 2^32. */
P2PI_CLONES static void
add_wide(uint32_t part[6], unsigned parameter, const uint32_t *symbol, size_t n)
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
        exponents += bits >> 23;
    }
    memcpy(part, (uint32_t[]){ largest, sum, first, second, third, exponents - 127 * (uint32_t)n }, 6 * sizeof *part);
}

void
p2pi_wide_sums_add(p2pi_wide_sums *s, const uint32_t *symbol, size_t n)
{
    uint32_t part[6];

    add_wide(part, s->parameter, symbol, n);
    s->n += n;
    s->largest = part[0] > s->largest ? part[0] : s->largest;
    s->sum += part[1];
    for (int i = 0; i < 3; i++)
        s->shifted[i] += part[2 + i];
    s->logarithms += part[5];
}
