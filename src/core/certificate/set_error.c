#include "core/certificate/set_error.h"

#include "core/certificate/constant_loss.h"
#include "core/certificate/hessian_factor.h"

#include <math.h>
#include <string.h>

/* The error grows by this factor, so that rounding errors cannot put it below the true one. */
static const double ROUNDING_MARGIN = 1.0001;
/* A singular Jacobian gets this share of the largest entry of each row on its diagonal. It exceeds the noise of probes. */
static const double JACOBIAN_DAMPING = 1e-9;
/* Most passes of coordinate descent for a lasso. Fewer passes only make the bound larger. */
enum { SWEEPS = 300 };
/* They end if a pass gains less than this share of all earlier passes. */
static const double SETTLED = 1e-12;

/* The order of the terms is fixed, so that all nodes get the same bits. */
static double
inner(size_t dim, const double *a, const double *b)
{
    double sum = 0;

    for (size_t k = 0; k < dim; k++)
        sum += a[k] * b[k];
    return sum;
}

static void
add_multiple(size_t dim, double *to, double factor, const double *from)
{
    for (size_t k = 0; k < dim; k++)
        to[k] += factor * from[k];
}

/* Returns the sum of one entry of the posts. */
static double
total(const p2pi_site_set *set, size_t entry)
{
    double sum = 0;

    for (size_t i = 0; i < set->sites; i++)
        sum += set->all_stats[i] != NULL ? set->all_stats[i][entry] : 0;
    return sum;
}

/* ---- a lasso. With y = R'^-1 g, its squares at x + s are |u|^2 / 2 plus a constant, for u = R s + y */

/* Remove the part of v along a column. */
static void
project(size_t dim, double *v, const double *column)
{
    const double squares = inner(dim, column, column);

    if (squares > 0)
        add_multiple(dim, v, -inner(dim, v, column) / squares, column);
}

/* Fill the columns of R. The intercept has no penalty, so it is eliminated from them and from u. */
static void
take_columns(const p2pi_site_set *set, double *columns, double *u)
{
    const size_t dim = set->shape->dim, penalised = set->shape->penalised;

    for (size_t k = 0; k < dim; k++)
        for (size_t i = 0; i < dim; i++)
            columns[k * dim + i] = i <= k ? set->matrix[p2pi_triangle_at(dim, i, k)] : 0;
    if (penalised == dim)
        return;
    for (size_t k = 0; k < penalised; k++)
        project(dim, columns + k * dim, columns + penalised * dim);
    project(dim, u, columns + penalised * dim);
}

/* One pass of coordinate descent on z = x + s. Returns a measure of its gain. */
static double
sweep(const p2pi_site_stats_shape *shape, const double *columns, double l1, double *z, double *u)
{
    double gain = 0;

    for (size_t k = 0; k < shape->penalised; k++) {
        const double *column = columns + k * shape->dim, squares = inner(shape->dim, column, column);
        const double pull = squares * z[k] - inner(shape->dim, column, u);
        const double next = fabs(pull) > l1 ? (pull - copysign(l1, pull)) / squares : 0;

        add_multiple(shape->dim, u, next - z[k], column);
        gain += squares * (next - z[k]) * (next - z[k]);
        z[k] = next;
    }
    return gain;
}

/*
 * Any u whose slopes v = R'u are at most l1 gives the gap l1 |x|_1 + v'x + |y - u|^2 / 2. The u of the solution makes it
 * exact. The descent only comes near it, so u is scaled until its slopes are small enough.
 */
static double
lasso_gap(const p2pi_site_set *set, const double *y, double *work)
{
    const size_t dim = set->shape->dim, penalised = set->shape->penalised;
    const double l1 = set->shape->l1 * total(set, P2PI_STATS_WEIGHT);
    double *u = memcpy(work, y, dim * sizeof *y), *z = memcpy(u + dim, set->x, dim * sizeof *y), *columns = z + dim;
    double gains = 0, gain = INFINITY, steepest = l1, gap = 0;

    take_columns(set, columns, u);
    for (int pass = 0; pass < SWEEPS && gain > SETTLED * gains; pass++) {
        gain = sweep(set->shape, columns, l1, z, u);
        gains += gain;
    }
    for (size_t k = 0; k < penalised; k++)
        steepest = fmax(steepest, fabs(inner(dim, columns + k * dim, u)));
    for (size_t k = 0; k < dim; k++)
        u[k] *= l1 / steepest;
    for (size_t k = 0; k < penalised; k++)
        gap += l1 * fabs(set->x[k]) + inner(dim, columns + k * dim, u) * set->x[k];
    add_multiple(dim, u, -1, y);
    return fabs(gap) + inner(dim, u, u) / 2;
}

/* ---- a game */

static void
swap(double *a, double *b)
{
    const double first = *a;

    *a = *b;
    *b = first;
}

/* v = J^-1 v, by Gaussian elimination with scaled rows. An entry on which nothing depends does not move. */
static void
solve_jacobian(size_t dim, double *j, double *v)
{
    for (size_t i = 0; i < dim; i++) {
        double largest = 0;

        for (size_t k = 0; k < dim; k++)
            largest = fmax(largest, fabs(j[i * dim + k]));
        for (size_t k = 0; k < dim && largest > 0; k++)
            j[i * dim + k] /= largest;
        v[i] = v[i] == 0 ? 0 : v[i] / largest;
        j[i * dim + i] += JACOBIAN_DAMPING;
    }
    for (size_t k = 0; k < dim; k++) {
        size_t pivot = k;

        for (size_t i = k; i < dim; i++)
            pivot = fabs(j[i * dim + k]) > fabs(j[pivot * dim + k]) ? i : pivot;
        for (size_t c = k; c < dim; c++)
            swap(&j[k * dim + c], &j[pivot * dim + c]);
        swap(&v[k], &v[pivot]);
        for (size_t i = k + 1; i < dim; i++) {
            const double factor = -j[i * dim + k] / j[k * dim + k];

            add_multiple(dim - k, j + i * dim + k, factor, j + k * dim + k);
            v[i] += factor * v[k];
        }
    }
    for (size_t i = dim; i-- > 0;)
        v[i] = (v[i] - inner(dim - i - 1, j + i * dim + i + 1, v + i + 1)) / j[i * dim + i];
}

/* way: x - x_0. */
static double
error_of_game(const p2pi_site_set *set, double *g, double *way)
{
    const size_t dim = set->shape->dim;

    solve_jacobian(dim, set->matrix, g);
    add_multiple(dim, way, -1, g);
    return inner(dim, g, g) == 0 ? 0 : sqrt(inner(dim, g, g) / inner(dim, way, way));
}

/* ---- a minimisation */

/* Returns D. */
static double
suboptimality(const p2pi_site_set *set, const double *y, double *work)
{
    const p2pi_site_stats_shape *shape = set->shape;
    const double squares = inner(shape->dim, y, y);

    if (shape->l1 > 0)
        return lasso_gap(set, y, work);
    if (shape->loss == P2PI_CROSS_ENTROPY || shape->loss == P2PI_COUNTS)
        return squares + total(set, P2PI_STATS_SLACK);
    return squares / 2;
}

/* If x does not beat the constant, the formula falls as D grows. An upper bound of D then gives no bound of the error. */
static double
error_of_loss(const p2pi_site_set *set, double excess, const double *common)
{
    const p2pi_site_stats_shape *shape = set->shape;
    const bool is_upper_bound = shape->kind == P2PI_BY_LOGISTIC || shape->l1 > 0;
    double lead = -total(set, P2PI_STATS_LOSS);

    for (size_t i = 0; i < set->sites; i++)
        lead += set->all_stats[i] != NULL ? p2pi_constant_loss(shape, set->all_stats[i], common) : 0;
    if (lead + excess <= 0 || (lead <= 0 && is_upper_bound))
        return INFINITY;
    return excess / (lead + excess);
}

static double
error_of_minimisation(const p2pi_site_set *set, double *g, const double *common, double *work, double *step)
{
    const size_t dim = set->shape->dim;
    const double loss = total(set, P2PI_STATS_LOSS);

    p2pi_factor_solve_transposed(dim, set->matrix, g);
    const double excess = suboptimality(set, g, work);

    if (set->shape->loss != P2PI_NO_LABELS && !(excess < loss))
        return error_of_loss(set, loss, common);
    if (step != NULL) {
        add_multiple(dim, step, -1, g);
        p2pi_factor_solve(dim, set->matrix, step);
    }
    return error_of_loss(set, excess, common);
}

size_t
p2pi_set_error_work(const p2pi_site_stats_shape *shape)
{
    return shape->means + shape->dim * (shape->dim + 3);
}

double
p2pi_set_error(const p2pi_site_set *set, double *work, double *step)
{
    const p2pi_site_stats_shape *shape = set->shape;
    double *common = work, *g = common + shape->means;

    p2pi_pool_means(shape, set->all_stats, set->sites, INFINITY, common);
    for (size_t k = 0; k < shape->dim; k++)
        g[k] = total(set, p2pi_site_stats_gradient_at(shape) + k);
    if (step != NULL)
        memset(step, 0, shape->dim * sizeof *step);
    const double error = shape->kind == P2PI_BY_JACOBIAN
                             ? error_of_game(set, g, common)
                             : error_of_minimisation(set, g, common, g + shape->dim, step);

    return isnan(error) ? INFINITY : ROUNDING_MARGIN * error;
}
