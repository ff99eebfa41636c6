/*
 * Estimates the error of the point x at which a minimisation's Newton attempt has converged (return_test.h). The test
 * displaces x, and requires Newton steps to bring it back. If they reach y, and the Hessian is positive definite,
 *
 *     error = max_k (|y_k - x_k| + blur_k) / |x_k|
 *
 * where `blur` is the effect of rounding errors. t holds the attempt's scales.
 */
#include "core/preconditioner/newton/return_test.h"

#include "core/base/numeric/probe_direction.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- constants, chosen empirically */

/* The displacement is this many times the effect of rounding errors, but at most this share of x. */
static const double AMPLIFICATION = 1e4, DISPLACEMENT_MAX = 1e-2;
/* The point is back if at most this share of the displacement remains. */
static const double REMAINDER_MAX = 1e-3;
/* The first step uses the attempt's last Hessian, and the others a new one. */
enum { STEPS_MAX = 4 };
/* An entry within this multiple of the uncertainty counts as 0. */
enum { NOISE_MARGIN = 4 };

static size_t
dim_of(const p2pi_return_test *self)
{
    return self->attempt->jacobian->problem->dim;
}

static bool
is_free(const p2pi_return_test *self, size_t k)
{
    return !p2pi_is_at_limit(p2pi_limits_of(self->attempt->jacobian->problem, k), self->x[k]);
}

/* Returns the largest entry of (y - x) / t. */
static double
distance(const p2pi_return_test *self)
{
    double largest = 0;

    for (size_t k = 0; k < dim_of(self); k++)
        largest = fmax(largest, fabs(self->attempt->y[k] - self->x[k]) / self->attempt->t[k]);
    return largest;
}

static void
finish(const p2pi_return_test *self)
{
    memcpy(self->attempt->y, self->x, dim_of(self) * sizeof *self->x);
    self->attempt->state = P2PI_HAS_CONVERGED;
}

/*
 * Move y away from x, both at random and along the flat directions. Returns false if the test is impossible. The
 * response to a random force is one step of inverse iteration, so the flattest directions dominate it.
 */
static bool
displace(p2pi_return_test *self)
{
    p2pi_josephy_newton *attempt = self->attempt;
    const double force = AMPLIFICATION * p2pi_josephy_newton_rounding(attempt) / sqrt((double)dim_of(self));

    for (size_t k = 0; k < dim_of(self); k++)
        attempt->g[k] = attempt->f[k] + force * p2pi_direction_entry(k, 1) / attempt->t[k];
    if (!p2pi_josephy_newton_full_step(attempt, 0))
        return false;
    const double response = distance(self);

    for (size_t k = 0; k < dim_of(self); k++)
        self->flat[k] = attempt->y[k] - self->x[k];
    if (!(response > 0 && response / AMPLIFICATION < REMAINDER_MAX * DISPLACEMENT_MAX * self->size))
        return false;
    self->displacement = self->size * p2pi_clip(response / self->size, sqrt(attempt->precision), DISPLACEMENT_MAX);
    for (size_t k = 0; k < dim_of(self); k++) {
        const p2pi_limits limits = p2pi_limits_of(attempt->jacobian->problem, k);
        const double flat = self->flat[k];
        const double move = flat / response + (is_free(self, k) ? attempt->t[k] * p2pi_direction_entry(k, 2) : 0);

        self->blur[k] = fabs(flat) / AMPLIFICATION;
        attempt->y[k] = p2pi_clip(self->x[k] + self->displacement * move, limits.lower, limits.upper);
    }
    return true;
}

p2pi_return_test *
p2pi_return_test_new(p2pi_josephy_newton *attempt)
{
    const size_t dim = attempt->jacobian->problem->dim;
    p2pi_return_test *self = calloc(1, sizeof *self + 3 * dim * sizeof(double));

    if (self == NULL)
        return NULL;
    self->attempt = attempt;
    self->error = NAN;
    self->blur = self->x + dim;
    self->flat = self->blur + dim;
    memcpy(self->x, attempt->y, dim * sizeof *self->x);
    for (size_t k = 0; k < dim; k++)
        self->size = fmax(self->size, is_free(self, k) ? fabs(self->x[k]) / attempt->t[k] : 0);
    /* With a simplex, the matrix is not symmetric, and its pivots cannot tell a minimum from a saddle. */
    if (attempt->simplices > 0 || !displace(self))
        finish(self);
    return self;
}

static double
uncertainty_of(const p2pi_return_test *self, size_t k)
{
    return fabs(self->attempt->y[k] - self->x[k]) + self->blur[k];
}

/* An entry that cannot be told from 0 is measured against the size of x instead of its own. */
static double
largest_relative_error(const p2pi_return_test *self)
{
    const double *t = self->attempt->t;
    double noise = 0, error = 0;

    for (size_t k = 0; k < dim_of(self); k++)
        noise = fmax(noise, uncertainty_of(self, k) / t[k]);
    for (size_t k = 0; k < dim_of(self); k++)
        if (fabs(self->x[k]) > NOISE_MARGIN * noise * t[k])
            error = fmax(error, uncertainty_of(self, k) / fabs(self->x[k]));
    return fmax(error, noise / self->size);
}

/* A direction that only the entries left out of the Hessian make flat has about 1 / sqrt(dim) of the displacement. */
static double
remainder_max(const p2pi_return_test *self)
{
    return REMAINDER_MAX / (self->attempt->jacobian->sums.is_truncated ? sqrt((double)dim_of(self)) : 1);
}

void
p2pi_return_test_advance(p2pi_return_test *self)
{
    const bool has_stepped = p2pi_josephy_newton_full_step(self->attempt, 0);
    const bool is_back = has_stepped && distance(self) <= remainder_max(self) * self->displacement;

    if (is_back && p2pi_affine_vi_is_definite(self->attempt->subproblem))
        self->error = largest_relative_error(self);
    if (is_back || !has_stepped || ++self->steps == STEPS_MAX)
        finish(self);
    else if (self->steps == 1)
        self->attempt->state = P2PI_WANTS_JACOBIAN;
}
