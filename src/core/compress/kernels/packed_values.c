/*
 * Fused kernels that decode packed symbols and apply them to a target, with results bit-identical to the separate
 * steps (packed_values.h).
 */
#include "core/compress/kernels/packed_values.h"

#include "core/base/numeric/clones.h"
#include "core/base/numeric/prefetch.h"

#define FOUR_BITS(j) 1u << (j), 2u << (j), 4u << (j), 8u << (j)
static const uint32_t bit[32] = { FOUR_BITS(0),  FOUR_BITS(4),  FOUR_BITS(8),  FOUR_BITS(12),
                                  FOUR_BITS(16), FOUR_BITS(20), FOUR_BITS(24), FOUR_BITS(28) };

#define KERNELS "core/compress/kernels/packed_values.inc"
#include "core/base/numeric/both_types.inc"

void
p2pi_give_bits(const uint8_t *bits, double magnitude, const p2pi_target *t)
{
    if (t->y.type == P2P_F32)
        packed_bits_f32(t->y.dim, bits, (float)magnitude, t, t->y.data);
    else
        packed_bits_f64(t->y.dim, bits, magnitude, t, t->y.data);
}

void
p2pi_give_codes(const uint8_t *symbol, double scale, uint32_t levels, const p2pi_target *t)
{
    if (t->y.type == P2P_F32)
        packed_codes_f32(t->y.dim, symbol, (float)scale / (float)levels, t, t->y.data);
    else
        packed_codes_f64(t->y.dim, symbol, scale / levels, t, t->y.data);
}
