/* Finds the terms that separate some rows (separated_terms.h). Tests: python/tests/test_separation.py. */
#include "tables/statistics/separated_terms.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/triangle.h"
#include "core/problem/evaluation.h"
#include "tables/statistics/term_factor.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- constants, chosen empirically */

/* A pivot has vanished below this share of its usual square. The rows behind it then have margins above 14. */
static const double VANISHED_SHARE = 1e-6;
/* The default tolerance of a built-in model. A smaller change of the mean loss is none. */
static const double NEGLIGIBLE_LOSS = 1e-8;
/* A smaller part of a combination, or a smaller mean of it, is an error of the Hessian. */
static const double PART_SHARE = 1e-3, MEAN_SHARE = 1e-5;
/* Doubling the margins leaves less than this share of the curvature of separated rows. */
static const double COLLAPSED_SHARE = 1e-3;
/* A term that changes the scores by so much predicts some rows almost perfectly. */
static const double PERFECT_SCORE = 10;
/* Each Newton step adds about 1 to the margins of the separated rows. */
enum { NEWTON_STEPS = 40 };

typedef struct {
    const p2p_problem *problem;
    const double *x;
    p2pi_term_factor fit;      /* of the Hessian at x */
    p2pi_term_factor constant; /* of that at the best constant prediction, in which all rows count; may have none */
    const double *beyond;      /* the Hessian twice as far from that prediction as x; may be NULL */
    double *direction;         /* the combination behind the latest vanished pivot */
    bool *is_separated;
} separation_search;

bool
p2pi_problem_can_separate(const p2p_problem *problem)
{
    const p2pi_regression_family family = p2pi_regression_of(problem)->family;

    if (problem->has_penalty)
        return false;
    for (size_t k = 0; problem->domain.upper != NULL && k < problem->dim; k++)
        if (isfinite(problem->domain.upper[k] - problem->domain.lower[k])) /* a box keeps all coefficients finite */
            return false;
    return family == P2PI_LOGISTIC || family == P2PI_POISSON || family == P2PI_SOFTMAX;
}

/* ---- what all sites know about a column (column_sizes.h) */

typedef struct {
    double mean;   /* NaN for a rare feature */
    double spread; /* the standard deviation, or else the magnitude of the values that are not 0 */
} column_facts;

static column_facts
column_at(const p2p_problem *problem, size_t entry)
{
    const p2pi_column_sizes *sizes = &problem->data->whole->sizes;

    if (entry >= problem->data->rows.cols) /* the intercept */
        return (column_facts){ 1, 1 };
    for (size_t i = 0; i < sizes->mean_count; i++)
        if (sizes->means[i].feature == entry)
            return (column_facts){ sizes->means[i].mean, sqrt(sizes->means[i].variance) };
    if (sizes->count == 0)
        return (column_facts){ NAN, 1 };
    const bool is_empty = entry >= sizes->count || sizes->of[entry].of_values == P2PI_NO_SIZE;

    return is_empty ? (column_facts){ 0, 0 } : (column_facts){ NAN, ldexp(1, sizes->of[entry].of_values) };
}

/*
 * Returns the distance between the two values of an indicator, and 0 for other features. An indicator is a level, or a
 * number with the variance of a column of zeros and ones.
 */
static double
indicator_step(const p2p_problem *problem, size_t entry)
{
    const p2p_schema *schema = &problem->data->schema;
    const column_facts facts = column_at(problem, entry);

    for (size_t c = 0, end = 0; c < schema->column_count; c++) {
        const p2p_column *column = &schema->columns[c];
        const double mean = column->offset + column->scale * facts.mean;

        end += column->level_count > 0 ? column->level_count : 1;
        if (entry >= end)
            continue;
        if (column->level_count > 0)
            return 1;
        return fabs(pow(column->scale * facts.spread, 2) / (mean * (1 - mean)) - 1) < PART_SHARE ? 1 / column->scale
                                                                                                 : 0;
    }
    return 0;
}

/* ---- the combination */

/* Returns the curvature of the loss of a typical row, or 1 if that is larger. */
static double
unit_of(const separation_search *s)
{
    return s->problem->layer_count > 1 ? fmax(p2pi_term_curvature(&s->fit, 0), 1) : 1;
}

/* Drop the term, and keep the combination that it ends. */
static void
find_direction(const separation_search *s, size_t term)
{
    const size_t entry = p2pi_term_entry(s->problem, term);

    memset(s->direction, 0, s->problem->dim * sizeof *s->direction);
    s->direction[entry] = -1;
    p2pi_term_move_effect(&s->fit, term, s->direction);
    s->direction[entry] = 1;
}

/*
 * Returns true if an outlier explains the small pivot: its other rows then give the coefficient an effect on the loss.
 * So do separated rows whose margins are still moderate, as in the Hessian of an earlier check, or next to a narrow gap
 * between the classes. But an indicator has no outliers, and the curvature of such rows collapses further out.
 */
static bool
has_outlier(const separation_search *s, size_t entry, double pivot)
{
    const size_t n = s->problem->dim;
    double beyond = s->beyond != NULL ? 0 : INFINITY;

    for (size_t k = 0; s->beyond != NULL && k < n; k++)
        beyond += s->direction[k] * dot(n, s->beyond + k * n, s->direction);
    return pivot * pow(s->x[entry], 2) > NEGLIGIBLE_LOSS * unit_of(s) && beyond > COLLAPSED_SHARE * pivot &&
           indicator_step(s->problem, entry) == 0;
}

/* Keep only the significant parts of the combination. Returns the largest. */
static double
prune_direction(const separation_search *s)
{
    double largest = 0;

    for (size_t k = 0; k < s->problem->dim; k++)
        largest = fmax(largest, fabs(s->direction[k]) * column_at(s->problem, k).spread);
    for (size_t k = 0; k < s->problem->dim; k++)
        if (fabs(s->direction[k]) * column_at(s->problem, k).spread < PART_SHARE * largest)
            s->direction[k] = 0;
    return largest;
}

/*
 * Returns true if the combination is not 0 in all rows. Its mean shows that, unless it involves a rare feature or the
 * two classes cancel. The fit has then at least moved far along it.
 */
static bool
moves_some_rows(const separation_search *s, double coefficient, double largest)
{
    double mean = 0, score = 0;

    for (size_t k = 0; k < s->problem->dim; k++)
        if (s->direction[k] != 0) {
            const column_facts column = column_at(s->problem, k);

            mean += s->direction[k] * column.mean;
            if (k < s->problem->data->rows.cols)
                score = fmax(score, fabs(coefficient * s->direction[k]) * column.spread);
        }
    return fabs(mean) > MEAN_SHARE * largest || score >= PERFECT_SCORE;
}

/* The table has the units of the file, in which a centred column contributes to the intercept. */
static bool
moves_intercept(const separation_search *s, double largest)
{
    p2pi_predictor model = { .kind = P2P_MODEL_NONE };
    bool is_moved = true;

    if (s->problem->vt->describe(s->problem, s->direction, &model) == P2P_OK) {
        p2pi_predictor_unscale(&model, s->problem);
        is_moved = fabs(*(const double *)model.arrays[1].data) >= PART_SHARE * largest;
    }
    p2pi_predictor_clear(&model);
    return is_moved;
}

static void
mark_direction(const separation_search *s, double largest)
{
    const size_t intercept = p2pi_problem_is_unpenalised(s->problem) ? s->problem->data->rows.cols : SIZE_MAX;

    for (size_t k = 0; k < s->problem->dim; k++)
        s->is_separated[k] |= k == intercept ? moves_intercept(s, largest) : s->direction[k] != 0;
}

/* ---- the search */

static bool
is_at_bound(const separation_search *s, size_t entry)
{
    const p2pi_domain *domain = &s->problem->domain;

    return domain->lower != NULL && (s->x[entry] <= domain->lower[entry] || s->x[entry] >= domain->upper[entry]);
}

/*
 * Returns the squared pivot that the term would have without separation, or NaN if it is known to be collinear. A term
 * that stays at its bound has no part in a separation either, so only the regression on the other terms is tested.
 */
static double
usual_pivot(const separation_search *s, size_t term)
{
    const size_t entry = p2pi_term_entry(s->problem, term);
    const bool is_held = is_at_bound(s, entry);

    if (s->constant.hessian == NULL)
        return is_held ? NAN : unit_of(s) * pow(column_at(s->problem, entry).spread, 2);
    const double least = P2PI_DEPENDENCE * p2pi_term_curvature(&s->constant, term);
    const double pivot = p2pi_term_add(&s->constant, term, least);

    if (pivot > least && !is_held)
        return pivot;
    p2pi_term_drop(&s->constant, term);
    return NAN;
}

static void
test_term(const separation_search *s, size_t term)
{
    const size_t entry = p2pi_term_entry(s->problem, term);
    const double usual = usual_pivot(s, term);
    const double pivot = p2pi_term_add(&s->fit, term, DBL_EPSILON * p2pi_term_curvature(&s->fit, term) + DBL_MIN);

    if (!(usual > 0) || p2pi_problem_is_reference(s->problem, entry)) {
        p2pi_term_drop(&s->fit, term);
        return;
    }
    /* The Hessian of a run is that of an earlier check, since when the coefficient of an indicator may have doubled. */
    const bool is_far = fabs(s->x[entry]) * indicator_step(s->problem, entry) >= 2 * PERFECT_SCORE;

    if (pivot > (is_far ? sqrt(VANISHED_SHARE) : VANISHED_SHARE) * usual)
        return;
    find_direction(s, term);
    if (has_outlier(s, entry, pivot))
        return;
    const double largest = prune_direction(s);

    if (s->constant.hessian != NULL || moves_some_rows(s, s->x[entry], largest))
        mark_direction(s, largest);
}

static bool
search(separation_search s)
{
    const size_t n = s.problem->dim;
    double *memory = calloc(2 * p2pi_triangle(n) + n, sizeof *memory);

    if (memory == NULL)
        return false;
    s.fit.problem = s.constant.problem = s.problem;
    s.fit.r = memory;
    s.constant.r = s.fit.r + p2pi_triangle(n);
    s.direction = s.constant.r + p2pi_triangle(n);
    for (size_t term = 0; term < n; term++)
        test_term(&s, term);
    free(memory);
    return true;
}

/* The run may have stopped while the margins were still small, so Newton's method continues from its result. */
static bool
search_with_all_rows(const p2p_problem *problem, p2p_objective *objective, const double *x, bool *is_separated)
{
    const p2p_solver_config limits = { .size = sizeof limits, .iterations = NEWTON_STEPS };
    const size_t n = problem->dim;
    double *constant = calloc(2 * n, sizeof *constant), *at_fit = NULL, *beyond = NULL;

    if (constant == NULL)
        return false;
    p2pi_problem_constant_model(problem, vec(n, constant));
    double *y = memcpy(constant + n, x, n * sizeof *x), *at_constant = p2pi_pooled_hessian(objective, constant);

    if (at_constant != NULL && p2p_objective_solve(objective, &limits, y, NULL) == P2P_OK) {
        at_fit = p2pi_pooled_hessian(objective, y);
        p2p_vec_axpby(vec(n, constant), 2, view(n, y), -1);
        beyond = p2pi_pooled_hessian(objective, constant);
    }
    const bool is_tested = at_fit != NULL && search((separation_search){ .problem = problem,
                                                                         .x = y,
                                                                         .fit.hessian = at_fit,
                                                                         .constant.hessian = at_constant,
                                                                         .beyond = beyond,
                                                                         .is_separated = is_separated });

    free(constant);
    free(at_constant);
    free(at_fit);
    free(beyond);
    return is_tested;
}

/* A classifier stops as soon as its loss has vanished, and its Hessian is older. All rows are then separated. */
static bool
search_with_hessian(const p2p_problem *problem, const p2p_training *training, const double *x, bool *is_separated)
{
    const bool is_classifier = p2pi_regression_of(problem)->family != P2PI_POISSON;

    if (is_classifier && training->is_stationary && training->value <= NEGLIGIBLE_LOSS) {
        for (size_t k = 0; k < problem->dim; k++)
            is_separated[k] = !p2pi_problem_is_reference(problem, k);
        return true;
    }
    if (training->hessian == NULL || !p2pi_problem_is_unpenalised(problem))
        return false;
    return search((separation_search){
        .problem = problem, .x = x, .fit.hessian = training->hessian, .is_separated = is_separated });
}

/*
 * A certified bound shows that the optimum exists. With bounds on the coefficients, the solver takes gradient steps
 * instead of Newton steps. They hardly widen the margins, so finding no term then proves nothing.
 */
bool
p2pi_separated_terms_find(const p2p_problem *problem, const p2p_training *training, const double *x,
                          bool *is_separated)
{
    if (!p2pi_problem_can_separate(problem) || training->bound > 0)
        return true;
    if (training->objective != NULL && search_with_all_rows(problem, training->objective, x, is_separated))
        return problem->domain.lower == NULL || memchr(is_separated, true, problem->dim) != NULL;
    return search_with_hessian(problem, training, x, is_separated);
}
