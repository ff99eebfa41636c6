#include "core/problem/bounded_simplex.h"

#include <math.h>
#include <stdint.h>

/* A selection without a sort. The prime scatters the pivots, so that sorted entries need no more passes than others. */
size_t
p2pi_bounded_simplex_marginal(const p2pi_bounded_simplex *self, double sign, p2p_view g)
{
    double too_low = -INFINITY, enough = INFINITY;
    size_t marginal = 0;

    for (uint64_t i = 0; i < g.dim; i++) {
        const size_t pivot = (size_t)(i * 2654435761u % g.dim);
        const double level = sign * p2p_vec_get(g, pivot);
        double filled = 0;

        if (!(level > too_low && level < enough))
            continue;
        for (size_t k = 0; k < g.dim; k++)
            filled += sign * p2p_vec_get(g, k) <= level ? self->upper[k] : self->lower[k];
        if (filled >= self->total)
            enough = level;
        else
            too_low = level;
        if (filled >= self->total || enough == INFINITY) /* by rounding, no level may be enough */
            marginal = pivot;
    }
    return marginal;
}

double
p2pi_bounded_simplex_lowest(const p2pi_bounded_simplex *self, p2p_view g)
{
    const double level = p2p_vec_get(g, p2pi_bounded_simplex_marginal(self, 1, g));
    double sum = level * self->total;

    for (size_t k = 0; k < g.dim; k++) {
        const double excess = p2p_vec_get(g, k) - level;

        sum += excess * (excess < 0 ? self->upper[k] : self->lower[k]);
    }
    return sum;
}

/* NaN stays NaN, so that a divergence is noticed. */
static double
clip(double value, double lower, double upper)
{
    if (value < lower)
        return lower;
    return value > upper ? upper : value;
}

/*
 * Returns the tau for which the entries clip(u[k] - tau) sum to total. Each pass solves for the entries that are not yet
 * known to be at a bound. The sign of its error shows which of the entries beyond their bounds stay there.
 * Source: Kiwiel, "Variable fixing algorithms for the continuous quadratic knapsack problem", JOTA 2008.
 */
static double
threshold(const p2pi_bounded_simplex *self, p2p_view x, double origin)
{
    double tau = 0, too_low = -INFINITY, too_high = INFINITY;

    for (size_t before = x.dim + 1;;) {
        double sum = 0, clipped = 0;
        size_t count = 0;

        for (size_t k = 0; k < x.dim; k++) {
            const double u = clip(p2p_vec_get(x, k) - origin, -self->total, self->total);

            if (u - self->lower[k] <= too_low)
                sum += self->lower[k];
            else if (u - self->upper[k] >= too_high)
                sum += self->upper[k];
            else {
                sum += u;
                count++;
            }
        }
        if (count == 0 || count >= before)
            return tau;
        before = count;
        tau = (sum - self->total) / (double)count;
        for (size_t k = 0; k < x.dim; k++)
            clipped += clip(clip(p2p_vec_get(x, k) - origin, -self->total, self->total) - tau, self->lower[k],
                            self->upper[k]);
        if (clipped > self->total)
            too_low = tau;
        else
            too_high = tau;
    }
}

/*
 * Entries that are more than total away from the marginal entry end at a bound. Differences from this entry therefore
 * stay accurate if x is much larger than total.
 */
void
p2pi_bounded_simplex_project(const p2pi_bounded_simplex *self, p2p_vec x)
{
    const p2p_view given = p2p_view_of(x);
    const double origin = p2p_vec_get(given, p2pi_bounded_simplex_marginal(self, -1, given));
    const double tau = threshold(self, given, origin);

    for (size_t k = 0; k < x.dim; k++) {
        const double u = clip(p2p_vec_get(given, k) - origin, -self->total, self->total);

        p2p_vec_set(x, k, clip(u - tau, self->lower[k], self->upper[k]));
    }
}
