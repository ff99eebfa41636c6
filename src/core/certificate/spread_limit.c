/*
 * Computes the default tolerance for an error that is relative to the spread of the sites (spread_limit.h). For n
 * honest sites with normal gradients of d entries, the error on a set without f of them is distributed as
 *
 *     (f / n) chi^2(d) / chi^2(d (n - f - 1))
 *
 * The tolerance is the smallest integer that any such set exceeds with a probability of at most SIGNIFICANCE.
 */
#include "core/certificate/spread_limit.h"

#include <float.h>

static const double SIGNIFICANCE = 0.01;

/*
 * Returns the incomplete beta function B_z(a, b), divided by z^a (1 - z)^b. It may be infinite. Source: DLMF 8.17.8.
 */
static double
beta_series(double a, double b, double z)
{
    double term = 1 / a, sum = term;

    for (unsigned k = 0; term > DBL_EPSILON * sum; k++) {
        term *= z * (a + b + k) / (a + 1 + k);
        sum += term;
    }
    return sum;
}

/*
 * Returns P(chi^2(above) / chi^2(below) > ratio). Normalising by the sum of both tails avoids the functions of libm,
 * whose results may differ between the nodes.
 */
static double
upper_tail(size_t above, size_t below, double ratio)
{
    const double a = (double)below / 2, b = (double)above / 2, z = 1 / (1 + ratio), tail = beta_series(a, b, z);

    return tail / (tail + beta_series(b, a, 1 - z));
}

/* Multiplying by the number of sets is the Bonferroni correction. */
double
p2pi_spread_limit(size_t sites, size_t f, size_t dim)
{
    double sets = 1;
    size_t limit = 1;

    for (size_t k = 0; k < f; k++)
        sets = sets * (double)(sites - k) / (double)(k + 1);
    while (sets * upper_tail(dim, dim * (sites - f - 1), (double)(limit * sites) / (double)f) > SIGNIFICANCE)
        limit++;
    return (double)limit;
}
