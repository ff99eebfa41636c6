/*
 * Moves an unpenalised fit with collinear terms to the optimum in which each term that depends linearly on earlier
 * ones is 0 (dependent_terms.h). Such a term has a tiny pivot in the Cholesky factorisation of the Hessian.
 */
#include "tables/statistics/dependent_terms.h"

#include "core/base/fail.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/triangle.h"

#include <float.h>
#include <math.h>
#include <p2popt/unstable/oracle.h>
#include <stdlib.h>
#include <string.h>

/* A term counts as dependent if regressing it on the earlier ones leaves at most this fraction of its sum of
 * squares. */
static const double dependence = 1e-11;
/* A term that perfectly separates some rows also has a tiny pivot, but must be kept. It is recognised by a
 * coefficient of at least this magnitude. */
static const double separating = 10;
/* The default tolerance of a built-in model, relative to its objective. */
static const double objective_share = 1e-8;

/* The point that the run has checked, against which each removal is tested. */
typedef struct {
    const p2p_problem *problem;
    const p2p_objective *objective; /* NULL if some rows are at other sites */
    const double *hessian;
    const double *x;
    double value;     /* the objective at x; NaN if unknown */
    double tolerance; /* for a change of the objective */
} checked_fit;

/* The intercept is the last entry of x, and the first term. */
static size_t
entry_of(const p2p_problem *problem, size_t term)
{
    return problem->layer_count > 1 ? (term + problem->dim - 1) % problem->dim : term;
}

/* In column-packed storage, column k of a triangular matrix begins at the index p2pi_triangle(k). */
static double
diagonal(const double *r, size_t k)
{
    return r[p2pi_triangle(k) + k];
}

/*
 * Calls for k = 0, 1, ... replace a symmetric A by its Cholesky factor R. The square of pivot k is at least `least`.
 * This avoids BLAS, because all nodes must compute bitwise identical results from the same Hessian.
 */
static void
factor_column(size_t k, double *a, double least)
{
    double *column = a + p2pi_triangle(k);

    for (size_t j = 0; j < k; j++)
        column[j] = (column[j] - dot(j, a + p2pi_triangle(j), column)) / diagonal(a, j);
    column[k] = sqrt(fmax(column[k] - dot(k, column, column), least));
}

/*
 * Transfer the coefficient of term k to the earlier terms. Column k of R gives the combination of the earlier terms
 * that equals term k. This overwrites it.
 */
static void
move_effect(const p2p_problem *problem, double *r, size_t k, double *x)
{
    double *column = r + p2pi_triangle(k);

    for (size_t j = k; j-- > 0;) {
        const double share = column[j] / diagonal(r, j);

        for (size_t i = 0; i < j; i++)
            column[i] -= share * r[p2pi_triangle(j) + i];
        x[entry_of(problem, j)] += share * x[entry_of(problem, k)];
    }
    x[entry_of(problem, k)] = 0;
}

/* Returns NaN if a site's loss cannot be evaluated. */
static double
pooled_value(const p2p_objective *objective, const double *x)
{
    size_t count;
    p2p_problem *const *parts = p2p_objective_problems(objective, &count);
    double sum = 0, value;

    for (size_t i = 0; i < count; i++) {
        if (p2p_problem_value(parts[i], (p2p_view){ x, parts[i]->dim, P2P_F64 }, NULL, 0, &value) != P2P_OK)
            return NAN;
        sum += value;
    }
    return sum / (double)count;
}

/*
 * Returns how much the objective differs between the fit and y. Without the rows, this is twice the prediction of the
 * quadratic model, plus its rounding error, because a curvature that cancellation has erased need not be 0.
 */
static double
change_at(const checked_fit *fit, const double *y)
{
    const size_t n = fit->problem->dim;
    double change = 0, rounding = 0;

    if (fit->objective != NULL)
        return fabs(pooled_value(fit->objective, y) - fit->value);
    for (size_t i = 0; i < n * n; i++) {
        const double term = (y[i / n] - fit->x[i / n]) * fit->hessian[i] * (y[i % n] - fit->x[i % n]);

        change += term;
        rounding += DBL_EPSILON * fabs(term);
    }
    return fabs(change) + rounding;
}

/* Returns the weighted variance of the scores, or their mean square if there is no intercept. */
static double
explained_variance(const checked_fit *fit)
{
    const size_t n = fit->problem->dim, weights = n - (fit->problem->layer_count > 1);
    double squares = 0;

    for (size_t i = 0; i < weights; i++)
        squares += fit->x[i] * dot(weights, fit->hessian + i * n, fit->x);
    if (weights < n)
        squares -= pow(dot(weights, fit->hessian + weights * n, fit->x), 2) / fit->hessian[n * n - 1];
    return squares;
}

/* The objective of an exact fit is 0, so the variance of the scores provides a lower limit for the tolerance. */
static double
tolerance_of(const checked_fit *fit, const p2p_training *training)
{
    const double usual = fmax(objective_share * fabs(fit->value), dependence * explained_variance(fit));

    return training->tolerance > 0 ? fmin(usual, training->tolerance) : usual;
}

/*
 * Set each dependent term to 0 if that leaves the objective unchanged. A small pivot only makes a term a candidate:
 * the start and end times of short jobs are almost collinear, yet their difference may explain the labels. An
 * infinite pivot removes a candidate from the factor. Scaling turns a constant column into zeros, so the squares of a
 * scaled column are also compared with those of the first term.
 */
static p2p_status
remove_terms(const checked_fit *fit, double *x, bool *is_dependent)
{
    const p2p_problem *problem = fit->problem;
    const double *hessian = fit->hessian;
    const size_t n = problem->dim;
    const bool is_linear = p2pi_regression_of(problem)->family == P2PI_LINEAR;
    const double first = problem->data->schema.scale != P2P_SCALE_NONE ? hessian[entry_of(problem, 0) * (n + 1)] : 0;
    double *r = calloc(p2pi_triangle(n) + n, sizeof *r);

    if (r == NULL)
        return p2pi_fail_memory("model", (p2pi_triangle(n) + n) * sizeof *r);
    double *trial = r + p2pi_triangle(n);

    for (size_t k = 0; k < n; k++) {
        const size_t entry = entry_of(problem, k);
        double *column = r + p2pi_triangle(k);

        for (size_t j = 0; j <= k; j++)
            column[j] = hessian[entry * n + entry_of(problem, j)];
        const double least = dependence * fmax(column[k], first);

        factor_column(k, r, least);
        if (!p2pi_problem_is_reference(problem, entry)) {
            if (column[k] > sqrt(least))
                continue;
            memcpy(trial, x, n * sizeof *x);
            move_effect(problem, r, k, trial);
            is_dependent[entry] =
                (is_linear || fabs(x[entry]) < separating) && change_at(fit, trial) <= fit->tolerance;
        }
        if (is_dependent[entry])
            memcpy(x, trial, n * sizeof *x);
        memset(column, 0, k * sizeof *column);
        column[k] = INFINITY;
    }
    free(r);
    return P2P_OK;
}

/* Returns the mean of the Hessians at 0, or NULL. The caller frees it. */
static double *
mean_hessian(const p2p_objective *objective)
{
    size_t count;
    p2p_problem *const *parts = p2p_objective_problems(objective, &count);
    const size_t n = p2p_objective_dim(objective);
    double *sum =
        parts[0]->type == P2P_F64 && n <= P2PI_CHECKED_TERMS_MAX ? calloc(2 * n * n + n, sizeof *sum) : NULL;

    for (size_t i = 0; sum != NULL && i < count; i++) {
        double *part = sum + n * n;

        if (p2p_problem_hessian(parts[i], (p2p_view){ part + n * n, n, P2P_F64 }, part) != P2P_OK) {
            free(sum);
            return NULL;
        }
        p2p_vec_axpy((p2p_vec){ sum, n * n, P2P_F64 }, 1 / (double)count, (p2p_view){ part, n * n, P2P_F64 });
    }
    return sum;
}

p2p_status
p2pi_dependent_terms_remove(const p2p_problem *problem, const p2p_training *training, const double *x,
                            double *reduced, bool *is_dependent)
{
    memcpy(reduced, x, problem->dim * sizeof *x);
    /* A certified bound shows that the optimum is unique, and would not hold at another point. */
    if (!p2pi_problem_is_plain(problem) || training->bound > 0)
        return P2P_OK;
    double *mean = training->objective != NULL ? mean_hessian(training->objective) : NULL;
    checked_fit fit = { .problem = problem, .hessian = training->hessian, .x = x, .value = training->value };

    if (mean != NULL) {
        fit.objective = training->objective;
        fit.hessian = mean;
        fit.value = pooled_value(fit.objective, x);
    }
    if (fit.hessian == NULL)
        return P2P_OK;
    fit.tolerance = tolerance_of(&fit, training);
    const p2p_status st = remove_terms(&fit, reduced, is_dependent);

    free(mean);
    return st;
}
