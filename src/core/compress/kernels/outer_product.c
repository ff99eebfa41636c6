#include "core/compress/kernels/outer_product.h"

#include "core/base/numeric/clones.h"

enum { STRIP = 64 };

#define REAL float
#define FN(name) outer_##name##_f32
#include "core/compress/kernels/outer_product.inc"
#undef REAL
#undef FN
#define REAL double
#define FN(name) outer_##name##_f64
#include "core/compress/kernels/outer_product.inc"

void
p2pi_outer_product(const p2pi_factor_pair *f, const p2pi_target *t)
{
    if (t->y.type == P2P_F32)
        outer_product_f32(f, t);
    else
        outer_product_f64(f, t);
}
