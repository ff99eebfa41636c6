/*
 * Solves the affine variational inequality d = clip(d - (A d + f), lower, upper) by Mehrotra's predictor-corrector
 * interior-point method (affine_vi.h). Each finite bound ("side") has a slack s > 0 and a multiplier z > 0. Newton
 * steps drive the targets to 0 in
 *
 *     (A d + f)_k = sum of sign z over the sides of entry k,   sign (d_k - limit) = s,   s z = target
 */
#include "core/preconditioner/newton/affine_vi.h"

#include "core/base/keep_alive.h"
#include "core/base/numeric/double_vectors.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { ITERATIONS_MAX = 50 };
/* A residual within this many rounding errors of d meets any tolerance. Chosen empirically. */
enum { ROUNDINGS = 16 };
/* A step covers at most this fraction of the distance to the boundary. */
static const double TO_BOUNDARY = 0.995;
/* The method has jammed after this many steps in a row that cover less than this share of their direction. */
enum { SHORT_STEPS_MAX = 5 };
static const double SHORT_STEP = 0.01;

/* A finite bound, as the constraint sign (d_k - limit) = s >= 0. */
typedef struct {
    size_t k;
    double sign, limit;
    double s, z;   /* the slack and its multiplier */
    double ds, dz; /* their search directions */
    double target; /* the direction aims at s z = target */
} box_side;

typedef struct {
    p2pi_affine_vi vi;
    box_side *sides, *end;
    double *d, *force;         /* the iterate, and A d + f */
    double *step;              /* the search direction of d */
    p2pi_newton_matrix system; /* with the pattern of A */
    p2pi_work_account *work;
    bool has_factors, is_definite;
    double tolerance;
    unsigned iterations, short_steps;
} interior_point;

/* The doubles share one block, which begins with A. */
p2pi_affine_vi *
p2pi_affine_vi_new(size_t n, size_t nonzeros)
{
    interior_point *self = calloc(1, sizeof *self);

    if (self == NULL)
        return NULL;
    p2pi_affine_vi *vi = &self->vi;
    double **vectors[] = { &vi->f, &vi->lower, &vi->upper, &vi->solution, &self->d, &self->force, &self->step };
    const size_t count = sizeof vectors / sizeof *vectors;

    vi->n = n;
    vi->a = calloc(2 * nonzeros + count * n, sizeof *vi->a);
    vi->start = calloc(n + 1 + nonzeros, sizeof *vi->start);
    self->sides = calloc(2 * n, sizeof *self->sides);
    if (vi->a == NULL || vi->start == NULL || self->sides == NULL) {
        p2pi_affine_vi_destroy(&vi);
        return NULL;
    }
    vi->rows = vi->start + n + 1;
    self->system.a = (p2pi_sparse_matrix){ n, vi->start, vi->rows, vi->a + nonzeros };
    for (size_t i = 0; i < count; i++)
        *vectors[i] = vi->a + 2 * nonzeros + i * n;
    return vi;
}

void
p2pi_affine_vi_destroy(p2pi_affine_vi **vi)
{
    interior_point *self = (interior_point *)*vi;

    if (self == NULL)
        return;
    p2pi_newton_matrix_release(&self->system);
    free(self->vi.start);
    free(self->vi.a);
    free(self->sides);
    free(self);
    *vi = NULL;
}

static void
analyse(void *context)
{
    interior_point *self = context;

    self->work->next = p2pi_newton_matrix_analyse(&self->system) ? p2pi_newton_matrix_work(&self->system) : NAN;
}

bool
p2pi_affine_vi_analyse(p2pi_affine_vi *vi, p2pi_work_account *work)
{
    ((interior_point *)vi)->work = work;
    p2pi_keep_alive_during(analyse, vi, vi->n);
    return !isnan(work->next);
}

static bool
is_fixed(const p2pi_affine_vi *vi, size_t k)
{
    return vi->lower[k] == vi->upper[k];
}

/*
 * Add a bound, unless it is too distant to matter or its entry is fixed. Start with s z = length^2 and the s - z of
 * the point 0, so that a short step keeps the active set as a warm start.
 */
static void
add_side(interior_point *self, size_t k, double sign, double limit, double length)
{
    const double half = (fabs(limit) - fmax(sign * self->vi.f[k], 0)) / 2;
    const double large = fabs(half) + hypot(half, length), small = length * (length / large);

    if (fabs(limit) * DBL_EPSILON < length && !is_fixed(&self->vi, k))
        *self->end++ = (box_side){
            .k = k, .sign = sign, .limit = limit, .s = half > 0 ? large : small, .z = half > 0 ? small : large
        };
}

/* Update the force, leave the projected point in `step`, and return the length of the residual. */
static double
residual(const interior_point *self)
{
    const p2pi_affine_vi *vi = &self->vi;

    memcpy(self->force, vi->f, vi->n * sizeof *vi->f);
    for (size_t k = 0; k < vi->n; k++)
        for (int e = vi->start[k]; e < vi->start[k + 1]; e++)
            self->force[vi->rows[e]] += vi->a[e] * self->d[k];
    for (size_t k = 0; k < vi->n; k++)
        self->step[k] = fmin(fmax(self->d[k] - self->force[k], vi->lower[k]), vi->upper[k]);
    return p2p_vec_distance(view(vi->n, self->step), view(vi->n, self->d));
}

/*
 * Factorise the Newton system. Returns false if that fails or would exceed the work limit. Eliminating ds and dz
 * leaves the matrix A + diag(z / s). A fixed entry gets a row of the identity.
 */
static bool
factorise(interior_point *self)
{
    const p2pi_affine_vi *vi = &self->vi;
    double *values = self->system.a.values;

    if (self->has_factors && self->end == self->sides) /* without bounds, the matrix stays the same */
        return true;
    if (self->work->done + self->work->next > self->work->limit)
        return false;
    for (size_t k = 0; k < vi->n; k++)
        for (int e = vi->start[k]; e < vi->start[k + 1]; e++)
            values[e] = is_fixed(vi, k) || is_fixed(vi, (size_t)vi->rows[e]) ? e == vi->start[k] : vi->a[e];
    for (const box_side *b = self->sides; b < self->end; b++)
        values[vi->start[b->k]] += b->z / b->s;
    self->has_factors = p2pi_newton_matrix_factorise(&self->system, &self->work->done);
    self->work->next = p2pi_newton_matrix_work(&self->system);
    self->work->lacks_memory |= p2pi_newton_matrix_lacks_memory(&self->system);
    return self->has_factors;
}

/* Compute the Newton direction towards the targets. Returns the share of it that keeps all s and z positive. */
static double
newton_direction(const interior_point *self)
{
    double inverse = TO_BOUNDARY;

    for (size_t k = 0; k < self->vi.n; k++)
        self->step[k] = is_fixed(&self->vi, k) ? 0 : -self->force[k];
    for (box_side *b = self->sides; b < self->end; b++) {
        b->ds = b->sign * (self->d[b->k] - b->limit) - b->s;
        self->step[b->k] += b->sign * (b->target - b->z * b->ds) / b->s;
    }
    p2pi_newton_matrix_substitute(&self->system, self->step);
    for (box_side *b = self->sides; b < self->end; b++) {
        b->ds += b->sign * self->step[b->k];
        b->dz = (b->target - b->z * b->ds) / b->s - b->z;
        inverse = fmax(inverse, fmax(-b->ds / b->s, -b->dz / b->z));
    }
    return TO_BOUNDARY / inverse;
}

/* The predictor aims at s z = 0. The further it gets, the less the corrector turns towards the central path. */
static void
predict_and_correct(interior_point *self)
{
    double share = newton_direction(self), now = 0, then = 0;

    for (const box_side *b = self->sides; b < self->end; b++) {
        now += b->s * b->z;
        then += (b->s + share * b->ds) * (b->z + share * b->dz);
    }
    for (box_side *b = self->sides; b < self->end; b++)
        b->target = pow(fmin(then / now, 1), 3) * now / (double)(self->end - self->sides) - share * b->ds * b->dz;
    share = newton_direction(self);
    self->short_steps = share < SHORT_STEP ? self->short_steps + 1 : 0;
    p2p_vec_axpy(vec(self->vi.n, self->d), share, view(self->vi.n, self->step));
    for (box_side *b = self->sides; b < self->end; b++) {
        b->s += share * b->ds;
        b->z += share * b->dz;
        b->target = 0;
    }
}

void
p2pi_affine_vi_start(p2pi_affine_vi *vi, double stretch, double tolerance)
{
    interior_point *self = (interior_point *)vi;

    memset(self->d, 0, vi->n * sizeof *self->d);
    memset(vi->solution, 0, vi->n * sizeof *vi->solution);
    self->end = self->sides;
    self->tolerance = tolerance;
    vi->residual = INFINITY;
    self->has_factors = false;
    self->iterations = self->short_steps = 0;
    const double length = stretch * residual(self);

    for (size_t k = 0; k < vi->n; k++) {
        add_side(self, k, 1, vi->lower[k], length);
        add_side(self, k, -1, vi->upper[k], length);
    }
}

static void
iterate(void *context)
{
    interior_point *self = context;
    p2pi_affine_vi *vi = context;

    for (;;) {
        const double now = residual(self);
        const double rounding = ROUNDINGS * DBL_EPSILON * p2p_vec_norm2(view(vi->n, self->d));

        if (now < vi->residual) {
            vi->residual = now;
            memcpy(vi->solution, self->step, vi->n * sizeof *vi->solution);
        }
        vi->has_jammed = self->short_steps >= SHORT_STEPS_MAX;
        if (!(now > self->tolerance + rounding) || vi->has_jammed)
            return;
        if (++self->iterations >= ITERATIONS_MAX || !factorise(self))
            return;
        predict_and_correct(self);
    }
}

bool
p2pi_affine_vi_solve(p2pi_affine_vi *vi, p2pi_work_account *work)
{
    interior_point *self = (interior_point *)vi;

    self->work = work;
    p2pi_keep_alive_during(iterate, vi, vi->n);
    return self->iterations != 1 || self->has_factors;
}

/* The terms z / s are huge for the entries on a bound, and negligible for the others. */
static void
test_definiteness(void *context)
{
    interior_point *self = context;

    self->is_definite = self->has_factors && p2pi_newton_matrix_is_definite(&self->system, self->step);
}

bool
p2pi_affine_vi_is_definite(p2pi_affine_vi *vi)
{
    p2pi_keep_alive_during(test_definiteness, vi, vi->n);
    return ((interior_point *)vi)->is_definite;
}
