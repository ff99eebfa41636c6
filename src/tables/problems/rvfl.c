/*
 * Random vector functional link (RVFL) classifier: a classes x hidden linear readout W on top of a random hidden
 * layer that all nodes share (random_network.h).
 *
 *     f_i(W) = (1/2m) [sum_j |W h_j - e_{y_j}|^2 + lambda sum_c sum_k d_k W_ck^2]
 *
 * With an averaging method, each node starts at the minimiser of its f_i. Other methods start at 0 and minimise the
 * sum. Features are scaled to [0, 1] by their range in the whole data set.
 *
 * Source: Rosato, Panella, Osipov, Kleyko, arXiv:2106.00881 and 2106.09831.
 */
#include "tables/problems/built_in.h"
#include "tables/problems/random_network.h"
#include "tables/problems/ridge.h"

#include "core/base/numeric/sum.h"

#include <math.h>
#include <string.h>

/* The least variance that the penalty uses for a hidden entry. */
static const double VARIANCE_MIN = 1e-3;

enum { RIDGE_PLAIN, RIDGE_VAR };

typedef struct {
    int64_t hidden, kappa;
    double lambda;
    int64_t ridge, classes, weights;
} rvfl_param;

typedef struct {
    rvfl_param param;
    p2pi_random_network net;
    p2pi_rows h;
    size_t k;               /* classes */
    const uint32_t *labels; /* 0 .. k - 1 */
    double *decay;          /* lambda d / m */
    double *own;            /* the node's own minimiser */
    double *u;              /* k x P2PI_BLOCK */
} rvfl;

/* ---- making */

/* Creates the random hidden layer and stores its output for every row in s->h. */
static p2p_status
take_hidden(p2p_problem *self)
{
    rvfl *s = self->state;
    const size_t features = self->data->rows.cols, n = (size_t)s->param.hidden;
    const double *low = self->data->whole->ranges.low, *high = self->data->whole->ranges.high;
    double *h, *x = p2pi_arena_array(self->arena, features, sizeof *x);

    if (low == NULL)
        return p2p_fail(P2P_ENOTSUP, "%zu features: expected at most %d", features, P2PI_RANGE_FEATURES);
    P2P_TRY(p2pi_random_network_open(&s->net, features, n, (int)s->param.kappa, self->seed, self->arena));
    if (x == NULL || (h = p2pi_arena_array(self->arena, self->samples * n, sizeof *h)) == NULL)
        return P2P_ENOMEM;
    for (size_t j = 0; j < self->samples; j++) {
        p2pi_rows_get(&self->data->rows, j, x);
        p2pi_random_network_scale(&s->net, low, high, x);
        p2pi_random_network_apply(&s->net, x, h + j * n);
    }
    s->h = (p2pi_rows){ .rows = self->samples, .cols = n, .values = h };
    return P2P_OK;
}

/* Set the weight of each hidden entry in the ridge penalty: its variance with RIDGE_VAR, and otherwise 1. */
static void
fill_decay(const rvfl *s)
{
    const size_t m = s->h.rows, n = s->h.cols;

    for (size_t k = 0; k < n; k++) {
        double sum = 0, squares = 0;

        for (size_t j = 0; j < m && s->param.ridge == RIDGE_VAR; j++) {
            sum += s->h.values[j * n + k];
            squares += s->h.values[j * n + k] * s->h.values[j * n + k];
        }
        s->decay[k] = s->param.ridge == RIDGE_VAR
                          ? fmax(squares / (double)m - sum * sum / ((double)m * (double)m), VARIANCE_MIN)
                          : 1;
    }
}

/* Fits the readout to this node's rows by ridge regression. Afterwards `decay` holds lambda d_k / m. */
static p2p_status
train_alone(p2p_problem *self)
{
    rvfl *s = self->state;
    const p2pi_ridge own = { .rows = s->h.rows,
                             .cols = s->h.cols,
                             .classes = s->k,
                             .h = s->h.values,
                             .labels = s->labels,
                             .decay = s->decay };
    double lambda = s->param.lambda;

    if (p2p_is_auto(lambda))
        P2P_TRY(p2pi_ridge_choose(&own, &lambda));
    P2P_TRY(p2pi_ridge_solve(&own, lambda, s->own));
    self->has_penalty = true;
    for (size_t k = 0; k < s->h.cols; k++)
        s->decay[k] *= lambda / (double)self->samples;
    return P2P_OK;
}

static p2p_status
rvfl_open(p2p_problem *self)
{
    rvfl *s = self->state;

    P2P_TRY(p2pi_problem_classes(self, s->param.classes, &s->k, &s->labels));
    self->labels = (p2pi_labels){ .loss = P2PI_SQUARES, .class_count = s->k, .classes = s->labels };
    P2P_TRY(p2pi_problem_layer(self, "W", s->k, (size_t)s->param.hidden, P2P_LAYER_DECAY));
    P2P_TRY(take_hidden(self));
    s->decay = p2pi_arena_array(self->arena, s->h.cols, sizeof *s->decay);
    s->own = p2pi_arena_array(self->arena, self->dim, sizeof *s->own);
    s->u = p2pi_arena_array(self->arena, s->k * P2PI_BLOCK, sizeof *s->u);
    if (s->decay == NULL || s->own == NULL || s->u == NULL)
        return P2P_ENOMEM;
    fill_decay(s);
    return train_alone(self);
}

static void
rvfl_start(p2p_problem *self, double *x)
{
    const rvfl *s = self->state;

    memcpy(x, s->own, self->dim * sizeof *x);
}

/* ---- oracles; rows are visited in blocks, whose scores are stored class by class */

static void
scores(const rvfl *s, p2pi_pick b, const double *x)
{
    for (size_t c = 0; c < s->k; c++)
        p2pi_rows_times(&s->h, b, x + c * s->h.cols, s->u + c * P2PI_BLOCK);
}

static void
subtract_labels(const rvfl *s, p2pi_pick b)
{
    for (size_t i = 0; i < b.count; i++)
        s->u[s->labels[p2pi_pick_at(&b, i)] * P2PI_BLOCK + i] -= 1;
}

static double
rvfl_value(p2p_problem *self, const double *x, const size_t *idx, size_t m)
{
    const rvfl *s = self->state;
    p2pi_pick b = { idx, 0, 0 };
    double sum = 0, part;

    while (p2pi_pick_next(&b, m, p2pi_rows_block(&s->h))) {
        scores(s, b, x);
        subtract_labels(s, b);
        for (size_t c = 0; c < s->k; c++) {
            const double *u = s->u + c * P2PI_BLOCK;

            P2PI_SUM(part, b.count, i, u[i] * u[i]);
            sum += part;
        }
    }
    P2PI_SUM(part, self->dim, i, s->decay[i % s->h.cols] * x[i] * x[i]);
    return 0.5 * (sum / (double)m + part);
}

/* Computes the gradient at x if `labels` is true, and otherwise the product of the Hessian with x. */
static void
residuals(p2p_problem *self, const double *x, const size_t *idx, size_t m, bool labels, double *g)
{
    const rvfl *s = self->state;
    p2pi_pick b = { idx, 0, 0 };

    memset(g, 0, self->dim * sizeof *g);
    while (p2pi_pick_next(&b, m, p2pi_rows_block(&s->h))) {
        scores(s, b, x);
        if (labels)
            subtract_labels(s, b);
        for (size_t c = 0; c < s->k; c++)
            p2pi_rows_add(&s->h, b, s->u + c * P2PI_BLOCK, g + c * s->h.cols);
    }
    for (size_t i = 0; i < self->dim; i++)
        g[i] = g[i] / (double)m + s->decay[i % s->h.cols] * x[i];
}

static void
rvfl_grad(p2p_problem *self, const double *x, const size_t *idx, size_t m, double *g)
{
    residuals(self, x, idx, m, true, g);
}

static void
rvfl_hvp(p2p_problem *self, const double *x, const double *v, double *h)
{
    (void)x;
    residuals(self, v, NULL, self->samples, false, h);
}

/* Every class has the same block, H'H / m + decay. */
static p2p_status
rvfl_hessian(p2p_problem *self, const double *x, double *h)
{
    const rvfl *s = self->state;
    const size_t n = s->h.cols, d = self->dim;
    double *work = p2pi_problem_hessian_work(self, p2pi_rows_gram_work(&s->h)), w[P2PI_BLOCK];
    p2pi_pick b = { NULL, 0, 0 };

    (void)x;
    if (work == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < P2PI_BLOCK; i++)
        w[i] = 1 / (double)self->samples;
    while (p2pi_pick_next(&b, self->samples, p2pi_rows_block(&s->h)))
        p2pi_rows_gram(&s->h, b.first, b.count, w, h, d, work);
    p2pi_rows_gram_finish(&s->h, h, d);
    for (size_t k = 0; k < n; k++)
        h[k * d + k] += s->decay[k];
    for (size_t c = 1; c < s->k; c++)
        for (size_t k = 0; k < n; k++)
            memcpy(h + (c * n + k) * d + c * n, h + k * d, n * sizeof *h);
    return P2P_OK;
}

static p2p_status
rvfl_constants(p2p_problem *self, double *smoothness, double *convexity)
{
    const rvfl *s = self->state;
    double least = INFINITY, most = 0;

    P2P_TRY(p2pi_rows_largest(&s->h, smoothness));
    for (size_t k = 0; k < s->h.cols; k++) {
        least = fmin(least, s->decay[k]);
        most = fmax(most, s->decay[k]);
    }
    *smoothness += most;
    *convexity = least;
    return P2P_OK;
}

static double
rvfl_accuracy(p2p_problem *self, const double *x)
{
    const rvfl *s = self->state;

    return p2pi_rows_accuracy(&s->h, s->labels, s->k, x, NULL);
}

static p2p_status
rvfl_describe(const p2p_problem *self, const double *x, p2pi_predictor *out)
{
    const rvfl *s = self->state;
    const p2pi_ranges *ranges = &self->data->whole->ranges;
    const double kappa = s->net.kappa;

    out->kind = P2P_MODEL_RVFL;
    p2pi_predictor_classes(out, self->data, s->k);
    if (p2pi_predictor_add(out, s->net.features, s->net.hidden, NULL) != P2P_OK ||
        p2pi_predictor_add(out, s->net.features, 0, ranges->low) != P2P_OK ||
        p2pi_predictor_add(out, s->net.features, 0, ranges->high) != P2P_OK ||
        p2pi_predictor_add(out, 1, 0, &kappa) != P2P_OK)
        return P2P_ENOMEM;
    for (size_t i = 0; i < s->net.features * s->net.hidden; i++)
        ((double *)out->arrays[P2PI_RVFL_KEYS].data)[i] = s->net.keys[i];
    return p2pi_predictor_add(out, s->k, s->net.hidden, x);
}

static const p2p_option rvfl_options[] = {
    { "hidden", P2P_OPT_INT, "500", "1", "65536", "width of the hidden layer", offsetof(rvfl_param, hidden) },
    { "kappa", P2P_OPT_INT, "3", "1", "127", "largest magnitude of a hidden unit", offsetof(rvfl_param, kappa) },
    { "lambda|lam", P2P_OPT_REAL, "auto", "(0", NULL, "regularisation weight; auto: by cross-validation at each node",
      offsetof(rvfl_param, lambda) },
    { "ridge", P2P_OPT_CHOICE, "plain", "plain|var", NULL,
      "weights in the regulariser: equal, or the variances of the hidden units", offsetof(rvfl_param, ridge) },
    { "classes", P2P_OPT_INT, "auto", "2", "1000", "number of classes; auto: as in the data",
      offsetof(rvfl_param, classes) },
    P2PI_WEIGHTS_OPTION(rvfl_param, weights),
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};

const p2pi_problem_vt p2pi_problem_rvfl = {
    .entry = { .name = "rvfl",
               .help = "linear readout of a fixed random neural network",
               .source = "arXiv:2106.09831",
               .options = rvfl_options,
               .param_size = sizeof(rvfl_param) },
    .traits =
        P2PI_PROBLEM_DATA | P2PI_PROBLEM_WHOLE | P2PI_PROBLEM_APART | P2PI_PROBLEM_SMOOTH | P2PI_PROBLEM_RESCALES,
    .state_size = sizeof(rvfl),
    .open = rvfl_open,
    .describe = rvfl_describe,
    .value = rvfl_value,
    .grad = rvfl_grad,
    .hvp = rvfl_hvp,
    .hessian = rvfl_hessian,
    .constants = rvfl_constants,
    .accuracy = rvfl_accuracy,
    .start = rvfl_start,
};
