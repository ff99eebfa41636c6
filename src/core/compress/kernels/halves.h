/*
 * Conversion between float and float16 or bfloat16 with AVX2 and F16C, bit-identical to float_kernels.h. Both
 * functions return 0 if the processor, format or type is unsupported, the length is not a multiple of 16, or an entry
 * is too large. The caller then falls back to the general kernels.
 */
#ifndef P2PI_HALVES_H
#define P2PI_HALVES_H

#include "core/compress/kernels/reals.h"

bool p2pi_halves_store(p2pi_real format, p2p_view x, uint8_t *bytes);
bool p2pi_halves_load(p2pi_real format, const uint8_t *bytes, p2p_vec y);

#endif
