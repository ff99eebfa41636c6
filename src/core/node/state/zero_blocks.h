/*
 * Leaves the blocks of zeros out of an array. Methods reserve their memory for the worst case, such as a full sketch,
 * so most of their state can be unused. The short form is the array's length (8 bytes), followed for each block by a
 * byte 0, or by a byte 1 and the block.
 */
#ifndef P2PI_ZERO_BLOCKS_H
#define P2PI_ZERO_BLOCKS_H

#include "core/base/span.h"

#include <stdint.h>

typedef void p2pi_put_fn(void *user, const void *bytes, size_t len);

/** Returns the length of the short form, or array.len if that form would save little. */
size_t p2pi_zero_blocks_length(p2pi_span array);
/** Pass the short form to `put`, piece by piece. */
void p2pi_zero_blocks_write(p2pi_span array, p2pi_put_fn *put, void *user);
/** Restore the array, unless `out` is NULL. Returns its length, or SIZE_MAX if the short form is invalid. */
size_t p2pi_zero_blocks_read(p2pi_span form, void *out);

#endif
