#include "core/engine/scales.h"

void
p2pi_scales_multiply(const double *scales, p2p_view v, p2p_vec out)
{
    if (v.type == P2P_F64)
        for (size_t k = 0; k < v.dim; k++)
            ((double *)out.data)[k] = scales[k] * ((const double *)v.data)[k];
    else
        for (size_t k = 0; k < v.dim; k++)
            ((float *)out.data)[k] = (float)(scales[k] * (double)((const float *)v.data)[k]);
}

void
p2pi_scales_divide(const double *scales, p2p_vec x)
{
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(x, k, p2p_vec_get(p2p_view_of(x), k) / scales[k]);
}

void
p2pi_scales_prox(const double *scales, const p2pi_prox *r, double step, p2p_vec z, size_t first, size_t count)
{
    if (p2pi_prox_is_free(r))
        return;
    for (size_t k = first; k < first + count; k++) {
        double x = scales[k] * p2p_vec_get(p2p_view_of(z), k);

        p2pi_prox_apply(r, step * scales[k] * scales[k], (p2p_vec){ &x, 1, P2P_F64 });
        p2p_vec_set(z, k, x / scales[k]);
    }
}
