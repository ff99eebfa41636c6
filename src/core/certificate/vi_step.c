/*
 * Computes the Newton step s of a variational inequality by parametric principal pivoting (vi_step.h). With the
 * operator g and its Jacobian J at x, and the projection P onto the feasible set,
 *
 *     x + s = P(x + s - (g + J s))
 *
 * M and q below are J and g, extended by one equation for the total of each simplex.
 *
 * The unknowns z are the step, followed by one multiplier for each simplex. Each entry of the force M z + q must be
 * 0, unless that unknown is held at a bound against which the force pushes it.
 *
 * z starts at 0 with the active set of x, and with invented forces that make this a solution. Both then move in a
 * straight line towards the true solution for the present active set, until an unknown reaches a bound or a force
 * changes its sign. That unknown is held or released, which gives the next line. If J is monotone, the path is
 * unique.
 */
#include "core/certificate/vi_step.h"

#include "core/problem/limits.h"

#include <math.h>
#include <string.h>

/* Added to the diagonal of the row-scaled Jacobian, which may be singular. It exceeds the finite-difference noise. */
static const double DAMPING = 1e-9;
/* The scale of a row of zeros, relative to its entry of g. It is tiny, because only a bound can end such a step. */
static const double CONSTANT_ROW = 1e-30;
/* Violations below this share of the step are ignored. The damping can amplify rounding errors to this size. */
static const double NEGLIGIBLE = 1e-7;

enum { AT_LOWER = -1, FREE = 0, AT_UPPER = 1 };
enum { VECTORS = 9 }; /* in a `path` */

typedef struct {
    size_t n;
    double *m, *q, *lower, *upper;
    double *side;                /* AT_LOWER, FREE or AT_UPPER */
    double *z, *force;           /* the present point of the path */
    double *end_z, *end_force;   /* the end of the present line */
    double *system, *right_side; /* scratch */
} path;

bool
p2pi_vi_step_supports(const p2p_problem *problem)
{
    if (!(problem->flags & P2P_PROBLEM_VI) || !p2pi_set_is_preconditionable(problem))
        return false;
    for (size_t i = 0; i < problem->domain.count; i++)
        if (problem->domain.parts[i].limits.l1 > 0)
            return false;
    return true;
}

static size_t
count_unknowns(size_t dim, const p2p_problem *constrained)
{
    p2pi_simplex simplex;

    for (size_t part = 0; constrained != NULL && p2pi_next_simplex(constrained, &part, &simplex);)
        dim++;
    return dim;
}

size_t
p2pi_vi_step_work(size_t dim, const p2p_problem *constrained)
{
    const size_t n = count_unknowns(dim, constrained);

    return n * (2 * n + VECTORS);
}

static double
max_norm(size_t count, const double *v)
{
    double largest = 0;

    for (size_t k = 0; k < count; k++)
        largest = fmax(largest, fabs(v[k]));
    return largest;
}

/* ---- the problem */

static path
path_in(double *work, size_t n)
{
    path self = { .n = n, .m = memset(work, 0, n * (2 * n + VECTORS) * sizeof *work), .system = work + n * n };
    double **vectors[VECTORS] = { &self.q,     &self.lower, &self.upper,     &self.side,      &self.z,
                                  &self.force, &self.end_z, &self.end_force, &self.right_side };

    for (size_t i = 0; i < VECTORS; i++)
        *vectors[i] = work + n * (2 * n + i);
    return self;
}

/* Fill in row k of M and q, and the bounds of the step. An entry of x on a bound begins as held. */
static void
set_entry_row(const path *self, const p2pi_linear_game *vi, size_t k)
{
    const p2pi_limits limits =
        vi->constrained != NULL ? p2pi_limits_of(vi->constrained, k) : (p2pi_limits){ -INFINITY, INFINITY, 0 };

    memcpy(self->m + k * self->n, vi->jacobian + k * vi->dim, vi->dim * sizeof *self->m);
    self->q[k] = vi->g[k];
    self->lower[k] = limits.lower - vi->x[k];
    self->upper[k] = limits.upper - vi->x[k];
    self->z[k] = fmin(fmax(0, self->lower[k]), self->upper[k]);
    if (self->lower[k] >= 0)
        self->side[k] = AT_LOWER;
    else if (self->upper[k] <= 0)
        self->side[k] = AT_UPPER;
}

/*
 * Unknown i is the multiplier of the simplex, in the units of x. It is measured from the mean force on the free
 * entries, because the damping would otherwise turn a constant payoff into a step. An upper bound at the total is
 * redundant, and is dropped so that a vertex has a free entry too.
 */
static void
set_simplex_row(const path *self, const p2pi_linear_game *vi, p2pi_simplex simplex, size_t i)
{
    const size_t count = simplex.end - simplex.from;
    const double slope = max_norm(count * vi->dim, vi->jacobian + simplex.from * vi->dim);
    const double unit = slope > 0 ? slope : max_norm(count, vi->g + simplex.from) / simplex.total;
    const double rounding = p2pi_limits_rounding(vi->constrained) * simplex.total;
    double deficit = simplex.total, forces = 0, free_entries = 0;

    for (size_t k = simplex.from; k < simplex.end; k++) {
        if (vi->x[k] + self->upper[k] >= simplex.total - rounding) {
            self->upper[k] = INFINITY;
            self->side[k] = self->side[k] == AT_LOWER ? AT_LOWER : FREE;
        }
        deficit -= vi->x[k];
        forces += self->side[k] == FREE ? vi->g[k] : 0;
        free_entries += self->side[k] == FREE;
    }
    for (size_t k = simplex.from; k < simplex.end; k++) {
        self->q[k] -= forces / fmax(free_entries, 1);
        self->m[k * self->n + i] = unit;
        self->m[i * self->n + k] = -1;
    }
    self->q[i] = fabs(deficit) > rounding ? deficit : 0;
    self->lower[i] = -INFINITY;
    self->upper[i] = INFINITY;
}

/* Give force k the units of x. Thanks to the damping, an entry that does not appear in the problem gets no step. */
static void
scale_row(const path *self, size_t k)
{
    double *row = self->m + k * self->n;
    const double largest = max_norm(self->n, row), scale = largest > 0 ? largest : CONSTANT_ROW * fabs(self->q[k]);

    for (size_t c = 0; c < self->n && scale > 0; c++)
        row[c] /= scale;
    self->q[k] = scale > 0 ? self->q[k] / scale : 0;
    row[k] += DAMPING;
}

/*
 * Set up the problem and the first point of the path. The invented forces have different factors, so that no two of
 * them change their signs at the same point.
 */
static void
begin_path(const path *self, const p2pi_linear_game *vi)
{
    p2pi_simplex simplex;

    for (size_t k = 0; k < vi->dim; k++)
        set_entry_row(self, vi, k);
    for (size_t i = vi->dim, part = 0; i < self->n && p2pi_next_simplex(vi->constrained, &part, &simplex); i++)
        set_simplex_row(self, vi, simplex, i);
    for (size_t k = 0; k < self->n; k++) {
        scale_row(self, k);
        self->force[k] = -self->side[k] * fabs(self->q[k]) * (1 + (double)k / (double)self->n);
    }
}

/* ---- one line of the path */

static void
swap(double *a, double *b)
{
    const double first = *a;

    *a = *b;
    *b = first;
}

/* v = A^-1 v, by Gaussian elimination with partial pivoting. Overwrites a. */
static void
solve_by_elimination(size_t n, double *a, double *v)
{
    for (size_t k = 0; k < n; k++) {
        size_t pivot = k;

        for (size_t i = k; i < n; i++)
            pivot = fabs(a[i * n + k]) > fabs(a[pivot * n + k]) ? i : pivot;
        for (size_t c = k; c < n; c++)
            swap(&a[k * n + c], &a[pivot * n + c]);
        swap(&v[k], &v[pivot]);
        for (size_t i = k + 1; i < n; i++) {
            const double factor = a[i * n + k] / a[k * n + k];

            for (size_t c = k; c < n; c++)
                a[i * n + c] -= factor * a[k * n + c];
            v[i] -= factor * v[k];
        }
    }
    for (size_t i = n; i-- > 0;) {
        for (size_t c = i + 1; c < n; c++)
            v[i] -= a[i * n + c] * v[c];
        v[i] /= a[i * n + i];
    }
}

/* Returns entry k of M end_z + q. */
static double
force_at_end(const path *self, size_t k)
{
    double force = self->q[k];

    for (size_t c = 0; c < self->n; c++)
        force += self->m[k * self->n + c] * self->end_z[c];
    return force;
}

/* Solve for the free unknowns while the others stay at their bounds. */
static void
solve_on_active_set(const path *self)
{
    size_t rows = 0, entries = 0;

    for (size_t k = 0; k < self->n; k++)
        self->end_z[k] = self->side[k] == FREE ? 0 : self->z[k];
    for (size_t k = 0; k < self->n; k++) {
        if (self->side[k] != FREE)
            continue;
        self->right_side[rows++] = -force_at_end(self, k);
        for (size_t c = 0; c < self->n; c++)
            if (self->side[c] == FREE)
                self->system[entries++] = self->m[k * self->n + c];
    }
    solve_by_elimination(rows, self->system, self->right_side);
    for (size_t k = self->n; k-- > 0;)
        if (self->side[k] == FREE)
            self->end_z[k] = self->right_side[--rows];
    for (size_t k = 0; k < self->n; k++)
        self->end_force[k] = self->side[k] == FREE ? 0 : force_at_end(self, k);
}

/* Returns the share of the line after which unknown k must be held or released, or infinity. */
static double
share_before_pivot(const path *self, size_t k, double tolerance)
{
    const double from = self->z[k], to = self->end_z[k];

    if (to < self->lower[k] - tolerance)
        return (self->lower[k] - from) / (to - from);
    if (to > self->upper[k] + tolerance)
        return (self->upper[k] - from) / (to - from);
    if (self->side[k] * self->end_force[k] > tolerance && self->lower[k] < self->upper[k])
        return self->force[k] / (self->force[k] - self->end_force[k]);
    return INFINITY;
}

/* Release unknown k if it is held, and otherwise hold it at the bound that it has reached. */
static void
pivot_on(const path *self, size_t k)
{
    self->force[k] = 0;
    if (self->side[k] != FREE) {
        self->side[k] = FREE;
        return;
    }
    self->side[k] = self->end_z[k] < self->lower[k] ? AT_LOWER : AT_UPPER;
    self->z[k] = self->side[k] == AT_LOWER ? self->lower[k] : self->upper[k];
}

/* Follow the line to its first pivot. Returns false if it has none, so that its end is the solution. */
static bool
follow_line(const path *self)
{
    const double tolerance = NEGLIGIBLE * max_norm(self->n, self->end_z);
    double share = INFINITY;
    size_t first = self->n;

    for (size_t k = 0; k < self->n; k++) {
        const double own = share_before_pivot(self, k, tolerance);

        first = own < share ? k : first;
        share = fmin(own, share);
    }
    if (first == self->n)
        return false;
    share = fmin(fmax(share, 0), 1);
    for (size_t k = 0; k < self->n; k++) {
        self->z[k] += share * (self->end_z[k] - self->z[k]);
        self->force[k] += share * (self->end_force[k] - self->force[k]);
    }
    pivot_on(self, first);
    return true;
}

const double *
p2pi_vi_step(const p2pi_linear_game *vi, double *work)
{
    const path self = path_in(work, count_unknowns(vi->dim, vi->constrained));

    begin_path(&self, vi);
    for (int pivots = 0; pivots <= P2PI_PIVOTS_MAX; pivots++) {
        solve_on_active_set(&self);
        if (!follow_line(&self))
            return self.end_z;
    }
    return NULL;
}
