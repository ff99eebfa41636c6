/*
 * Fused kernels that decode packed symbols and apply them to a target, with results bit-identical to the separate
 * steps.
 */
#ifndef P2PI_PACKED_VALUES_H
#define P2PI_PACKED_VALUES_H

#include "core/compress/compressor_table.h"

/** Value j is -magnitude if bit j is set, else magnitude. */
void p2pi_give_bits(const uint8_t *bits, double magnitude, const p2pi_target *t);

/** Value j is (scale / levels) c_j, with the zigzag code c_j in byte j. */
void p2pi_give_codes(const uint8_t *symbol, double scale, uint32_t levels, const p2pi_target *t);

#endif
