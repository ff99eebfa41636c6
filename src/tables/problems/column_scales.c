/*
 * Diagonal (Jacobi) scaling and centring of a linear model with the data matrix A (column_scales.h). A method works
 * on z, where x = C S z, C accounts for the column means, and S is diagonal. Each factor of S is the power of 2 that
 * brings one diagonal entry of the Hessian bound close to 1:
 *
 *     bound = curvature A'A / rows + penalty I
 *
 * The "size" of a column is the binary exponent of its root mean square, over all rows (`of_rows`) or over its
 * non-zero values (`of_values`).
 */
#include "tables/problems/column_scales.h"

#include "core/base/assertion.h"
#include "core/base/fail.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/lanczos.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Values differ much if their binary exponents differ by more than this. */
enum { SIMILAR_EXPONENTS = 4 };
/* A column with this binary exponent is much shorter than the column of ones. */
enum { SHORT_EXPONENT = -2 };

/*
 * The columns are centred if the squares of mean / deviation add up to more than this. The angle between the columns
 * and the ones then costs a factor of about 3 in the condition number.
 */
static const double OFFSETS_MIN = 0.25;
/*
 * A mean is rounded to this many bits below the deviation. Other orders of the sums then rarely change the variables.
 */
enum { MEAN_BITS = 10 };

/* The columns for which scales are chosen. */
typedef struct {
    const p2pi_linear_shape *shape;
    p2pi_column_sizes sizes;
} column_set;

/* The column of the intercept follows the features. */
static p2pi_column_size
size_of(const column_set *self, size_t k)
{
    if (k == self->shape->a.cols)
        return p2pi_column_size_of(1, 1, 1);
    return k < self->sizes.count ? self->sizes.of[k] : p2pi_column_size_of(0, 0, 1);
}

static double
penalty_of(const p2pi_linear_shape *shape, size_t k)
{
    return k < shape->a.cols ? shape->penalty : 0;
}

/*
 * Returns true if the columns need scaling. The column with the largest norm sets the step size. It slows down a
 * column whose values are much smaller.
 */
static bool
differ_much(const column_set *self, size_t columns)
{
    p2pi_column_size largest = size_of(self, 0);
    int smallest = INT8_MAX;

    for (size_t k = 0; k < columns; k++) {
        const p2pi_column_size size = size_of(self, k);

        if (size.of_rows > largest.of_rows)
            largest = size;
        if (size.of_values != P2PI_NO_SIZE && size.of_values < smallest)
            smallest = (int)size.of_values;
    }
    return largest.of_values - smallest > SIMILAR_EXPONENTS;
}

/*
 * Set each scale to about bound_kk^(-1/2). An empty column without a penalty has no curvature. It gets the least
 * scale, because a latecomer may fill it.
 */
static void
find_scales(const column_set *self, double *scales)
{
    const p2pi_linear_shape *shape = self->shape;
    const size_t width = p2pi_rows_width(&shape->a);
    double least = INFINITY;

    for (size_t k = 0; k < width; k++) {
        const int size = (int)size_of(self, k).of_rows;
        const double entry = (size == P2PI_NO_SIZE ? 0 : ldexp(shape->curvature, 2 * size)) + penalty_of(shape, k);

        scales[k] = entry > 0 ? ldexp(1, -p2pi_column_size_of(entry, 1, 1).of_rows) : INFINITY;
        least = fmin(least, scales[k]);
    }
    for (size_t k = 0; k < width; k++)
        if (isinf(scales[k]))
            scales[k] = least;
}

/* The intercept's column of ones can have a far larger norm than all others, as with tf-idf. It is then scaled to
 * about twice the largest of them, including the penalty. Scaling it further would lower the strong convexity
 * constant, because the other columns nearly span it. */
static double
scale_of_intercept(const column_set *self)
{
    const p2pi_linear_shape *shape = self->shape;
    int largest = P2PI_NO_SIZE;

    for (size_t k = 0; k < shape->a.cols; k++)
        if (size_of(self, k).of_rows > largest)
            largest = (int)size_of(self, k).of_rows;
    if (!shape->a.ones || largest == P2PI_NO_SIZE || largest > SHORT_EXPONENT)
        return 1;
    const double square = ldexp(1, 2 * largest) + shape->penalty / shape->curvature;

    return fmin(ldexp(2, p2pi_column_size_of(square, 1, 1).of_rows), 1);
}

static bool
has_mixed_units(const column_set *self)
{
    const p2pi_rows *a = &self->shape->a;

    return differ_much(self, scale_of_intercept(self) < 1 ? a->cols : p2pi_rows_width(a));
}

/*
 * The factors are laid out like x: the weights of each class, and then the intercepts. They are found for one class
 * and copied to the others. `first` is the first factor that is not 1. Returns scales without centres, or NULL
 * without memory.
 */
static p2pi_scales *
new_scales(p2p_problem *problem, const column_set *columns)
{
    const p2pi_linear_shape *shape = columns->shape;
    const size_t features = shape->a.cols, weights = shape->classes * features;
    p2pi_scales *self = p2pi_arena_take(problem->arena, sizeof *self);
    double *factors = p2pi_arena_array(problem->arena, problem->dim, sizeof *factors);

    if (self == NULL || factors == NULL)
        return NULL;
    *self = (p2pi_scales){ .factors = factors, .outputs = shape->classes, .features = features };
    p2p_vec_fill(vec(problem->dim, factors), 1);
    if (has_mixed_units(columns))
        find_scales(columns, factors);
    else if (shape->a.ones)
        factors[features] = scale_of_intercept(columns);
    for (size_t c = 0; shape->a.ones && c < shape->classes; c++)
        factors[weights + c] = factors[features];
    for (size_t c = 1; c < shape->classes; c++)
        memcpy(factors + c * features, factors, features * sizeof *factors);
    while (self->first < problem->dim && factors[self->first] == 1)
        self->first++;
    return self;
}

/* ---- the centres */

static bool
has_offsets(const p2pi_column_sizes *sizes)
{
    double offsets = 0;

    for (size_t i = 0; i < sizes->mean_count; i++) {
        const p2pi_column_mean *m = &sizes->means[i];

        offsets += m->mean != 0 ? m->mean / m->variance * m->mean : 0;
    }
    return offsets > OFFSETS_MIN;
}

p2pi_column_size
p2pi_centred_size(const p2pi_column_mean *m, p2pi_column_size size)
{
    const p2pi_column_size of_deviation = p2pi_column_size_of(m->variance, 1, 1);
    const bool is_indicator = fabs(m->mean * (1 - m->mean) - m->variance) < 1e-6 * m->variance;

    if (of_deviation.of_rows == P2PI_NO_SIZE)
        return of_deviation;
    if (!is_indicator)
        size.of_values = (int8_t)fmax(size.of_values + of_deviation.of_rows - size.of_rows, -INT8_MAX);
    size.of_rows = of_deviation.of_rows;
    return size;
}

/*
 * Rounds the mean to a multiple of a power of 2, MEAN_BITS binary places below the standard deviation. The mean of a
 * constant column stays exact.
 */
static double
rounded_mean(const p2pi_column_mean *m)
{
    const double unit = ldexp(1, p2pi_column_size_of(m->variance, 1, 1).of_rows - MEAN_BITS);

    return m->variance > 0 ? unit * round(m->mean / unit) : m->mean;
}

static p2p_status
choose_centred(p2p_problem *self, const column_set *raw)
{
    size_t count = 0;
    column_set columns = { .shape = raw->shape };
    p2pi_centre *centres = p2pi_arena_array(self->arena, raw->sizes.mean_count, sizeof *centres);
    p2pi_scales *scales;

    if (centres == NULL || p2pi_column_sizes_copy(&columns.sizes, &raw->sizes, self->arena) != P2P_OK)
        return P2P_ENOMEM;
    for (size_t i = 0; i < raw->sizes.mean_count; i++) {
        const p2pi_column_mean *m = &raw->sizes.means[i];

        if (p2pi_problem_is_reference(self, m->feature)) /* its weight does not move the scores */
            continue;
        centres[count++] = (p2pi_centre){ m->feature, rounded_mean(m) };
        columns.sizes.of[m->feature] = p2pi_centred_size(m, raw->sizes.of[m->feature]);
    }
    if ((scales = new_scales(self, &columns)) == NULL)
        return P2P_ENOMEM;
    scales->centres = centres;
    scales->centre_count = count;
    scales->is_relative = raw->shape->is_relative;
    self->centred = scales;
    return P2P_OK;
}

bool
p2pi_knows_all_rows(const p2p_problem *self)
{
    return self->data->whole->sizes.count > 0 && self->data->schema.site_count == self->nodes;
}

p2p_status
p2pi_column_scales_choose(p2p_problem *self, const p2pi_linear_shape *shape)
{
    const column_set columns = { shape, self->data->whole->sizes };

    if (!p2pi_knows_all_rows(self))
        return P2P_OK;
    P2PI_ASSERT(columns.sizes.count <= shape->a.cols);
    if (has_mixed_units(&columns) || scale_of_intercept(&columns) < 1)
        self->scales = new_scales(self, &columns);
    P2P_TRY(p2pi_arena_status(self->arena));
    return shape->a.ones && has_offsets(&columns.sizes) ? choose_centred(self, &columns) : P2P_OK;
}

p2p_status
p2pi_column_scales_add_centres(p2p_problem *self, p2pi_scales *scales)
{
    const p2pi_column_sizes *sizes = &self->data->whole->sizes;
    p2pi_centre *centres;

    if (!has_offsets(sizes))
        return P2P_OK;
    if ((centres = p2pi_arena_array(self->arena, sizes->mean_count, sizeof *centres)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < sizes->mean_count; i++)
        centres[i] = (p2pi_centre){ sizes->means[i].feature, rounded_mean(&sizes->means[i]) };
    scales->centres = centres;
    scales->centre_count = sizes->mean_count;
    return P2P_OK;
}

/* ---- the constants */

typedef struct {
    p2pi_scales scales; /* of one class */
    const p2pi_linear_shape *shape;
    double *x;
} scaled_bound;

/* y = S C'(curvature A'A / rows + penalty I) C S z */
static void
apply_bound(void *user, const double *z, double *y)
{
    const scaled_bound *self = user;
    const p2pi_rows *a = &self->shape->a;
    const size_t width = p2pi_rows_width(a);
    double u[P2PI_BLOCK];

    p2pi_scales_to_x(&self->scales, view(width, z), vec(width, self->x));
    memset(y, 0, width * sizeof *y);
    for (p2pi_pick pick = { NULL, 0, 0 }; p2pi_rows_next(a, &pick, a->rows, self->x, u);)
        p2pi_rows_add(a, pick, u, y);
    for (size_t k = 0; k < width; k++)
        y[k] = self->shape->curvature * y[k] / (double)a->rows + penalty_of(self->shape, k) * self->x[k];
    p2pi_scales_pull(&self->scales, vec(width, y));
}

/* Turn the sums of squares into those around the centres. sums: scratch. */
static void
centre_squares(const scaled_bound *self, double *squares, double *sums)
{
    const p2pi_rows *a = &self->shape->a;
    double ones[P2PI_BLOCK];

    p2p_vec_fill(vec(P2PI_BLOCK, ones), 1);
    for (p2pi_pick pick = { NULL, 0, 0 }; p2pi_pick_next(&pick, a->rows, p2pi_rows_block(a));)
        p2pi_rows_add(a, pick, ones, sums);
    for (size_t i = 0; i < self->scales.centre_count; i++) {
        const p2pi_centre c = self->scales.centres[i];

        squares[c.feature] += c.mean * (c.mean * (double)a->rows - 2 * sums[c.feature]);
    }
}

/* sums: zeros for each column. */
static double
largest_diagonal_entry(const scaled_bound *self, double *sums)
{
    const p2pi_rows *a = &self->shape->a;
    double *squares = self->x, largest = 0;

    memset(squares, 0, a->cols * sizeof *squares);
    p2pi_rows_column_squares(a, squares);
    squares[a->cols] = (double)a->rows;
    if (self->scales.centre_count > 0)
        centre_squares(self, squares, sums);
    for (size_t k = 0; k < p2pi_rows_width(a); k++) {
        const double entry = self->shape->curvature * squares[k] / (double)a->rows + penalty_of(self->shape, k);

        largest = fmax(largest, entry * self->scales.factors[k] * self->scales.factors[k]);
    }
    return largest;
}

/* All classes have the same factors. The weights of the last class and the first intercept lie side by side. */
static p2pi_scales
scales_of_one_class(p2pi_scales all)
{
    all.factors += (all.outputs - 1) * all.features;
    all.first = 0;
    all.outputs = 1;
    all.is_relative = false;
    return all;
}

/*
 * Compute the largest eigenvalue L and the largest diagonal entry of the bound in z. With a large mean, the centred
 * squares lose their digits. No diagonal entry exceeds L.
 */
p2p_status
p2pi_column_scales_constants(const p2pi_scales *scales, const p2pi_linear_shape *shape, double *smoothness,
                             double *diagonal)
{
    const size_t width = shape->a.cols + 1;
    scaled_bound bound = { scales_of_one_class(*scales), shape, calloc(2 * width, sizeof *bound.x) };
    p2p_status st;

    if (bound.x == NULL)
        return p2pi_fail_memory("problem", 2 * width * sizeof *bound.x);
    st = p2pi_lanczos_largest(p2pi_rows_width(&shape->a), apply_bound, &bound, smoothness);
    *diagonal = fmin(largest_diagonal_entry(&bound, bound.x + width), *smoothness);
    free(bound.x);
    return st;
}

/* sum_k (a_k scales_k)^2 over one row, including the intercept's implicit column of ones. */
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
