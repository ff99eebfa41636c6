/*
 * Multilayer perceptrons of any depth: a_l = act(W_l a_{l-1} + b_l), where a_0 is a data row and the output layer has
 * no activation. The loss is the softmax cross-entropy over K classes, or half the squared error of a single output,
 * plus lambda/2 sum |W_l|^2; biases are not regularised. Weights are initialised uniformly in
 * +-sqrt(6 / (fan_in + fan_out)), and biases to 0.
 *
 * A regression multiplies its output by the standard deviation of the labels, and lambda by their variance. Another
 * unit of the label then only multiplies f by a constant, so that the initial weights and the penalty suit any unit.
 * For the same reason, a_0 is standardised if the columns need it (network_inputs.h).
 *
 * Source: Glorot, Bengio, "Understanding the difficulty of training deep feedforward neural networks", AISTATS 2010.
 */
#include "tables/problems/built_in.h"

#include "core/base/token.h"
#include "tables/data/class_shares.h"
#include "tables/problems/best_constant.h"
#include "tables/problems/column_scales.h"
#include "tables/problems/dense_net.h"
#include "tables/problems/linear_losses.h"
#include "tables/problems/network_inputs.h"

#include <p2popt/random.h>

#include <math.h>
#include <stdio.h>

enum { WIDTH_MAX = 1000000, BLOCK = 128 };

typedef struct {
    p2p_text hidden;
    int64_t tanh, squares, classes;
    double lambda;
    int64_t weights;
} mlp_param;

typedef struct {
    mlp_param param; /* first: options are parsed into it */
    p2pi_net net;
} mlp;

/* ---- the oracle */

static double
mlp_value(p2p_problem *self, const double *x, const size_t *idx, size_t m)
{
    const mlp *s = self->state;

    return p2pi_net_value(&s->net, idx, m, x);
}

static void
mlp_grad(p2p_problem *self, const double *x, const size_t *idx, size_t m, double *g)
{
    const mlp *s = self->state;

    p2pi_net_grad_f64(&s->net, idx, m, x, g);
}

static void
mlp_grad_f32(p2p_problem *self, const float *x, const size_t *idx, size_t m, float *g)
{
    const mlp *s = self->state;

    p2pi_net_grad_f32(&s->net, idx, m, x, g);
}

static double
mlp_accuracy(p2p_problem *self, const double *x)
{
    const mlp *s = self->state;

    if (s->param.squares)
        return NAN;
    return (double)p2pi_net_right(&s->net, x) / (double)self->samples;
}

/* Glorot initialisation. The random stream depends on the layer and not on the node, so all nodes start together. */
static void
mlp_start(p2p_problem *self, double *x)
{
    const mlp *s = self->state;

    for (size_t l = 0; l < s->net.count; l++) {
        const size_t in = s->net.widths[l], out = s->net.widths[l + 1];
        const double bound = sqrt(6.0 / (double)(in + out));
        p2p_random r = p2p_random_open(self->seed, (uint32_t)l + 1, 0, P2P_STREAM_INIT);

        p2p_random_uniform(&r, in * out, x);
        for (size_t i = 0; i < in * out; i++)
            x[i] = (2 * x[i] - 1) * bound;
        x += in * out;
        for (size_t i = 0; i < out; i++)
            x[i] = 0;
        x += out;
    }
}

static p2p_status
mlp_describe(const p2p_problem *self, const double *x, p2pi_predictor *out)
{
    const mlp *s = self->state;

    out->kind = s->param.tanh ? P2P_MODEL_TANH : P2P_MODEL_RELU;
    out->logits = !s->param.squares;
    if (!s->param.squares)
        p2pi_predictor_classes(out, self->data, s->net.widths[s->net.count]);
    for (const p2p_layer *l = self->layers; l < self->layers + self->layer_count; l += 2)
        P2P_TRY(p2pi_predictor_layer(out, l->rows, l->cols, x + l->offset, x + l[1].offset));
    out->output_unit = s->net.unit;
    for (const p2p_array *a = out->arrays + out->count - 2; a < out->arrays + out->count; a++)
        p2p_vec_scale((p2p_vec){ a->data, a->rows * a->cols, P2P_F64 }, s->net.unit);
    return P2P_OK;
}

/* ---- opening */

/* Sets the layer widths: the number of features, those in hidden=, and the number of outputs. */
static p2p_status
take_widths(p2p_problem *self)
{
    mlp *s = self->state;
    const char *text = s->param.hidden.s;
    p2pi_span rest = p2pi_span_of(text), piece;
    size_t *widths, hidden = 0;

    for (const char *c = text; *c != '\0'; c++)
        hidden += *c == '/';
    if ((widths = p2pi_arena_array(self->arena, hidden + 3, sizeof *widths)) == NULL)
        return P2P_ENOMEM;
    s->net.widths = widths;
    *widths++ = s->net.rows->cols;
    while (p2pi_span_next(&rest, '/', &piece))
        if (!p2pi_token_size(piece, 1, WIDTH_MAX, widths++))
            return p2p_fail(P2P_EINVAL, "hidden=%s: expected widths of 1 to %d, such as 64 or 128/64", text,
                            WIDTH_MAX);
    s->net.count = (size_t)(widths - s->net.widths);
    *widths = 1;
    if (!s->param.squares && self->data->classes.count == 0)
        return p2p_fail(P2P_EINVAL,
                        "labels: not integers, or more than %d distinct ones: expected classes; use mlp:loss=squares "
                        "to predict a number, or choose another label column",
                        P2PI_CLASSES_MAX);
    return s->param.squares ? P2P_OK : p2pi_problem_classes(self, s->param.classes, widths, &s->net.classes);
}

static p2p_status
add_layer(p2p_problem *self, char kind, size_t l, size_t rows, size_t cols, unsigned flags)
{
    char text[32], *name;

    snprintf(text, sizeof text, "%c%zu", kind, l + 1);
    if ((name = p2pi_arena_text(self->arena, text)) == NULL)
        return P2P_ENOMEM;
    return p2pi_problem_layer(self, name, rows, cols, flags);
}

/* Every matrix has space for doubles, which is enough for floats. */
static p2p_status
take_buffer(p2p_problem *self)
{
    mlp *s = self->state;
    p2pi_net *net = &s->net;
    size_t widest = 1;

    net->most = self->samples < BLOCK ? self->samples : BLOCK;
    if ((net->a = p2pi_arena_array(self->arena, net->count + 1, sizeof *net->a)) == NULL)
        return P2P_ENOMEM;
    for (size_t l = 0; l <= net->count; l++) {
        if ((net->a[l] = p2pi_arena_array(self->arena, net->most * net->widths[l], sizeof(double))) == NULL)
            return P2P_ENOMEM;
        if (l > 0 && net->widths[l] > widest)
            widest = net->widths[l];
    }
    net->back = p2pi_arena_array(self->arena, net->most * widest, sizeof(double));
    return net->back != NULL ? P2P_OK : P2P_ENOMEM;
}

/* Returns the standard deviation of the labels, or the magnitude of a constant label. All nodes must agree on it. */
static double
label_unit(const p2p_problem *self)
{
    const double deviation = self->data->whole->label_deviation;
    const double unit = deviation > 0 ? deviation : fabs(p2pi_mean_label(self->data));

    return p2pi_knows_all_rows(self) && isnormal(unit * unit) ? unit : 1;
}

static p2p_status
take_inputs(p2p_problem *self)
{
    p2pi_net *net = &((mlp *)self->state)->net;
    double *means;

    P2P_TRY(p2pi_inputs_choose(self, net->widths[1]));
    if (self->inputs == NULL)
        return P2P_OK;
    if ((means = p2pi_arena_array(self->arena, net->widths[0], sizeof *means)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < self->inputs->centre_count; i++)
        means[self->inputs->centres[i].feature] = self->inputs->centres[i].mean;
    net->means = means;
    net->factors = self->inputs->factors;
    return P2P_OK;
}

static p2p_status
mlp_open(p2p_problem *self)
{
    mlp *s = self->state;

    if (s->param.squares) /* the loss scales with the labels, so no method may guess a step size */
        self->flags &= ~(unsigned)P2P_PROBLEM_NEURAL_NETWORK;
    s->net.rows = &self->data->rows;
    s->net.tanh = s->param.tanh != 0;
    s->net.numbers = self->data->labels;
    s->net.unit = s->param.squares ? label_unit(self) : 1;
    s->net.lambda = s->param.lambda * s->net.unit * s->net.unit;
    P2P_TRY(take_widths(self));
    self->labels = (p2pi_labels){ .loss = s->param.squares ? P2PI_SQUARES : P2PI_CROSS_ENTROPY,
                                  .class_count = s->net.widths[s->net.count],
                                  .classes = s->net.classes,
                                  .numbers = s->net.numbers,
                                  .value = p2pi_loss_squares.value };
    for (size_t l = 0; l < s->net.count; l++) {
        const size_t in = s->net.widths[l], out = s->net.widths[l + 1];

        P2P_TRY(add_layer(self, 'W', l, out, in, P2P_LAYER_DECAY));
        P2P_TRY(add_layer(self, 'b', l, out, 1, 0));
    }
    self->has_penalty = s->param.lambda > 0;
    P2P_TRY(take_buffer(self));
    P2P_TRY(take_inputs(self));
    if (s->param.squares)
        return p2pi_best_constant_set(self, p2pi_mean_label(self->data) / s->net.unit);
    return p2pi_best_constant_of_classes(self, s->net.widths[s->net.count]);
}

static const p2p_option mlp_options[] = {
    { "hidden", P2P_OPT_TEXT, "64", NULL, NULL, "widths of the hidden layers, first to last, as in 128/64",
      offsetof(mlp_param, hidden) },
    { "act", P2P_OPT_CHOICE, "relu", "relu|tanh", NULL, "activation of the hidden layers",
      offsetof(mlp_param, tanh) },
    { "loss", P2P_OPT_CHOICE, "cross-entropy", "cross-entropy|squares", NULL,
      "loss: cross-entropy of classes, or the squared error of one output", offsetof(mlp_param, squares) },
    { "classes", P2P_OPT_INT, "auto", "2", "1000", "number of classes; auto: as in the data",
      offsetof(mlp_param, classes) },
    { "lambda|lam", P2P_OPT_REAL, "1e-4", "0", NULL, "regularisation weight", offsetof(mlp_param, lambda) },
    P2PI_WEIGHTS_OPTION(mlp_param, weights),
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
const p2pi_problem_vt p2pi_problem_mlp = {
    .entry = { .name = "mlp",
               .help = "fully connected neural network of any depth + lambda/2 |W|^2",
               .source = "Glorot, Bengio, AISTATS 2010",
               .options = mlp_options,
               .param_size = sizeof(mlp_param) },
    .traits = P2PI_PROBLEM_DATA,
    .flags = P2P_PROBLEM_NONCONVEX | P2P_PROBLEM_NEURAL_NETWORK,
    .state_size = sizeof(mlp),
    .open = mlp_open,
    .describe = mlp_describe,
    .value = mlp_value,
    .grad = mlp_grad,
    .grad_f32 = mlp_grad_f32,
    .accuracy = mlp_accuracy,
    .start = mlp_start,
};
