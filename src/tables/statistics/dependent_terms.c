#include "tables/statistics/dependent_terms.h"

#include "core/base/fail.h"
#include "tables/statistics/triangular.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Rows that a term separates have no curvature either, but the term must stay. Its coefficient is far above this. */
static const double separating = 10;

/* The intercept is the last entry of x, and the first term. */
static size_t
entry_of(const p2p_problem *problem, size_t term)
{
    return problem->layer_count > 1 ? (term + problem->dim - 1) % problem->dim : term;
}

/*
 * The nodes end with different measurements of the Hessian, which agree in about 10 digits. Rounding gives them the same
 * model. `size` is that of the dependent column in units of the earlier one.
 */
static double
round_share(double share, double size)
{
    enum { BITS = 24 };
    const double unit = ldexp(1, ilogb(size * 1.2) - BITS); /* sizes are often powers of 2 */

    return unit * round(share / unit);
}

/* Column k of R gives the combination of the earlier terms that equals term k. This overwrites it. */
static void
move_effect(const p2p_problem *problem, const double *hessian, double *r, size_t k, double *x)
{
    const size_t diagonal = problem->dim + 1;
    const double least_size = problem->data->schema.scale != P2P_SCALE_NONE ? 1 : DBL_EPSILON;
    double *column = r + p2pi_triangle(k);

    for (size_t j = k; j-- > 0;) {
        const double share = column[j] / p2pi_triangle_diagonal(r, j);

        for (size_t i = 0; i < j; i++)
            column[i] -= share * r[p2pi_triangle(j) + i];
        const double size = sqrt(hessian[entry_of(problem, k) * diagonal] / hessian[entry_of(problem, j) * diagonal]);

        if (share != 0)
            x[entry_of(problem, j)] += round_share(share, fmax(size, least_size)) * x[entry_of(problem, k)];
    }
    x[entry_of(problem, k)] = 0;
}

/*
 * An infinite pivot removes a term from the factor. Scaling turns a constant column into zeros, so the squares of a
 * scaled column are also compared with those of the first term.
 */
p2p_status
p2pi_dependent_terms_remove(const p2p_problem *problem, const double *hessian, double *x, bool *is_dependent)
{
    const size_t n = problem->dim;
    const bool is_linear = p2pi_regression_of(problem)->family == P2PI_LINEAR;
    const double first = problem->data->schema.scale != P2P_SCALE_NONE ? hessian[entry_of(problem, 0) * (n + 1)] : 0;
    double *r = calloc(p2pi_triangle(n), sizeof *r);

    if (r == NULL)
        return p2pi_fail_memory("model", p2pi_triangle(n) * sizeof *r);
    for (size_t k = 0; k < n; k++) {
        const size_t entry = entry_of(problem, k);
        double *column = r + p2pi_triangle(k);

        for (size_t j = 0; j <= k; j++)
            column[j] = hessian[entry * n + entry_of(problem, j)];
        const double least = P2PI_DEPENDENCE * fmax(column[k], first);

        p2pi_triangle_factor_column(k, r, least);
        if (!p2pi_problem_is_reference(problem, entry)) {
            if (column[k] > sqrt(least))
                continue;
            is_dependent[entry] = is_linear || fabs(x[entry]) < separating;
        }
        if (is_dependent[entry])
            move_effect(problem, hessian, r, k, x);
        memset(column, 0, k * sizeof *column);
        column[k] = INFINITY;
    }
    free(r);
    return P2P_OK;
}
