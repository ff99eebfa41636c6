/*
 * Robust least squares, in which an adversary perturbs the labels subject to a quadratic penalty:
 *
 *     min over x, max over y:  f_i = |A_i x - y_i|^2 / (2 m_i) - rho |y_i - b_i|^2 / (2 m_i),  rho > 1
 *
 * y has one entry per row of the whole data set. Node i owns the block y_i, and its operator is zero in the other
 * blocks. Maximising over y leaves rho / (rho - 1) times the least-squares objective, so x* is the same.
 */
#include "tables/problems/built_in.h"

#include "core/base/numeric/lanczos.h"

#include <math.h>
#include <string.h>

typedef struct {
    double rho;
    int64_t intercept, weights;
} robust_param;

typedef struct {
    robust_param param; /* first: options are parsed into it */
    p2pi_rows a;        /* with a column of ones for the intercept, which is the last entry of x */
    double *product;    /* scratch for the derivative: twice p + m_i entries */
} robust_ls;

static size_t
features_of(const p2p_problem *self)
{
    const robust_ls *s = self->state;

    return p2pi_rows_width(&s->a);
}

/* Returns the index in (x, y) at which this node's block y_i starts. */
static size_t
own_block_offset(const p2p_problem *self)
{
    return features_of(self) + self->data->first;
}

static p2p_status
robust_open(p2p_problem *self)
{
    robust_ls *s = self->state;

    s->a = self->data->rows;
    s->a.ones = (int)s->param.intercept;
    self->flags |= P2P_PROBLEM_VI;
    P2P_TRY(p2pi_problem_layer(self, "x", features_of(self), 1, 0));
    P2P_TRY(p2pi_problem_layer(self, "y", self->data->total, 1, P2P_LAYER_MAXIMISE));
    s->product = p2pi_arena_array(self->arena, 2 * (features_of(self) + self->samples), sizeof *s->product);
    return s->product != NULL ? P2P_OK : P2P_ENOMEM;
}

/* ---- sums over samples, a block of rows at a time */

static double
robust_value(p2p_problem *self, const double *x, const size_t *idx, size_t m)
{
    const robust_ls *s = self->state;
    const double *y = x + own_block_offset(self), *b = self->data->labels;
    double sum = 0;
    double u[P2PI_BLOCK]; /* A x */

    for (p2pi_pick pick = { idx, 0, 0 }; p2pi_rows_next(&s->a, &pick, m, x, u);) {
        for (size_t i = 0; i < pick.count; i++) {
            const size_t j = p2pi_pick_at(&pick, i);

            sum += (u[i] - y[j]) * (u[i] - y[j]) - s->param.rho * (y[j] - b[j]) * (y[j] - b[j]);
        }
    }
    return 0.5 * sum / (double)m;
}

/* The operator (df/dx, -df/dy) = (A'(A x - y), A x - y + rho (y - b)) / m. */
static void
robust_grad(p2p_problem *self, const double *x, const size_t *idx, size_t m, double *g)
{
    const robust_ls *s = self->state;
    const double *y = x + own_block_offset(self), *b = self->data->labels;
    const double share = 1 / (double)m;
    double *own = g + own_block_offset(self);
    double u[P2PI_BLOCK]; /* A x */

    memset(g, 0, self->dim * sizeof *g);
    for (p2pi_pick pick = { idx, 0, 0 }; p2pi_rows_next(&s->a, &pick, m, x, u);) {
        for (size_t i = 0; i < pick.count; i++) {
            const size_t j = p2pi_pick_at(&pick, i);

            u[i] = share * (u[i] - y[j]);
            own[j] += u[i] + share * s->param.rho * (y[j] - b[j]);
        }
        p2pi_rows_add(&s->a, pick, u, g);
    }
}

/* ---- the derivative: on x and the node's own block J = [A'A, -A'; A, (rho - 1) I] / m */

static void
multiply(const p2p_problem *self, bool transposed, const double *v, double *h)
{
    const robust_ls *s = self->state;
    const size_t p = features_of(self), m = self->samples;
    const double share = 1 / (double)m, sign = transposed ? -1 : 1;
    double u[P2PI_BLOCK]; /* A x */

    memset(h, 0, p * sizeof *h);
    for (p2pi_pick pick = { NULL, 0, 0 }; p2pi_rows_next(&s->a, &pick, m, v, u);) {
        for (size_t i = 0; i < pick.count; i++) {
            const double y = v[p + pick.first + i];

            h[p + pick.first + i] = share * (sign * u[i] + (s->param.rho - 1) * y);
            u[i] = share * (u[i] - sign * y);
        }
        p2pi_rows_add(&s->a, pick, u, h);
    }
}

/* Map index i within (x, local block of y) to its index in the full vector. */
static size_t
place_of(const p2p_problem *self, size_t i)
{
    const size_t p = features_of(self);

    return i < p ? i : own_block_offset(self) + i - p;
}

/* The Jacobian of the operator, built column by column from its products with the unit vectors. */
static p2p_status
robust_hessian(p2p_problem *self, const double *x, double *h)
{
    const robust_ls *s = self->state;
    const size_t n = features_of(self) + self->samples;
    double *unit = s->product, *column = unit + n;

    (void)x;
    memset(unit, 0, n * sizeof *unit);
    for (size_t k = 0; k < n; k++) {
        unit[k] = 1;
        multiply(self, false, unit, column);
        unit[k] = 0;
        for (size_t i = 0; i < n; i++)
            h[place_of(self, i) * self->dim + place_of(self, k)] = column[i];
    }
    return P2P_OK;
}

static void
robust_hvp(p2p_problem *self, const double *x, const double *v, double *h)
{
    const robust_ls *s = self->state;
    const size_t n = features_of(self) + self->samples;
    double *own = s->product, *product = own + n;

    (void)x;
    for (size_t i = 0; i < n; i++)
        own[i] = v[place_of(self, i)];
    multiply(self, false, own, product);
    memset(h, 0, self->dim * sizeof *h);
    for (size_t i = 0; i < n; i++)
        h[place_of(self, i)] = product[i];
}

/* y = J'J x for the Jacobian J of the operator. */
static void
square(void *user, const double *x, double *y)
{
    const p2p_problem *self = user;
    const robust_ls *s = self->state;

    multiply(self, false, x, s->product);
    multiply(self, true, s->product, y);
}

/* L is the largest singular value of J. The local operator is zero in the other nodes' blocks of y, so it is not
 * strongly monotone. */
static p2p_status
robust_constants(p2p_problem *self, double *smoothness, double *convexity)
{
    double largest;

    P2P_TRY(p2pi_lanczos_largest(features_of(self) + self->samples, square, self, &largest));
    *smoothness = sqrt(largest);
    *convexity = 0;
    return P2P_OK;
}

static p2p_status
robust_describe(const p2p_problem *self, const double *x, p2pi_predictor *out)
{
    const robust_ls *s = self->state;

    out->kind = P2P_MODEL_LINEAR;
    return p2pi_predictor_layer(out, 1, s->a.cols, x, s->a.ones ? x + s->a.cols : NULL);
}

static const p2p_option robust_options[] = {
    { "rho", P2P_OPT_REAL, "4", "(1", NULL, "penalty for changing a label", offsetof(robust_param, rho) },
    P2PI_INTERCEPT_OPTION(robust_param, intercept),
    P2PI_WEIGHTS_OPTION(robust_param, weights),
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
const p2pi_problem_vt p2pi_problem_robust_ls = {
    .entry = { .name = "robust-ls",
               .help = "least squares as a game against an adversary who perturbs the labels",
               .source = "El Ghaoui, Lebret, SIAM J. Matrix Anal. Appl. 18, 1997",
               .options = robust_options,
               .param_size = sizeof(robust_param) },
    .traits = P2PI_PROBLEM_DATA | P2PI_PROBLEM_WHOLE,
    .state_size = sizeof(robust_ls),
    .open = robust_open,
    .describe = robust_describe,
    .value = robust_value,
    .grad = robust_grad,
    .hvp = robust_hvp,
    .hessian = robust_hessian,
    .constants = robust_constants,
};
