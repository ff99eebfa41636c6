/* Inspects a vector in blocks that are short enough to stay in the L1 cache for a second loop. */
#include "core/compress/kernels/inspection.h"

#include "core/base/numeric/clones.h"
#include "core/base/numeric/prefetch.h"
#include "core/base/numeric/sum.h"
#include "core/compress/kernels/compress_kernels.h"

#include <math.h>
#include <string.h>

#define REAL float
#define BITS uint32_t
#define LEAST UINT32_C(0x00800000)
#define INFINITE UINT32_C(0x7F800000)
#define ABS(x) fabsf(x)
#define FN(name) inspect_##name##_f32
#include "core/compress/kernels/inspection.inc"
#undef REAL
#undef BITS
#undef LEAST
#undef INFINITE
#undef ABS
#undef FN
#define REAL double
#define BITS uint64_t
#define LEAST UINT64_C(0x0010000000000000)
#define INFINITE UINT64_C(0x7FF0000000000000)
#define ABS(x) fabs(x)
#define FN(name) inspect_##name##_f64
#include "core/compress/kernels/inspection.inc"

#define BOTH(type, f32_call, f64_call) ((type) == P2P_F32 ? (f32_call) : (f64_call))

/* Adds a block to the norm, and returns whether it has entries that are neither 0 nor normal numbers. */
static int
add_part(p2pi_inspection *self, p2p_view x)
{
    switch (self->norm) {
    case P2PI_NORM_1:
        return BOTH(x.type, inspect_magnitudes_f32(x.dim, x.data, self->sum),
                    inspect_magnitudes_f64(x.dim, x.data, self->sum));
    case P2PI_NORM_2:
        return BOTH(x.type, inspect_squares_f32(x.dim, x.data, self->sum),
                    inspect_squares_f64(x.dim, x.data, self->sum));
    case P2PI_NORM_INF:
        return BOTH(x.type, inspect_largest_f32(x.dim, x.data, self->sum),
                    inspect_largest_f64(x.dim, x.data, self->sum));
    default:
        return BOTH(x.type, inspect_plain_f32(x.dim, x.data), inspect_plain_f64(x.dim, x.data));
    }
}

int
p2pi_inspection_add(p2pi_inspection *self, p2p_view part)
{
    if (add_part(self, part))
        self->found |= p2pi_scan(part);
    return self->found;
}

p2pi_inspection
p2pi_inspection_of(p2p_view x, p2pi_norm norm)
{
    p2pi_inspection s = { norm, 0, { 0 } };

    for (size_t at = 0; at < x.dim; at += P2PI_CHUNK)
        p2pi_inspection_add(&s, p2pi_subview(x, at, p2pi_chunk_length(x.dim, at)));
    return s;
}

double
p2pi_inspection_result(p2pi_inspection *self, p2p_view x)
{
    double sum;

    if (self->norm == P2PI_NORM_INF || self->norm == P2PI_NORM_NONE)
        return self->sum[0];
    sum = p2pi_sum_fold(self->sum);
    if (self->norm == P2PI_NORM_1)
        return sum;
    return p2pi_squares_are_in_range(sum) ? sqrt(sum) : p2p_vec_norm2(x);
}
