#include "core/metric/scaling.h"

#include <math.h>

double
p2pi_size_of_entry(double t, double x_k, double g_k)
{
    return fmax(t * fabs(g_k), fabs(x_k) / t);
}

double
p2pi_flat_scale(double size, double x_k, double g_k)
{
    if (g_k != 0)
        return fmax(size / fabs(g_k), sqrt(fabs(x_k / g_k)));
    return (x_k != 0 ? fabs(x_k) : 1) / size;
}

/* A linear objective has only the products x_k g_k. */
static double
size_of_point(const p2pi_measurement *m)
{
    double curved = 0;
    double flat = 0;

    for (size_t k = 0; k < m->problem->dim; k++)
        if (m->sums->scales[k] != P2PI_FLAT)
            curved = fmax(curved, p2pi_size_of_entry(p2pi_scale_value(m->sums->scales[k]), m->x[k], m->g[k]));
        else
            flat = fmax(flat, sqrt(fabs(m->x[k] * m->g[k])));
    if (curved > 0)
        return curved;
    return flat > 0 ? flat : 1;
}

void
p2pi_scaling_find(const p2pi_measurement *m, p2pi_scale *scales)
{
    const double size = size_of_point(m);

    for (size_t k = 0; k < m->problem->dim; k++) {
        scales[k] = m->sums->scales[k];
        if (scales[k] == P2PI_FLAT)
            scales[k] = p2pi_scale_of(p2pi_flat_scale(size, m->x[k], m->g[k]));
    }
}

double
p2pi_scaling_spread(const p2pi_measurement *m, const p2pi_scale *old)
{
    double least = INFINITY;
    double largest = -INFINITY;

    for (size_t k = 0; k < m->problem->dim; k++)
        if (m->sums->scales[k] != P2PI_FLAT) {
            const double change = m->sums->scales[k] - (old != NULL ? old[k] : 0);

            least = fmin(least, change);
            largest = fmax(largest, change);
        }
    return exp2((largest - least) / 4);
}

/* Without a prox, the difference would lose a small gradient. */
p2pi_scaled_residual
p2pi_scaling_residual(const p2pi_measurement *m, const p2pi_scale *scales, double *work)
{
    const size_t dim = m->problem->dim;
    double *t = work;
    double *y = work + dim;

    for (size_t k = 0; k < dim; k++) {
        t[k] = p2pi_scale_value(scales[k]);
        y[k] = m->x[k] - t[k] * t[k] * m->g[k];
    }
    p2pi_limits_prox(m->problem, 1, t, y);
    for (size_t k = 0; k < dim; k++) {
        y[k] = m->problem->domain.active ? (y[k] - m->x[k]) / t[k] : t[k] * m->g[k];
        t[k] = m->x[k] / t[k];
    }
    return (p2pi_scaled_residual){ p2p_vec_norm2((p2p_view){ t, dim, P2P_F64 }),
                                   p2p_vec_norm2((p2p_view){ y, dim, P2P_F64 }) };
}
