#include "tables/site/fixed_point.h"

#include <math.h>
#include <string.h>

enum { WORD = 64, MANTISSA = 52, BIAS = 1075, GUARD = 40 };
enum { WORDS = P2PI_SUM_WORDS, FRACTION_BITS = 32 * WORDS - 28 };

static void
negate(uint64_t *number)
{
    uint64_t carry = 1;

    for (size_t k = 0; k < WORDS; k++) {
        number[k] = ~number[k] + carry;
        carry &= number[k] == 0;
    }
}

bool
p2pi_fixed_encode(uint64_t *out, double value)
{
    uint64_t bits, mantissa;
    int exponent, shift;

    memcpy(&bits, &value, sizeof bits);
    exponent = (int)(bits >> MANTISSA & 0x7ff);
    mantissa = (bits & (((uint64_t)1 << MANTISSA) - 1)) | (uint64_t)(exponent > 0) << MANTISSA;
    shift = (exponent > 0 ? exponent : 1) - BIAS + FRACTION_BITS;
    if (!isfinite(value) || shift + MANTISSA >= 2 * FRACTION_BITS)
        return false;
    memset(out, 0, WORDS * sizeof *out);
    if (shift < 0)
        out[0] = shift > -WORD ? mantissa >> -shift : 0;
    else {
        out[shift / WORD] = mantissa << shift % WORD;
        if (shift % WORD > WORD - 1 - MANTISSA)
            out[shift / WORD + 1] = mantissa >> (WORD - shift % WORD);
    }
    if (signbit(value))
        negate(out);
    return true;
}

/* The last of the 64 leading bits also stands for all lower bits, so the conversion rounds only once. */
static double
magnitude_of(const uint64_t *number)
{
    size_t top = WORDS - 1;
    uint64_t leading, rest;
    int zeros;

    while (top > 0 && number[top] == 0)
        top--;
    if (top == 0)
        return ldexp((double)number[0], -FRACTION_BITS);
    zeros = __builtin_clzll(number[top]);
    leading = number[top] << zeros | (zeros > 0 ? number[top - 1] >> (WORD - zeros) : 0);
    rest = number[top - 1] << zeros;
    for (size_t k = 0; k + 1 < top; k++)
        rest |= number[k];
    return ldexp((double)(leading | (rest != 0)), WORD * (int)top - zeros - FRACTION_BITS);
}

double
p2pi_fixed_decode(const uint64_t *number)
{
    const int is_negative = (int)(number[WORDS - 1] >> (WORD - 1));
    uint64_t positive[WORDS];
    double value;

    memcpy(positive, number, WORDS * sizeof *number);
    if (is_negative)
        negate(positive);
    if (positive[WORDS - 1] >> (WORD - GUARD) != 0)
        return NAN;
    value = magnitude_of(positive);
    return is_negative ? -value : value;
}

/* a - b = a + ~b + 1. */
void
p2pi_fixed_add(uint64_t *sums, const void *terms, size_t count, bool subtracts)
{
    const uint64_t flip = subtracts ? UINT64_MAX : 0;
    const uint8_t *at = terms;

    for (size_t i = 0; i < count; i++) {
        uint64_t carry = flip & 1, term;

        for (size_t k = 0; k < WORDS; k++, sums++, at += sizeof term) {
            memcpy(&term, at, sizeof term);
            term = (term ^ flip) + carry;
            carry = term < carry;
            *sums += term;
            carry |= *sums < term;
        }
    }
}
