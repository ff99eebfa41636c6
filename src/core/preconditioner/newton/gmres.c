/* The Arnoldi process and the Givens rotations of GMRES (gmres.h). */
#include "core/preconditioner/newton/gmres.h"

#include "core/base/numeric/double_vectors.h"

#include <math.h>
#include <string.h>

/* One pass of Gram-Schmidt would lose the orthogonality that separates a very flat direction from the others. */
enum { PASSES = 2 };

size_t
p2pi_gmres_doubles(size_t dim, size_t capacity)
{
    return (capacity + 1) * (dim + 1) + capacity * (capacity + 2);
}

p2pi_gmres
p2pi_gmres_in(double *memory, size_t dim, size_t capacity)
{
    double *triangle = memory + (capacity + 1) * dim, *rotations = triangle + capacity * capacity;

    return (p2pi_gmres){ .dim = dim,
                         .capacity = capacity,
                         .basis = memory,
                         .triangle = triangle,
                         .cosines = rotations,
                         .sines = rotations + capacity,
                         .rhs = rotations + 2 * capacity };
}

static p2p_vec
basis_vector(const p2pi_gmres *self, size_t i)
{
    return p2pi_nth(vec(self->dim, self->basis), i);
}

void
p2pi_gmres_begin(p2pi_gmres *self, const double *b)
{
    const p2p_vec first = basis_vector(self, 0);

    self->count = 0;
    p2p_vec_copy(first, view(self->dim, b));
    self->rhs[0] = p2pi_length(first);
    p2p_vec_scale(first, 1 / self->rhs[0]);
}

const double *
p2pi_gmres_direction(const p2pi_gmres *self)
{
    return basis_vector(self, self->count).data;
}

/* Replace `next` by its part that is orthogonal to the basis, and store the others in `column`. */
static void
orthogonalise(const p2pi_gmres *self, p2p_vec next, double *column)
{
    memset(column, 0, (self->count + 1) * sizeof *column);
    for (unsigned pass = 0; pass < PASSES; pass++)
        for (size_t i = 0; i <= self->count; i++) {
            const double part = p2pi_inner(basis_vector(self, i), next);

            column[i] += part;
            p2pi_add(next, -part, basis_vector(self, i));
        }
}

static void
rotate(const p2pi_gmres *self, size_t i, double *v)
{
    const double first = v[i], second = v[i + 1];

    v[i] = self->cosines[i] * first + self->sines[i] * second;
    v[i + 1] = self->cosines[i] * second - self->sines[i] * first;
}

bool
p2pi_gmres_take(p2pi_gmres *self, const double *product, double tolerance)
{
    const size_t k = self->count;
    const p2p_vec next = basis_vector(self, k + 1);
    double *column = self->triangle + k * self->capacity;

    p2p_vec_copy(next, view(self->dim, product));
    orthogonalise(self, next, column);
    for (size_t i = 0; i < k; i++)
        rotate(self, i, column);
    const double remainder = p2pi_length(next), diagonal = hypot(column[k], remainder);

    if (!isnormal(diagonal)) /* A is singular within the basis */
        return false;
    self->cosines[k] = column[k] / diagonal;
    self->sines[k] = remainder / diagonal;
    column[k] = diagonal;
    self->rhs[k + 1] = 0;
    rotate(self, k, self->rhs);
    self->count++;
    if (fabs(self->rhs[k + 1]) <= tolerance || self->count == self->capacity || !isnormal(remainder))
        return false;
    p2p_vec_scale(next, 1 / remainder);
    return true;
}

void
p2pi_gmres_solve(p2pi_gmres *self, double *d)
{
    p2p_vec_zero(vec(self->dim, d));
    for (size_t k = self->count; k-- > 0;) {
        const double *column = self->triangle + k * self->capacity;
        const double weight = self->rhs[k] / column[k];

        p2p_vec_axpy(vec(k, self->rhs), -weight, view(k, column));
        p2pi_add(vec(self->dim, d), weight, basis_vector(self, k));
    }
}
