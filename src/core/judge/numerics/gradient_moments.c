/* Welford's updates of a mean and a covariance (gradient_moments.h). */
#include "core/judge/numerics/gradient_moments.h"

#include "core/base/numeric/triangle.h"

#include <math.h>
#include <string.h>

size_t
p2pi_moments_bytes(const p2pi_gradient_moments *self)
{
    const size_t count = self->dim + (self->has_matrix ? p2pi_triangle(self->dim) : self->dim);

    return sizeof *self->sums + count * sizeof(double);
}

p2pi_gradient_moments *
p2pi_moments_new(p2pi_arena *arena, size_t dim, bool has_matrix)
{
    p2pi_gradient_moments *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    *self = (p2pi_gradient_moments){ .dim = dim, .has_matrix = has_matrix };
    self->sums = p2pi_arena_take(arena, p2pi_moments_bytes(self));
    self->own = p2pi_arena_array(arena, dim, sizeof *self->own);
    self->deviation = p2pi_arena_array(arena, dim, sizeof *self->deviation);
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

void
p2pi_moments_begin(p2pi_gradient_moments *self, unsigned draws)
{
    memset(self->sums, 0, p2pi_moments_bytes(self));
    memset(self->own, 0, self->dim * sizeof *self->own);
    self->draws = draws;
    self->taken = 0;
}

/* Returns the place of the covariance of the entries i and k <= i. */
static double *
place_of(const p2pi_gradient_moments *self, size_t i, size_t k)
{
    return self->sums->numbers + self->dim + (self->has_matrix ? p2pi_triangle(i) : 0) + k;
}

/* The variances so far suffice as units, because a common factor does not change a cosine. */
static double
squared_cosine(const p2pi_gradient_moments *self, p2p_view g)
{
    double product = 0, previous = 0, present = 0;

    for (size_t k = 0; k < self->dim; k++) {
        const double deviation = p2p_vec_get(g, k) - self->own[k];
        const double variance = *place_of(self, k, k) + deviation * deviation / self->draws;

        if (variance == 0)
            continue;
        product += deviation * self->deviation[k] / variance;
        previous += self->deviation[k] * self->deviation[k] / variance;
        present += deviation * deviation / variance;
    }
    return product != 0 ? product * product / (previous * present) : 0;
}

bool
p2pi_moments_take(p2pi_gradient_moments *self, p2p_view g, double weight)
{
    const double n = ++self->taken, share = (n - 1) / n / (self->draws - 1);

    if (!self->has_matrix && n > 2)
        self->sums->alignments += squared_cosine(self, g) / (self->draws - 2);
    for (size_t i = 0; i < self->dim; i++) {
        double *row = place_of(self, i, 0);

        self->deviation[i] = p2p_vec_get(g, i) - self->own[i];
        self->own[i] += self->deviation[i] / n;
        for (size_t k = self->has_matrix ? 0 : i; k <= i; k++)
            row[k] += share * self->deviation[i] * self->deviation[k];
    }
    if (self->taken < self->draws)
        return true;
    for (size_t k = 0; k < self->dim; k++)
        self->sums->numbers[k] += self->own[k];
    self->sums->sites++;
    self->sums->weight += weight;
    return false;
}

double
p2pi_moments_count(const p2pi_gradient_moments *self)
{
    return self->sums->sites * self->draws;
}

double
p2pi_moments_mean(const p2pi_gradient_moments *self, size_t k)
{
    return self->sums->numbers[k] / self->sums->weight;
}

double
p2pi_moments_covariance(const p2pi_gradient_moments *self, size_t i, size_t k)
{
    if (i != k && !self->has_matrix)
        return 0;
    const double sum = i >= k ? *place_of(self, i, k) : *place_of(self, k, i);

    return sum * self->sums->sites / (self->sums->weight * self->sums->weight);
}

double
p2pi_moments_alignment(const p2pi_gradient_moments *self)
{
    return self->sums->alignments / self->sums->sites;
}

double
p2pi_moments_deviation_along(const p2pi_gradient_moments *self, p2p_view v)
{
    double variance = 0;

    for (size_t i = 0; i < self->dim; i++)
        for (size_t k = self->has_matrix ? 0 : i; k <= i; k++)
            variance += (k < i ? 2 : 1) * p2p_vec_get(v, i) * p2p_vec_get(v, k) * p2pi_moments_covariance(self, i, k);
    return sqrt(fmax(variance, 0));
}
