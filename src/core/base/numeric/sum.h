/*
 * Reproducible (canonical) summation. Term i is added, in index order, to accumulator i mod 16, and the accumulators
 * are then folded by a[j] += a[j + k] for k = 8, 4, 2, 1. The result is bit-identical on every machine, and the
 * sixteen doubles fit in two AVX-512 registers.
 */
#ifndef P2PI_SUM_H
#define P2PI_SUM_H

#include <stddef.h>

enum { P2PI_SUM_LANES = 16 };

static inline double
p2pi_sum_fold(double *a)
{
#pragma GCC unroll 4 /* or the loop takes as long as a hundred terms */
    for (size_t half = 8; half > 0; half /= 2)
        for (size_t j = 0; j < half; j++)
            a[j] += a[j + half];
    return a[0];
}

/** Returns true if a sum of squares has not overflowed, and is too large to be changed by terms that underflow. */
static inline bool
p2pi_squares_are_in_range(double sum)
{
    return sum > 0x1p-960 && sum < 0x1p1000;
}

/** Add the expression term for i = 0 .. n-1, which uses the variable named by i, to the accumulators a[16]. If more
 * terms follow, n is a multiple of 16. */
#define P2PI_SUM_ADD(a, n, i, term)                                                                                  \
    do {                                                                                                             \
        size_t sum_n = (n), sum_base;                                                                                \
        for (sum_base = 0; sum_base + 16 <= sum_n; sum_base += 16)                                                   \
            for (size_t sum_j = 0; sum_j < 16; sum_j++) {                                                            \
                const size_t i = sum_base + sum_j;                                                                   \
                (a)[sum_j] += (term);                                                                                \
            }                                                                                                        \
        for (size_t i = sum_base; i < sum_n; i++)                                                                    \
            (a)[i - sum_base] += (term);                                                                             \
    } while (0)

/** result = canonical sum over i = 0 .. n-1 of the expression term, which uses the variable named by i. */
#define P2PI_SUM(result, n, i, term)                                                                                 \
    do {                                                                                                             \
        double sum_a[16] = { 0 };                                                                                    \
        P2PI_SUM_ADD(sum_a, n, i, term);                                                                             \
        (result) = p2pi_sum_fold(sum_a);                                                                             \
    } while (0)

#endif
