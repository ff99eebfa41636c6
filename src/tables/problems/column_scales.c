#include "tables/problems/column_scales.h"

#include "core/base/fail.h"
#include "core/base/numeric/lanczos.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Values differ much if their binary exponents differ by more than this. */
enum { SIMILAR_EXPONENTS = 4 };
/* A column with this binary exponent is much shorter than the column of ones. */
enum { SHORT_EXPONENT = -2 };

/* The column of the intercept follows the features. */
static p2pi_column_size
size_of(const p2p_problem *self, const p2pi_linear_shape *shape, size_t k)
{
    const p2pi_column_sizes *sizes = &self->data->whole->sizes;

    if (k == shape->a.cols)
        return p2pi_column_size_of(1, 1, 1);
    return k < sizes->count ? sizes->of[k] : p2pi_column_size_of(0, 0, 1);
}

static double
penalty_of(const p2pi_linear_shape *shape, size_t k)
{
    return k < shape->a.cols ? shape->penalty : 0;
}

/* The column with the largest norm sets the step size. It slows down a column whose values are much smaller. */
static bool
differ_much(const p2p_problem *self, const p2pi_linear_shape *shape, size_t columns)
{
    p2pi_column_size largest = size_of(self, shape, 0);
    int smallest = INT8_MAX;

    for (size_t k = 0; k < columns; k++) {
        const p2pi_column_size size = size_of(self, shape, k);

        if (size.of_rows > largest.of_rows)
            largest = size;
        if (size.of_values != P2PI_NO_SIZE && size.of_values < smallest)
            smallest = (int)size.of_values;
    }
    return largest.of_values - smallest > SIMILAR_EXPONENTS;
}

/* An empty column without a penalty has no curvature. It gets the least scale, because a latecomer may fill it. */
static void
find_scales(const p2p_problem *self, const p2pi_linear_shape *shape, double *scales)
{
    const size_t width = p2pi_rows_width(&shape->a);
    double least = INFINITY;

    for (size_t k = 0; k < width; k++) {
        const int size = (int)size_of(self, shape, k).of_rows;
        const double entry = (size == P2PI_NO_SIZE ? 0 : ldexp(shape->curvature, 2 * size)) + penalty_of(shape, k);

        scales[k] = entry > 0 ? ldexp(1, -p2pi_column_size_of(entry, 1, 1).of_rows) : INFINITY;
        least = fmin(least, scales[k]);
    }
    for (size_t k = 0; k < width; k++)
        if (isinf(scales[k]))
            scales[k] = least;
}

/*
 * The column of ones can be far longer than all others, as with tf-idf. Its scale then gives it twice the size of the longest
 * with its penalty. A shorter one would lower mu, because the other columns nearly span it.
 */
static double
scale_of_intercept(const p2p_problem *self, const p2pi_linear_shape *shape)
{
    int largest = P2PI_NO_SIZE;

    for (size_t k = 0; k < shape->a.cols; k++)
        if (size_of(self, shape, k).of_rows > largest)
            largest = (int)size_of(self, shape, k).of_rows;
    if (!shape->a.ones || largest == P2PI_NO_SIZE || largest > SHORT_EXPONENT)
        return 1;
    const double square = ldexp(1, 2 * largest) + shape->penalty / shape->curvature;

    return fmin(ldexp(2, p2pi_column_size_of(square, 1, 1).of_rows), 1);
}

p2p_status
p2pi_column_scales_choose(p2p_problem *self, const p2pi_linear_shape *shape)
{
    const size_t features = shape->a.cols;
    double *scales;

    /* A set that was not made for these nodes may have other sizes at each of them. */
    if (self->data->whole->sizes.count == 0 || self->data->schema.site_count != self->nodes)
        return P2P_OK;
    const double of_intercept = scale_of_intercept(self, shape);
    const bool has_mixed_units = differ_much(self, shape, of_intercept < 1 ? features : p2pi_rows_width(&shape->a));

    if (!has_mixed_units && of_intercept == 1)
        return P2P_OK;
    if ((scales = p2pi_arena_array(self->arena, self->dim, sizeof *scales)) == NULL)
        return P2P_ENOMEM;
    if (has_mixed_units)
        find_scales(self, shape, scales);
    else
        for (size_t k = 0; k <= features; k++)
            scales[k] = k < features ? 1 : of_intercept;
    for (size_t i = shape->classes * features; i < self->dim; i++)
        scales[i] = scales[features];
    for (size_t c = 1; c < shape->classes; c++)
        memcpy(scales + c * features, scales, features * sizeof *scales);
    self->scales = scales;
    return P2P_OK;
}

/* ---- the constants */

typedef struct {
    const p2p_problem *problem;
    const p2pi_linear_shape *shape;
    double *x;
} scaled_bound;

static double
scale_of(const scaled_bound *self, size_t k)
{
    return self->problem->scales[k < self->shape->a.cols ? k : self->problem->dim - 1];
}

/* y = S (curvature A'A / rows + penalty I) S z */
static void
apply_bound(void *user, const double *z, double *y)
{
    const scaled_bound *self = user;
    const p2pi_rows *a = &self->shape->a;
    const size_t width = p2pi_rows_width(a);
    double u[P2PI_BLOCK];

    for (size_t k = 0; k < width; k++)
        self->x[k] = scale_of(self, k) * z[k];
    memset(y, 0, width * sizeof *y);
    for (p2pi_pick pick = { NULL, 0, 0 }; p2pi_rows_next(a, &pick, a->rows, self->x, u);)
        p2pi_rows_add(a, pick, u, y);
    for (size_t k = 0; k < width; k++)
        y[k] = scale_of(self, k) *
               (self->shape->curvature * y[k] / (double)a->rows + penalty_of(self->shape, k) * self->x[k]);
}

static double
largest_diagonal_entry(const scaled_bound *self)
{
    const p2pi_rows *a = &self->shape->a;
    double *squares = self->x, largest = 0;

    memset(squares, 0, a->cols * sizeof *squares);
    p2pi_rows_column_squares(a, squares);
    squares[a->cols] = (double)a->rows;
    for (size_t k = 0; k < p2pi_rows_width(a); k++) {
        const double entry = self->shape->curvature * squares[k] / (double)a->rows + penalty_of(self->shape, k);

        largest = fmax(largest, entry * scale_of(self, k) * scale_of(self, k));
    }
    return largest;
}

p2p_status
p2pi_column_scales_constants(const p2p_problem *self, const p2pi_linear_shape *shape, double *smoothness,
                             double *diagonal)
{
    scaled_bound bound = { self, shape, calloc(shape->a.cols + 1, sizeof *bound.x) };
    p2p_status st;

    if (bound.x == NULL)
        return p2pi_fail_memory("problem", (shape->a.cols + 1) * sizeof *bound.x);
    st = p2pi_lanczos_largest(p2pi_rows_width(&shape->a), apply_bound, &bound, smoothness);
    *diagonal = largest_diagonal_entry(&bound);
    free(bound.x);
    return st;
}

double
p2pi_scaled_row_square(const p2p_problem *self, const p2pi_rows *a, const double *scales, size_t row)
{
    if (scales == NULL)
        return p2pi_rows_square(a, row);
    const size_t begin = a->columns != NULL ? a->starts[row] : row * a->cols;
    const size_t end = a->columns != NULL ? a->starts[row + 1] : begin + a->cols;
    double sum = a->ones * scales[self->dim - 1] * scales[self->dim - 1];

    for (size_t i = begin; i < end; i++) {
        const double value = a->values[i] * scales[a->columns != NULL ? a->columns[i] : i - begin];

        sum += value * value;
    }
    return sum;
}

double
p2pi_scaled_penalty(const p2pi_rows *a, const double *scales, double penalty)
{
    const double largest = scales != NULL ? p2p_vec_norminf((p2p_view){ scales, a->cols, P2P_F64 }) : 1;

    return penalty * largest * largest;
}
