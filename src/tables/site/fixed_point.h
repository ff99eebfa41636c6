/*
 * Fixed-point numbers of 10 words, in two's complement. Their sums are exact, and do not depend on the order.
 *
 * A number has 292 bits on each side of the point, so it reaches from 1e-88 to 1e88. The next 16 bits take the carries
 * of a sum. The top 40 bits of a valid sum equal its sign.
 */
#ifndef P2PI_FIXED_POINT_H
#define P2PI_FIXED_POINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { P2PI_SUM_WORDS = 10 };

/** Encode a number, rounded towards 0. Returns false if it is not finite, or too large. */
bool p2pi_fixed_encode(uint64_t *out, double value);
/** Returns the nearest double, or NaN if the number is no valid sum. */
double p2pi_fixed_decode(const uint64_t *number);

/** Add `count` numbers to `sums`, or subtract them, modulo 2^640. `terms` may have any alignment. */
void p2pi_fixed_add(uint64_t *sums, const void *terms, size_t count, bool subtracts);

#endif
