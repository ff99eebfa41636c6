/* A predictor is the mapping from features to scores defined by a problem's solution (predictor.h). */
#include "tables/problems/predictor.h"

#include "core/base/fail.h"
#include "core/problem/problems.h"
#include "tables/data/dataset.h"

#include <p2popt/internal/array.h>
#include <stdlib.h>
#include <string.h>

p2p_status
p2pi_predictor_add(p2pi_predictor *self, size_t rows, size_t cols, const double *entries)
{
    p2p_array *list = realloc(self->arrays, (self->count + 1) * sizeof *list);
    p2p_array array = {
        .data = NULL, .rows = rows, .cols = cols > 0 ? cols : 1, .axes = cols > 0 ? 2 : 1, .type = P2P_F64
    };

    if (list != NULL)
        self->arrays = list;
    if (list == NULL || (array.data = calloc(rows, array.cols * sizeof(double))) == NULL)
        return p2pi_fail_memory("model", rows * array.cols * sizeof(double));
    if (entries != NULL)
        memcpy(array.data, entries, rows * array.cols * sizeof(double));
    list[self->count++] = array;
    return P2P_OK;
}

void
p2pi_predictor_clear(p2pi_predictor *self)
{
    while (self->count > 0)
        p2p_array_clear(&self->arrays[--self->count]);
    free(self->arrays);
    self->arrays = NULL;
}

p2p_status
p2pi_predictor_layer(p2pi_predictor *self, size_t outputs, size_t inputs, const double *w, const double *b)
{
    P2P_TRY(p2pi_predictor_add(self, outputs, inputs, w));
    return p2pi_predictor_add(self, outputs, 0, b);
}

void
p2pi_predictor_classes(p2pi_predictor *self, const p2p_data *data, size_t count)
{
    double scale, shift;

    p2pi_classes_numbers(&data->classes, &count, &scale, &shift);
    self->classes = count;
    self->first_label = -shift / scale;
    self->label_step = 1 / scale;
}

void
p2pi_predictor_signs(p2pi_predictor *self, double scale, double shift)
{
    self->classes = 2;
    self->first_label = (-1 - shift) / scale;
    self->label_step = 2 / scale;
}

/* ---- original units */

/* w (a - offset) / spread + b = (w / spread) a + (b - offset w / spread) */
static void
unscale_layer(p2p_array *arrays, size_t feature, const p2p_column *column)
{
    double *w = arrays[0].data, *b = arrays[1].data;

    for (size_t k = 0; k < arrays[0].rows; k++, w += arrays[0].cols) {
        w[feature] /= column->scale;
        b[k] -= column->offset * w[feature];
    }
}

static void
unscale_range(p2p_array *arrays, size_t feature, const p2p_column *column)
{
    double *low = arrays[P2PI_RVFL_LOW].data, *high = arrays[P2PI_RVFL_HIGH].data;

    low[feature] = column->offset + column->scale * low[feature];
    high[feature] = column->offset + column->scale * high[feature];
}

/* w (a - mean) factor + b = (w factor) a + (b - mean w factor) */
static void
unscale_inputs(p2p_array *arrays, const p2pi_scales *inputs)
{
    double *w = arrays[0].data, *b = arrays[1].data;

    for (size_t k = 0; k < arrays[0].rows; k++, w += arrays[0].cols) {
        for (size_t j = 0; j < arrays[0].cols; j++)
            w[j] *= inputs->factors[j];
        for (size_t i = 0; i < inputs->centre_count; i++)
            b[k] -= inputs->centres[i].mean * w[inputs->centres[i].feature];
    }
}

void
p2pi_predictor_standardise(p2pi_predictor *self, const p2p_problem *problem)
{
    const p2pi_scales *inputs = problem->inputs;
    double *w = self->arrays[0].data, *b = self->arrays[1].data;

    for (size_t k = 0; inputs != NULL && k < self->arrays[0].rows; k++, w += inputs->features) {
        for (size_t i = 0; i < inputs->centre_count; i++)
            b[k] += inputs->centres[i].mean * w[inputs->centres[i].feature];
        for (size_t j = 0; j < inputs->features; j++)
            w[j] /= inputs->factors[j];
    }
}

void
p2pi_predictor_unscale(p2pi_predictor *self, const p2p_problem *problem)
{
    const p2p_schema *schema = &problem->data->schema;

    if (problem->inputs != NULL)
        unscale_inputs(self->arrays, problem->inputs);
    if (self->kind == P2P_MODEL_FACTORS) /* its features are indices */
        return;
    for (size_t c = 0, feature = 0; c < schema->column_count; c++)
        if (schema->columns[c].level_count > 0)
            feature += schema->columns[c].level_count;
        else if (self->kind == P2P_MODEL_RVFL)
            unscale_range(self->arrays, feature++, &schema->columns[c]);
        else
            unscale_layer(self->arrays, feature++, &schema->columns[c]);
}
