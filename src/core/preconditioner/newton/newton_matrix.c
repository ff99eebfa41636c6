/*
 * Solves the Newton systems A x = b of affine_vi.c by a sparse or a dense LU factorisation, whichever is cheaper
 * (newton_matrix.h). Work is counted in "cubes": a dense matrix of order n takes n^3.
 */
#include "core/preconditioner/newton/newton_matrix.h"

#include "core/base/dense/dense.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* An operation of the sparse factorisation takes as long as this many cubes. Chosen empirically. */
enum { SPARSE_SLOWDOWN = 8 };
/* Entries of the factors, whether predicted or caused by pivoting. Each takes up to 12 bytes. */
enum { FACTOR_ENTRIES_MAX = 1 << 25 };

static double
dense_work(size_t n)
{
    return pow((double)n, 2) <= FACTOR_ENTRIES_MAX ? pow((double)n, 3) : INFINITY;
}

static double
sparse_work(const p2pi_newton_matrix *self)
{
    if (self->sparse == NULL)
        return INFINITY;
    const p2pi_sparse_lu_cost cost = p2pi_sparse_lu_cost_of(self->sparse);

    return cost.entries <= FACTOR_ENTRIES_MAX ? SPARSE_SLOWDOWN * cost.flops : INFINITY;
}

double
p2pi_newton_matrix_least_work(size_t n)
{
    return p2pi_sparse_lu_is_available() ? 0 : dense_work(n);
}

bool
p2pi_newton_matrix_analyse(p2pi_newton_matrix *self)
{
    self->sparse = p2pi_sparse_lu_new(self->a, FACTOR_ENTRIES_MAX);
    self->pivots = calloc(self->a.n, sizeof *self->pivots);
    return self->pivots != NULL && (self->sparse != NULL || !p2pi_sparse_lu_is_available());
}

void
p2pi_newton_matrix_release(p2pi_newton_matrix *self)
{
    p2pi_sparse_lu_destroy(&self->sparse);
    free(self->dense);
    free(self->pivots);
}

double
p2pi_newton_matrix_work(const p2pi_newton_matrix *self)
{
    return fmin(sparse_work(self), dense_work(self->a.n));
}

static void
fill_dense(const p2pi_newton_matrix *self)
{
    const p2pi_sparse_matrix *a = &self->a;

    memset(self->dense, 0, a->n * a->n * sizeof *self->dense);
    for (size_t k = 0; k < a->n; k++)
        for (int e = a->start[k]; e < a->start[k + 1]; e++)
            self->dense[(size_t)a->rows[e] * a->n + k] = a->values[e];
}

/* Pivoting can make a sparse factorisation far more expensive than predicted, so the choice is reviewed each time. */
bool
p2pi_newton_matrix_factorise(p2pi_newton_matrix *self, double *work)
{
    const size_t n = self->a.n;

    if (sparse_work(self) < dense_work(n)) {
        const bool is_done = p2pi_sparse_lu_factorise(self->sparse);

        *work += SPARSE_SLOWDOWN * p2pi_sparse_lu_cost_of(self->sparse).flops;
        return is_done;
    }
    p2pi_sparse_lu_destroy(&self->sparse);
    if (self->dense == NULL && (self->dense = calloc(n * n, sizeof *self->dense)) == NULL)
        return false;
    *work += dense_work(n);
    fill_dense(self);
    return p2pi_dense_factorise(n, self->dense, self->pivots);
}

bool
p2pi_newton_matrix_lacks_memory(const p2pi_newton_matrix *self)
{
    return self->sparse != NULL ? p2pi_sparse_lu_lacks_memory(self->sparse) : self->dense == NULL;
}

void
p2pi_newton_matrix_substitute(const p2pi_newton_matrix *self, double *b)
{
    if (self->sparse != NULL)
        p2pi_sparse_lu_substitute(self->sparse, b);
    else
        p2pi_dense_substitute(self->a.n, self->dense, self->pivots, b);
}

bool
p2pi_newton_matrix_is_definite(const p2pi_newton_matrix *self, double *scratch)
{
    if (self->sparse != NULL)
        return p2pi_sparse_lu_is_definite(self->sparse);
    fill_dense(self);
    return p2pi_dense_solve_positive(self->a.n, self->dense, scratch);
}
