/* A Cholesky factorisation of the correlation matrix that selects its entries (hotelling_test.h). */
#include "core/judge/numerics/hotelling_test.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/triangle.h"
#include "core/problem/limits.h"

#include <float.h>
#include <math.h>
#include <string.h>

/* An entry needs this share of its variance for itself. Less would be the rounding error of the factorisation. */
static const double PIVOT_MIN = 1e-13;

void
p2pi_hotelling_init(p2pi_hotelling_test *self, p2pi_arena *arena, const p2p_problem *problem,
                    const p2pi_gradient_moments *moments)
{
    const size_t dim = moments->dim;
    double **const vectors[] = { &self->is_free, &self->gradient, &self->deviation, &self->whitened, &self->work };

    *self = (p2pi_hotelling_test){ .problem = problem, .moments = moments };
    self->is_pinned = p2pi_arena_array(arena, dim, sizeof *self->is_pinned);
    self->order = p2pi_arena_array(arena, dim, sizeof *self->order);
    for (size_t i = 0; i < sizeof vectors / sizeof *vectors; i++)
        *vectors[i] = p2pi_arena_array(arena, dim, sizeof(double));
    if (moments->has_matrix)
        self->factor = p2pi_arena_array(arena, p2pi_triangle(dim), sizeof(double));
}

/* Returns the part of v[i] that the earlier entries explain, by row i of the factor. */
static double
explained(const p2pi_hotelling_test *self, size_t i, const double *v)
{
    return self->factor != NULL ? dot(i, self->factor + p2pi_triangle(i), v) : 0;
}

static double
diagonal(const p2pi_hotelling_test *self, size_t i)
{
    return self->factor != NULL ? self->factor[p2pi_triangle(i) + i] : 1;
}

/* Fill in the next row of the factor for entry k. Returns false if the others explain all of its noise. */
static bool
extend_factor(p2pi_hotelling_test *self, size_t k, double deviation)
{
    if (self->factor == NULL)
        return true;
    double *row = self->factor + p2pi_triangle(self->rank);

    for (size_t i = 0; i < self->rank; i++) {
        const double covariance = p2pi_moments_covariance(self->moments, k, self->order[i]);

        row[i] = (covariance / (deviation * self->deviation[i]) - explained(self, i, row)) / diagonal(self, i);
    }
    const double pivot = 1 - explained(self, self->rank, row);

    row[self->rank] = sqrt(fmax(pivot, 0));
    return pivot > PIVOT_MIN;
}

/* Returns the slope of the 1-norm on the side to which the objective falls from x_k, or NaN if it is held there. */
static double
slope_of_penalty(p2pi_limits limits, double x_k, double slope)
{
    const double above = x_k >= 0 ? limits.l1 : -limits.l1, below = x_k > 0 ? limits.l1 : -limits.l1;

    if (!p2pi_is_at_limit(limits, x_k) || (slope + above < 0 && x_k < limits.upper))
        return above;
    return slope + below > 0 && x_k > limits.lower ? below : NAN;
}

/* An entry without noise has only the gradient of a penalty, because the few rows that balance it were not drawn. */
static void
try_entry(p2pi_hotelling_test *self, size_t k, double x_k, double deviation)
{
    const size_t n = self->rank;
    const double mean = p2pi_moments_mean(self->moments, k);

    if (!(deviation > FLT_EPSILON * fabs(mean)) || isinf(deviation) || !extend_factor(self, k, deviation))
        return;
    const double slope = mean - deviation * explained(self, n, self->whitened);
    const double penalty = slope_of_penalty(p2pi_limits_of(self->problem, k), x_k, slope);

    if (isnan(penalty))
        return;
    self->order[n] = k;
    self->deviation[n] = deviation;
    self->whitened[n] = (slope + penalty) / (deviation * diagonal(self, n));
    self->is_free[k] = 1;
    self->gradient[k] = mean + penalty;
    self->score += self->whitened[n] * self->whitened[n];
    self->rank++;
}

void
p2pi_hotelling_compute(p2pi_hotelling_test *self, p2p_view x, double nearness)
{
    self->rank = 0;
    self->score = 0;
    memset(self->is_free, 0, x.dim * sizeof *self->is_free);
    memset(self->gradient, 0, x.dim * sizeof *self->gradient);
    for (int takes_held = 0; takes_held <= 1; takes_held++)
        for (size_t k = 0; k < x.dim; k++) {
            const p2pi_limits limits = p2pi_limits_of(self->problem, k);
            const double deviation = sqrt(p2pi_moments_covariance(self->moments, k, k));
            const double x_k = p2pi_limits_snap(limits, p2p_vec_get(x, k), deviation > 0 ? nearness / deviation : 0);

            if (p2pi_is_at_limit(limits, x_k) == takes_held && !self->is_pinned[k])
                try_entry(self, k, x_k, deviation);
        }
}

/* Returns the mean of the score if the true gradient is 0. An estimated matrix uses up degrees of freedom. */
static double
noise_of(const p2pi_hotelling_test *self)
{
    const double rank = (double)self->rank;

    return rank /
           (p2pi_moments_count(self->moments) - self->moments->sums->sites - (self->factor != NULL ? rank : 2));
}

double
p2pi_hotelling_excess(const p2pi_hotelling_test *self)
{
    return self->score - noise_of(self);
}

double
p2pi_hotelling_errors(const p2pi_hotelling_test *self)
{
    return self->rank > 0 ? p2pi_hotelling_excess(self) / (sqrt(2 / (double)self->rank) * noise_of(self)) : 0;
}

void
p2pi_hotelling_solve(const p2pi_hotelling_test *self, double *v)
{
    double *z = self->work;

    for (size_t i = 0; i < self->rank; i++)
        z[i] = (v[self->order[i]] / self->deviation[i] - explained(self, i, z)) / diagonal(self, i);
    memset(v, 0, self->moments->dim * sizeof *v);
    for (size_t i = self->rank; i-- > 0;) {
        z[i] /= diagonal(self, i);
        if (self->factor != NULL)
            p2p_vec_axpy(vec(i, z), -z[i], view(i, self->factor + p2pi_triangle(i)));
        v[self->order[i]] = z[i] / self->deviation[i];
    }
}
