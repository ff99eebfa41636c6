/* Measures and judges the curvature at the end of a user-defined run (final_test.h). */
#include "core/lbfgs/final_test.h"

#include "core/problem/limits.h"

#include <math.h>
#include <string.h>

/* On the measured error of A, which is only an estimate. Chosen empirically. */
enum { MARGIN = 4 };
/* The gradient that holds an entry at its bound must exceed the rest by this factor. Chosen empirically. */
enum { HELD_MARGIN = 16 };
/* The confirming probe has the other direction and is longer, so that it reveals both noise and a varying Hessian. */
static const double CONFIRMING_SHARE = -2;

void
p2pi_final_test_init(p2pi_final_test *self, const p2pi_shared_model *model, p2pi_lbfgs_memory *memory)
{
    const size_t dim = memory->dim;

    *self = (p2pi_final_test){ .model = model };
    if (p2pi_problem_is_built_in(model->problem))
        return;
    if (dim > P2PI_SMALL_DIM_MAX) {
        self->curvatures = p2pi_lbfgs_vectors(memory, "test.curvatures", 1);
        return;
    }
    self->dim = dim;
    self->factor = p2pi_lbfgs_vectors(memory, "test.factor", dim).data;
    self->is_free = p2pi_lbfgs_vectors(memory, "test.free", 1).data;
    self->own = p2pi_lbfgs_vectors(memory, NULL, dim).data;
    self->seen = p2pi_lbfgs_vectors(memory, NULL, 1).data;
}

size_t
p2pi_final_test_triangle(const p2pi_final_test *self)
{
    return self->dim * (self->dim + 1) / 2;
}

static p2p_vec
column(const p2pi_final_test *self, double *matrix, size_t j)
{
    return vec(self->dim, matrix + j * self->dim);
}

/* Replace the free part of a symmetric matrix by its lower Cholesky factor, and the rest by 0. */
static bool
factorise(const p2pi_final_test *self, double *a)
{
    for (size_t j = 0; j < self->dim; j++) {
        double *v = a + j * self->dim;

        for (size_t i = 0; i < j; i++)
            p2pi_add(column(self, a, j), -a[i * self->dim + j], column(self, a, i));
        const double pivot = v[j];

        if (self->is_free[j] && !(pivot > 0 && isnormal(pivot)))
            return false;
        for (size_t k = 0; k < self->dim; k++)
            v[k] = k >= j && self->is_free[j] && self->is_free[k] ? v[k] / sqrt(pivot) : 0;
    }
    return true;
}

bool
p2pi_final_test_prepare(p2pi_final_test *self)
{
    for (size_t j = 0; j < self->dim; j++) {
        const p2p_vec v = column(self, self->factor, j);

        self->is_free[j] = p2pi_doubles_of(self->model->inverse.is_free)[j];
        p2p_vec_zero(v);
        p2p_vec_set(v, j, self->is_free[j]);
        p2pi_model_apply(self->model, v);
    }
    return factorise(self, self->factor);
}

/* ---- the probes */

/* A probe is the geometric mean of the rounding error of x and of the distance over which the Hessian may vary. */
static double
probe_share(const p2pi_shared_model *model, p2p_vec direction)
{
    const double point = p2pi_inverse_step_norm(&model->inverse, model->x);
    const double rounding = p2p_dtype_epsilon(model->problem->type) * point;

    return sqrt(rounding * p2pi_model_extent(model)) / p2pi_inverse_step_norm(&model->inverse, direction);
}

/* The weight of column j in the confirming probe is a sign from Fibonacci hashing. */
static double
weight_of(const p2pi_final_test *self, size_t j)
{
    return self->is_free[j] * ((j + 1) * UINT64_C(0x9e3779b97f4a7c15) >> 63 ? 1 : -1);
}

/* Returns the larger of two estimates of the Frobenius norm of the error of A. */
static double
measured_error(const p2pi_final_test *self)
{
    double asymmetry = 0, discrepancy = 0;

    for (size_t i = 0; i < self->dim; i++) {
        double rest = self->seen[i];

        for (size_t j = 0; j < self->dim; j++) {
            const double a = self->own[j * self->dim + i], difference = a - self->own[i * self->dim + j];

            rest -= a * weight_of(self, j);
            asymmetry += difference * difference / 2;
        }
        discrepancy += rest * rest;
    }
    return isfinite(asymmetry + discrepancy) ? sqrt(fmax(asymmetry, discrepancy)) : INFINITY;
}

static void
add_matrix(const p2pi_final_test *self, p2pi_trip_terms *sums)
{
    const size_t dim = self->dim;
    const bool is_usable = p2pi_is_moderate(vec(dim * dim, self->own));
    double *packed = sums->matrix.data;

    sums->numbers->matrix_error += is_usable ? measured_error(self) : INFINITY;
    for (size_t j = 0; is_usable && j < dim; j++)
        for (size_t i = j; i < dim; i++)
            *packed++ += (self->own[j * dim + i] + self->own[i * dim + j]) / 2;
}

/* Returns false if the next probe would leave the bounds, or has no length. */
static bool
place_probe(p2pi_final_test *self, p2p_vec point)
{
    const bool confirms = self->next == self->dim;
    double *x = point.data;

    p2p_vec_zero(point);
    for (size_t j = 0; j < self->dim; j++)
        if (confirms || j == self->next)
            p2pi_add(point, confirms ? weight_of(self, j) : 1, column(self, self->factor, j));
    self->h = probe_share(self->model, point) * (confirms ? CONFIRMING_SHARE : 1);
    for (size_t k = 0; k < self->dim; k++) {
        const p2pi_limits l = p2pi_limits_of(self->model->problem, k);

        x[k] = p2pi_doubles_of(self->model->x)[k] + self->h * x[k];
        if (!(x[k] >= l.lower && x[k] <= l.upper && isfinite(x[k])))
            return false;
    }
    return self->h != 0;
}

bool
p2pi_final_test_probe(p2pi_final_test *self, p2p_vec change, p2p_vec point, p2pi_trip_terms *sums)
{
    const size_t dim = self->dim;

    if (change.data == NULL) {
        memset(self->own, 0, dim * dim * sizeof *self->own);
        self->next = 0;
    } else {
        double *out = self->next < dim ? self->own + self->next * dim : self->seen;

        for (size_t i = 0; i < dim; i++)
            out[i] = p2pi_inner(column(self, self->factor, i), change) / self->h;
        if (self->next++ == dim) {
            add_matrix(self, sums);
            return false;
        }
    }
    while (self->next < dim && !self->is_free[self->next])
        self->next++;
    if (place_probe(self, point))
        return true;
    sums->numbers->matrix_error = INFINITY;
    return false;
}

/* ---- the verdict */

/* With A - MARGIN e I = C C', the factor of M is L C^-T. */
static bool
conclude_matrix(p2pi_final_test *self, const p2pi_trip_terms *sums, double nodes)
{
    const size_t dim = self->dim;
    const double *packed = sums->matrix.data, margin = MARGIN * sums->numbers->matrix_error;
    double *c = self->own;

    for (size_t j = 0; j < dim; j++)
        for (size_t i = j; i < dim; i++)
            c[j * dim + i] = c[i * dim + j] = (*packed++ - (i == j ? margin : 0)) / nodes;
    if (!factorise(self, c))
        return false;
    for (size_t j = 0; j < dim; j++) {
        const p2p_vec v = column(self, self->factor, j);

        for (size_t i = 0; i < j; i++)
            p2pi_add(v, -c[i * dim + j], column(self, self->factor, i));
        p2p_vec_scale(v, self->is_free[j] ? 1 / c[j * dim + j] : 0);
    }
    return true;
}

bool
p2pi_final_test_conclude(p2pi_final_test *self, const p2pi_trip_terms *sums, size_t nodes)
{
    const double *t = self->model->inverse.t.data;

    if (self->dim > 0)
        return conclude_matrix(self, sums, (double)nodes);
    for (size_t k = 0; k < self->curvatures.dim; k++)
        p2pi_doubles_of(self->curvatures)[k] = p2pi_doubles_of(sums->curvatures)[k] / (double)nodes / (t[k] * t[k]);
    return true;
}

/* Returns true if a remaining slope of this length cannot release entry k from its bound or kink. */
static bool
is_held_firmly(const p2pi_shared_model *model, size_t k, double slope)
{
    const p2pi_limits l = p2pi_limits_of(model->problem, k);
    const double b = p2pi_doubles_of(model->b)[k], g = p2pi_doubles_of(model->g)[k];
    const double l1_up = b >= 0 ? l.l1 : -l.l1, l1_down = b <= 0 ? l.l1 : -l.l1;
    const double up = b >= l.upper ? INFINITY : l1_up + g, down = b <= l.lower ? INFINITY : l1_down - g;

    return fmin(up, down) * p2pi_doubles_of(model->inverse.t)[k] > HELD_MARGIN * slope;
}

p2pi_test_measures
p2pi_final_test_error(const p2pi_final_test *self, double error)
{
    const p2pi_shared_model *model = self->model;
    const double *b = model->b.data, *t = model->inverse.t.data, *is_free = model->inverse.is_free.data;
    double decrement = 0, trace = 0, largest = 0, plain = 0;

    for (size_t k = 0; k < self->dim; k++) {
        const double product = p2pi_inner(column(self, self->factor, k), model->slope);
        double diagonal = 0;

        if (self->is_free[k] != is_free[k] || (!is_free[k] && !is_held_firmly(model, k, model->head->slope + error)))
            return (p2pi_test_measures){ INFINITY, INFINITY };
        for (size_t j = 0; j < self->dim; j++)
            diagonal += self->factor[j * self->dim + k] * self->factor[j * self->dim + k];
        decrement += product * product;
        plain += diagonal;
        trace += diagonal / (t[k] * t[k]);
        largest = is_free[k] ? fmax(largest, sqrt(diagonal) / fabs(b[k])) : largest;
    }
    const double length = sqrt(decrement) + sqrt(trace) * error;

    return (p2pi_test_measures){ largest * length, sqrt(plain) * length / p2pi_length(model->b) };
}

/*
 * The residual gives a flat entry almost no weight, so the step in the user's units is needed too. A free entry
 * without any curvature may be unused or may follow a ray, which only the checks can tell apart.
 * Test: test_a_very_flat_axis_is_not_stationary.
 */
p2pi_test_measures
p2pi_final_test_residual(const p2pi_final_test *self, double noise)
{
    const p2pi_shared_model *model = self->model;
    const double *c = self->curvatures.data, *b = model->b.data, *g = model->slope.data;
    const double *t = model->inverse.t.data, *is_free = model->inverse.is_free.data;
    double slope = 0, size = 0, step = 0;

    for (size_t k = 0; k < model->b.dim; k++) {
        size += c[k] * b[k] * b[k];
        if (!is_free[k] && is_held_firmly(model, k, sqrt(noise)))
            continue;
        if (!(c[k] > 0))
            return (p2pi_test_measures){ INFINITY, INFINITY };
        const double term = (g[k] * g[k] + noise / (t[k] * t[k])) / c[k];

        slope += term;
        step += term / c[k];
    }
    return (p2pi_test_measures){ sqrt(slope / size), sqrt(step) / p2pi_length(model->b) };
}
