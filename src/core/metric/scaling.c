/* The scaled residual of scaling.h. */
#include "core/metric/scaling.h"

#include "core/base/numeric/double_vectors.h"

/*
 * Without a set, the slope is computed as t g. The difference (x - t^2 g) - x would lose a small gradient by
 * rounding.
 */
p2pi_scaled_residual
p2pi_scaling_residual(const p2pi_measurement *m, const p2pi_scale *scales, double *work)
{
    const size_t dim = m->problem->dim;
    double *t = work; /* first the squares of the scales, and at last x / t */
    double *y = work + dim;

    for (size_t k = 0; k < dim; k++) {
        t[k] = p2pi_scale_value(scales[k]) * p2pi_scale_value(scales[k]);
        y[k] = m->x[k] - t[k] * m->g[k];
    }
    p2pi_limits_prox(m->problem, t, y);
    for (size_t k = 0; k < dim; k++) {
        t[k] = p2pi_scale_value(scales[k]);
        y[k] = m->problem->domain.active ? (y[k] - m->x[k]) / t[k] : t[k] * m->g[k];
        t[k] = m->x[k] / t[k];
    }
    return (p2pi_scaled_residual){ p2p_vec_norm2(view(dim, t)), p2p_vec_norm2(view(dim, y)) };
}
