/* The support of a list of symbols: the indices of its non-zero elements. */
#ifndef P2PI_SUPPORT_H
#define P2PI_SUPPORT_H

#include <stddef.h>
#include <stdint.h>

/** index[0..k) = the support of n symbols that are bytes; returns k. index has space for n. */
size_t p2pi_bytes_support(const uint8_t *symbol, size_t n, uint32_t *index);

/** Returns the number of nonzero symbols that follow a zero. */
size_t p2pi_bytes_gaps(const uint8_t *symbol, size_t n);

/** gap_j = entries between two places: index_j - index_(j-1) - 1, index_(-1) + 1 = next. */
void p2pi_gaps(const uint32_t *index, size_t n, uint32_t next, uint32_t *gap);

#endif
