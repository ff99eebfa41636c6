/*
 * Ten-word two's-complement fixed-point numbers, whose sums are exact and independent of the order of addition.
 *
 * There are 292 bits on each side of the binary point, which covers about 1e-88 to 1e88. The next 16 bits absorb the
 * carries of a sum, and in a valid sum the top 40 bits are a sign extension.
 */
#ifndef P2PI_FIXED_POINT_H
#define P2PI_FIXED_POINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { P2PI_SUM_WORDS = 10 };

/** Encode a number, rounded towards 0. Returns false if it is not finite, or too large. */
bool p2pi_fixed_encode(uint64_t *out, double value);
/** Returns the nearest double, or NaN if the number is not a valid sum. */
double p2pi_fixed_decode(const uint64_t *number);

/** Add `count` numbers to `sums`, or subtract them, modulo 2^640. `terms` may have any alignment. */
void p2pi_fixed_add(uint64_t *sums, const void *terms, size_t count, bool subtracts);

#endif
