/*
 * Moves an unpenalised fit with collinear terms to the optimum in which each term that depends linearly on earlier
 * ones is 0 (dependent_terms.h). Such a term has a tiny pivot in the Cholesky factorisation of the Hessian.
 */
#include "tables/statistics/dependent_terms.h"

#include "core/base/fail.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/triangle.h"
#include "tables/statistics/term_factor.h"

#include <float.h>
#include <math.h>
#include <p2popt/unstable/oracle.h>
#include <stdlib.h>
#include <string.h>

/* The default tolerance of a built-in model, relative to its objective. */
static const double objective_share = 1e-8;
/* The most earlier terms that may absorb a term of a wide table: enough for the sum of two columns and a constant. */
enum { WIDE_RELATION_MAX = 3 };
/* The most terms that follow by design from over half of the independent ones. Age, period and cohort make two. */
enum { DENSE_RELATIONS_MAX = 2 };
/* With more rows for each independent term, totals and scores are a likelier cause than repeated rows. */
enum { REPEATS_MAX = 10 };

/* The point that the run has checked, against which each removal is tested. */
typedef struct {
    const p2p_problem *problem;
    const p2p_objective *objective; /* NULL if some rows are at other sites */
    const double *hessian;
    const double *x;
    double value;     /* the objective at x; NaN if unknown */
    double tolerance; /* for a change of the objective */
} checked_fit;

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

/*
 * Returns a lower bound on the weighted variance of the scores, or on their mean square if there is no intercept. With
 * offsets, the sum can be nothing but rounding errors. Test: seed 760122 of transformed_problems.py.
 */
static double
explained_variance(const checked_fit *fit)
{
    const size_t n = fit->problem->dim, weights = n - (fit->problem->layer_count > 1);
    double squares = 0, size = 0;

    for (size_t i = 0; i < weights; i++) {
        squares += fit->x[i] * dot(weights, fit->hessian + i * n, fit->x);
        size += fabs(fit->x[i]) * sqrt(fit->hessian[i * (n + 1)]);
    }
    if (weights < n)
        squares -= pow(dot(weights, fit->hessian + weights * n, fit->x), 2) / fit->hessian[n * n - 1];
    return squares - P2PI_DEPENDENCE * size * size;
}

/* The objective of an exact fit is 0, so the variance of the scores provides a lower limit for the tolerance. */
static double
tolerance_of(const checked_fit *fit, const p2p_training *training)
{
    const double usual = fmax(objective_share * fabs(fit->value), P2PI_DEPENDENCE * explained_variance(fit));

    return training->tolerance > 0 ? fmin(usual, training->tolerance) : usual;
}

/* Returns the number of other terms that absorb one. `trial` is x without it. */
static size_t
relation_length(const checked_fit *fit, size_t entry, const double *x, const double *trial)
{
    const size_t n = fit->problem->dim;
    const double least = P2PI_DEPENDENCE * x[entry] * x[entry] * fit->hessian[entry * (n + 1)];
    size_t count = 0;

    for (size_t i = 0; i < n; i++)
        count += i != entry && pow(trial[i] - x[i], 2) * fit->hessian[i * (n + 1)] > least;
    return count;
}

/*
 * With fewer distinct rows than terms, each late term is a combination of the earlier ones, by an accident that new
 * rows do not repeat. Removing it would ruin the predictions, so only a short combination counts.
 * Test: test_wide_tables.py.
 */
static bool
is_accident(const p2p_problem *problem, size_t length)
{
    return length > WIDE_RELATION_MAX || length >= problem->data->total;
}

/*
 * No site can count the distinct rows of all sites, but accidents also show in the Hessian, as many terms that each
 * follow from most of the others.
 */
static bool
has_accidents(const p2p_problem *problem, const double *lengths, size_t rank)
{
    size_t dense = 0;

    for (size_t k = 0; k < problem->dim; k++)
        dense += lengths[k] > fmax(WIDE_RELATION_MAX, (double)rank / 2);
    return dense > DENSE_RELATIONS_MAX && problem->data->total <= REPEATS_MAX * rank;
}

/*
 * Set each dependent term to 0 if that leaves the objective unchanged. A small pivot only makes a term a candidate:
 * the start and end times of short jobs are almost collinear, yet their difference may explain the labels. The Hessian
 * of a run is also flat along a separated term, which the predictions need. Scaling turns a constant column into zeros,
 * so the squares of a scaled column are also compared with those of the first term.
 */
static p2p_status
remove_terms(const checked_fit *fit, double *x, p2pi_missing_terms *missing)
{
    const p2p_problem *problem = fit->problem;
    const size_t n = problem->dim;
    const p2pi_term_factor factor = { problem, fit->hessian, calloc(p2pi_triangle(n) + 2 * n, sizeof *factor.r) };
    const double first = problem->data->schema.scale != P2P_SCALE_NONE ? p2pi_term_curvature(&factor, 0) : 0;
    const bool is_wide = problem->is_wide || missing->has_accidents;
    size_t rank = 0;

    if (factor.r == NULL)
        return p2pi_fail_memory("model", (p2pi_triangle(n) + 2 * n) * sizeof *factor.r);
    double *trial = factor.r + p2pi_triangle(n), *lengths = trial + n;

    memcpy(x, fit->x, n * sizeof *x);
    for (size_t k = 0; k < n; k++) {
        const size_t entry = p2pi_term_entry(problem, k);
        const double least = P2PI_DEPENDENCE * fmax(p2pi_term_curvature(&factor, k), first);
        const double pivot = p2pi_term_add(&factor, k, least);
        /* A Hessian from the checks has a floor, which can exceed `least` for an entry whose scale has never adapted. */
        const bool is_empty = p2pi_problem_is_empty_column(problem, entry);

        missing->is_dependent[entry] = false;
        if (p2pi_problem_is_reference(problem, entry))
            p2pi_term_drop(&factor, k);
        else if (pivot <= least || is_empty) {
            memcpy(trial, x, n * sizeof *x);
            p2pi_term_move_effect(&factor, k, trial);
            const size_t length = relation_length(fit, entry, x, trial);

            lengths[k] = (double)length;
            missing->is_dependent[entry] = !missing->is_separated[entry] &&
                                           !(is_wide && is_accident(problem, length)) &&
                                           change_at(fit, trial) <= fit->tolerance;
        } else
            rank++;
        if (missing->is_dependent[entry])
            memcpy(x, trial, n * sizeof *x);
    }
    missing->has_accidents |= !is_wide && has_accidents(problem, lengths, rank);
    free(factor.r);
    return P2P_OK;
}

p2p_status
p2pi_dependent_terms_remove(const p2p_problem *problem, const p2p_training *training, const double *x,
                            double *reduced, p2pi_missing_terms *missing)
{
    /*
     * A certified bound shows that the optimum is unique, and would not hold at another point. Merging coefficients
     * could also violate their bounds.
     */
    const bool may_depend = p2pi_problem_is_plain(problem) && !(training->bound > 0);
    double *mean =
        may_depend && training->objective != NULL ? p2pi_pooled_hessian(training->objective, reduced) : NULL;
    checked_fit fit = { .problem = problem, .hessian = training->hessian, .x = x, .value = training->value };

    memcpy(reduced, x, problem->dim * sizeof *x);
    if (mean != NULL) {
        fit.objective = training->objective;
        fit.hessian = mean;
        fit.value = pooled_value(fit.objective, x);
    }
    if (!may_depend || fit.hessian == NULL)
        return P2P_OK;
    fit.tolerance = tolerance_of(&fit, training);
    p2p_status st = remove_terms(&fit, reduced, missing);

    if (st == P2P_OK && missing->has_accidents) /* they must stay, which was not known the first time */
        st = remove_terms(&fit, reduced, missing);
    free(mean);
    return st;
}
