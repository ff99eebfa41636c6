/* Decodes and validates a model.json document, which is untrusted input (model_decode.h). */
#include "tables/model/model_decode.h"

#include "tables/model/model_npz.h"
#include "tables/model/model_scores.h"
#include "tables/statistics/term_table.h"

#include <stdio.h>
#include <string.h>

static p2p_status
refuse(const char *member, const char *expected)
{
    return p2p_fail(P2P_EPARSE, "\"%.80s\": expected %s; see p2popt-results(5)", member, expected);
}

static const char *
text_of(const json_t *object, const char *member)
{
    return json_string_value(json_object_get(object, member));
}

/* Index of the text of a member in a list that ends with NULL, or -1. */
static int
choice_of(const json_t *object, const char *member, const char *const *words)
{
    const char *text = text_of(object, member);

    for (int i = 0; text != NULL && words[i] != NULL; i++)
        if (strcmp(text, words[i]) == 0)
            return i;
    return -1;
}

/* ---- columns and classes */

static p2p_status
take_texts(p2p_model *self, const json_t *object, const char *member, const char *const **out, size_t *count)
{
    const json_t *list = json_object_get(object, member);
    const char **texts;

    if ((*count = json_array_size(list)) == 0)
        return P2P_OK;
    if ((*out = texts = p2pi_arena_array(self->arena, *count, sizeof *texts)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < *count; i++)
        if ((texts[i] = json_string_value(json_array_get(list, i))) == NULL)
            return refuse(member, "a list of strings");
    return P2P_OK;
}

static p2p_status
take_columns(p2p_model *self)
{
    const json_t *list = json_object_get(self->document, "columns");
    p2p_column *columns = p2pi_arena_array(self->arena, json_array_size(list), sizeof *columns);
    const char **units = p2pi_arena_array(self->arena, json_array_size(list), sizeof *units);

    if (!json_is_array(list))
        return refuse("columns", "a list");
    if ((self->schema.columns = columns) == NULL || (self->schema.units = units) == NULL)
        return P2P_ENOMEM;
    self->schema.column_count = json_array_size(list);
    for (size_t c = 0; c < self->schema.column_count; c++) {
        const json_t *column = json_array_get(list, c), *mean = json_object_get(column, "mean");

        columns[c] = (p2p_column){ .name = text_of(column, "name"), .scale = 1 };
        units[c] = text_of(column, "unit");
        columns[c].mean = json_is_null(mean) ? NAN : json_number_value(mean);
        P2P_TRY(take_texts(self, column, "levels", &columns[c].levels, &columns[c].level_count));
        if (columns[c].level_count == 0 && !json_is_number(mean) && !json_is_null(mean))
            return refuse("columns", "levels or a mean for each column");
    }
    return P2P_OK;
}

static p2p_status
take_classes(p2p_model *self)
{
    const json_t *list = json_object_get(self->document, "classes");
    const bool text = json_is_string(json_array_get(list, 0));
    double *labels = p2pi_arena_array(self->arena, json_array_size(list), sizeof *labels);
    p2p_column *label = &self->schema.label;

    *label = (p2p_column){ .name = text_of(self->document, "label"), .scale = 1 };
    self->schema.class_count = self->predictor.classes = json_array_size(list);
    if ((self->schema.classes = labels) == NULL)
        return P2P_ENOMEM;
    for (size_t c = 0; c < self->predictor.classes; c++) {
        if (!text && !json_is_number(json_array_get(list, c)))
            return refuse("classes", "a list of numbers or of strings");
        labels[c] = text ? (double)c : json_number_value(json_array_get(list, c));
    }
    return text ? take_texts(self, self->document, "classes", &label->levels, &label->level_count) : P2P_OK;
}

/* ---- coefficients */

static bool
has_layers(const p2p_model *self)
{
    return json_object_get(self->document, "layers") != NULL;
}

/* With a repeated name, a small file could ask for a huge matrix. */
static p2p_status
check_distinct(const char *const *names, size_t count)
{
    json_t *seen = json_object();
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < count && st == P2P_OK; i++)
        if (json_object_set_new(seen, names[i], json_null()) != 0)
            st = p2p_fail(P2P_ENOMEM, "no memory for %zu names", count);
        else if (json_object_size(seen) <= i)
            st = refuse("features", "distinct names");
    json_decref(seen);
    return st;
}

static p2p_status
take_feature_names(p2p_model *self)
{
    size_t count;

    P2P_TRY(take_texts(self, self->document, "features", &self->info.feature_names, &count));
    if (count != self->schema.features)
        return refuse("features", "as many names as feature_count");
    return check_distinct(self->info.feature_names, count);
}

static p2p_status
take_coefficient(const p2p_array *a, size_t column, const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);

    for (size_t k = 0; k < a->rows; k++) {
        const json_t *entry = a->rows == 1 ? value : json_array_get(value, k);

        if (!json_is_number(entry) || json_array_size(value) > a->rows)
            return refuse(name, a->rows == 1 ? "a number" : "a number for each class");
        ((double *)a->data)[k * a->cols + column] = json_number_value(entry);
    }
    return P2P_OK;
}

static p2p_status
take_coefficients(p2p_model *self)
{
    const json_t *values = json_object_get(self->document, "coefficients");
    const size_t listed = json_array_size(json_object_get(self->document, "intercept")),
                 scores = listed > 0 ? listed : 1;

    P2P_TRY(p2pi_predictor_add(&self->predictor, scores, self->schema.features, NULL));
    P2P_TRY(p2pi_predictor_add(&self->predictor, scores, 0, NULL));
    P2P_TRY(take_coefficient(&self->predictor.arrays[1], 0, self->document, "intercept"));
    for (size_t i = 0; i < self->schema.features; i++)
        P2P_TRY(take_coefficient(&self->predictor.arrays[0], i, values, self->info.feature_names[i]));
    return P2P_OK;
}

static p2p_status
take_layers(p2p_model *self, const char *path)
{
    const char *name = text_of(self->document, "layers"), *slash = strrchr(path, '/');
    char npz[4096];

    if (name == NULL || strchr(name, '/') != NULL)
        return refuse("layers", "the name of a .npz file in the same folder");
    snprintf(npz, sizeof npz, "%.*s%s", slash != NULL ? (int)(slash + 1 - path) : 0, path, name);
    return p2pi_predictor_read(&self->predictor, npz);
}

/* ---- the document */

/* Rejects a model type that only earlier releases support. Such a file looks like a linear model, but applying its
 * coefficients to the columns would give wrong predictions. */
static p2p_status
refuse_study(const char *model)
{
    return p2p_fail(P2P_ENOTSUP, "cannot apply %s: 0.9.0 was the last release with federated regression", model);
}

static p2p_status
take_settings(p2p_model *self)
{
    const int kind = choice_of(self->document, "kind", (const char *const[]){ P2PI_MODEL_KINDS, NULL });
    const int missing = choice_of(self->document, "missing", (const char *const[]){ P2PI_MODEL_MISSING, NULL });
    const int response = choice_of(self->document, "predicts", (const char *const[]){ P2PI_MODEL_RESPONSES, NULL });
    const json_int_t features = json_integer_value(json_object_get(self->document, "feature_count"));

    if (choice_of(self->document, "format", (const char *const[]){ P2PI_MODEL_FORMAT, P2PI_MODEL_FORMAT_1, NULL }) <
        0)
        return refuse("format", "\"" P2PI_MODEL_FORMAT "\" or \"" P2PI_MODEL_FORMAT_1 "\"");
    if (choice_of(self->document, "predicts", (const char *const[]){ "relative risk", NULL }) == 0)
        return refuse_study("a Cox model");
    if (json_object_get(self->document, "factors") != NULL)
        return refuse_study("a model with cuts, logarithms, splines or interactions");
    if (kind == P2P_MODEL_NONE)
        return p2p_fail(P2P_ENOTSUP, "its problem makes no predictions: expected a regression or a classifier");
    if (kind < 0)
        return refuse("kind", "linear, relu, tanh, rvfl or factors");
    if (missing < 0)
        return refuse("missing", "error, mean or drop");
    if (response < 0 && json_object_get(self->document, "predicts") != NULL)
        return refuse("predicts", "score, count or probability");
    self->predictor.response = response < 0 ? P2PI_RESPONSE_SCORE : (p2pi_response)response;
    self->info.kind = self->predictor.kind = (p2p_model_kind)kind;
    self->predictor.logits = json_is_true(json_object_get(self->document, "logits"));
    self->schema.missing = (p2p_missing)missing;
    self->schema.features = (size_t)features;
    self->data_spec = text_of(self->document, "data");
    return features > 0 && features <= UINT32_MAX ? P2P_OK : refuse("feature_count", "an integer above 0");
}

/*
 * Format 1 has a verdict without `success`, or only `reached`. It also calls an inexact run approximate if nothing
 * has checked it, in which case the verdict has no measure.
 */
static p2p_outcome
outcome_of(const json_t *document)
{
    const json_t *verdict = json_object_get(document, "verdict"), *reached = json_object_get(document, "reached");
    const char *name = text_of(verdict, "outcome");

    for (int outcome = P2P_CONVERGED; name != NULL && outcome <= P2P_NOT_CONVERGED; outcome++)
        if (strcmp(name, p2p_outcome_name((p2p_outcome)outcome)) == 0)
            return outcome == P2P_APPROXIMATE && text_of(verdict, "measure") == NULL ? P2P_UNCHECKED
                                                                                     : (p2p_outcome)outcome;
    if (!json_is_boolean(reached))
        return P2P_NO_OUTCOME;
    return json_is_true(reached) ? P2P_CONVERGED : P2P_NOT_CONVERGED;
}

static void
take_run(p2p_model *self)
{
    self->info.outcome = outcome_of(self->document);
    self->info.end = (p2p_end)(1 + choice_of(self->document, "end", (const char *const[]){ P2PI_MODEL_ENDS, NULL }));
    self->info.failed_sites = json_array_size(json_object_get(self->document, "failed_sites"));
    self->info.unconfirmed_sites = json_array_size(json_object_get(self->document, "unconfirmed_sites"));
}

p2p_status
p2pi_model_decode(p2p_model *self)
{
    take_run(self);
    P2P_TRY(take_settings(self));
    P2P_TRY(take_columns(self));
    P2P_TRY(take_classes(self));
    P2P_TRY(p2pi_term_table_decode(&self->statistics, json_object_get(self->document, "statistics"), self->arena));
    P2P_TRY(take_texts(self, self->document, "warnings", &self->info.warnings, &self->info.warning_count));
    return has_layers(self) ? P2P_OK : take_feature_names(self);
}

p2p_status
p2pi_model_decode_arrays(p2p_model *self, const char *path)
{
    P2P_TRY(has_layers(self) ? take_layers(self, path) : take_coefficients(self));
    return p2pi_predictor_check(&self->predictor, self->schema.features);
}
