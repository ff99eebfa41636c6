/*
 * Decodes and validates a sketch V V' + level I of the Hessian in the diagonal scaling D, and applies the factors of
 * the resulting change of variables x = c + T z (sketch_map.h):
 *
 *     T = diag(d) (I + W W')^(-1/2) (I + U U')^(1/2),   d = D / sqrt(level),   W = V / sqrt(level)
 *
 * W shrinks the steep directions, and U stretches the flat ones.
 */
#include "core/preconditioner/variables/sketch_map.h"

#include "core/base/numeric/inline_math.h"

#include <math.h>

/*
 * A node refuses a sketch if the squared norm of W exceeds this. An honest root stays far below it (sketch_sums.c).
 */
static const double SQUARE_MAX = 1e12;

p2pi_sketch_map *
p2pi_sketch_map_new(const p2p_problem *problem, p2pi_arena *arena)
{
    const size_t rank = p2pi_sketch_rank_max(problem->dim);
    const size_t flat = p2pi_sketch_stretches(problem) ? P2PI_FLAT_MAX : 0;
    p2pi_sketch_map *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    self->problem = problem;
    self->d = p2pi_arena_array(arena, problem->dim, sizeof *self->d);
    if (p2pi_sketch_init(&self->u, problem->dim, flat, flat, arena) != P2P_OK)
        return NULL;
    return p2pi_sketch_init(&self->w, problem->dim, rank, rank, arena) == P2P_OK ? self : NULL;
}

/*
 * Decode D and V. The first byte is the kind of the sketch, which says where D comes from:
 *
 * P2PI_OWN_UNITS: it follows in the message, as one logarithmic p2pi_scale per entry.
 * P2PI_PLAIN_UNITS: it is the column scales of a built-in problem, or else the identity.
 * P2PI_ONLY_FLAT, the last kind, or no sketch at all: it is the preconditioner's scales, with no V and a level of 1.
 */
static void
decode_steep_part(p2pi_sketch_map *self, const p2pi_precond *precond, p2pi_field_reader *in)
{
    const p2pi_sketch_kind kind = p2pi_sketch_kind_of(precond);

    *self->w.head = (p2pi_sketch_head){ .level = kind == P2PI_ONLY_FLAT };
    self->steep_bytes = 0;
    if (in->left > 0)
        in->has_failed |= p2pi_field_take(in, 1) > P2PI_ONLY_FLAT;
    if (kind == P2PI_OWN_UNITS)
        p2pi_field_take_vector(in, vec(precond->dim, self->d));
    for (size_t k = 0; k < precond->dim; k++)
        if (kind == P2PI_OWN_UNITS)
            self->d[k] = exp2(self->d[k] / P2PI_SCALES_PER_OCTAVE);
        else
            self->d[k] =
                kind == P2PI_PLAIN_UNITS ? p2pi_plain_unit(self->problem, k) : p2pi_scale_value(precond->scales[k]);
    if (kind == P2PI_ONLY_FLAT)
        return;
    p2pi_sketch_take(&self->w, in);
    self->steep_bytes = precond->head->sketch_bytes - in->left;
}

/* Scale the columns by `factor` and orthogonalise them. Returns false if they are too long. */
static bool
prepare_columns(p2pi_hessian_sketch *sketch, double factor)
{
    const size_t count = (size_t)sketch->head->count;
    const p2p_vec all_columns = vec(count * sketch->columns.dim, sketch->columns.data);

    if (count == 0)
        return true;
    p2p_vec_scale(all_columns, factor);
    if (!(p2pi_inner(all_columns, all_columns) <= SQUARE_MAX))
        return false;
    p2pi_sketch_reduce(sketch, count);
    return true;
}

/*
 * Extreme scalings or columns are rejected, because the map would overflow or lose all precision. Test:
 * a_sketch_with_extreme_numbers_is_refused.
 */
bool
p2pi_sketch_map_build(p2pi_sketch_map *self, const p2pi_precond *precond)
{
    p2pi_field_reader in = { precond->sketch, precond->head->sketch_bytes, false };

    decode_steep_part(self, precond, &in);
    /* Any remaining bytes encode U. */
    *self->u.head = (p2pi_sketch_head){ 0 };
    if (in.left > 0)
        p2pi_sketch_take(&self->u, &in);
    if (in.has_failed || in.left > 0 || !isnormal(self->w.head->level))
        return false;
    self->rank = (size_t)self->w.head->count;
    const double factor = 1 / sqrt(self->w.head->level);

    self->stretch = 0;
    for (size_t k = 0; k < precond->dim; k++) {
        self->d[k] *= factor;
        if (!isnormal(self->d[k] * self->d[k]))
            return false;
        self->stretch = p2pi_fmax(self->stretch, self->d[k] / p2pi_scale_value(precond->scales[k]));
    }
    if (!prepare_columns(&self->w, factor) || !prepare_columns(&self->u, 1))
        return false;
    if (self->u.head->count > 0)
        self->stretch *= sqrt(1 + self->u.values[0]);
    return true;
}

/*
 * v = (I + C C')^(-1/2) v for the orthogonal columns C of `of`. Here and in multiply_by_root, the coefficient
 * (root^(+-1) - 1) / |column|^2 is rearranged to avoid cancellation for short columns.
 */
static void
divide_by_root(const p2pi_hessian_sketch *of, p2p_vec v)
{
    for (size_t j = 0; j < of->head->count; j++) {
        const p2p_vec column = p2pi_nth(of->columns, j);
        const double root = sqrt(1 + of->values[j]);

        p2pi_add(v, -p2pi_inner(column, v) / (root * (root + 1)), column);
    }
}

static void
multiply_by_root(const p2pi_hessian_sketch *of, p2p_vec v)
{
    for (size_t j = (size_t)of->head->count; j-- > 0;) {
        const p2p_vec column = p2pi_nth(of->columns, j);
        const double root = sqrt(1 + of->values[j]);

        p2pi_add(v, p2pi_inner(column, v) / (root + 1), column);
    }
}

void
p2pi_sketch_map_shrink(const p2pi_sketch_map *self, p2p_vec v)
{
    divide_by_root(&self->w, v);
}

void
p2pi_sketch_map_expand(const p2pi_sketch_map *self, p2p_vec v)
{
    multiply_by_root(&self->w, v);
}

void
p2pi_sketch_map_stretch(const p2pi_sketch_map *self, p2p_vec v)
{
    multiply_by_root(&self->u, v);
}

void
p2pi_sketch_map_unstretch(const p2pi_sketch_map *self, p2p_vec v)
{
    divide_by_root(&self->u, v);
}
