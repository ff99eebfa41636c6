/*
 * Variational inequalities defined by a matrix, which is read from a data set with the label as an ordinary column.
 *
 *     matrix-game    max over u, min over v, on simplices:  u'A v       F(u, v) = (-A v, A'u)
 *     affine-game    rows [M q]                                         F(x) = M x + q
 *
 * A node holds either the whole matrix of its local operator or some rows of a shared matrix. In the latter case, it
 * scales its rows by the number of nodes, so that the mean operator is the one in the file.
 */
#include "tables/problems/built_in.h"

#include "core/base/token.h"

#include <inttypes.h>
#include <math.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>

enum { DRAWN_MOVES = 10 };

typedef struct {
    int64_t rows, cols;
    p2p_text set, players;
} matrix_param;

typedef struct {
    matrix_param param; /* first: options are parsed into it */
    size_t rows, first; /* of the whole matrix; index of the first row of this node */
    p2pi_rows own;      /* A or M */
    double *q;          /* for the local rows; NULL for matrix-game */
    double offset;      /* each stored payoff is lower by this number */
    double *work;       /* an entry for each own row */
} matrix_game;

static p2pi_pick
own_rows(const matrix_game *s)
{
    return (p2pi_pick){ NULL, 0, s->own.rows };
}

/* ---- the oracles */

static void
payoff_grad(p2p_problem *self, const double *x, const size_t *idx, size_t count, double *g)
{
    const matrix_game *s = self->state;

    (void)idx, (void)count;
    memset(g, 0, self->dim * sizeof *g);
    p2pi_rows_times(&s->own, own_rows(s), x + s->rows, g + s->first);
    p2p_vec_scale((p2p_vec){ g + s->first, s->own.rows, P2P_F64 }, -1);
    p2pi_rows_add(&s->own, own_rows(s), x + s->first, g + s->rows);
}

static void
payoff_hvp(p2p_problem *self, const double *x, const double *v, double *h)
{
    (void)x;
    payoff_grad(self, v, NULL, 0, h);
}

static double
payoff_value(p2p_problem *self, const double *x, const size_t *idx, size_t count)
{
    const matrix_game *s = self->state;

    (void)idx, (void)count;
    p2pi_rows_times(&s->own, own_rows(s), x + s->rows, s->work);
    return s->offset +
           p2p_vec_dot((p2p_view){ x + s->first, s->own.rows, P2P_F64 }, (p2p_view){ s->work, s->own.rows, P2P_F64 });
}

static void
affine_hvp(p2p_problem *self, const double *x, const double *v, double *h)
{
    const matrix_game *s = self->state;

    (void)x;
    memset(h, 0, self->dim * sizeof *h);
    p2pi_rows_times(&s->own, own_rows(s), v, h + s->first);
}

static void
affine_grad(p2p_problem *self, const double *x, const size_t *idx, size_t count, double *g)
{
    const matrix_game *s = self->state;

    (void)idx, (void)count;
    affine_hvp(self, NULL, x, g);
    for (size_t j = 0; j < s->own.rows; j++)
        g[s->first + j] += s->q[j];
}

/* L is the largest singular value of the local rows. */
static p2p_status
matrix_constants(p2p_problem *self, double *smoothness, double *convexity)
{
    const matrix_game *s = self->state;

    P2P_TRY(p2pi_rows_largest(&s->own, smoothness));
    *smoothness = sqrt(*smoothness * (double)s->own.rows);
    *convexity = 0;
    return P2P_OK;
}

/* ---- the matrix of a file */

static size_t
width_of(const p2p_data *data)
{
    return data->rows.cols + 1;
}

static p2p_status
check_data(const p2p_data *data)
{
    if (data->schema.scale != P2P_SCALE_NONE)
        return p2p_fail(P2P_EINVAL, "the data option scale would change the game: expected scale=none");
    if (!data->own && !data->is_in_order)
        return p2p_fail(P2P_EINVAL, "the shard rule reorders or omits rows: expected shard contiguous or own");
    return P2P_OK;
}

static p2p_status
check_sites(const p2p_data *data)
{
    for (size_t i = 0; data->own && i < data->schema.site_count; i++)
        if (data->schema.site_rows[i] != 0 && data->schema.site_rows[i] != data->rows.rows)
            return p2p_fail(P2P_EINVAL,
                            "node %zu has %zu rows, and this node %zu: expected matrices of the same shape", i,
                            data->schema.site_rows[i], data->rows.rows);
    return P2P_OK;
}

/* Stores factor * (entry - offset), with the label back in its original column. The first `cols` columns form the
 * matrix, and any further column is q. */
static p2p_status
copy_rows(p2p_problem *self, size_t cols, double factor)
{
    matrix_game *s = self->state;
    const p2p_data *data = self->data;
    const size_t rows = data->rows.rows, width = width_of(data), label = data->whole->read.label_place;
    double *values = p2pi_arena_array(self->arena, rows * cols + 1, sizeof *values);

    if (values == NULL || (cols < width && (s->q = p2pi_arena_array(self->arena, rows, sizeof *s->q)) == NULL))
        return P2P_ENOMEM;
    for (size_t j = 0; j < rows; j++) {
        double *row = values + j * cols;

        p2pi_rows_get(&data->rows, j, row + 1);
        memmove(row, row + 1, label * sizeof *row);
        row[label] = data->labels[j];
        for (size_t k = 0; k < width; k++)
            row[k] = factor * (row[k] - s->offset);
        if (s->q != NULL)
            s->q[j] = row[cols];
    }
    s->own = (p2pi_rows){ .rows = rows, .cols = cols, .values = values };
    return P2P_OK;
}

/* is_whole: the node has all rows of its own matrix. */
static p2p_status
read_matrix(p2p_problem *self, size_t cols, bool is_whole)
{
    matrix_game *s = self->state;
    const p2p_data *data = self->data;

    P2P_TRY(check_data(data));
    P2P_TRY(check_sites(data));
    self->is_shared_vi = is_whole;
    s->rows = is_whole ? data->rows.rows : data->total;
    s->first = is_whole ? 0 : data->first;
    return copy_rows(self, cols, is_whole ? 1 : (double)self->nodes);
}

/* The header names the last entries of x. */
static p2p_status
name_entries(p2p_problem *self, size_t cols)
{
    const p2p_schema *schema = &self->data->schema;
    const size_t label = self->data->whole->read.label_place;

    if (schema->label.name == NULL)
        return P2P_OK;
    if ((self->entry_names = p2pi_arena_array(self->arena, self->dim, sizeof *self->entry_names)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < cols; k++)
        self->entry_names[self->dim - cols + k] =
            k == label ? schema->label.name : schema->columns[k - (k > label)].name;
    return P2P_OK;
}

/* ---- matrix-game */

static p2p_status
draw_payoffs(p2p_problem *self)
{
    matrix_game *s = self->state;
    const size_t cols = s->param.cols != P2P_AUTO_INT ? (size_t)s->param.cols : DRAWN_MOVES;
    size_t entries;
    double *values;

    s->rows = s->param.rows != P2P_AUTO_INT ? (size_t)s->param.rows : DRAWN_MOVES;
    if (ckd_mul(&entries, s->rows, cols))
        return p2p_fail(P2P_EINVAL, "a matrix of %zu x %zu entries does not fit into memory", s->rows, cols);
    P2P_TRY(p2pi_problem_draw(self, 2, entries, 1, -1, &values));
    s->own = (p2pi_rows){ .rows = s->rows, .cols = cols, .values = values };
    return P2P_OK;
}

/*
 * Returns the number nearest to 0 in the range of the file. A common offset of the payoffs does not change the
 * equilibrium, but it would make the operators of the nodes steep and unequal.
 */
static double
offset_of(const p2pi_ranges *ranges)
{
    double low = INFINITY, high = -INFINITY;

    for (size_t k = 0; ranges->low != NULL && k < ranges->cols; k++) {
        low = fmin(low, ranges->low[k]);
        high = fmax(high, ranges->high[k]);
    }
    return low <= high ? fmin(fmax(0, low), high) : 0;
}

static p2p_status
read_payoffs(p2p_problem *self)
{
    matrix_game *s = self->state;
    char notice[128];

    s->offset = offset_of(&self->data->whole->ranges);
    P2P_TRY(read_matrix(self, width_of(self->data), self->data->own));
    if ((s->param.rows != P2P_AUTO_INT && (size_t)s->param.rows != s->rows) ||
        (s->param.cols != P2P_AUTO_INT && (size_t)s->param.cols != s->own.cols))
        return p2p_fail(P2P_EINVAL, "rows and cols differ from the data: expected rows=%zu,cols=%zu, or neither",
                        s->rows, s->own.cols);
    snprintf(notice, sizeof notice, "the file has the payoffs of the row player, for %zu rows and %zu columns",
             s->rows, s->own.cols);
    return p2pi_problem_set_notice(self, notice);
}

static p2p_status
matrix_game_open(p2p_problem *self)
{
    matrix_game *s = self->state;

    P2P_TRY(self->data != NULL ? read_payoffs(self) : draw_payoffs(self));
    self->flags |= P2P_PROBLEM_VI;
    P2P_TRY(p2pi_problem_layer(self, "rows", s->rows, 1, P2P_LAYER_MAXIMISE));
    P2P_TRY(p2pi_problem_layer(self, "columns", s->own.cols, 1, 0));
    if (self->data != NULL)
        P2P_TRY(name_entries(self, s->own.cols));
    if ((s->work = p2pi_arena_array(self->arena, s->own.rows, sizeof *s->work)) == NULL)
        return P2P_ENOMEM;
    return p2pi_problem_set(self, "simplex|simplex");
}

/* ---- affine-game */

static p2p_status
add_players(p2p_problem *self, const char *players, size_t dim)
{
    p2pi_span rest = p2pi_span_of(players), word;
    size_t entries;

    if (*players == '\0')
        return p2pi_problem_layer(self, "x", dim, 1, 0);
    while (p2pi_span_next(&rest, '/', &word)) {
        char name[32];
        const char *kept;

        if (!p2pi_token_size(word, 1, dim - self->dim, &entries) || (rest.at == NULL && self->dim + entries < dim))
            return p2p_fail(P2P_EINVAL, "players=%s: expected positive numbers with the sum %zu, separated by /",
                            players, dim);
        snprintf(name, sizeof name, "player%zu", self->layer_count + 1);
        kept = p2pi_arena_text(self->arena, name);
        if (kept == NULL)
            return P2P_ENOMEM;
        P2P_TRY(p2pi_problem_layer(self, kept, entries, 1, 0));
    }
    return P2P_OK;
}

static p2p_status
check_rows(const p2p_problem *self, size_t dim)
{
    const p2p_data *data = self->data;

    if (data->own && data->rows.rows != dim)
        return p2p_fail(P2P_EINVAL, "%zu rows for the %zu columns of M and q: expected %zu", data->rows.rows, dim + 1,
                        dim);
    if (!data->own && data->total != dim && data->total != self->nodes * dim)
        return p2p_fail(P2P_EINVAL, "%zu rows for the %zu columns of M and q: expected %zu, or %zu for each node",
                        data->total, dim + 1, dim, dim);
    return P2P_OK;
}

static p2p_status
affine_game_open(p2p_problem *self)
{
    const matrix_game *s = self->state;
    const size_t dim = self->data != NULL ? width_of(self->data) - 1 : 0;
    char notice[128];

    if (self->data == NULL)
        return p2p_fail(P2P_EINVAL, "needs a data set with the rows of M and q");
    self->flags |= P2P_PROBLEM_VI;
    snprintf(notice, sizeof notice, "the file has F(x) = M x + q for %zu variables, with q in its last column", dim);
    P2P_TRY(check_rows(self, dim));
    P2P_TRY(read_matrix(self, dim, self->data->own || self->data->total > dim));
    P2P_TRY(add_players(self, s->param.players.s, dim));
    P2P_TRY(name_entries(self, dim));
    P2P_TRY(p2pi_problem_set_notice(self, notice));
    return p2pi_problem_set(self, s->param.set.s);
}

/* ---- the members */

static const p2p_option matrix_game_options[] = {
    { "rows", P2P_OPT_INT, "auto", "1", "1e9",
      "number of strategies of the maximising player; auto: from the data, or 10", offsetof(matrix_param, rows) },
    { "cols", P2P_OPT_INT, "auto", "1", "1e9",
      "number of strategies of the minimising player; auto: from the data, or 10", offsetof(matrix_param, cols) },
    { .key = NULL }
};
static const p2p_option affine_game_options[] = {
    { "set", P2P_OPT_TEXT, "none", NULL, NULL, P2PI_DOMAIN_HELP, offsetof(matrix_param, set) },
    { "players", P2P_OPT_TEXT, "", NULL, NULL,
      "number of variables of each player, as in 6/5; each player is a layer", offsetof(matrix_param, players) },
    { .key = NULL }
};

const p2pi_problem_vt p2pi_problem_matrix_game = {
    .entry = { .name = "matrix-game",
               .help = "zero-sum game with mixed strategies; payoffs from a file, or random for each node",
               .source = "von Neumann, Math. Annalen 100, 1928",
               .options = matrix_game_options,
               .param_size = sizeof(matrix_param) },
    .traits = P2PI_PROBLEM_VALUES,
    .state_size = sizeof(matrix_game),
    .open = matrix_game_open,
    .value = payoff_value,
    .grad = payoff_grad,
    .hvp = payoff_hvp,
    .constants = matrix_constants,
};
const p2pi_problem_vt p2pi_problem_affine_game = {
    .entry = { .name = "affine-game",
               .help = "variational inequality with F(x) = M x + q from a file: LCP, LP, Nash game",
               .source = "Facchinei, Pang, Finite-dimensional variational inequalities, 2003",
               .options = affine_game_options,
               .param_size = sizeof(matrix_param) },
    .traits = P2PI_PROBLEM_VALUES | P2PI_PROBLEM_OFFSET,
    .state_size = sizeof(matrix_game),
    .open = affine_game_open,
    .grad = affine_grad,
    .hvp = affine_hvp,
    .constants = matrix_constants,
};
