#include "model/model_file.h"

#include "common/json_output.h"
#include "common/output_file.h"

#include <string.h>
#include <unistd.h>

/* A larger linear model without names goes into the .npz file, like a network. */
enum { UNNAMED_MAX = 100000 };

static const char *const kinds[] = { MODEL_KINDS }, *const scales[] = { MODEL_SCALES },
                         *const missing[] = { MODEL_MISSING };

/* ---- columns and classes */

static json_t *
column_json(const p2p_column *column)
{
    json_t *levels;

    if (column->level_count == 0)
        return json_pack("{s:o, s:o, s:o, s:o}", "name", json_text(column->name), "mean", json_number(column->mean),
                         "offset", json_number(column->offset), "spread", json_number(column->spread));
    levels = json_array();
    for (size_t i = 0; i < column->level_count; i++)
        json_array_append_new(levels, json_text(column->levels[i]));
    return json_pack("{s:o, s:o}", "name", json_text(column->name), "levels", levels);
}

static json_t *
schema_json(const p2p_schema *schema)
{
    json_t *columns = json_array();

    for (size_t c = 0; c < schema->column_count; c++)
        json_array_append_new(columns, column_json(&schema->columns[c]));
    return json_pack("{s:s, s:s, s:I, s:o}", "scale", scales[schema->scale], "missing", missing[schema->missing],
                     "feature_count", (json_int_t)schema->features, "columns", columns);
}

/* With the option classes, a model can have more classes than the label has levels. */
static json_t *
class_json(const p2p_column *label, double value)
{
    if (label->level_count == 0)
        return json_integer((json_int_t)value);
    if (value >= 0 && value < (double)label->level_count)
        return json_text(label->levels[(size_t)value]);
    return json_sprintf("class %.0f", value);
}

static json_t *
label_json(const p2p_model *model, const p2p_column *label)
{
    json_t *classes = model->classes > 0 ? json_array() : json_null();

    for (size_t c = 0; c < model->classes; c++)
        json_array_append_new(classes, class_json(label, model->first_label + (double)c * model->label_step));
    return json_pack("{s:o, s:o, s:b}", "label", json_text(label->name), "classes", classes, "logits", model->logits);
}

/* ---- coefficients */

/* A column of the array: a number, or a list with a number for each class. */
static json_t *
coefficient_json(const p2p_array *a, size_t column)
{
    const double *entries = a->data;
    json_t *list;

    if (a->rows == 1)
        return json_number(entries[column]);
    list = json_array();
    for (size_t k = 0; k < a->rows; k++)
        json_array_append_new(list, json_number(entries[k * a->cols + column]));
    return list;
}

/* "age", "smoker=yes", or "x3" for a column without a name. */
static json_t *
feature_name(const p2p_column *column, size_t index, size_t level)
{
    const int text = column->level_count > 0;
    char number[32];

    snprintf(number, sizeof number, "x%zu", index + 1);
    return json_sprintf("%s%s%s", column->name != NULL ? column->name : number, text ? "=" : "",
                        text ? column->levels[level] : "");
}

/* A name that is already taken gets the number of its feature. */
static void
add_coefficient(json_t *names, json_t *values, json_t *name, const p2p_array *w)
{
    const size_t feature = json_array_size(names);

    while (json_object_get(values, json_string_value(name)) != NULL) {
        json_t *longer = json_sprintf("%s#%zu", json_string_value(name), feature + 1);

        json_decref(name);
        name = longer;
    }
    json_object_set_new(values, json_string_value(name), coefficient_json(w, feature));
    json_array_append_new(names, name);
}

static json_t *
coefficients_json(const p2p_model *model, const p2p_schema *schema)
{
    static const p2p_column unnamed;
    json_t *names = json_array(), *values = json_object();

    for (size_t c = 0; c < (schema->column_count > 0 ? schema->column_count : schema->features); c++) {
        const p2p_column *column = schema->column_count > 0 ? &schema->columns[c] : &unnamed;

        for (size_t level = 0; level == 0 || level < column->level_count; level++)
            add_coefficient(names, values, feature_name(column, c, level), &model->arrays[0]);
    }
    return json_pack("{s:o, s:o, s:o}", "coefficients", values, "intercept", coefficient_json(&model->arrays[1], 0),
                     "features", names);
}

/* ---- the run */

static json_t *
site_json(const model_source *s, size_t rank)
{
    const p2p_schema *schema = s->data != NULL ? p2p_data_schema(s->data) : NULL;
    const int listed = schema != NULL && rank < schema->site_count;
    const size_t rows = listed ? schema->site_rows[rank] : 0;
    const p2p_absence *absence = failed_sites_at(s->failed, rank);

    return json_pack("{s:I, s:o, s:o, s:b}", "rank", (json_int_t)rank, "name",
                     json_text(listed && schema->site_names != NULL ? schema->site_names[rank]
                                                                    : p2p_swarm_endpoint(s->swarm, rank)),
                     "rows", rows > 0 ? json_integer((json_int_t)rows) : json_null(), "contributed",
                     absence == NULL || absence->until != P2P_STILL_ABSENT);
}

static json_t *
run_json(const model_source *s)
{
    json_t *sites = json_array();

    for (size_t rank = 0; rank < s->nodes; rank++)
        json_array_append_new(sites, site_json(s, rank));
    return json_pack("{s:o, s:o, s:o, s:o, s:b, s:f, s:o, s:I}", "sites", sites, "failed_sites",
                     failed_sites_json(s->failed), "unconfirmed_sites", failed_sites_unconfirmed_json(s->failed), "f",
                     json_number(s->value), "f_is_estimate", s->value_is_estimate, "tolerance", s->tolerance,
                     "reached", s->reached < 0 ? json_null() : json_boolean(s->reached), "rounds",
                     (json_int_t)s->rounds);
}

/* ---- files */

static int
needs_npz(const p2p_model *model, const model_source *s)
{
    if (model->kind != P2P_MODEL_LINEAR)
        return model->kind != P2P_MODEL_NONE;
    return p2p_data_schema(s->data)->column_count == 0 && model->arrays[0].rows * model->arrays[0].cols > UNNAMED_MAX;
}

/* layers: name of the .npz file; NULL: it was not written. Returns NULL without memory. */
static json_t *
model_json(const p2p_model *model, const model_source *s, const char *layers)
{
    json_t *all = json_pack("{s:s, s:s, s:o, s:s}", "format", MODEL_FORMAT, "problem", s->problem_spec, "data",
                            json_text(s->data != NULL ? s->data_spec : NULL), "kind", kinds[model->kind]);
    int failed = 0;

    if (model->kind != P2P_MODEL_NONE) {
        const p2p_schema *schema = p2p_data_schema(s->data);

        failed |= json_object_update_new(all, label_json(model, &schema->label));
        failed |= needs_npz(model, s) ? json_object_set_new(all, "layers", json_text(layers))
                                      : json_object_update_new(all, coefficients_json(model, schema));
        failed |= json_object_update_new(all, schema_json(schema));
    }
    if (json_object_update_new(all, run_json(s)) == 0 && !failed)
        return all;
    json_decref(all);
    return NULL;
}

static p2p_status
write_json(json_t *json, const char *path)
{
    output_file file;
    p2p_status st = json != NULL ? output_begin_shared(&file, path) : p2p_fail(P2P_ENOMEM, "%s: no memory", path);

    if (st == P2P_OK) {
        json_dumpf(json, file.stream, JSON_INDENT(2));
        fputc('\n', file.stream);
        st = output_commit(&file);
    }
    json_decref(json);
    return st;
}

/* If one of the two files fails, the other must not be combined with a file of an earlier run. */
static p2p_status
write_with_npz(const p2p_model *model, const model_source *source, const char *path)
{
    char npz[4096];
    const char *slash;
    p2p_status arrays, st;

    snprintf(npz, sizeof npz, "%.*s.npz", (int)(strlen(path) - strlen(".json")), path);
    slash = strrchr(npz, '/');
    arrays = p2p_model_write_arrays(model, npz);
    st = write_json(model_json(model, source, arrays != P2P_OK ? NULL : slash != NULL ? slash + 1 : npz), path);
    if (st != P2P_OK && arrays == P2P_OK)
        unlink(path);
    return st != P2P_OK ? st : arrays;
}

p2p_status
model_file_write(const model_source *source, const char *path)
{
    p2p_model model = { .size = sizeof model };
    p2p_status st = source->data != NULL ? p2p_problem_model(source->problem, source->x, &model) : P2P_OK;

    if (st == P2P_OK && needs_npz(&model, source))
        st = write_with_npz(&model, source, path);
    else if (st == P2P_OK)
        st = write_json(model_json(&model, source, NULL), path);
    p2p_model_clear(&model);
    return st;
}

p2p_status
model_file_write_in(const model_source *source, const char *folder)
{
    char path[4200];

    snprintf(path, sizeof path, "%s/model.json", folder);
    return model_file_write(source, path);
}
