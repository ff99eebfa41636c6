#include "tables/model/model_factors.h"

#include "core/base/fail.h"
#include "tables/data/dataset.h"
#include "tables/study/study_terms.h"

#include <math.h>
#include <p2popt/unstable/data_details.h>

typedef struct {
    const p2p_schema *schema; /* of the raw rows */
    p2p_data *data;
    double *selector; /* zeros, one for each raw feature */
    double *values;   /* of one factor, for each row */
} factor_reader;

static p2p_status
refuse(void)
{
    return p2p_fail(P2P_EPARSE, "\"factors\": expected a list of factors for each feature; see p2popt-model(5)");
}

/* Returns the raw feature of a column of numbers, or of a level. P2PI_NO_INDEX: there is none. */
static size_t
find_input(const p2p_schema *schema, const char *name, const char *level)
{
    size_t first = 0;

    for (const p2p_column *c = schema->columns; c < schema->columns + schema->column_count && name != NULL; c++) {
        if (c->name != NULL && strcmp(c->name, name) == 0) {
            const size_t k = level != NULL ? p2pi_level_index(c->levels, c->level_count, level) : 0;

            return k != P2PI_NO_INDEX ? first + k : k;
        }
        first += c->level_count > 0 ? c->level_count : 1;
    }
    return P2PI_NO_INDEX;
}

static p2p_status
apply_spline(const factor_reader *self, const json_t *list, json_int_t piece)
{
    const size_t count = json_array_size(list);
    double *knots = p2pi_arena_array(self->data->arena, count, sizeof *knots);

    if (knots == NULL)
        return P2P_ENOMEM;
    if (piece < 1 || (size_t)piece >= count)
        return refuse();
    for (size_t k = 0; k < count; k++)
        knots[k] = json_number_value(json_array_get(list, k));
    for (size_t j = 0; j < self->data->rows.rows; j++)
        self->values[j] = p2pi_spline_value(knots, count, (size_t)piece - 1, self->values[j]);
    return P2P_OK;
}

static bool
is_in(const json_t *interval, double x)
{
    const json_t *low = json_array_get(interval, 0), *high = json_array_get(interval, 1);

    return (!json_is_number(low) || x > json_number_value(low)) &&
           (!json_is_number(high) || x <= json_number_value(high));
}

static p2p_status
apply_to_row(const json_t *factor, const char *name, double *x)
{
    const json_t *interval = json_object_get(factor, "interval"), *dropped = json_object_get(factor, "dropped");

    for (size_t k = 0; k < json_array_size(dropped); k++)
        if (is_in(json_array_get(dropped, k), *x))
            return p2p_fail(P2P_EINVAL, "%.64s is %g: expected a number in an interval that had rows in the study",
                            name, *x);
    if (interval != NULL)
        *x = is_in(interval, *x);
    if (!json_is_true(json_object_get(factor, "log")))
        return P2P_OK;
    if (!(*x > 0))
        return p2p_fail(P2P_EINVAL, "%.64s is %g: expected a number above 0 in log()", name, *x);
    *x = log(*x);
    return P2P_OK;
}

static p2p_status
compute_factor(const factor_reader *self, const json_t *factor)
{
    const char *name = json_string_value(json_object_get(factor, "column"));
    const size_t input = find_input(self->schema, name, json_string_value(json_object_get(factor, "level")));
    const json_t *knots = json_object_get(factor, "knots");

    if (input == P2PI_NO_INDEX)
        return refuse();
    self->selector[input] = 1;
    p2pi_rows_times(&self->data->rows, (p2pi_pick){ .count = self->data->rows.rows }, self->selector, self->values);
    self->selector[input] = 0;
    if (knots != NULL)
        return apply_spline(self, knots, json_integer_value(json_object_get(factor, "piece")));
    for (size_t j = 0; j < self->data->rows.rows; j++)
        if (apply_to_row(factor, name, &self->values[j]) != P2P_OK)
            return p2pi_fail_context(P2P_EINVAL, "row %zu", j + 1);
    return P2P_OK;
}

static p2p_status
compute_features(p2p_data *data, const p2p_schema *schema, const json_t *lists)
{
    const size_t rows = data->rows.rows, width = json_array_size(lists);
    const factor_reader self = { .schema = schema,
                                 .data = data,
                                 .selector = p2pi_arena_array(data->arena, data->rows.cols, sizeof(double)),
                                 .values = p2pi_arena_array(data->arena, rows, sizeof(double)) };
    double *features = p2pi_arena_array(data->arena, rows, width * sizeof *features);

    P2P_TRY(p2pi_arena_status(data->arena));
    for (size_t i = 0; i < rows * width; i++)
        features[i] = 1;
    for (size_t k = 0; k < width; k++)
        for (size_t i = 0; i < json_array_size(json_array_get(lists, k)); i++) {
            P2P_TRY(compute_factor(&self, json_array_get(json_array_get(lists, k), i)));
            for (size_t j = 0; j < rows; j++)
                features[j * width + k] *= self.values[j];
        }
    data->rows = (p2pi_rows){ .rows = rows, .cols = width, .values = features };
    data->schema.column_count = 0;
    data->schema.features = width;
    return P2P_OK;
}

p2p_status
p2pi_factors_read(p2p_data **out, const p2p_model *model, const char *spec, p2p_schema schema)
{
    const json_t *lists = json_object_get(model->document, "factors");
    p2p_status st;

    if (json_array_size(lists) != schema.features || schema.column_count == 0)
        return refuse();
    schema.features = 0;
    for (size_t i = 0; i < schema.column_count; i++)
        schema.features += schema.columns[i].level_count > 0 ? schema.columns[i].level_count : 1;
    P2P_TRY(p2p_data_read_as(out, spec, &schema));
    st = compute_features(*out, &schema, lists);
    if (st != P2P_OK)
        p2p_data_destroy(out);
    return st;
}
