/*
 * Computes a residual, slope / size, that is independent of the units of x (scaled_residual.h). With the mean
 * gradient g and the preconditioner's scales t,
 *
 *     slope = |(prox(x - t^2 g) - x) / t|,   size = |x / t|
 *
 * The "regulariser" D'D damps a preconditioner's matrix. D is diag(1 / t), except that it first centres the variables
 * of a linear model with large offsets, by the C^-1 of core/problem/scales.h.
 */
#include "core/preconditioner/optimality/scaled_residual.h"

#include "core/base/numeric/double_vectors.h"

#include <math.h>
#include <stdlib.h>

/* An entry is saturated if its scaled gradient is this multiple of the typical one. Chosen empirically. */
enum { SATURATION = 10 };

/*
 * Without a prox the slope is computed directly as t g, because (x - t^2 g) - x would lose a small gradient to
 * cancellation.
 */
p2pi_scaled_residual
p2pi_scaled_residual_of(const p2pi_measurement *m, const p2pi_precond *precond, double *work)
{
    const size_t dim = m->problem->dim;
    double *x = work, *y = work + dim; /* y is first the gradient, and at last the scaled step */
    const p2pi_scales *centres = p2pi_precond_centres(precond->head, m->problem);
    const p2pi_scale *scales = precond->scales;

    p2p_vec_copy(vec(dim, x), view(dim, m->x));
    p2p_vec_copy(vec(dim, y), view(dim, m->g));
    p2pi_scales_centre(centres, vec(dim, x));
    p2pi_scales_centre_gradient(centres, vec(dim, y));
    /* domain.active: the problem has constraints or a regulariser. */
    if (m->problem->domain.active) {
        double *steps = work + 2 * dim;

        for (size_t k = 0; k < dim; k++) {
            steps[k] = p2pi_scale_value(scales[k]) * p2pi_scale_value(scales[k]);
            y[k] = x[k] - steps[k] * y[k];
        }
        p2pi_limits_prox(m->problem, steps, y);
    }
    for (size_t k = 0; k < dim; k++) {
        const double t = p2pi_scale_value(scales[k]);

        y[k] = m->problem->domain.active ? (y[k] - x[k]) / t : t * y[k];
        x[k] /= t;
    }
    return (p2pi_scaled_residual){ p2p_vec_norm2(view(dim, x)), p2p_vec_norm2(view(dim, y)) };
}

static int
compare_doubles(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

double
p2pi_median_scale(size_t dim, const double *t, double *work)
{
    p2p_vec_copy(vec(dim, work), view(dim, t));
    qsort(work, dim, sizeof *work, compare_doubles);
    return work[dim / 2];
}

double
p2pi_limit_scales(size_t dim, double *t, const double *g, double multiple, double *work)
{
    const double median = p2pi_median_scale(dim, t, work);
    double cut = 1;

    for (size_t k = 0; k < dim; k++)
        work[k] = g[k] * fmin(t[k], median);
    const double typical = p2pi_length(vec(dim, work)) / sqrt((double)dim);

    for (size_t k = 0; k < dim; k++) {
        const double most = g[k] != 0 ? fmax(median, multiple * typical / fabs(g[k])) : INFINITY;

        cut = fmax(cut, t[k] / most);
        t[k] = fmin(t[k], most);
    }
    return cut;
}

bool
p2pi_limit_saturated_scales(const p2pi_measurement *m, const p2pi_precond *precond, double *work)
{
    const size_t dim = precond->dim;
    double *t = work, *g = work + dim;

    p2pi_scaled_residual_of(m, precond, work); /* leaves the scaled step in g, which respects the bounds */
    for (size_t k = 0; k < dim; k++) {
        t[k] = p2pi_scale_value(precond->scales[k]);
        g[k] /= t[k];
    }
    if (p2pi_limit_scales(dim, t, g, SATURATION, work + 2 * dim) == 1)
        return false;
    for (size_t k = 0; k < dim; k++)
        precond->scales[k] = p2pi_scale_of(t[k]);
    const p2pi_scaled_residual r = p2pi_scaled_residual_of(m, precond, work);

    precond->head->size = r.size + r.slope;
    return true;
}

p2pi_regulariser
p2pi_regulariser_of(const p2p_problem *problem, const p2pi_precond *precond)
{
    return (p2pi_regulariser){ precond, precond->head->has_matrix ? p2pi_large_offsets(problem) : NULL };
}

double
p2pi_regulariser_scale(p2pi_regulariser self, size_t k)
{
    const p2pi_scales *c = self.centres;
    const double t = p2pi_scale_value(self.precond->scales[k]);

    if (c == NULL || k >= c->outputs * c->features)
        return t;
    const size_t intercept = c->outputs * c->features + k / c->features;

    return fmax(t, p2pi_scale_value(self.precond->scales[intercept]) * c->factors[k] / c->factors[intercept]);
}

/* The centring C^-1 differs from C only in the sign of its off-diagonal entries, and row k of C is C'e_k. */
void
p2pi_regulariser_row(p2pi_regulariser self, size_t k, double curvature, double *row)
{
    const double diagonal = sqrt(curvature) / p2pi_regulariser_scale(self, k);

    p2p_vec_zero(vec(self.precond->dim, row));
    row[k] = -diagonal;
    p2pi_scales_centre_gradient(self.centres, vec(self.precond->dim, row));
    row[k] = diagonal;
}

double
p2pi_regulariser_norm(p2pi_regulariser self, const double *x, double *work)
{
    const size_t dim = self.precond->dim;

    p2p_vec_copy(vec(dim, work), view(dim, x));
    p2pi_scales_centre(self.centres, vec(dim, work));
    for (size_t k = 0; k < dim; k++)
        work[k] /= p2pi_regulariser_scale(self, k);
    return p2p_vec_norm2(view(dim, work));
}
