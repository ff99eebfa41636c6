/*
 * Reference levels (treatment coding). The indicators of a categorical column sum to 1 and are therefore collinear
 * with the intercept, so an unpenalised model has many minimisers. The objective is then replaced by
 * f(P x) + c/2 |x - P x|^2, where P zeroes the reference levels. This preserves the dimension, and makes every method
 * converge to the coefficients that R and statsmodels report.
 */
#include "tables/problems/built_in.h"

#include <math.h>
#include <string.h>

/* c is the largest curvature of the logistic loss, so it hardly changes the condition number of scaled features. */
static const double curvature = 0.25;

typedef struct p2pi_references {
    const p2pi_problem_vt *inner;
    p2pi_problem_vt outer;
    size_t count, *entries;
    double *x, *v; /* scratch for P x and P v */
} reference_levels;

const p2pi_regression *
p2pi_regression_of(const p2p_problem *self)
{
    static const p2pi_regression none = { .family = P2PI_NO_REGRESSION };

    return self->regression != NULL ? self->regression : &none;
}

static const reference_levels *
references_of(const p2p_problem *self)
{
    return p2pi_regression_of(self)->references;
}

/* ---- the functions of the problem */

static const double *
project(const p2p_problem *self, const double *x, double *out)
{
    const reference_levels *r = references_of(self);

    if (x == NULL)
        return NULL;
    memcpy(out, x, self->dim * sizeof *out);
    for (size_t i = 0; i < r->count; i++)
        out[r->entries[i]] = 0;
    return out;
}

static void
pin_vector(const reference_levels *r, const double *x, double *g)
{
    for (size_t i = 0; i < r->count; i++)
        g[r->entries[i]] = curvature * x[r->entries[i]];
}

/* h <- P h P + c (I - P). Passes on `st`, the status of the call that computed h. */
static p2p_status
pin_matrix(const p2p_problem *self, double *h, p2p_status st)
{
    const reference_levels *r = references_of(self);

    for (size_t i = 0; i < r->count; i++)
        for (size_t j = 0, k = r->entries[i]; j < self->dim; j++)
            h[k * self->dim + j] = h[j * self->dim + k] = j == k ? curvature : 0;
    return st;
}

/* f(P x) + c/2 |x - P x|^2 */
static double
pinned_value(p2p_problem *self, const double *x, const size_t *idx, size_t m)
{
    const reference_levels *r = references_of(self);
    double squares = 0;

    for (size_t i = 0; i < r->count; i++)
        squares += x[r->entries[i]] * x[r->entries[i]];
    return r->inner->value(self, project(self, x, r->x), idx, m) + curvature / 2 * squares;
}

static void
pinned_grad(p2p_problem *self, const double *x, const size_t *idx, size_t m, double *g)
{
    const reference_levels *r = references_of(self);

    r->inner->grad(self, project(self, x, r->x), idx, m, g);
    pin_vector(r, x, g);
}

static p2pi_gradient_error
pinned_gradient_error(p2p_problem *self, const double *x, const p2pi_scales *centres)
{
    const reference_levels *r = references_of(self);

    return r->inner->gradient_error(self, project(self, x, r->x), centres);
}

static void
pinned_hvp(p2p_problem *self, const double *x, const double *v, double *h)
{
    const reference_levels *r = references_of(self);

    r->inner->hvp(self, project(self, x, r->x), project(self, v, r->v), h);
    pin_vector(r, v, h);
}

static p2p_status
pinned_hessian(p2p_problem *self, const double *x, double *h)
{
    const reference_levels *r = references_of(self);

    return pin_matrix(self, h, r->inner->hessian(self, project(self, x, r->x), h));
}

static p2p_status
pinned_least_hessian(p2p_problem *self, const double *x, double *h, double *radius)
{
    const reference_levels *r = references_of(self);

    return pin_matrix(self, h, r->inner->least_hessian(self, project(self, x, r->x), h, radius));
}

static p2p_status
pinned_smoothness_matrix(p2p_problem *self, const double *x, double *matrix)
{
    return pin_matrix(self, matrix, references_of(self)->inner->smoothness_matrix(self, x, matrix));
}

static p2p_status
pinned_constants(p2p_problem *self, double *smoothness, double *convexity)
{
    P2P_TRY(references_of(self)->inner->constants(self, smoothness, convexity));
    if (*smoothness > 0)
        *smoothness = fmax(*smoothness, curvature);
    return P2P_OK;
}

static double
pinned_accuracy(p2p_problem *self, const double *x)
{
    const reference_levels *r = references_of(self);

    return r->inner->accuracy(self, project(self, x, r->x));
}

static p2p_status
pinned_describe(const p2p_problem *self, const double *x, p2pi_predictor *out)
{
    const reference_levels *r = references_of(self);

    return r->inner->describe(self, project(self, x, r->x), out);
}

#define REPLACE(vt, function) ((vt)->function = (vt)->function != NULL ? pinned_##function : NULL)

static void
replace_functions(p2pi_problem_vt *vt)
{
    REPLACE(vt, value);
    REPLACE(vt, grad);
    REPLACE(vt, gradient_error);
    REPLACE(vt, hvp);
    REPLACE(vt, hessian);
    REPLACE(vt, least_hessian);
    REPLACE(vt, smoothness_matrix);
    REPLACE(vt, constants);
    REPLACE(vt, accuracy);
    REPLACE(vt, describe);
}

/* ---- the choice of the levels */

static size_t
reference_of(const p2p_data *data, const p2p_column *column)
{
    return data->whole->references != NULL ? data->whole->references[column - data->schema.columns] : 0;
}

/* Without an intercept, the first text column keeps all levels, as in R. */
static void
choose_entries(const p2p_problem *self, reference_levels *r)
{
    const p2p_schema *schema = &self->data->schema;
    bool has_constant = self->layer_count > 1;
    size_t feature = 0;

    for (const p2p_column *c = schema->columns; c < schema->columns + schema->column_count; c++) {
        if (c->level_count > 0 && has_constant)
            r->entries[r->count++] = feature + reference_of(self->data, c);
        has_constant |= c->level_count > 0;
        feature += c->level_count > 0 ? c->level_count : 1;
    }
}

p2p_status
p2pi_problem_regression(p2p_problem *self, const p2pi_regression *facts)
{
    const size_t columns = self->data->schema.column_count;
    reference_levels *r;

    if ((self->regression = p2pi_arena_take(self->arena, sizeof *facts)) == NULL)
        return P2P_ENOMEM;
    *self->regression = *facts;
    if (!p2pi_problem_is_plain(self) || columns == 0)
        return P2P_OK;
    if ((r = p2pi_arena_take(self->arena, sizeof *r)) == NULL ||
        (r->entries = p2pi_arena_array(self->arena, columns, sizeof *r->entries)) == NULL ||
        (r->x = p2pi_arena_array(self->arena, 2 * self->dim, sizeof *r->x)) == NULL)
        return P2P_ENOMEM;
    choose_entries(self, r);
    if (r->count == 0)
        return P2P_OK;
    r->v = r->x + self->dim;
    r->inner = self->vt;
    r->outer = *self->vt;
    replace_functions(&r->outer);
    self->vt = &r->outer;
    self->regression->references = r;
    return P2P_OK;
}

bool
p2pi_problem_is_reference(const p2p_problem *self, size_t entry)
{
    const reference_levels *r = references_of(self);

    for (size_t i = 0; r != NULL && i < r->count; i++)
        if (r->entries[i] == entry)
            return true;
    return false;
}

bool
p2pi_problem_is_empty_column(const p2p_problem *self, size_t entry)
{
    const p2pi_column_sizes *sizes = &self->data->whole->sizes;
    const bool has_size = entry < sizes->count && sizes->of[entry].of_values != P2PI_NO_SIZE;

    return sizes->count > 0 && entry < self->data->rows.cols && !has_size;
}

bool
p2pi_problem_is_unpenalised(const p2p_problem *self)
{
    const p2pi_regression *facts = p2pi_regression_of(self);

    return facts->family != P2PI_NO_REGRESSION && facts->family != P2PI_SOFTMAX && facts->lambda == 0 &&
           !self->has_penalty;
}

/* "Plain" means a linear, logistic or Poisson regression without a penalty or constraints. */
bool
p2pi_problem_is_plain(const p2p_problem *self)
{
    return p2pi_problem_is_unpenalised(self) && !(self->flags & P2P_PROBLEM_PROX);
}
