/*
 * Approximates a Hessian H by V V' + c I, from differences H q = (g(x + h q) - g(x)) / h of the gradient g
 * (nystrom.h). c is called the level.
 *
 *     Q = orthonormal basis of H (random signs),   Q'H Q = U diag(w) U'
 *     c = LEVEL_SHARE min |w|,                     V = (H - c I) Q U diag|w - c|^(-1/2)
 *
 * This Nystrom sketch is built one gradient at a time. The first probes optionally search for the step length h, the
 * next multiply H by random sign vectors (one power iteration), and the last multiply it by the basis Q.
 */
#include "core/preconditioner/sketch/nystrom.h"

#include "core/base/numeric/fused.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>

/* ---- constants, chosen empirically */

/* Maximum number of probes in the search for h. */
enum { TRIALS = 8 };
/* Factor by which h may miss its target. */
enum { SLACK = 32 };
/* One trial changes h by a factor between H_FACTOR^-2 and H_FACTOR. An overflow divides h by H_FACTOR. */
enum { H_FACTOR = 1000 };
/* h is at most max(|x|, 1) divided by this. */
enum { NEAR = 16 };
/* Relative size of a finite difference in double precision. */
static const double SHARE_OF_DOUBLES = 1e-6;
/* The same in single precision. */
static const double SHARE_OF_FLOATS = 1e-3;
/* A unit vector is independent of the others if a second orthogonalisation leaves more than this length. */
static const double INDEPENDENT = 0.5;
/* Eigenvalues below this fraction of the largest are ignored. */
static const double EIGENVALUE_SHARE = 1e-9;
/* Absolute floor on the eigenvalues, which keeps the level positive for a function without curvature. */
static const double EIGENVALUE_MIN = 1e-100;
/* The level relative to the smallest eigenvalue. It is below 1 because V divides by their difference. */
static const double LEVEL_SHARE = 0.9;

/* The columns of the sketch hold Q, and then H Q. */
static p2p_vec
direction(const p2pi_nystrom *self, size_t i)
{
    return p2pi_nth(self->sketch->columns, i);
}

static p2p_vec
product(const p2pi_nystrom *self, size_t i)
{
    return p2pi_nth(self->sketch->columns, self->width + i);
}

/* The relative size of a difference. It balances the rounding errors against the change of the Hessian. */
static double
relative_difference(const p2pi_nystrom *self)
{
    return self->type == P2P_F64 ? SHARE_OF_DOUBLES : SHARE_OF_FLOATS;
}

static void
draw_direction(p2pi_nystrom *self, p2p_vec q)
{
    p2p_vec_fill(q, 1);
    p2p_random_signs(&self->random, 1 / sqrt((double)q.dim), q.dim, q.data);
}

/* Q begins with random signs, or as I if it has a column for each entry. */
static void
choose_directions(p2pi_nystrom *self)
{
    for (size_t i = 0; i < self->width; i++)
        if (self->needs_power_step)
            draw_direction(self, direction(self, i));
        else {
            p2p_vec_zero(direction(self, i));
            p2p_vec_set(direction(self, i), i, 1);
        }
}

void
p2pi_nystrom_begin(p2pi_nystrom *self, p2pi_hessian_sketch *sketch, p2p_random random, size_t width)
{
    *self = (p2pi_nystrom){ .sketch = sketch, .random = random, .type = P2P_F64, .h = 1, .width = width };
    self->needs_power_step = width < sketch->columns.dim;
    choose_directions(self);
}

/* The search uses a Gaussian direction, because a function may be flat along an axis or a sign vector. */
void
p2pi_nystrom_search(p2pi_nystrom *self, p2pi_hessian_sketch *sketch, p2p_random random, size_t width, p2p_view x,
                    p2p_vec g)
{
    *self = (p2pi_nystrom){ .sketch = sketch,
                            .random = random,
                            .type = x.type,
                            .point = p2p_vec_norm2(x),
                            .slope = p2pi_length(g),
                            .width = width,
                            .trials = TRIALS };
    self->h = relative_difference(self) * (self->point > 0 ? self->point : 1);
    self->needs_power_step = width < x.dim;
    p2p_random_normal(&self->random, x.dim, direction(self, 0).data);
    p2p_vec_scale(direction(self, 0), 1 / p2pi_length(direction(self, 0)));
}

void
p2pi_nystrom_move(const p2pi_nystrom *self, p2p_vec y)
{
    p2pi_add(y, self->h, direction(self, self->done));
}

/*
 * Returns the factor by which to change h. Before the first steps the magnitude of x says little about its units, so
 * the gradient difference must also be a reasonable fraction of the gradient. Test:
 * the_probes_of_a_sketch_grow_with_the_gradient.
 */
static double
length_correction(const p2pi_nystrom *self, double largest_change)
{
    const double factor = relative_difference(self) * self->slope / largest_change;

    /*
     * Keep h if there is no gradient to compare with, or if it is close enough. This rule shortens h only at x = 0.
     */
    if (self->slope == 0 || (factor < SLACK && (self->point > 0 || factor * SLACK > 1)))
        return 1;
    return fmin(fmax(factor, 1.0 / (H_FACTOR * H_FACTOR)), H_FACTOR);
}

/*
 * One trial of h. A linear function would ask for ever longer probes, so h has a limit. A probe whose gradient
 * overflows becomes shorter. Tests: the_probes_of_a_linear_function_stay_near_the_point,
 * the_probes_of_a_sketch_step_back_from_a_wall.
 */
static void
fit_length(p2pi_nystrom *self, p2p_vec change)
{
    const double correction =
        p2pi_is_moderate(change) ? length_correction(self, p2pi_length(change)) : 1.0 / H_FACTOR;
    const double h = fmin(correction * self->h, fmax(self->point, 1) / NEAR);

    self->trials = h == self->h ? 0 : self->trials - 1;
    self->h = h;
    if (self->trials == 0)
        choose_directions(self);
}

/*
 * Returns false if column i lies in the span of the earlier ones. The second pass removes the errors of the first
 * one.
 */
static bool
orthonormalise(const p2pi_nystrom *self, size_t i)
{
    const p2p_vec q = direction(self, i);
    double length = 0;

    for (size_t pass = 0; pass < 2; pass++) {
        for (size_t j = 0; j < i; j++)
            p2pi_add(q, -p2pi_inner(direction(self, j), q), direction(self, j));
        if (!isnormal(length = p2pi_length(q)))
            return false;
        p2p_vec_scale(q, 1 / length);
    }
    return length > INDEPENDENT;
}

/*
 * Replace Q by an orthonormal basis of H Q, which favours the steep directions. A dependent column is drawn again.
 * Test: a_hessian_of_low_rank_gets_an_orthonormal_basis.
 */
static void
take_power_step(p2pi_nystrom *self)
{
    for (size_t i = 0; i < self->width; i++) {
        p2pi_assign(direction(self, i), product(self, i));
        while (!orthonormalise(self, i))
            draw_direction(self, direction(self, i));
    }
    self->needs_power_step = false;
}

/*
 * Store the symmetric part of Q'H Q in sketch->matrix. Returns the size of the antisymmetric part, which estimates
 * the finite-difference error.
 */
static double
project_hessian(const p2pi_nystrom *self)
{
    const size_t n = self->width;
    double *matrix = self->sketch->matrix, squares = 0;

    for (size_t i = 0; i < n; i++)
        p2pi_column_products(direction(self, 0), n, product(self, i), matrix + i * n);
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j <= i; j++) {
            const double upper = matrix[i * n + j], lower = matrix[j * n + i];

            matrix[i * n + j] = matrix[j * n + i] = (upper + lower) / 2;
            squares += (upper - lower) * (upper - lower);
        }
    return sqrt(squares / (double)n);
}

/*
 * Turn Q and H Q into V and c (nystrom.h). Eigenvalues below the finite-difference error are dropped, because they
 * would amplify it, and negative ones count by magnitude. Tests: the_level_of_a_sketch_stays_above_the_errors,
 * a_negative_curvature_counts_by_its_size.
 */
static void
build_sketch(const p2pi_nystrom *self)
{
    p2pi_hessian_sketch *sketch = self->sketch;
    const size_t n = self->width;
    /* The second term is the rounding error of the gradient, amplified by the difference quotient. */
    const double noise = fmax(project_hessian(self), p2p_dtype_epsilon(self->type) / 2 * self->slope / self->h);
    double least = INFINITY, largest = 0;

    p2pi_sketch_decompose(sketch, n);
    for (size_t j = 0; j < n; j++) {
        least = fmin(least, fabs(sketch->values[j]));
        largest = fmax(largest, fabs(sketch->values[j]));
    }
    least = fmax(fmax(least, EIGENVALUE_SHARE * largest), fmax(noise, EIGENVALUE_MIN));
    sketch->head->level = LEVEL_SHARE * least;
    for (size_t j = 0; j < n; j++) {
        p2pi_add(product(self, j), -sketch->head->level, direction(self, j));
        p2p_vec_scale(vec(n, sketch->vectors + j * n),
                      fabs(sketch->values[j]) < least ? 0 : 1 / sqrt(fabs(sketch->values[j] - sketch->head->level)));
    }
    p2pi_sketch_combine(sketch, n, n, n);
}

/* A product that is not finite counts as 0. Test: probes_without_a_gradient_give_a_finite_sketch. */
bool
p2pi_nystrom_take(p2pi_nystrom *self, p2p_vec change)
{
    const p2p_vec y = product(self, self->done);

    if (self->trials > 0) {
        fit_length(self, change);
        return true;
    }
    p2pi_assign(y, change);
    p2p_vec_scale(y, 1 / self->h);
    if (!p2pi_is_moderate(y))
        p2p_vec_zero(y);
    if ((self->done = (self->done + 1) % self->width) > 0)
        return true;
    if (self->needs_power_step) {
        take_power_step(self);
        return true;
    }
    build_sketch(self);
    return false;
}
