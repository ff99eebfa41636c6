/* Turns a model's scores into classes and probabilities, and measures the quality of the predictions. */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "tables/data/dataset.h"
#include "tables/model/model_scores.h"
#include "tables/model/model_state.h"

#include <math.h>
#include <p2popt/internal/data_details.h>
#include <p2popt/internal/model_details.h>
#include <stdlib.h>

typedef struct {
    p2p_array scores;
    size_t classes;             /* 0: a regression */
    const double *class_labels; /* the label of each class */
    const double *labels;       /* the true label of each row, or NaN; NULL: no row has one */
} scored_rows;

/* A binary classifier with one output has that score for class 1, and the score 0 for class 0. */
static double
predicted_score(const scored_rows *self, size_t row, size_t which)
{
    const double *scores = (const double *)self->scores.data + row * self->scores.cols;

    if (self->scores.cols > 1)
        return scores[which];
    return self->classes == 2 && which == 0 ? 0 : scores[0];
}

static size_t
predicted_class(const scored_rows *self, size_t row)
{
    size_t best = 0;

    if (self->scores.cols == 1)
        return predicted_score(self, row, 1) >= 0;
    for (size_t c = 1; c < self->classes; c++)
        if (predicted_score(self, row, c) > predicted_score(self, row, best))
            best = c;
    return best;
}

/* Returns the sum of exp(z_c - z_top) over the classes other than `top` and `left_out`. */
static double
sum_below(const scored_rows *self, size_t row, size_t top, size_t left_out)
{
    double sum = 0;

    for (size_t c = 0; c < self->classes; c++)
        if (c != top && c != left_out)
            sum += exp(predicted_score(self, row, c) - predicted_score(self, row, top));
    return sum;
}

/* The softmax of a row whose highest score is that of class `top`. */
static void
predict_probabilities(const scored_rows *self, size_t row, size_t top, double *out)
{
    double sum = 0;

    for (size_t c = 0; c < self->classes; c++)
        sum += out[c] = exp(predicted_score(self, row, c) - predicted_score(self, row, top));
    for (size_t c = 0; c < self->classes; c++)
        out[c] /= sum;
}

/* ---- measures */

static void
measure_regression(const scored_rows *self, p2p_prediction *q)
{
    double mean = 0, variation = 0, errors = 0;

    for (size_t j = 0; self->labels != NULL && j < self->scores.rows; j++) {
        const double label = self->labels[j], step = label - mean;

        if (isnan(label))
            continue;
        mean += step / (double)++q->labelled;
        variation += step * (label - mean);
        errors += pow(predicted_score(self, j, 0) - label, 2);
    }
    q->rmse = q->labelled > 0 ? sqrt(errors / (double)q->labelled) : NAN;
    q->r2 = variation > 0 ? 1 - errors / variation : NAN;
}

/* Returns self->classes if the row has no label, or a "foreign" one that is not among the model's classes. */
static size_t
true_class(const scored_rows *self, size_t row)
{
    size_t c = 0;

    while (c < self->classes && self->class_labels[c] != self->labels[row])
        c++;
    return c;
}

static void
measure_classes(const scored_rows *self, p2p_prediction *q)
{
    size_t right = 0;

    for (size_t j = 0; self->labels != NULL && j < self->scores.rows; j++)
        if (!isnan(self->labels[j])) {
            q->labelled++;
            q->unknown_labels += true_class(self, j) == self->classes;
            right += true_class(self, j) == q->classes[j];
        }
    q->accuracy = q->labelled > 0 ? (double)right / (double)q->labelled : NAN;
}

typedef struct {
    double margin;
    size_t which;
} ranked_row;

static int
by_margin(const void *left, const void *right)
{
    const ranked_row *a = left, *b = right;

    return (a->margin > b->margin) - (a->margin < b->margin);
}

/* The fraction of pairs of the two classes that are in the right order. A tie counts half (Hanley, McNeil, 1982). */
static double
area_under_curve(ranked_row *rows, size_t count)
{
    double seen[2] = { 0, 0 }, pairs = 0;

    qsort(rows, count, sizeof *rows, by_margin);
    for (size_t first = 0, i = 0; first < count; first = i) {
        double tied[2] = { 0, 0 };

        for (; i < count && by_margin(&rows[i], &rows[first]) == 0; i++)
            tied[rows[i].which]++;
        pairs += tied[1] * (seen[0] + tied[0] / 2);
        seen[0] += tied[0];
        seen[1] += tied[1];
    }
    return seen[0] > 0 && seen[1] > 0 ? pairs / (seen[0] * seen[1]) : NAN;
}

/* What the log-odds of all classes of a row need. */
typedef struct {
    size_t row, truth, top;
    double below;    /* as from sum_below */
    double top_odds; /* the log-odds of the class `top` */
} labelled_row;

static labelled_row
describe_row(const scored_rows *self, size_t row, size_t top)
{
    size_t second = top == 0;

    for (size_t c = 0; c < self->classes; c++)
        if (c != top && predicted_score(self, row, c) > predicted_score(self, row, second))
            second = c;
    return (labelled_row){ .row = row,
                           .truth = true_class(self, row),
                           .top = top,
                           .below = sum_below(self, row, top, top),
                           .top_odds = predicted_score(self, row, top) - predicted_score(self, row, second) -
                                       log1p(sum_below(self, row, second, top)) };
}

/* Log-odds keep the order of probabilities that would round to 1. */
static double
log_odds(const scored_rows *self, const labelled_row *r, size_t which)
{
    const double gap = predicted_score(self, r->row, which) - predicted_score(self, r->row, r->top);

    return which == r->top ? r->top_odds : gap - log1p(r->below - exp(gap));
}

/* Computes the macro-averaged one-vs-rest AUC. */
static p2p_status
measure_ranking(const scored_rows *self, p2p_prediction *q)
{
    ranked_row *ranked = calloc(self->scores.rows, sizeof *ranked);
    labelled_row *rows = calloc(self->scores.rows, sizeof *rows);
    size_t count = 0;
    double sum = 0;

    for (size_t j = 0; rows != NULL && j < self->scores.rows; j++)
        if (true_class(self, j) < self->classes)
            rows[count++] = describe_row(self, j, q->classes[j]);
    for (size_t c = 0; ranked != NULL && c < self->classes; c++) {
        for (size_t i = 0; i < count; i++)
            ranked[i] = (ranked_row){ log_odds(self, &rows[i], c), rows[i].truth == c };
        sum += area_under_curve(ranked, count);
    }
    const bool had_memory = ranked != NULL && rows != NULL;

    q->auc = sum / (double)self->classes;
    free(ranked);
    free(rows);
    return had_memory ? P2P_OK : p2p_fail(P2P_ENOMEM, "no memory to sort %zu rows", self->scores.rows);
}

/* ---- the prediction */

static p2p_status
classify(const scored_rows *self, bool logits, p2p_prediction *out)
{
    size_t *classes = calloc(self->scores.rows, sizeof *classes);
    double *probabilities = logits ? calloc(self->scores.rows, self->classes * sizeof *probabilities) : NULL;

    out->classes = classes;
    out->probabilities = probabilities;
    if (classes == NULL || (logits && probabilities == NULL))
        return p2p_fail(P2P_ENOMEM, "no memory for the classes of %zu rows", self->scores.rows);
    for (size_t j = 0; j < self->scores.rows; j++) {
        classes[j] = predicted_class(self, j);
        if (logits)
            predict_probabilities(self, j, classes[j], probabilities + j * self->classes);
    }
    measure_classes(self, out);
    return out->labelled > 0 && self->classes > 1 ? measure_ranking(self, out) : P2P_OK;
}

static p2p_status
predict(const p2p_model *model, const p2p_data *rows, bool wants_probabilities, p2p_prediction *out)
{
    scored_rows scored = { .classes = model->schema.class_count,
                           .class_labels = model->schema.classes,
                           .labels = p2p_data_labels(rows) };
    const p2p_status st = p2pi_predictor_scores(&model->predictor, rows, &scored.scores);

    *out = (p2p_prediction){ .size = sizeof *out,
                             .rows = scored.scores.rows,
                             .score_count = scored.scores.cols,
                             .scores = scored.scores.data,
                             .accuracy = NAN,
                             .auc = NAN,
                             .rmse = NAN,
                             .r2 = NAN };
    P2P_TRY(st);
    if (scored.classes > 0)
        return classify(&scored, model->predictor.logits && wants_probabilities, out);
    if (model->predictor.response != P2PI_RESPONSE_PROBABILITY)
        measure_regression(&scored, out);
    return P2P_OK;
}

static p2p_status
new_prediction(const p2p_model *self, const p2p_data *rows, bool wants_probabilities, p2p_prediction **out)
{
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (self == NULL || rows == NULL || out == NULL)
        return p2pi_fail_null("p2p_model_predict");
    if (self->predictor.kind == P2P_MODEL_NONE)
        return p2p_fail(P2P_ENOTSUP,
                        "the model's problem makes no predictions: expected a regression or a classifier");
    if (p2p_data_features(rows) != self->schema.features)
        return p2p_fail(P2P_EINVAL, "rows with %zu features: expected the %zu of the model", p2p_data_features(rows),
                        self->schema.features);
    if ((*out = malloc(sizeof **out)) == NULL)
        return p2pi_fail_memory("prediction", sizeof **out);
    st = predict(self, rows, wants_probabilities, *out);
    if (st != P2P_OK)
        p2p_prediction_destroy(out);
    return st;
}

p2p_status
p2p_model_predict(const p2p_model *self, const p2p_data *rows, p2p_prediction **out)
{
    return new_prediction(self, rows, true, out);
}

p2p_status
p2p_model_predict_dense(const p2p_model *self, size_t rows, size_t features, const double *values,
                        int wants_probabilities, p2p_prediction **out)
{
    const p2p_data data = { .rows = { .rows = rows, .cols = features, .values = values } };

    return new_prediction(self, &data, wants_probabilities, out);
}

void
p2p_prediction_destroy(p2p_prediction **self)
{
    if (self == NULL || *self == NULL)
        return;
    free((void *)(*self)->scores);
    free((void *)(*self)->classes);
    free((void *)(*self)->probabilities);
    free(*self);
    *self = NULL;
}
