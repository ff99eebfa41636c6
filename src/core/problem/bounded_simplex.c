/*
 * Projection and linear minimisation over lower <= x <= upper with sum x = total (bounded_simplex.h). The projection
 * of y is clip(y - theta steps), with the shift theta that gives the total. A linear cost is minimised by filling the
 * cheapest entries first, and the last one filled is the "marginal" entry.
 */
#include "core/problem/bounded_simplex.h"

#include "core/problem/prox.h"

#include <math.h>
#include <stdint.h>

/* The prime near 2^32 / golden ratio of multiplicative hashing: Knuth, TAOCP 3, 6.4. */
static const unsigned SCATTER_PRIME = 2654435761u;

/*
 * Returns the marginal entry for the costs sign * g, by selection without sorting. The prime scatters the pivots, so
 * that sorted entries need no more passes than others.
 */
size_t
p2pi_bounded_simplex_marginal(const p2pi_bounded_simplex *self, double sign, p2p_view g)
{
    double too_low = -INFINITY, enough = INFINITY;
    size_t marginal = 0;

    for (uint64_t i = 0; i < g.dim; i++) {
        const size_t pivot = (size_t)(i * SCATTER_PRIME % g.dim);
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

/* Returns the minimum of g'x over the set. */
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

typedef struct {
    double y, step, lower, upper;
} simplex_entry;

/* Returns entry k for p2pi_bounded_simplex_shift, with the defaults for the arrays that are NULL. */
static simplex_entry
entry_of(const p2pi_bounded_simplex *self, const double *steps, p2p_vec y, size_t k)
{
    return (simplex_entry){ .y = p2p_vec_get(p2p_view_of(y), k),
                            .step = steps != NULL ? steps[k] : 1,
                            .lower = self->lower != NULL ? self->lower[k] : 0,
                            .upper = self->lower != NULL ? self->upper[k] : self->total };
}

/*
 * Subtract theta steps from y, such that clipping the result gives the total. The bracket [low, high] around theta
 * fixes some entries at a bound. Each pass solves for theta with the others unconstrained, and narrows the bracket.
 * Source: Kiwiel, "Variable fixing algorithms for the continuous quadratic knapsack problem", JOTA 136, 2008.
 */
void
p2pi_bounded_simplex_shift(const p2pi_bounded_simplex *self, const double *steps, p2p_vec y)
{
    double low = -INFINITY;
    double high = INFINITY;
    double theta = 0;

    for (size_t pass = 0; pass <= y.dim; pass++) {
        double excess = -self->total;
        double weight = 0;
        double clipped = 0;

        for (size_t k = 0; k < y.dim; k++) {
            const simplex_entry e = entry_of(self, steps, y, k);

            if (e.y - low * e.step <= e.lower)
                excess += e.lower;
            else if (e.y - high * e.step >= e.upper)
                excess += e.upper;
            else {
                excess += e.y;
                weight += e.step;
            }
        }
        if (weight == 0)
            break;
        /* If the steps differ greatly, rounding can fix an entry too early, and put theta outside the bracket. */
        theta = p2pi_clip(excess / weight, low, high);
        for (size_t k = 0; k < y.dim; k++) {
            const simplex_entry e = entry_of(self, steps, y, k);
            const double moved = e.y - theta * e.step;

            if (e.y - low * e.step > e.lower && e.y - high * e.step < e.upper)
                clipped += p2pi_clip(moved, e.lower, e.upper) - moved;
        }
        if (clipped == 0 || theta == low || theta == high)
            break;
        if (clipped > 0)
            low = theta;
        else
            high = theta;
    }
    for (size_t k = 0; k < y.dim; k++) {
        const simplex_entry e = entry_of(self, steps, y, k);

        p2p_vec_set(y, k, e.y - theta * e.step);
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

    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(x, k, p2pi_clip(p2p_vec_get(given, k) - origin, -self->total, self->total));
    p2pi_bounded_simplex_shift(self, NULL, x);
    p2pi_prox_clip(self->lower, self->upper, x);
}
