/* Central cuts of an ellipsoid (ellipsoid.h). */
#include "core/preconditioner/optimality/ellipsoid.h"

#include "core/base/numeric/double_vectors.h"

#include <math.h>
#include <string.h>

void
p2pi_ellipsoid_begin(p2pi_ellipsoid *self, double radius)
{
    self->cuts = 0;
    memset(self->axes, 0, sizeof self->axes);
    for (size_t i = 0; i < self->dim; i++)
        self->axes[i][i] = radius;
}

void
p2pi_ellipsoid_cut(p2pi_ellipsoid *self, const double *subgradient)
{
    const size_t dim = self->dim;
    const double n = (double)dim, along = n / (n + 1), across = dim > 1 ? n / sqrt(n * n - 1) : 1;
    double z[P2PI_ELLIPSOID_DIM_MAX] = { 0 };
    const p2p_vec normal = vec(dim, z);

    for (size_t i = 0; i < dim; i++)
        p2p_vec_axpy(normal, subgradient[i], view(dim, self->axes[i]));
    self->cuts++;
    if (!isnormal(p2pi_length(normal))) {
        memset(self->axes, 0, sizeof self->axes);
        return;
    }
    p2p_vec_scale(normal, 1 / p2pi_length(normal));
    for (size_t i = 0; i < dim; i++) {
        const double uphill = dot(dim, self->axes[i], z);

        self->centre[i] -= uphill / (n + 1);
        p2p_vec_scale(vec(dim, self->axes[i]), across);
        p2pi_add(vec(dim, self->axes[i]), (along - across) * uphill, normal);
    }
}

double
p2pi_ellipsoid_radius(const p2pi_ellipsoid *self)
{
    double squares = 0;

    for (size_t i = 0; i < self->dim; i++)
        squares += dot(self->dim, self->axes[i], self->axes[i]);
    return sqrt(squares);
}

double
p2pi_ellipsoid_progress(const p2pi_ellipsoid *self)
{
    return self->cuts / (2.0 * (double)(self->dim * (self->dim + 1)));
}
