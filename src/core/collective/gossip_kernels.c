/* The inner loops of gossip, fused so that each reads its operands once. A *loose* operand may be unaligned. */
#include "core/collective/gossip_kernels.h"

#include "core/base/numeric/clones.h"
#include "core/base/numeric/prefetch.h"

#include <math.h>
#include <stdint.h>
#include <string.h>

/* The sums of a strip stay in registers. All operands are thus read at the same time, which memory serves faster. */
enum { STRIP = 32 };
#define STRIP_FUNCTION static inline __attribute__((always_inline))
#define FOR_STRIP(i, n) P2PI_INDEPENDENT for (size_t i = 0; i < (n); i++)
/* Evaluates to the entries of a vector from `start` on, and prefetches a later strip. */
#define STRIP_AT(v, start) (p2pi_prefetch((v) + (start), STRIP * sizeof *(v)), (v) + (start))

typedef struct {
    size_t count;
    const void *const *source;
    const double *weight;
} operands;

#define KERNELS "core/collective/gossip_kernels.inc"
#include "core/base/numeric/both_types.inc"

void
p2pi_gossip_mix(double a, p2p_view y, double b, size_t count, const void *const *source, const double *weight,
                p2p_vec z)
{
    const operands v = { count, source, weight };

    if (z.type == P2P_F32)
        gossip_mix_f32(v, (float)a, y.data, (float)b, z.dim, z.data);
    else
        gossip_mix_f64(v, a, y.data, b, z.dim, z.data);
}

void
p2pi_gossip_laplacian(p2p_view shape, size_t count, const void *const *source, const double *weight, double c,
                      void *const *dual, p2pi_gossip_result out)
{
    const operands v = { count, source, weight };

    if (shape.type == P2P_F32)
        gossip_laplacian_f32(v, (float)c, dual, shape.dim, out);
    else
        gossip_laplacian_f64(v, c, dual, shape.dim, out);
}

void
p2pi_gossip_use(p2p_view s, p2pi_gossip_result out)
{
    if (out.y.data != NULL)
        p2p_vec_combine(out.z, 1, out.y, out.a, s);
    else if (out.z.data != NULL)
        p2p_vec_copy(out.z, s);
}

void
p2pi_gossip_sum(size_t count, void *const *dual, p2p_vec sum)
{
    if (sum.type == P2P_F32)
        gossip_sum_f32(count, dual, sum.dim, sum.data);
    else
        gossip_sum_f64(count, dual, sum.dim, sum.data);
}

void
p2pi_gossip_update(p2p_vec e, double a, const void *q)
{
    if (e.type == P2P_F32)
        gossip_update_f32(e.dim, e.data, (float)a, q);
    else
        gossip_update_f64(e.dim, e.data, a, q);
}

size_t
p2pi_gossip_innovation(p2p_view y, p2p_view e, void *q)
{
    return y.type == P2P_F32 ? gossip_innovation_f32(y.dim, y.data, e.data, q)
                             : gossip_innovation_f64(y.dim, y.data, e.data, q);
}

bool
p2pi_gossip_is_finite(size_t dim, p2p_dtype type, const void *q)
{
    return type == P2P_F32 ? gossip_is_finite_f32(dim, q) : gossip_is_finite_f64(dim, q);
}

size_t
p2pi_gossip_outside(p2p_view x, double limit)
{
    return x.type == P2P_F32 ? gossip_outside_f32(x.dim, x.data, (float)limit)
                             : gossip_outside_f64(x.dim, x.data, limit);
}
