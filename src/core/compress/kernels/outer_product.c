/* The product of two low-rank factors (outer_product.h). */
#include "core/compress/kernels/outer_product.h"

#include "core/base/numeric/clones.h"

enum { STRIP = 64 };

#define KERNELS "core/compress/kernels/outer_product.inc"
#include "core/base/numeric/both_types.inc"

void
p2pi_outer_product(const p2pi_factor_pair *f, const p2pi_target *t)
{
    if (t->y.type == P2P_F32)
        outer_product_f32(f, t);
    else
        outer_product_f64(f, t);
}
