/*
 * Computes the prox of bounds and a 1-norm r under a low-rank preconditioner with the columns W (sketch_prox.h):
 *
 *     argmin_u step r(u) + |u - y|^2 / 2 + |W'(u - y)|^2 / 2
 *
 * The solution is u(a) = P(y - W a), where P is the separable prox. A semismooth Newton method with a line search
 * finds a from F(a) = a - W'(u(a) - y) = 0.
 *
 * With the origin c and the scales d of sketch_map.h, u = (x - c) / d, and the method's variables are
 * z = (I + W W')^(1/2) u.
 */
#include "core/preconditioner/variables/sketch_prox.h"

#include "core/problem/limits.h"

#include <math.h>
#include <string.h>

/* A Newton step below this fraction of |y| is a rounding error. The value, 4 DBL_EPSILON, was chosen empirically. */
static const double STEP_ROUNDING = 0x1p-50;

/* These limits matter only when rounding prevents a search from terminating. */
enum { NEWTON_STEPS_MAX = 50, TRIALS_MAX = 40 };
/* The line search stops at this fraction of the initial slope, the usual value for an accurate search. */
static const double FLAT_SLOPE = 0.1;

/* The pieces of P for one entry. Only the first two depend on its argument. */
enum { ABOVE_KINK, BELOW_KINK, AT_KINK, AT_LOWER, AT_UPPER };

/* The bounds of an entry, the place of x_k = 0, and the weight of its 1-norm, in the variables u. */
typedef struct {
    double lower, upper, kink, l1;
} entry_limits;

struct p2pi_sketch_prox {
    const p2pi_sketch_map *map;
    size_t dim;
    entry_limits *limits;
    double step;
    double *y, *u, *moved; /* the argument of the prox, u(a), and u(a) - y */
    uint8_t *pieces;       /* the piece of P that each entry was on in the last evaluate_residual() */
    double a[P2PI_RANK_MAX], residual[P2PI_RANK_MAX], direction[P2PI_RANK_MAX]; /* a, F(a), and the Newton step */
    double *jacobian; /* its lower triangle, and then its Cholesky factor */
};

/* This prox treats each entry alone, so it would leave a simplex. Test: a_simplex_gets_no_sketch. */
bool
p2pi_sketch_suits_set(const p2p_problem *problem)
{
    size_t part = 0;
    p2pi_simplex simplex;

    return !p2pi_next_simplex(problem, &part, &simplex);
}

p2pi_sketch_prox *
p2pi_sketch_prox_new(const p2pi_sketch_map *map, p2pi_arena *arena)
{
    p2pi_sketch_prox *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    self->map = map;
    self->dim = map->problem->dim;
    self->limits = p2pi_arena_array(arena, self->dim, sizeof *self->limits);
    self->y = p2pi_arena_array(arena, self->dim, sizeof(double));
    self->u = p2pi_arena_array(arena, self->dim, sizeof(double));
    self->moved = p2pi_arena_array(arena, self->dim, sizeof(double));
    self->pieces = p2pi_arena_take(arena, self->dim);
    self->jacobian = p2pi_arena_array(arena, map->w.rank * map->w.rank, sizeof(double));
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

void
p2pi_sketch_prox_build(p2pi_sketch_prox *self, const double *origin)
{
    for (size_t k = 0; k < self->dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self->map->problem, k);
        const double d = self->map->d[k];

        self->limits[k] = (entry_limits){ .lower = (limits.lower - origin[k]) / d,
                                          .upper = (limits.upper - origin[k]) / d,
                                          .kink = -origin[k] / d,
                                          .l1 = limits.l1 * d };
    }
}

/* ---- F */

/* Apply P to one entry. Returns its piece. */
static uint8_t
prox_of_entry(const entry_limits *limits, double step, double *u)
{
    const double threshold = step * limits->l1;
    uint8_t piece = AT_KINK;

    if (threshold == 0 || *u - threshold > limits->kink) {
        *u -= threshold;
        piece = ABOVE_KINK;
    } else if (*u + threshold < limits->kink) {
        *u += threshold;
        piece = BELOW_KINK;
    } else
        *u = limits->kink;
    if (*u < limits->lower) {
        *u = limits->lower;
        return AT_LOWER;
    }
    if (*u > limits->upper) {
        *u = limits->upper;
        return AT_UPPER;
    }
    return piece;
}

/* Apply P to u, and update the pieces. Returns true if none of them has changed. */
static bool
prox_of_entries(size_t dim, const entry_limits *limits, double step, double *restrict u, uint8_t *restrict pieces)
{
    bool is_same_piece = true;

    for (size_t k = 0; k < dim; k++) {
        const uint8_t piece = prox_of_entry(&limits[k], step, &u[k]);

        is_same_piece &= piece == pieces[k];
        pieces[k] = piece;
    }
    return is_same_piece;
}

/* Find u(a) and F(a). Returns true if no entry has changed its piece. */
static bool
evaluate_residual(p2pi_sketch_prox *self)
{
    const p2pi_sketch_map *map = self->map;

    memcpy(self->u, self->y, self->dim * sizeof *self->u);
    for (size_t j = 0; j < map->rank; j++)
        if (self->a[j] != 0)
            p2pi_add(vec(self->dim, self->u), -self->a[j], p2pi_nth(map->w.columns, j));
    const bool is_same_piece = prox_of_entries(self->dim, self->limits, self->step, self->u, self->pieces);

    p2p_vec_sub(vec(self->dim, self->moved), view(self->dim, self->u), view(self->dim, self->y));
    for (size_t j = 0; j < map->rank; j++)
        self->residual[j] = self->a[j] - p2pi_inner(p2pi_nth(map->w.columns, j), vec(self->dim, self->moved));
    return is_same_piece;
}

/* ---- the Newton step */

/* Returns true if P has the slope 1 in this entry. Only such entries add a row of W to the Jacobian. */
static bool
is_free(const p2pi_sketch_prox *self, size_t k)
{
    return self->pieces[k] < AT_KINK;
}

/* Add `sign` times the outer product of row k of W to the Jacobian. */
static void
add_row(p2pi_sketch_prox *self, size_t k, double sign)
{
    const size_t rank = self->map->rank;
    const double *w = self->map->w.columns.data;
    double row[P2PI_RANK_MAX];

    for (size_t i = 0; i < rank; i++) {
        row[i] = w[i * self->dim + k];
        for (size_t j = 0; j <= i; j++)
            self->jacobian[i * rank + j] += sign * row[i] * row[j];
    }
}

/*
 * The Jacobian of F is I + W'W restricted to the free rows. The full W'W is a known diagonal matrix, so if most rows
 * are free it is cheaper to subtract the others from it.
 */
static void
find_jacobian(p2pi_sketch_prox *self)
{
    const size_t rank = self->map->rank;
    size_t free_rows = 0;

    for (size_t k = 0; k < self->dim; k++)
        free_rows += is_free(self, k);
    const bool subtracts = 2 * free_rows > self->dim;

    memset(self->jacobian, 0, rank * rank * sizeof *self->jacobian);
    for (size_t j = 0; j < rank; j++)
        self->jacobian[j * rank + j] = subtracts ? 1 + self->map->w.values[j] : 1;
    for (size_t k = 0; k < self->dim; k++)
        if (is_free(self, k) != subtracts)
            add_row(self, k, subtracts ? -1 : 1);
}

/* Solve for the Newton step by Cholesky factorisation. The Jacobian is at least I, so a pivot below 1 is rounding. */
static void
newton_direction(p2pi_sketch_prox *self)
{
    const size_t rank = self->map->rank;
    double *factor = self->jacobian, *p = self->direction;

    find_jacobian(self);
    for (size_t i = 0; i < rank; i++) {
        double *row = factor + i * rank;

        for (size_t j = 0; j < i; j++)
            row[j] = (row[j] - dot(j, row, factor + j * rank)) / factor[j * rank + j];
        row[i] = sqrt(fmax(row[i] - dot(i, row, row), 1));
        p[i] = (-self->residual[i] - dot(i, row, p)) / row[i];
    }
    for (size_t i = rank; i-- > 0;) {
        p[i] /= factor[i * rank + i];
        for (size_t j = 0; j < i; j++)
            p[j] -= factor[i * rank + j] * p[i];
    }
}

/* Returns the slope along the Newton step of the function whose gradient is F. */
static double
slope_along_step(const p2pi_sketch_prox *self)
{
    return dot(self->map->rank, self->residual, self->direction);
}

/* Move a by the given fraction of the Newton step. Returns true if every entry stayed on its piece. */
static bool
advance(p2pi_sketch_prox *self, double share)
{
    p2pi_add(vec(self->map->rank, self->a), share, vec(self->map->rank, self->direction));
    return evaluate_residual(self);
}

/*
 * Called when the full step overshot the minimum along its line, in which case Newton's method could cycle. The slope
 * is increasing, so the Illinois variant of regula falsi finds its zero. Test:
 * the_prox_of_a_steep_sketch_finds_its_minimum.
 */
static void
search_line(p2pi_sketch_prox *self, double first_slope)
{
    double at = 1, slope = slope_along_step(self);
    double other = 0, other_slope = first_slope;

    for (size_t trial = 0; trial < TRIALS_MAX; trial++) {
        const double next = at - slope * (at - other) / (slope - other_slope);

        advance(self, next - at);
        const double next_slope = slope_along_step(self);

        if (next_slope <= 0 && next_slope >= FLAT_SLOPE * first_slope)
            return;
        if ((next_slope > 0) != (slope > 0)) {
            other = at;
            other_slope = slope;
        } else
            other_slope /= 2;
        at = next;
        slope = next_slope;
    }
}

/*
 * Returns true if another step is needed. A negligible step also ends the iteration, because rounding can flip an
 * entry between two pieces for ever.
 */
static bool
take_newton_step(p2pi_sketch_prox *self)
{
    const double rounding = STEP_ROUNDING * p2pi_length(vec(self->dim, self->y));

    newton_direction(self);
    const double first_slope = slope_along_step(self);

    if (!(first_slope < 0) || advance(self, 1) || sqrt(-first_slope) <= rounding)
        return false;
    if (slope_along_step(self) > 0)
        search_line(self, first_slope);
    return true;
}

/* Solve F(a) = 0, starting from a = 0. Returns false if P leaves y unchanged, so that a = 0 is the solution. */
static bool
solve(p2pi_sketch_prox *self, double step)
{
    self->step = step;
    memset(self->a, 0, sizeof self->a);
    evaluate_residual(self);
    if (p2p_vec_norminf(view(self->dim, self->moved)) == 0)
        return false;
    for (size_t steps = 0; steps < NEWTON_STEPS_MAX; steps++)
        if (!take_newton_step(self))
            break;
    return true;
}

/* Convert z to the variables u, and back if the prox has moved it. */
void
p2pi_sketch_prox_apply(p2pi_sketch_prox *self, double step, double *z)
{
    memcpy(self->y, z, self->dim * sizeof *z);
    p2pi_sketch_map_shrink(self->map, vec(self->dim, self->y));
    if (!solve(self, step))
        return;
    memcpy(z, self->u, self->dim * sizeof *z);
    p2pi_sketch_map_expand(self->map, vec(self->dim, z));
}

void
p2pi_sketch_prox_confine(p2pi_sketch_prox *self, size_t k, double lower, double upper)
{
    self->limits[k] = (entry_limits){ .lower = lower, .upper = upper };
}

void
p2pi_sketch_prox_project(p2pi_sketch_prox *self, double *u)
{
    memcpy(self->y, u, self->dim * sizeof *u);
    if (solve(self, 0))
        memcpy(u, self->u, self->dim * sizeof *u);
}
