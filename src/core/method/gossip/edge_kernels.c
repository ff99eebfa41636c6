/* Instantiates the vectorised per-edge dual update of edge_kernels.h for floats and doubles. */
#include "core/method/gossip/edge_kernels.h"

#include "core/base/numeric/clones.h"
#include "core/method/gossip/gradient_sizes.h"

#include <math.h>
#include <stdint.h>
#include <string.h>

/* Gossip stalls if its weight times the difference is below half a rounding error. This covers weights from 1/32. */
enum { ROUNDINGS = 16 };

/* Returns 2^(level / 2) for a finite level by bit manipulation, since a lookup table would prevent vectorisation. */
static inline float
size_of(float level)
{
    enum { BIAS = 127, FRACTION_BITS = 23, FRACTION_OF_ROOT_2 = 0x3504f3 };
    const float low = level > -P2PI_LEVEL_MAX ? level : -P2PI_LEVEL_MAX;
    const int32_t doubled = (int32_t)(low < P2PI_LEVEL_MAX ? low : P2PI_LEVEL_MAX) + 2 * BIAS;
    const int32_t bits = (doubled >> 1 << FRACTION_BITS) | ((doubled & 1) * FRACTION_OF_ROOT_2);
    float size;

    memcpy(&size, &bits, sizeof size);
    return size;
}

#define KERNELS "core/method/gossip/edge_kernels.inc"
#include "core/base/numeric/both_types.inc"

void
p2pi_edge_add_difference(p2p_vec d, size_t from, size_t end, p2pi_edge_end own, p2pi_edge_end other)
{
    if (d.type == P2P_F32)
        edge_add_difference_f32(d.data, from, end, own, other);
    else
        edge_add_difference_f64(d.data, from, end, own, other);
}
