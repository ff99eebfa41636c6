/* Checks the arrays of a model, and applies them to rows. */
#include "tables/model/model_scores.h"

#include "core/base/dense/dense.h"
#include "core/base/fail.h"
#include "tables/data/dataset.h"
#include "tables/problems/random_network.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

static bool
is_vector(const p2p_array *a, size_t dim)
{
    return a->rows == dim && a->cols == 1;
}

/* Whether the arrays are pairs of weights and biases whose shapes chain together, starting from `width` inputs. */
static bool
layers_fit(const p2pi_predictor *self, size_t width)
{
    if (self->count == 0 || self->count % 2 != 0 || (self->kind == P2P_MODEL_LINEAR && self->count > 2))
        return false;
    for (const p2p_array *a = self->arrays; a < self->arrays + self->count; width = a->rows, a += 2)
        if (a->cols != width || !is_vector(a + 1, a->rows))
            return false;
    return true;
}

static bool
rvfl_fits(const p2pi_predictor *self, size_t features)
{
    const p2p_array *a = self->arrays;

    if (self->count != P2PI_RVFL_ARRAYS || a[P2PI_RVFL_KEYS].rows != features)
        return false;
    const bool has_ranges = is_vector(&a[P2PI_RVFL_LOW], features) && is_vector(&a[P2PI_RVFL_HIGH], features);
    const bool has_kappa =
        is_vector(&a[P2PI_RVFL_KAPPA], 1) && fabs(*(const double *)a[P2PI_RVFL_KAPPA].data) <= INT8_MAX;
    return has_ranges && has_kappa && a[P2PI_RVFL_W].cols == a[P2PI_RVFL_KEYS].cols;
}

static bool
arrays_fit(const p2pi_predictor *self, size_t features)
{
    if (self->kind == P2P_MODEL_FACTORS)
        return self->count == 2 && features == 2 && self->arrays[0].cols == self->arrays[1].cols;
    return self->kind == P2P_MODEL_RVFL ? rvfl_fits(self, features) : layers_fit(self, features);
}

static size_t
count_scores(const p2pi_predictor *self)
{
    return self->kind == P2P_MODEL_FACTORS ? 1 : self->arrays[self->count - 1].rows;
}

static bool
is_finite(const p2p_array *a)
{
    return p2p_vec_first_nonfinite((p2p_view){ a->data, a->rows * a->cols, P2P_F64 }) == a->rows * a->cols;
}

p2p_status
p2pi_predictor_check(const p2pi_predictor *self, size_t features)
{
    size_t scores;

    if (!arrays_fit(self, features))
        return p2p_fail(P2P_EPARSE, "the model's layers are inconsistent with each other or with %zu features",
                        features);
    scores = count_scores(self);
    if (scores == 1 ? self->classes != 0 && self->classes != 2 : scores == 0 || scores != self->classes)
        return p2p_fail(P2P_EPARSE, "the model has %zu scores for %zu classes", scores, self->classes);
    for (size_t i = 0; i < self->count; i++)
        if (!is_finite(&self->arrays[i]))
            return p2p_fail(P2P_EPARSE, "array %zu of the model has a NaN or an infinity: expected finite numbers",
                            i + 1);
    return P2P_OK;
}

static void
multiply(const p2p_array *w, const double *x, double *y)
{
    const p2pi_rows rows = { .rows = w->rows, .cols = w->cols, .values = w->data };

    for (p2pi_pick pick = { NULL, 0, 0 }; p2pi_pick_next(&pick, w->rows, P2PI_BLOCK);)
        p2pi_rows_times(&rows, pick, x, y + pick.first);
}

/* z = W a + b for each row a of a block, with the layer's arrays W and b. Sparse rows stay sparse. */
static void
apply_layer(const p2p_array *layer, const p2pi_rows *rows, p2pi_pick block, double *z)
{
    const double *w = layer[0].data, *b = layer[1].data;
    const size_t outputs = layer->rows, inputs = layer->cols;
    double column[P2PI_BLOCK];

    for (size_t j = 0; j < block.count; j++)
        memcpy(z + j * outputs, b, outputs * sizeof *b);
    if (rows->columns == NULL && outputs > 1) {
        p2pi_dense_multiply(P2P_F64, block.count, outputs, inputs,
                            (p2pi_dense_factor){ rows->values + block.first * inputs, inputs, false },
                            (p2pi_dense_factor){ w, inputs, true }, (p2pi_dense_product){ z, outputs, true });
        return;
    }
    for (size_t k = 0; k < outputs; k++) {
        p2pi_rows_times(rows, block, w + k * inputs, column);
        for (size_t j = 0; j < block.count; j++)
            z[j * outputs + k] += column[j];
    }
}

static void
activate(p2p_model_kind kind, size_t count, const double *z, double *hidden)
{
    if (kind == P2P_MODEL_TANH)
        for (size_t i = 0; i < count; i++)
            hidden[i] = tanh(z[i]);
    else /* max(z, 0) without a branch, which would be mispredicted half of the time */
        for (size_t i = 0; i < count; i++)
            hidden[i] = 0.5 * z[i] + 0.5 * fabs(z[i]);
}

/* z becomes the scores of a block of rows. */
static void
apply_layers(const p2pi_predictor *self, const p2pi_rows *rows, p2pi_pick block, double *z, double *hidden)
{
    apply_layer(self->arrays, rows, block, z);
    for (const p2p_array *layer = self->arrays + 2; layer < self->arrays + self->count; layer += 2) {
        activate(self->kind, block.count * layer->cols, z, hidden);
        apply_layer(layer, &(p2pi_rows){ .rows = block.count, .cols = layer->cols, .values = hidden },
                    (p2pi_pick){ NULL, 0, block.count }, z);
    }
}

static p2p_status
score_by_layers(const p2pi_predictor *self, const p2pi_rows *rows, const p2p_array *scores)
{
    size_t widest = 1;
    double *work;

    for (size_t l = 0; l < self->count; l++)
        widest = self->arrays[l].rows > widest ? self->arrays[l].rows : widest;
    const size_t entries = P2PI_BLOCK * widest;

    if ((work = calloc(2 * entries, sizeof *work)) == NULL)
        return p2pi_fail_memory("layer", 2 * entries * sizeof *work);
    for (p2pi_pick block = { NULL, 0, 0 }; p2pi_pick_next(&block, rows->rows, P2PI_BLOCK);) {
        apply_layers(self, rows, block, work, work + entries);
        memcpy((double *)scores->data + block.first * scores->cols, work, block.count * scores->cols * sizeof *work);
    }
    free(work);
    return P2P_OK;
}

/*
 * scores = W h for each row, where h is the output of the random hidden layer. One allocation holds the row, h and
 * the keys.
 */
static p2p_status
score_by_rvfl(const p2p_array *a, const p2pi_rows *rows, const p2p_array *scores)
{
    const double *keys = a[P2PI_RVFL_KEYS].data, *kappa = a[P2PI_RVFL_KAPPA].data;
    p2pi_random_network net = {
        .features = rows->cols, .hidden = a[P2PI_RVFL_KEYS].cols, .kappa = (int)*kappa, .keys = NULL
    };
    double *x = malloc((net.features + net.hidden) * sizeof *x + net.features * net.hidden);

    if (x == NULL)
        return p2pi_fail_memory("layer", net.features * net.hidden);
    net.keys = (int8_t *)(x + net.features + net.hidden);
    for (size_t i = 0; i < net.features * net.hidden; i++)
        net.keys[i] = keys[i] < 0 ? -1 : 1;
    for (size_t j = 0; j < rows->rows; j++) {
        p2pi_rows_get(rows, j, x);
        p2pi_random_network_scale(&net, a[P2PI_RVFL_LOW].data, a[P2PI_RVFL_HIGH].data, x);
        p2pi_random_network_apply(&net, x, x + net.features);
        multiply(&a[P2PI_RVFL_W], x + net.features, (double *)scores->data + j * scores->cols);
    }
    free(x);
    return P2P_OK;
}

/* Each row names a matrix entry (r, c), whose score is u_r'v_c. */
static p2p_status
score_by_factors(const p2p_array *a, const p2pi_rows *rows, double *scores)
{
    for (size_t j = 0; j < rows->rows; j++) {
        double cell[2];
        p2p_view factor[2];

        p2pi_rows_get(rows, j, cell);
        for (size_t i = 0; i < 2; i++) {
            if (!(cell[i] >= 0 && cell[i] < (double)a[i].rows) || cell[i] != floor(cell[i]))
                return p2p_fail(P2P_EINVAL, "cell %zu: %s %g: expected 0 to %zu", j, i == 0 ? "row" : "column",
                                cell[i], a[i].rows - 1);
            factor[i] = (p2p_view){ (const double *)a[i].data + (size_t)cell[i] * a[i].cols, a[i].cols, P2P_F64 };
        }
        scores[j] = p2p_vec_dot(factor[0], factor[1]);
    }
    return P2P_OK;
}

/* Adds the offsets, which may be NULL, and applies the inverse link function to the scores. */
static void
respond(p2pi_response response, const double *offsets, size_t rows, double *scores)
{
    for (size_t j = 0; j < rows; j++) {
        scores[j] += offsets != NULL ? offsets[j] : 0;
        if (response != P2PI_RESPONSE_SCORE)
            scores[j] = response == P2PI_RESPONSE_PROBABILITY ? 1 / (1 + exp(-scores[j])) : exp(scores[j]);
    }
}

p2p_status
p2pi_predictor_scores(const p2pi_predictor *self, const p2p_data *data, p2p_array *scores)
{
    const p2pi_rows *rows = &data->rows;
    const bool rvfl = self->kind == P2P_MODEL_RVFL;

    *scores = (p2p_array){ .data = NULL, .rows = rows->rows, .cols = count_scores(self), .axes = 2, .type = P2P_F64 };
    if ((scores->data = calloc(scores->rows, scores->cols * sizeof(double))) == NULL)
        return p2pi_fail_memory("scores", scores->rows * scores->cols * sizeof(double));
    if (self->kind == P2P_MODEL_FACTORS)
        return score_by_factors(self->arrays, rows, scores->data);
    P2P_TRY(rvfl ? score_by_rvfl(self->arrays, rows, scores) : score_by_layers(self, rows, scores));
    if (scores->cols == 1)
        respond(self->response, data->auxiliary[P2PI_OFFSETS], scores->rows, scores->data);
    return P2P_OK;
}
