/*
 * Warns of separation (separated_terms.h). If the rows of all sites cannot be tested, a site can only look for the
 * symptom, which is that the fitted values of some of its own rows tend to 0 or 1. An outlier has the same effect.
 */
#include "tables/statistics/separated_terms.h"

#include <math.h>
#include <p2popt/internal/statistics.h>
#include <stdlib.h>
#include <string.h>

#define ADVICE "Merge rare levels, leave a column out, or add a penalty such as lambda=0.001"

static const char no_memory[] = "the fit may not exist: there is not enough memory to test the rows for separation";

static double
auxiliary_of(const p2p_data *data, size_t kind, size_t row, double usual)
{
    return data->auxiliary[kind] != NULL ? data->auxiliary[kind][row] : usual;
}

static double
score_of(const p2p_data *data, const p2pi_predictor *model, size_t row, size_t output)
{
    const double *weights = model->arrays[0].data, *intercepts = model->arrays[1].data;
    double product;

    p2pi_rows_times(&data->rows, (p2pi_pick){ NULL, row, 1 }, weights + output * data->rows.cols, &product);
    return product + intercepts[output] + auxiliary_of(data, P2PI_OFFSETS, row, 0);
}

/* Returns the logarithm of the fitted count, or of the odds of the least likely class against the most likely one. */
static double
least_logarithm(const p2p_problem *self, const p2pi_predictor *model, size_t row)
{
    const double first = score_of(self->data, model, row, 0);
    double low = first, high = first;

    if (p2pi_regression_of(self)->family == P2PI_POISSON)
        return first;
    if (p2pi_regression_of(self)->family == P2PI_LOGISTIC)
        return -fabs(first);
    for (size_t output = 1; output < model->classes; output++) {
        const double score = score_of(self->data, model, row, output);

        low = fmin(low, score);
        high = fmax(high, score);
    }
    return low - high;
}

/* Whether a row with positive weight has a fitted value within about `limit` of the boundary of its range. */
static bool
has_extreme_row(const p2p_problem *self, const p2pi_predictor *model, double limit)
{
    for (size_t row = 0; row < self->samples; row++) {
        const double weight =
            auxiliary_of(self->data, P2PI_WEIGHTS, row, 1) * auxiliary_of(self->data, P2PI_TRIALS, row, 1);

        if (weight > 0 && least_logarithm(self, model, row) < log(limit))
            return true;
    }
    return false;
}

/* Returns the fitted value below which a row counts as separated, given the gradient norm `residual`. That norm is
 * about the fitted value of the separated rows times their fraction of all rows, which may be as low as 1/1000. */
static double
limit_for(double residual)
{
    return fmin(fmax(1000 * residual, 1e-6), 0.01);
}

/* Returns the warning for the rows of one site, or NULL. */
static const char *
suspicion_at(const p2p_problem *site, const double *x, double residual)
{
    p2pi_predictor model = { .kind = P2P_MODEL_NONE };
    const bool is_checked = site->vt->describe(site, x, &model) == P2P_OK;
    const bool is_extreme = is_checked && has_extreme_row(site, &model, limit_for(residual));

    p2pi_predictor_clear(&model);
    if (!is_checked)
        return no_memory;
    return is_extreme
               ? "the fit may not exist: the model predicts some rows almost perfectly, as with separation. " ADVICE
               : NULL;
}

/* `is_separated` is zeroed scratch. */
static const char *
warning_for(const p2p_problem *self, const p2p_training *training, const double *x, double residual,
            bool *is_separated)
{
    size_t count = 0;
    const char *warning = NULL;

    if (p2pi_separated_terms_find(self, training, x, is_separated))
        return memchr(is_separated, true, self->dim) != NULL
                   ? "the fit does not exist: some terms predict some rows perfectly (separation). " ADVICE
                   : NULL;
    if (training->objective == NULL)
        return suspicion_at(self, x, residual);
    p2p_problem *const *sites = p2p_objective_problems(training->objective, &count);

    for (size_t i = 0; i < count && warning == NULL; i++)
        warning = suspicion_at(sites[i], x, residual);
    return warning;
}

const char *
p2p_problem_fit_warning(const p2p_problem *self, p2p_view x, const p2p_fit_facts *facts)
{
    if (self == NULL || facts == NULL || x.data == NULL || x.dim != self->dim)
        return NULL;
    const p2p_verdict_record v = facts->verdict != NULL ? *facts->verdict : (p2p_verdict_record){ 0 };
    const bool is_relative = v.measure >= P2P_MEASURE_RESIDUAL && v.measure <= P2P_MEASURE_GRADIENT_NORM;
    const p2p_training training = { .value = v.objective,
                                    .hessian = facts->hessian,
                                    .objective = facts->objective,
                                    .is_stationary = v.outcome == P2P_STATIONARY };

    if (!p2pi_problem_can_separate(self) || v.measure == P2P_MEASURE_SUBOPTIMALITY_BOUND) /* it proves a minimum */
        return NULL;
    double *point = calloc(x.dim, sizeof *point);
    bool *is_separated = calloc(x.dim, sizeof *is_separated);
    const char *warning = no_memory;

    if (point != NULL && is_separated != NULL) {
        p2p_vec_convert((p2p_vec){ point, x.dim, P2P_F64 }, x);
        warning = warning_for(self, &training, point, is_relative ? v.tolerance : 0, is_separated);
    }
    free(point);
    free(is_separated);
    return warning;
}
