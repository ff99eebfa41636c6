#include "tables/statistics/dependent_terms.h"

#include "core/base/fail.h"
#include "tables/statistics/triangular.h"

#include <math.h>
#include <p2popt/oracle.h>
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

/* Column k of R gives the combination of the earlier terms that equals term k. This overwrites it. */
static void
move_effect(const p2p_problem *problem, double *r, size_t k, double *x)
{
    double *column = r + p2pi_triangle(k);

    for (size_t j = k; j-- > 0;) {
        const double share = column[j] / p2pi_triangle_diagonal(r, j);

        for (size_t i = 0; i < j; i++)
            column[i] -= share * r[p2pi_triangle(j) + i];
        x[entry_of(problem, j)] += share * x[entry_of(problem, k)];
    }
    x[entry_of(problem, k)] = 0;
}

/*
 * An infinite pivot removes a term from the factor. Scaling turns a constant column into zeros, so the squares of a
 * scaled column are also compared with those of the first term.
 */
static p2p_status
remove_terms(const p2p_problem *problem, const double *hessian, double *x, bool *is_dependent)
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
            move_effect(problem, r, k, x);
        memset(column, 0, k * sizeof *column);
        column[k] = INFINITY;
    }
    free(r);
    return P2P_OK;
}

/* Returns the sum of the Hessians at 0, or NULL. The caller frees it. */
static double *
sum_hessians(const p2p_objective *objective)
{
    enum { TERMS_MAX = 256 }; /* A Hessian costs as much as this number of gradients. */
    size_t count;
    p2p_problem *const *parts = p2p_objective_problems(objective, &count);
    const size_t n = p2p_objective_dim(objective);
    double *sum = parts[0]->type == P2P_F64 && n <= TERMS_MAX ? calloc(2 * n * n + n, sizeof *sum) : NULL;

    for (size_t i = 0; sum != NULL && i < count; i++) {
        double *part = sum + n * n;

        if (p2p_problem_hessian(parts[i], (p2p_view){ part + n * n, n, P2P_F64 }, part) != P2P_OK) {
            free(sum);
            return NULL;
        }
        p2p_vec_axpy((p2p_vec){ sum, n * n, P2P_F64 }, 1, (p2p_view){ part, n * n, P2P_F64 });
    }
    return sum;
}

p2p_status
p2pi_dependent_terms_remove(const p2p_problem *problem, const p2p_training *training, double *x, bool *is_dependent)
{
    double *sum = training->objective != NULL ? sum_hessians(training->objective) : NULL;
    const double *hessian = sum != NULL ? sum : training->hessian;
    const p2p_status st = hessian != NULL ? remove_terms(problem, hessian, x, is_dependent) : P2P_OK;

    free(sum);
    return st;
}
