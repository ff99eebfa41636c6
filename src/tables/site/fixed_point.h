/*
 * Fixed-point numbers of several words, in two's complement. Their sums are exact, and do not depend on the order.
 *
 * A number of w words has 32 w - 28 bits before the point, and equally many after it. Of the other 56 bits, 16 take the
 * carries of a sum. The top 40 bits of a valid sum equal its sign.
 */
#ifndef P2PI_FIXED_POINT_H
#define P2PI_FIXED_POINT_H

#include <stddef.h>
#include <stdint.h>

enum { P2PI_WORDS_MAX = 35 }; /* they hold every double exactly */

/** Encode a number, rounded towards 0. Returns 0 if it is not finite, or too large. */
int p2pi_fixed_encode(uint64_t *out, size_t words, double value);
/** Returns the nearest double, or NaN if the number is no valid sum. */
double p2pi_fixed_decode(const uint64_t *number, size_t words);

/** Add `count` numbers to `sums`, or subtract them, modulo 2^(64 words). `terms` may have any alignment. */
void p2pi_fixed_add(uint64_t *sums, const void *terms, size_t count, size_t words, int subtracts);

#endif
