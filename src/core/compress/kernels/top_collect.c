/*
 * Collects the large-magnitude entries of a vector in one pass. Magnitudes are compared as bit patterns with the sign
 * cleared. This file has the portable kernels, and selects a faster one at run time if the processor supports it.
 */
#include "core/compress/kernels/top_collect.h"

#include "core/base/numeric/processor.h"

#include <float.h>
#include <math.h>

/* To avoid branches, every index is written, but the output advances only if the entry reaches `lowest`. */
#define COLLECT(n, x, lowest, first, index, KEY)                                                                     \
    size_t m = 0;                                                                                                    \
                                                                                                                     \
    for (size_t i = 0; i < (n); i++) {                                                                               \
        (index)[m] = (first) + (uint32_t)i;                                                                          \
        m += KEY((x)[i]) >= (lowest);                                                                                \
    }                                                                                                                \
    return m

static size_t
plain_f32(size_t n, const float *x, uint64_t lowest, uint32_t first, uint32_t *index)
{
    COLLECT(n, x, lowest, first, index, p2pi_top_key_f32);
}

static size_t
plain_f64(size_t n, const double *x, uint64_t lowest, uint32_t first, uint32_t *index)
{
    COLLECT(n, x, lowest, first, index, p2pi_top_key_f64);
}

const p2pi_top_collect_kernel p2pi_top_collect_kernels[] = {
    { "plain", p2pi_runs_everywhere, plain_f32, plain_f64 },
#ifdef __x86_64__
    { "avx2", p2pi_has_avx2, p2pi_top_collect_f32_avx2, p2pi_top_collect_f64_avx2 },
    { "avx512", p2pi_has_avx512, p2pi_top_collect_f32_avx512, p2pi_top_collect_f64_avx512 },
#endif
    { NULL, NULL, NULL, NULL },
};

const p2pi_top_collect_kernel *
p2pi_top_collect_fastest(void)
{
    const p2pi_top_collect_kernel *best = p2pi_top_collect_kernels;

    for (const p2pi_top_collect_kernel *k = best; k->name != NULL; k++)
        if (k->runs_here())
            best = k;
    return best;
}

uint64_t
p2pi_top_normal_key(double least, p2p_dtype type)
{
    return type == P2P_F32 ? p2pi_top_key_f32((float)fmax(least, FLT_MIN)) : p2pi_top_key_f64(fmax(least, DBL_MIN));
}

size_t
p2pi_reaching(p2p_view x, double least, uint32_t *index)
{
    const p2pi_top_collect_kernel *k = p2pi_top_collect_fastest();
    const uint64_t lowest = p2pi_top_normal_key(least, x.type);

    return x.type == P2P_F32 ? k->f32(x.dim, x.data, lowest, 0, index) : k->f64(x.dim, x.data, lowest, 0, index);
}
