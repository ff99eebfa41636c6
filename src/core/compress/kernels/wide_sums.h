/*
 * Sums that determine whether fixed-width coding is shortest for a long list whose alphabet is too large for a
 * histogram.
 */
#ifndef P2PI_WIDE_SUMS_H
#define P2PI_WIDE_SUMS_H

#include <stddef.h>
#include <stdint.h>

/** Zeros at first, but for the parameter. */
typedef struct {
    unsigned parameter; /* the smallest for Rice codes that is looked at */
    uint32_t largest;
    uint64_t n, sum;
    uint64_t shifted[3]; /* by parameter, parameter + 1, parameter + 2 */
    uint64_t logarithms; /* of the symbols plus one, rounded down */
} p2pi_wide_sums;

/** At most P2PI_CHUNK symbols below 2^16. */
void p2pi_wide_sums_add(p2pi_wide_sums *s, const uint32_t *symbol, size_t n);

#endif
