/*
 * The scaled residual of scaling.h.
 *
 * The centred variables are those of a built-in problem whose feature means have been absorbed into the intercept
 * (core/problem/scales.h). The scales refer to them unless `centres` is NULL, in which case centring does nothing.
 */
#include "core/preconditioner/scaling.h"

#include "core/base/numeric/double_vectors.h"

/*
 * Without a prox the slope is computed directly as t g, because (x - t^2 g) - x would lose a small gradient to
 * cancellation.
 */
p2pi_scaled_residual
p2pi_scaling_residual(const p2pi_measurement *m, const p2pi_precond *precond, double *work)
{
    const size_t dim = m->problem->dim;
    double *t = work; /* first the squares of the scales, and at last x / t */
    double *y = work + dim, *x = work + 2 * dim, *g = work + 3 * dim;
    const p2pi_scales *centres = p2pi_precond_centres(precond->head, m->problem);
    const p2pi_scale *scales = precond->scales;

    p2p_vec_copy(vec(dim, x), view(dim, m->x));
    p2p_vec_copy(vec(dim, g), view(dim, m->g));
    p2pi_scales_centre(centres, vec(dim, x));
    p2pi_scales_centre_gradient(centres, vec(dim, g));
    for (size_t k = 0; k < dim; k++) {
        t[k] = p2pi_scale_value(scales[k]) * p2pi_scale_value(scales[k]);
        y[k] = x[k] - t[k] * g[k];
    }
    p2pi_limits_prox(m->problem, t, y);
    for (size_t k = 0; k < dim; k++) {
        t[k] = p2pi_scale_value(scales[k]);
        /* domain.active: the problem has constraints or a regulariser. */
        y[k] = m->problem->domain.active ? (y[k] - x[k]) / t[k] : t[k] * g[k];
        t[k] = x[k] / t[k];
    }
    return (p2pi_scaled_residual){ p2p_vec_norm2(view(dim, t)), p2p_vec_norm2(view(dim, y)) };
}
