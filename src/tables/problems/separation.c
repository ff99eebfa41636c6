/*
 * Detects separation, where some columns predict the labels of some rows perfectly, so that the unpenalised
 * likelihood has no maximum. The gradient still tends to 0, so any method may report success. The symptom is that the
 * fitted values of those rows tend to 0 or 1.
 *
 * Source: Albert, Anderson, Biometrika 71, 1984.
 */
#include "tables/problems/built_in.h"

#include <math.h>
#include <p2popt/internal/statistics.h>
#include <stdbool.h>
#include <stdlib.h>

static bool
can_separate(const p2p_problem *self)
{
    const p2pi_regression_family family = p2pi_regression_of(self)->family;

    if (self->has_penalty)
        return false;
    for (size_t k = 0; self->domain.upper != NULL && k < self->dim; k++)
        if (isfinite(self->domain.upper[k])) /* a box, unlike the orthant, keeps all coefficients finite */
            return false;
    return family == P2PI_LOGISTIC || family == P2PI_POISSON || family == P2PI_SOFTMAX;
}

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

const char *
p2p_problem_fit_warning(const p2p_problem *self, p2p_view x, double residual)
{
    p2pi_predictor model = { .kind = P2P_MODEL_NONE };
    double *point;
    bool is_checked = false, is_extreme = false;

    if (self == NULL || x.data == NULL || x.dim != self->dim || !can_separate(self))
        return NULL;
    point = calloc(x.dim, sizeof *point);
    if (point != NULL) {
        p2p_vec_convert((p2p_vec){ point, x.dim, P2P_F64 }, x);
        is_checked = self->vt->describe(self, point, &model) == P2P_OK;
    }
    if (is_checked)
        is_extreme = has_extreme_row(self, &model, limit_for(residual));
    p2pi_predictor_clear(&model);
    free(point);
    if (!is_checked)
        return "the fit may not exist: there is not enough memory to test the rows for separation";
    if (!is_extreme)
        return NULL;
    return "the fit may not exist: the model predicts some rows almost perfectly, as with separation. Merge rare "
           "levels, leave a column out, or add a penalty such as lambda=0.001";
}
