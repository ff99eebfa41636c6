#include "validation/held_out.h"

#include "base/fail.h"
#include "model/model_scores.h"
#include "problem/problems.h"
#include "validation/score_bins.h"

#include <math.h>
#include <p2popt/unstable/array.h>
#include <stdlib.h>

enum { ROWS, LOSS, BINS }; /* entries of the sum */

double
p2pi_loss_sum(p2p_problem *problem, const double *x)
{
    const p2p_layer *features = &problem->layers[0];
    double squares = 0;

    for (size_t k = 0; k < features->rows * features->cols; k++)
        squares += x[k] * x[k];
    return (double)problem->samples *
           (problem->vt->value(problem, x, NULL, problem->samples) - problem->regression.lambda / 2 * squares);
}

static int
has_bins(const p2p_problem *problem)
{
    return problem->vt->accuracy != NULL && problem->vt->describe != NULL && problem->data->schema.class_count == 2;
}

size_t
p2pi_held_out_count(const p2p_problem *trained)
{
    return BINS + (has_bins(trained) ? sizeof(p2pi_score_bins) / sizeof(double) : 0);
}

/* Scores that are no logits pass the logistic function, too. It keeps their order, and so the AUC. */
static double
probability_of(const p2p_array *scores, size_t row)
{
    const double *s = (const double *)scores->data + row * scores->cols;

    return 1 / (1 + exp(scores->cols == 1 ? -s[0] : s[0] - s[1]));
}

static p2p_status
fill_bins(const p2pi_predictor *model, const p2p_data *rows, size_t least, p2pi_score_bins *bins)
{
    double *probabilities = malloc(rows->rows.rows * sizeof *probabilities);
    p2p_array scores = { 0 };
    const p2p_status st = probabilities != NULL ? p2pi_predictor_scores(model, rows, &scores)
                                                : p2pi_fail_memory("validation", rows->rows.rows * sizeof(double));

    for (int c = 0; c < 2 && st == P2P_OK; c++) {
        size_t count = 0;

        for (size_t j = 0; j < rows->rows.rows; j++)
            if (rows->labels[j] == model->first_label + c * model->label_step)
                probabilities[count++] = probability_of(&scores, j);
        p2pi_score_bins_add(bins, c, probabilities, count, least);
    }
    p2p_array_clear(&scores);
    free(probabilities);
    return st;
}

p2p_status
p2pi_held_out_share(p2p_problem *held_out, const double *x, size_t least, double *share)
{
    p2pi_predictor model = { 0 };
    p2pi_score_bins bins = { 0 };
    p2p_status st;

    share[ROWS] = (double)held_out->samples;
    share[LOSS] = p2pi_loss_sum(held_out, x);
    if (!has_bins(held_out))
        return P2P_OK;
    if ((st = held_out->vt->describe(held_out, x, &model)) == P2P_OK && model.classes == 2)
        st = fill_bins(&model, held_out->data, least, &bins);
    memcpy(share + BINS, &bins, sizeof bins);
    p2pi_predictor_clear(&model);
    return st;
}

p2p_status
p2pi_held_out_conclude(const p2p_problem *trained, const double *x, const double *sums, p2p_validation *out,
                       p2p_calibration_bin calibration[P2P_CALIBRATION_BINS])
{
    p2pi_predictor model = { 0 };
    p2pi_score_bins bins;
    p2p_status st;

    for (size_t k = 0; k < p2pi_held_out_count(trained); k++)
        if (k != LOSS && !(sums[k] >= 0 && sums[k] <= UINT32_MAX))
            return p2p_fail(P2P_EPROTO, "validation: entry %zu of the sum is %g: expected a number of rows", k,
                            sums[k]);
    if ((out->rows = (size_t)sums[ROWS]) == 0)
        return P2P_OK;
    out->loss = sums[LOSS] / sums[ROWS];
    if (!has_bins(trained))
        return P2P_OK;
    if ((st = trained->vt->describe(trained, x, &model)) == P2P_OK && model.classes == 2) {
        memcpy(&bins, sums + BINS, sizeof bins);
        out->auc = p2pi_score_bins_auc(&bins);
        p2pi_score_bins_calibrate(&bins, calibration);
        out->calibration = model.logits ? calibration : NULL;
    }
    p2pi_predictor_clear(&model);
    return st;
}
