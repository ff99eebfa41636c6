/* Bulk Rice coding with four codes per load or store. The format is that of repeated calls to p2pi_put_rice. */
#ifndef P2PI_RICE_LISTS_H
#define P2PI_RICE_LISTS_H

#include "core/compress/coding/bits.h"

/** Append the codes of n values with parameter p <= 32. */
void p2pi_rice_write(p2pi_bit_writer *w, const uint32_t *value, size_t n, unsigned p);

/** Whether n codes follow as p2pi_get_rice takes them; limit below 2^32. */
bool p2pi_rice_read(p2pi_bit_reader *r, size_t n, unsigned p, uint32_t limit, uint32_t *value);

#endif
