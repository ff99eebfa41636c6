/*
 * Inline equivalents of functions from <math.h>, for loops over the entries of a long vector. Compilers call libm for
 * the originals, which costs more than the rest of such a loop.
 */
#ifndef P2PI_INLINE_MATH_H
#define P2PI_INLINE_MATH_H

#include <float.h>
#include <math.h>
#include <stdint.h>
#include <string.h>

/** The IEEE 754 layout of a double: a sign bit, a biased exponent, and the significand without its leading 1. */
enum { P2PI_FRACTION_BITS = DBL_MANT_DIG - 1, P2PI_EXPONENT_BIAS = DBL_MAX_EXP - 1, P2PI_EXPONENT_MASK = 0x7ff };

/** As fmin, this ignores an operand that is NaN. */
static inline double
p2pi_fmin(double a, double b)
{
    if (__builtin_expect(isnan(b), 0))
        return a;
    return a < b ? a : b;
}

/** As fmax, this ignores an operand that is NaN. */
static inline double
p2pi_fmax(double a, double b)
{
    if (__builtin_expect(isnan(b), 0))
        return a;
    return a > b ? a : b;
}

/** Returns x 2^exponent. */
static inline double
p2pi_ldexp(double x, int exponent)
{
    if (exponent <= -P2PI_EXPONENT_BIAS || exponent > P2PI_EXPONENT_BIAS)
        return ldexp(x, exponent);
    const uint64_t word = (uint64_t)(exponent + P2PI_EXPONENT_BIAS) << P2PI_FRACTION_BITS;
    double power;

    memcpy(&power, &word, sizeof power);
    return x * power;
}

/** Returns floor(log2 |x|). Unlike ilogb, this requires a normal number. */
static inline int
p2pi_ilogb(double x)
{
    uint64_t word;

    memcpy(&word, &x, sizeof word);
    return (int)(word >> P2PI_FRACTION_BITS & P2PI_EXPONENT_MASK) - P2PI_EXPONENT_BIAS;
}

/** Returns the significand of a normal number as an integer of DBL_MANT_DIG bits. */
static inline uint64_t
p2pi_significand(double x)
{
    const uint64_t leading_one = UINT64_C(1) << P2PI_FRACTION_BITS;
    uint64_t word;

    memcpy(&word, &x, sizeof word);
    return leading_one | (word & (leading_one - 1));
}

#endif
