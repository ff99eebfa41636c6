#include "model/model_validation.h"

#include "base/json/json_values.h"

static json_t *
calibration_json(const p2p_calibration_bin *bins)
{
    json_t *list = bins != NULL ? json_array() : json_null();

    for (int b = 0; bins != NULL && b < P2P_CALIBRATION_BINS; b++)
        json_array_append_new(list,
                              json_pack("{s:I, s:I, s:o}", "rows", (json_int_t)bins[b].rows, "events",
                                        (json_int_t)bins[b].events, "predicted", json_number(bins[b].predicted)));
    return list;
}

static json_t *
held_out_json(const p2p_validation *v)
{
    return json_pack("{s:I, s:o, s:o, s:o}", "rows", (json_int_t)v->rows, "loss", json_number(v->loss), "auc",
                     json_number(v->auc), "calibration", calibration_json(v->calibration));
}

static json_t *
folds_json(const p2p_validation *v)
{
    json_t *trials = json_array();

    for (size_t k = 0; k < v->trial_count; k++)
        json_array_append_new(
            trials, json_pack("{s:f, s:o}", "lambda", v->trials[k].lambda, "loss", json_number(v->trials[k].loss)));
    return json_pack("{s:I, s:f, s:o}", "folds", (json_int_t)v->folds, "lambda", v->lambda, "trials", trials);
}

int
p2pi_model_add_validation(json_t *document, const p2p_validation *v)
{
    return v == NULL || ((v->rows == 0 || json_object_set_new(document, "validation", held_out_json(v)) == 0) &&
                         (v->folds == 0 || json_object_set_new(document, "cross_validation", folds_json(v)) == 0));
}
