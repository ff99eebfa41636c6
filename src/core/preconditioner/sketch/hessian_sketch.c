/*
 * Adds, truncates and encodes sketches V V' + c I of a Hessian (hessian_sketch.h). The columns of V are its steepest
 * directions, and the "level" c stands for the curvature of all others. A sum concatenates the columns and adds the
 * levels.
 */
#include "core/preconditioner/sketch/hessian_sketch.h"

#include "core/base/numeric/eigenvectors.h"
#include "core/base/numeric/fused.h"
#include "core/base/numeric/subvector.h"

#include <math.h>
#include <sys/param.h>

enum { BLOCK = 128 }; /* entries of each column that are combined at once */

/* Budget for orthogonalisation, which costs dim rank^2 operations and should not outweigh the gradients. */
enum { SKETCH_WORK = 1 << 21 };
/* A column is sent only if its squared norm exceeds the level divided by this. */
enum { SENT_DIVISOR = 2 };
/*
 * s^2 dim / level, where s is the spacing of the quantisation grid. Rounding has a mean squared error of s^2 / 12 per
 * entry, so the squared error of a column is a quarter of the level.
 */
enum { SQUARED_SPACING = 3 };

size_t
p2pi_sketch_affordable_rank(size_t dim)
{
    return (size_t)sqrt(SKETCH_WORK / (double)dim);
}

size_t
p2pi_sketch_scratch(size_t capacity)
{
    return capacity * (2 * capacity + 1 + BLOCK);
}

p2pi_hessian_sketch
p2pi_sketch_in(p2pi_sketch_head *head, p2p_vec columns, size_t rank, size_t capacity, double *scratch)
{
    p2pi_hessian_sketch self = { .head = head, .columns = columns, .rank = rank, .capacity = capacity };

    self.matrix = scratch;
    self.vectors = self.matrix + capacity * capacity;
    self.values = self.vectors + capacity * capacity;
    self.work = self.values + capacity;
    return self;
}

p2p_status
p2pi_sketch_init(p2pi_hessian_sketch *self, size_t dim, size_t rank, size_t capacity, p2pi_arena *arena)
{
    p2pi_sketch_head *head = p2pi_arena_take(arena, sizeof *head);
    double *columns = p2pi_arena_array(arena, capacity * dim, sizeof *columns);
    double *scratch = p2pi_arena_array(arena, p2pi_sketch_scratch(capacity), sizeof *scratch);

    P2P_TRY(p2pi_arena_status(arena));
    *self = p2pi_sketch_in(head, vec(dim, columns), rank, capacity, scratch);
    return P2P_OK;
}

void
p2pi_sketch_decompose(p2pi_hessian_sketch *self, size_t n)
{
    p2pi_eigenvectors(n, self->matrix, self->values, self->vectors, self->work);
}

/* The new columns overwrite the old ones, so each block of entries is first copied to the scratch memory. */
void
p2pi_sketch_combine(p2pi_hessian_sketch *self, size_t first, size_t n, size_t count)
{
    for (size_t at = 0; at < self->columns.dim; at += BLOCK) {
        const p2p_vec old = vec(MIN(BLOCK, self->columns.dim - at), self->work);

        for (size_t i = 0; i < n; i++)
            p2pi_assign(p2pi_nth(old, i), p2pi_subvector(p2pi_nth(self->columns, first + i), at, old.dim));
        for (size_t j = 0; j < count; j++) {
            const p2p_vec column = p2pi_subvector(p2pi_nth(self->columns, j), at, old.dim);

            p2p_vec_zero(column);
            p2pi_add_columns(column, self->vectors + j * n, old, n);
        }
    }
    self->head->count = count;
}

/* A truncated SVD: with the eigenvectors E of the small Gram matrix V'V, the columns of V E are orthogonal. */
double
p2pi_sketch_reduce(p2pi_hessian_sketch *self, size_t rank)
{
    const size_t n = (size_t)self->head->count;

    for (size_t i = 0; i < n; i++) {
        p2pi_column_products(self->columns, i + 1, p2pi_nth(self->columns, i), self->matrix + i * n);
        for (size_t j = 0; j < i; j++)
            self->matrix[j * n + i] = self->matrix[i * n + j];
    }
    p2pi_sketch_decompose(self, n);
    p2pi_sketch_combine(self, 0, n, MIN(rank, n));
    return rank < n ? fmax(self->values[rank], 0) : 0;
}

/* A sketch is only a preconditioner, so a coarse grid is enough, and short columns are left out. */
uint8_t *
p2pi_sketch_put(p2pi_hessian_sketch *self, uint8_t *out, size_t rank, bool is_last)
{
    const double level = self->head->level + p2pi_sketch_reduce(self, rank) / P2PI_DROPPED_DIVISOR;
    size_t count = 0;

    while (count < self->head->count && self->values[count] > level / SENT_DIVISOR)
        count++;
    out = p2pi_field_put_real(out, is_last ? level : self->head->level, P2PI_FINE);
    out = p2pi_field_put(out, count, 1);
    for (size_t j = 0; j < count; j++)
        out = p2pi_field_put_vector(out, p2pi_nth(self->columns, j),
                                    sqrt(SQUARED_SPACING * level / (double)self->columns.dim));
    return out;
}

/*
 * A sum of many sketches would outgrow its memory. If `count` more columns do not fit, V keeps only the leading
 * columns that fill half of it.
 */
static void
make_space(p2pi_hessian_sketch *self, size_t count)
{
    if (self->head->count + count > self->capacity)
        p2pi_sketch_reduce(self, self->capacity / 2);
}

void
p2pi_sketch_add(p2pi_hessian_sketch *self, const p2pi_hessian_sketch *other)
{
    make_space(self, (size_t)other->head->count);
    self->head->level += other->head->level;
    for (size_t j = 0; j < other->head->count; j++)
        p2pi_assign(p2pi_nth(self->columns, (size_t)self->head->count++), p2pi_nth(other->columns, j));
}

void
p2pi_sketch_take(p2pi_hessian_sketch *self, p2pi_field_reader *in)
{
    const double level = p2pi_field_take_real(in, P2PI_FINE);
    const size_t count = (size_t)p2pi_field_take(in, 1);

    if ((in->has_failed |= count > self->rank))
        return;
    make_space(self, count);
    self->head->level += level;
    for (size_t j = 0; j < count; j++)
        p2pi_field_take_vector(in, p2pi_nth(self->columns, (size_t)self->head->count++));
}
