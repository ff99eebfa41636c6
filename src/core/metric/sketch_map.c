/*
 * Decodes the sketch of a metric, and applies the map of sketch_map.h. The sketch comes from a peer, so it is tested
 * first.
 */
#include "core/metric/sketch_map.h"

#include <math.h>

/* A node refuses a sketch if the squared norm of W exceeds this. An honest root stays far below it (sketch_sums.c). */
static const double SQUARE_MOST = 1e12;

p2pi_sketch_map *
p2pi_sketch_map_new(const p2p_problem *problem, p2pi_arena *arena)
{
    const size_t rank = p2pi_sketch_rank_most(problem->dim);
    p2pi_sketch_map *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    self->problem = problem;
    self->d = p2pi_arena_array(arena, problem->dim, sizeof *self->d);
    return p2pi_sketch_init(&self->w, problem->dim, rank, rank, arena) == P2P_OK ? self : NULL;
}

/* Read D. Unless it has the plain units, each entry travels as a p2pi_scale, which means 2^(scale / 4). */
static void
take_units(const p2pi_sketch_map *self, p2pi_field_reader *in)
{
    const bool is_plain = p2pi_field_take(in, 1) != 0;

    if (!is_plain)
        p2pi_field_take_vector(in, vec(self->problem->dim, self->d));
    for (size_t k = 0; k < self->problem->dim; k++)
        self->d[k] = is_plain ? p2pi_plain_unit(self->problem, k) : exp2(self->d[k] / P2PI_SCALES_PER_OCTAVE);
}

/*
 * Extreme units or columns would overflow, or cost the map all its digits.
 * Test: a_sketch_with_extreme_numbers_is_refused.
 */
bool
p2pi_sketch_map_build(p2pi_sketch_map *self, const p2pi_metric *metric)
{
    p2pi_field_reader in = { metric->sketch, metric->head->sketch_bytes, 0 };

    *self->w.head = (p2pi_sketch_head){ 0 };
    take_units(self, &in);
    p2pi_sketch_take(&self->w, &in);
    if (in.has_failed || in.left > 0 || !isnormal(self->w.head->level))
        return false;
    self->rank = (size_t)self->w.head->count;
    const double factor = 1 / sqrt(self->w.head->level);
    const p2p_vec all_columns = vec(self->rank * metric->dim, self->w.columns.data);

    self->stretch = 0;
    for (size_t k = 0; k < metric->dim; k++) {
        self->d[k] *= factor;
        if (!isnormal(self->d[k] * self->d[k]))
            return false;
        self->stretch = fmax(self->stretch, self->d[k] / p2pi_scale_value(metric->scales[k]));
    }
    if (self->rank == 0)
        return true;
    p2p_vec_scale(all_columns, factor);
    if (!(p2pi_inner(all_columns, all_columns) <= SQUARE_MOST))
        return false;
    p2pi_sketch_reduce(&self->w, self->rank);
    return true;
}

/* Both functions write (root^(+-1) - 1) / square in a form that loses no digits for a short column. */
void
p2pi_sketch_map_shrink(const p2pi_sketch_map *self, p2p_vec v)
{
    for (size_t j = 0; j < self->rank; j++) {
        const p2p_vec column = p2pi_nth(self->w.columns, j);
        const double root = sqrt(1 + self->w.values[j]);

        p2pi_add(v, -p2pi_inner(column, v) / (root * (root + 1)), column);
    }
}

void
p2pi_sketch_map_expand(const p2pi_sketch_map *self, p2p_vec v)
{
    for (size_t j = self->rank; j-- > 0;) {
        const p2p_vec column = p2pi_nth(self->w.columns, j);
        const double root = sqrt(1 + self->w.values[j]);

        p2pi_add(v, p2pi_inner(column, v) / (root + 1), column);
    }
}
