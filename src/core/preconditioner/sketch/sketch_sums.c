/*
 * The sketch of one node, its sum with those of the children, and the mean at the root (sketch_sums.h).
 *
 * Problems with at most P2PI_SMALL_DIM_MAX entries need no sketch, because they get a full matrix.
 *
 * A sketch V V' + c I, with the "level" c, approximates D H D for the Hessian H and a diagonal scaling D, the
 * "units".
 */
#include "core/preconditioner/sketch/sketch_sums.h"

#include "core/base/assertion.h"
#include "core/base/workspace.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>
#include <sys/param.h>

/* Memory per column, in vectors of doubles: five vectors, plus a margin for up to three encoded copies. */
enum { COLUMN_VECTORS = 10 };
/* Memory for all the rest, in vectors of doubles. */
enum { OTHER_VECTORS = 16 };

enum {
    RANK_MAX = 32, /* chosen from a NumPy model of the restart cycles on three real data sets */
    SPARE = 2      /* directions that a node measures beyond the rank. The flattest one only gives the level */
};

/* Bytes per node for the sums, preconditioner, map and prox together. The manual documents this limit. */
static const double MEMORY_MAX = 256e6;
/* Maximum ratio of the largest eigenvalue to the level. The map loses about this factor in precision. */
static const double RANGE_MAX = 1e9;
/* A lower level is that of a function without any curvature (nystrom.c). */
static const double LEVEL_MIN = 1e-90;

size_t
p2pi_sketch_rank_max(size_t dim)
{
    const double vectors = MEMORY_MAX / sizeof(double) / (double)dim;
    const size_t fitting = (size_t)fmax((vectors - OTHER_VECTORS) / COLUMN_VECTORS, 0);

    return dim > P2PI_SMALL_DIM_MAX ? MIN(MIN(RANK_MAX, fitting), p2pi_sketch_affordable_rank(dim)) : 0;
}

/* Flat directions cost as much arithmetic as steep ones. Up to this size, they take at most 15 MB. */
static size_t
flat_max(size_t dim)
{
    return p2pi_sketch_rank_max(dim) >= P2PI_FLAT_BASIS ? P2PI_FLAT_MAX : 0;
}

/*
 * Problems with a prox are excluded because sketch_prox.h handles only steep directions, and built-in problems
 * because centring already removes their usual flat direction.
 */
bool
p2pi_sketch_stretches(const p2p_problem *problem)
{
    return flat_max(problem->dim) > 0 && !problem->domain.active && !p2pi_problem_is_built_in(problem);
}

size_t
p2pi_sketch_bytes_max(size_t dim)
{
    const size_t rank = p2pi_sketch_rank_max(dim);

    return rank > 0 ? P2PI_NUMBERS_MAX + (rank + 1 + flat_max(dim)) * p2p_grid_bound(dim) : 0;
}

/* `own` needs space for both Q and H Q (nystrom.h), and `sum` for two sketches side by side before truncation. */
p2pi_sketch_sums *
p2pi_sketch_sums_new(const p2p_problem *problem, p2pi_arena *arena)
{
    const size_t dim = problem->dim;
    const size_t rank = p2pi_sketch_rank_max(dim);
    p2pi_sketch_sums *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL || p2pi_sketch_init(&self->own, dim, rank, 2 * (rank + SPARE), arena) != P2P_OK)
        return NULL;
    self->problem = problem;
    self->units = p2pi_arena_array(arena, dim, sizeof(double));
    self->bytes = p2pi_arena_take(arena, p2pi_sketch_bytes_max(dim));
    return p2pi_sketch_init(&self->sum, dim, rank, 2 * rank, arena) == P2P_OK ? self : NULL;
}

void
p2pi_sketch_sums_begin(p2pi_sketch_sums *self, p2pi_sketch_order order, const p2pi_precond *precond,
                       p2p_random random)
{
    P2PI_ASSERT(order.rank > 0 && order.rank <= self->sum.rank);
    self->order = order;
    self->has_own = false;
    self->is_broken = false;
    self->len = 0;
    *self->sum.head = (p2pi_sketch_head){ 0 };
    for (size_t k = 0; k < precond->dim; k++)
        self->units[k] = order.is_plain ? p2pi_plain_unit(self->problem, k) : p2pi_scale_value(precond->scales[k]);
    p2pi_nystrom_begin(&self->nystrom, &self->own, random, order.rank + SPARE);
}

static void
release_columns_from(const p2pi_hessian_sketch *sketch, size_t first)
{
    const p2p_vec column = p2pi_nth(sketch->columns, first);

    p2pi_workspace_release(vec((sketch->capacity - first) * column.dim, column.data));
}

void
p2pi_sketch_sums_end(p2pi_sketch_sums *self)
{
    release_columns_from(&self->sum, 0);
    p2pi_workspace_release(vec(self->problem->dim, self->units));
}

/* ---- the sketch of this node */

/* Set move = length D q for the next direction q, with the largest length that keeps each entry within its reach. */
void
p2pi_sketch_sums_aim(p2pi_sketch_sums *self)
{
    const p2p_vec move = vec(self->problem->dim, self->move);
    double excess = 0;

    p2p_vec_zero(move);
    p2pi_nystrom_move(&self->nystrom, move);
    for (size_t k = 0; k < move.dim; k++) {
        self->move[k] *= self->reach[k] > 0 ? self->units[k] : 0;
        if (fabs(self->move[k]) > excess * self->reach[k])
            excess = fabs(self->move[k]) / self->reach[k];
    }
    self->length = isnormal(excess) ? 1 / excess : 0;
    p2p_vec_scale(move, self->length);
    p2pi_scales_uncentre(self->problem->centred, move);
}

/* Convert the difference into the product D H D q with the unit direction q, undoing the length chosen by _aim. */
bool
p2pi_sketch_sums_take(p2pi_sketch_sums *self, double *change)
{
    p2pi_scales_centre_gradient(self->problem->centred, vec(self->problem->dim, change));
    for (size_t k = 0; k < self->problem->dim; k++)
        change[k] = self->reach[k] > 0 ? self->units[k] * change[k] / self->length : 0;
    if (p2pi_nystrom_take(&self->nystrom, vec(self->problem->dim, change)))
        return true;
    p2pi_sketch_reduce(&self->own, self->order.rank);
    release_columns_from(&self->own, self->order.rank); /* before the sum grows, to lower the peak */
    p2pi_sketch_add(&self->sum, &self->own);
    release_columns_from(&self->own, 0);
    self->has_own = true;
    return false;
}

/* ---- the sum */

void
p2pi_sketch_sums_add(p2pi_sketch_sums *self, const uint8_t *bytes, size_t len)
{
    p2pi_field_reader in = { bytes, len, false };

    p2pi_sketch_take(&self->sum, &in);
    if (in.has_failed || in.left > 0)
        self->is_broken = true;
}

/*
 * Returns true if the sum has the sketches of this node and of all children. Any other sum is neither sent nor used.
 * Test: a_sum_without_the_sketch_of_a_child_is_not_used.
 */
static bool
is_complete(const p2pi_sketch_sums *self)
{
    return self->has_own && !self->is_broken;
}

/* A parent may ask for the sum again. It gets the same bytes. */
size_t
p2pi_sketch_sums_encode(p2pi_sketch_sums *self)
{
    if (self->len == 0 && is_complete(self)) {
        self->len = (size_t)(p2pi_sketch_put(&self->sum, self->bytes, self->order.rank, false) - self->bytes);
        release_columns_from(&self->sum, self->order.rank);
    }
    return self->len;
}

/*
 * Encode the kind and, for measured units, D as logarithmic scales. These are integers, so a grid spacing of 1 is
 * exact. `move` serves as scratch.
 */
static uint8_t *
put_units(const p2pi_sketch_sums *self, uint8_t *out)
{
    out = p2pi_field_put(out, self->order.is_plain ? P2PI_PLAIN_UNITS : P2PI_OWN_UNITS, 1);
    if (self->order.is_plain)
        return out;
    for (size_t k = 0; k < self->problem->dim; k++)
        self->move[k] = p2pi_scale_of(self->units[k]);
    return p2pi_field_put_vector(out, vec(self->problem->dim, self->move), 1);
}

/*
 * Divide the sum by the weight, and encode it for the preconditioner. The level also stands for the columns that are
 * dropped. It is raised if the nodes would refuse the range of the sketch. A function without curvature gets no
 * sketch. Tests: the_root_raises_a_level_that_the_nodes_would_refuse,
 * a_linear_function_gives_the_preconditioner_no_sketch.
 */
size_t
p2pi_sketch_sums_conclude(p2pi_sketch_sums *self, double weight)
{
    p2pi_hessian_sketch *sum = &self->sum;

    if (!is_complete(self))
        return 0;
    p2p_vec_scale(vec((size_t)sum->head->count * sum->columns.dim, sum->columns.data), 1 / sqrt(weight));
    const double dropped = p2pi_sketch_reduce(sum, self->order.rank);

    release_columns_from(sum, self->order.rank);
    sum->head->level = fmax(sum->head->level / weight + dropped / P2PI_DROPPED_DIVISOR, sum->values[0] / RANGE_MAX);
    if (!(sum->head->level > LEVEL_MIN && isfinite(sum->head->level)))
        return 0;
    /* is_last is false, because the level already accounts for the dropped columns. */
    return (size_t)(p2pi_sketch_put(sum, put_units(self, self->bytes), self->order.rank, false) - self->bytes);
}
