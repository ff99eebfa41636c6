/*
 * symwanda: activation-aware pruning of an out x in weight matrix W, row by row. The score of an entry W_kj depends
 * on a_j = ||X_j||, the norm of input j over the samples, and on c_k = ||Y_k||, the norm of output k:
 *
 *     wanda   |W_kj| a_j
 *     ria     (|W_kj| / sum of row k + |W_kj| / sum of column j) a_j^(1/2)
 *     sym     |W_kj| (a_j + c_k), the cost of removing it alone under ||X dW'||_F + ||Y' dW||_F
 *
 * The norms are stored in the compressor states "inputs" and "outputs", and are 1 until the application sets them.
 * Receivers do not need them. There is no contraction constant, because the dropped entries may be larger than the
 * kept ones.
 *
 * Yi, Richtarik, arXiv:2501.18980; Sun et al., arXiv:2306.11695 (wanda).
 */
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/kernels/top_selection.h"
#include "core/compress/matrix_shape.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <float.h>
#include <math.h>

enum { WANDA, RIA, SYM };

typedef struct {
    double sparsity;
    int64_t score, rows, index, vt;
} symwanda_param;

typedef struct {
    size_t cols, kept; /* of a row */
    p2p_vec inputs, outputs;
    double *score;  /* of a row */
    double *column; /* sums of magnitudes */
    p2pi_top top;
} pruning;

/* ---- opening */

static size_t
kept_of_row(const pruning *w, size_t len)
{
    return w->kept < len ? w->kept : len;
}

static p2p_vec
add_norms(p2pi_sparsifier *self, const char *name, size_t count)
{
    p2p_vec v = { p2pi_arena_array(self->arena, count, p2p_dtype_size(self->shape.type)), count, self->shape.type };

    if (v.data != NULL)
        p2p_vec_fill(v, 1);
    self->state[self->states++] = (p2pi_codec_state){ name, v };
    return v;
}

static p2p_status
symwanda_open(p2pi_sparsifier *self)
{
    const symwanda_param *o = self->param;
    const size_t d = self->shape.dim;
    const p2pi_matrix_shape shape = p2pi_matrix_shape_of(d, (size_t)o->rows);
    pruning *w = self->work;

    w->cols = shape.cols;
    w->kept = shape.cols - (size_t)floor(o->sparsity * (double)shape.cols);
    self->least = self->most = d / w->cols * w->kept + kept_of_row(w, d % w->cols);
    self->sent = true;
    w->inputs = add_norms(self, "inputs", shape.cols);
    w->outputs = add_norms(self, "outputs", shape.rows);
    w->score = p2pi_arena_array(self->arena, shape.cols, sizeof *w->score);
    w->column = p2pi_arena_array(self->arena, shape.cols, sizeof *w->column);
    return p2pi_top_open(&w->top, shape.cols, self->arena);
}

/* ---- pruning */

static void
add_columns(const pruning *w, p2p_view x)
{
    for (size_t j = 0; j < w->cols; j++)
        w->column[j] = 0;
    for (size_t i = 0; i < x.dim; i++)
        w->column[i % w->cols] += fabs(p2p_vec_get(x, i));
}

static double
share(double part, double sum)
{
    return part > 0 ? part / sum : 0;
}

static void
score_row(const pruning *w, int64_t score, p2p_view row, size_t k)
{
    const double output = p2p_vec_get(p2p_view_of(w->outputs), k), sum = score == RIA ? p2p_vec_norm1(row) : 0;

    for (size_t j = 0; j < row.dim; j++) {
        const double magnitude = fabs(p2p_vec_get(row, j)), input = p2p_vec_get(p2p_view_of(w->inputs), j);
        double importance = magnitude * input;

        if (score == RIA)
            importance = (share(magnitude, sum) + share(magnitude, w->column[j])) * sqrt(input);
        else if (score == SYM)
            importance = magnitude * (input + output);
        w->score[j] = fmin(importance, DBL_MAX);
    }
}

/* Keeps the entries with the highest scores in each row separately. */
static size_t
symwanda_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const symwanda_param *o = self->param;
    pruning *w = self->work;
    size_t count = 0;

    if (o->score == RIA)
        add_columns(w, x);
    for (size_t at = 0; at < x.dim; at += w->cols) {
        const size_t len = x.dim - at < w->cols ? x.dim - at : w->cols, kept = kept_of_row(w, len);

        score_row(w, o->score, p2pi_subview(x, at, len), at / w->cols);
        p2pi_top_select(&w->top, (p2p_view){ w->score, len, P2P_F64 }, kept, index + count);
        for (size_t i = 0; i < kept; i++)
            index[count++] += (uint32_t)at;
    }
    return count;
}

static const p2pi_sparsifier_vt symwanda_sparsifier = { .open = symwanda_open, .pick = symwanda_pick };

static const p2p_option symwanda_options[] = {
    { "sparsity", P2P_OPT_REAL, "0.5", "0", "1)", "fraction of each row that is dropped",
      offsetof(symwanda_param, sparsity) },
    { "score", P2P_OPT_CHOICE, "wanda", "wanda|ria|sym", NULL, "score of an entry", offsetof(symwanda_param, score) },
    { "rows", P2P_OPT_INT, "0", "0", "4294967295", "number of matrix rows; 0: roughly square",
      offsetof(symwanda_param, rows) },
    P2PI_OPTION_INDEX(symwanda_param, index),
    P2PI_OPTION_VT(symwanda_param, vt),
    P2PI_OPTIONS_END
};

const p2pi_compressor_vt p2pi_compressor_symwanda = {
    .entry = { .name = "symwanda",
               .help = "prune a weight matrix by the norms of its inputs and outputs",
               .source = "arXiv:2501.18980",
               .options = symwanda_options,
               .param_size = sizeof(symwanda_param) },
    .family = 19,
    .sparsifier = &symwanda_sparsifier,
    .work = sizeof(pruning),
};
