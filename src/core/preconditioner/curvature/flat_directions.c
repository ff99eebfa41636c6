/*
 * Finds the directions of lowest curvature by the Rayleigh-Ritz method (flat_directions.h). The basis B holds the
 * current flat directions and two recent displacements of x. Each node measures B'H B for its Hessian H, whose
 * entries are called "bends". The root takes the flattest directions of the mean as the columns of U, along which the
 * next preconditioner lengthens the steps.
 *
 * In the method's variables z, a displacement of x is diag(d) S (I + U U')^(1/2) z, where S shrinks the steep
 * directions (sketch_map.h). `basis` uses the sketch type only for its linear algebra.
 */
#include "core/preconditioner/curvature/flat_directions.h"

#include "core/problem/scales.h"

#include <math.h>

/* ---- constants, chosen empirically on 15 CUTEst problems */

/* Curvature of a direction after stretching. It is below 1 because it adds to the largest curvature. */
static const double TARGET = 0.35;
/* A direction is stretched only if its curvature grows by this factor. */
static const double GAIN_MIN = 2;
/* Curvature that quantising a column may add, as a fraction of TARGET. */
static const double ROUNDING_SHARE = 0.02;
/* Probe length, as a fraction of the displacement since the previous check. */
static const double PROBE_SHARE = 1e-3;

/* Lowest curvature that the single-precision sums resolve. Successive checks can stretch further than this. */
static const double RESOLUTION = 1e-6;
/* Lowest curvature that is compensated for. The map loses about the square root of this factor in precision. */
static const double CURVATURE_MIN = 1e-10;
/* A vector counts as a new direction if more than this fraction of its length lies outside the span. */
static const double INDEPENDENT = 1e-6;

p2pi_flat_directions *
p2pi_flat_directions_new(const p2p_problem *problem, p2pi_arena *arena)
{
    p2pi_flat_directions *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL || (self->map = p2pi_sketch_map_new(problem, arena)) == NULL)
        return NULL;
    if (p2pi_sketch_init(&self->basis, problem->dim, P2PI_FLAT_BASIS, P2PI_FLAT_BASIS, arena) != P2P_OK)
        return NULL;
    return self;
}

static p2p_vec
column_of(const p2pi_flat_directions *self, size_t j)
{
    return p2pi_nth(self->basis.columns, j);
}

/* Convert a displacement of x to the sketch variables (z without the factor U). to_x is the inverse. */
static void
to_sketch(const p2pi_sketch_map *map, p2p_vec v)
{
    p2pi_scales_divide(map->d, p2p_view_of(v), v);
    p2pi_sketch_map_expand(map, v);
}

static void
to_x(const p2pi_sketch_map *map, p2p_vec v)
{
    p2pi_sketch_map_shrink(map, v);
    p2pi_scales_multiply(map->d, p2p_view_of(v), v);
}

/* ---- the basis */

/* Make column `count` orthonormal to those before. Returns false if it lies in their span. */
static bool
orthonormalise(p2pi_flat_directions *self, size_t count)
{
    const p2p_vec column = column_of(self, count);
    const double before = p2pi_length(column);

    for (size_t j = 0; j < count; j++)
        p2pi_add(column, -p2pi_inner(column_of(self, j), column), column_of(self, j));
    const double left = p2pi_length(column);

    if (!isnormal(left) || !(left > INDEPENDENT * before))
        return false;
    p2p_vec_scale(column, 1 / left);
    return true;
}

/* Append the move to the basis, if it is a new direction. Returns its length. */
static double
add_move(p2pi_flat_directions *self, p2p_view from, p2p_view to, size_t *count)
{
    const p2p_vec move = column_of(self, *count);

    for (size_t k = 0; k < move.dim; k++)
        p2p_vec_set(move, k, p2p_vec_get(to, k) - p2p_vec_get(from, k));
    to_sketch(self->map, move);
    const double length = p2pi_length(move);

    self->stretch[*count] = 1;
    *count += orthonormalise(self, *count);
    return length;
}

/*
 * The displacement since the previous check is added first. It is the better estimate of a flat direction, because
 * the steep components have settled by then. Test: test_three_flat_directions_are_stretched.
 */
bool
p2pi_flat_directions_begin(p2pi_flat_directions *self, const p2pi_precond *precond, p2p_view x, p2p_view former)
{
    const p2pi_sketch_map *map = self->map;
    size_t count = 0;

    self->basis.head->count = 0;
    if (!p2pi_sketch_map_build(self->map, precond))
        return false;
    for (size_t j = 0; j < map->u.head->count; j++) {
        p2pi_assign(column_of(self, count), p2pi_nth(map->u.columns, j));
        self->stretch[count] = 1 + map->u.values[j];
        count += orthonormalise(self, count);
    }
    /* The next free column is scratch for |x / d|, which keeps the probes above the rounding error of x. */
    p2pi_scales_divide(map->d, x, column_of(self, count));
    const double size = p2pi_length(column_of(self, count));
    const double moved = add_move(self, former, x, &count);

    add_move(self, view(x.dim, precond->origin), x, &count);
    self->length = fmax(cbrt(p2p_dtype_epsilon(x.type)) * size, PROBE_SHARE * moved);
    for (size_t j = 0; j < count; j++)
        to_x(map, column_of(self, j));
    self->basis.head->count = isnormal(self->length) ? count : 0;
    return self->basis.head->count > 0;
}

/* ---- the matrix of a node */

/* Symmetrise the local matrix, replace its eigenvalues by their magnitudes, and add it to the sums. */
static void
add_absolute_value(p2pi_flat_directions *self, p2pi_curvature_sums *sums)
{
    p2pi_hessian_sketch *basis = &self->basis;
    const size_t n = (size_t)basis->head->count;

    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < n; k++)
            basis->matrix[i * n + k] = (self->matrix[i * n + k] + self->matrix[k * n + i]) / 2;
    p2pi_sketch_decompose(basis, n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = i; k < n; k++) {
            double bend = 0;

            for (size_t e = 0; e < n; e++)
                bend += fabs(basis->values[e]) * basis->vectors[e * n + i] * basis->vectors[e * n + k];
            sums->bends[p2pi_triangle_at(P2PI_FLAT_BASIS, i, k)] += (float)bend;
        }
}

/* A probe may leave the domain of f. Its direction then counts as very steep. */
void
p2pi_flat_directions_take(p2pi_flat_directions *self, size_t j, p2p_vec change, p2pi_curvature_sums *sums)
{
    const double steepest = 1 / RESOLUTION;
    const size_t n = (size_t)self->basis.head->count;

    for (size_t i = 0; i < n; i++) {
        const double bend =
            p2pi_inner(column_of(self, i), change) / self->length * sqrt(self->stretch[i] * self->stretch[j]);

        self->matrix[i * n + j] = fabs(bend) < steepest ? bend : steepest * (i == j);
    }
    if (j + 1 == n)
        add_absolute_value(self, sums);
}

/* ---- the root */

/* Also leaves the eigendecomposition of the mean matrix in `basis`, for find_flattest. */
double
p2pi_flat_directions_min_curvature(p2pi_flat_directions *self, const p2pi_curvature_sums *sums, double weight)
{
    const size_t n = (size_t)self->basis.head->count;

    if (n == 0)
        return INFINITY;
    for (size_t i = 0; i < n; i++)
        for (size_t k = i; k < n; k++) {
            const double bend = (double)sums->bends[p2pi_triangle_at(P2PI_FLAT_BASIS, i, k)] / weight;

            self->basis.matrix[i * n + k] = bend;
            self->basis.matrix[k * n + i] = bend;
        }
    p2pi_sketch_decompose(&self->basis, n);
    return self->basis.values[n - 1];
}

/*
 * Replace the basis by the flattest directions, and return how many are worth stretching. The columns are first made
 * conjugate with unit curvature. In the variables of the next sketch, a squared length is then an inverse curvature,
 * so the leading singular vectors are the flattest directions.
 */
static size_t
find_flattest(p2pi_flat_directions *self)
{
    p2pi_hessian_sketch *basis = &self->basis;
    const size_t n = (size_t)basis->head->count;
    size_t count = 0;

    for (size_t e = 0; e < n; e++)
        for (size_t i = 0; i < n; i++)
            basis->vectors[e * n + i] *= sqrt(self->stretch[i] / fmax(basis->values[e], RESOLUTION));
    p2pi_sketch_combine(basis, 0, n, n);
    for (size_t j = 0; j < n; j++) {
        to_sketch(self->map, column_of(self, j));
        if (!p2pi_is_moderate(column_of(self, j)))
            return 0;
    }
    p2pi_sketch_reduce(basis, P2PI_FLAT_MAX);
    while (count < basis->head->count && TARGET * basis->values[count] > GAIN_MIN)
        count++;
    return count;
}

/*
 * Each column u is scaled so that the stretch 1 + |u|^2 raises its curvature to TARGET. The grid spacing s follows
 * from the mean squared rounding error of s^2 / 12 per entry.
 */
void
p2pi_flat_directions_append(p2pi_flat_directions *self, const p2pi_curvature_sums *sums, double weight,
                            const p2pi_precond *next)
{
    const double spacing = sqrt(12 * ROUNDING_SHARE * TARGET / (double)next->dim);
    uint8_t *out = next->sketch + next->head->sketch_bytes;

    if (isinf(p2pi_flat_directions_min_curvature(self, sums, weight)) || !p2pi_sketch_map_build(self->map, next))
        return;
    const size_t count = find_flattest(self);

    self->basis.head->count = 0;
    if (count == 0)
        return;
    /*
     * A sketch begins with its kind, which is still missing if there are no steep directions. U follows as a level of
     * 0, a one-byte column count and the columns (sketch_sums.h).
     */
    if (next->head->sketch_bytes == 0)
        out = p2pi_field_put(out, P2PI_ONLY_FLAT, 1);
    out = p2pi_field_put_real(out, 0, P2PI_FINE);
    out = p2pi_field_put(out, count, 1);
    for (size_t j = 0; j < count; j++) {
        const double square = self->basis.values[j];

        p2p_vec_scale(column_of(self, j), sqrt((TARGET * fmin(square, 1 / CURVATURE_MIN) - 1) / square));
        out = p2pi_field_put_vector(out, column_of(self, j), spacing);
    }
    next->head->sketch_bytes = (uint32_t)(out - next->sketch);
}
