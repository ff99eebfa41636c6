/* LU factorisation of sparse matrices that share one pattern, with KLU from SuiteSparse (sparse_lu.h). */
#include "core/base/sparse/sparse_lu.h"

#include <limits.h>
#include <math.h>
#include <stdlib.h>
#include <suitesparse/klu.h>

/* A diagonal pivot must have this share of the largest one. Any other pivot spoils the fill-reducing order. */
static const double PIVOT_SHARE = 1e-8;
/* Factors that outgrow their memory are computed again in this many times as much. */
enum { REGROWTH = 4 };

struct p2pi_sparse_lu {
    p2pi_sparse_matrix a;
    p2pi_sparse_lu_cost cost;
    double entries_max;
    klu_common common;
    klu_symbolic *order;
    klu_numeric *factors;
};

bool
p2pi_sparse_lu_is_available(void)
{
    return true;
}

p2pi_sparse_lu *
p2pi_sparse_lu_new(p2pi_sparse_matrix a, double entries_max)
{
    p2pi_sparse_lu *self = calloc(1, sizeof *self);

    if (self == NULL)
        return NULL;
    self->a = a;
    self->entries_max = entries_max;
    klu_defaults(&self->common);
    self->common.btf = false; /* its permutation would move the diagonal */
    self->common.scale = 0;
    self->common.tol = PIVOT_SHARE;
    self->common.memgrow = INT_MAX;
    self->order = klu_analyze((int)a.n, a.start, a.rows, &self->common);
    if (self->order == NULL)
        p2pi_sparse_lu_destroy(&self);
    else
        self->cost = (p2pi_sparse_lu_cost){ self->order->est_flops, self->order->lnz + self->order->unz };
    return self;
}

void
p2pi_sparse_lu_destroy(p2pi_sparse_lu **self)
{
    if (*self == NULL)
        return;
    klu_free_numeric(&(*self)->factors, &(*self)->common);
    klu_free_symbolic(&(*self)->order, &(*self)->common);
    free(*self);
    *self = NULL;
}

p2pi_sparse_lu_cost
p2pi_sparse_lu_cost_of(const p2pi_sparse_lu *self)
{
    return self->cost;
}

/*
 * KLU has no memory limit. It allocates initmem_amd times the predicted entries, and multiplies that by memgrow
 * whenever pivoting needs more. A memgrow that overflows its integers makes it return KLU_TOO_LARGE instead, so this
 * function decides on the growth. Later factorisations start with the size that has sufficed.
 */
bool
p2pi_sparse_lu_factorise(p2pi_sparse_lu *self)
{
    klu_common *common = &self->common;
    const double most = (self->entries_max + 2 * (double)self->a.n) / (self->order->lnz + self->order->unz);

    klu_free_numeric(&self->factors, common);
    while ((self->factors = klu_factor(self->a.start, self->a.rows, self->a.values, self->order, common)) == NULL) {
        if (common->status != KLU_TOO_LARGE)
            return false;
        if (common->initmem_amd >= most) {
            self->cost.entries = INFINITY;
            return false;
        }
        common->initmem_amd = fmin(REGROWTH * common->initmem_amd, most);
    }
    klu_flops(self->order, self->factors, &self->common);
    self->cost = (p2pi_sparse_lu_cost){ self->common.flops, (double)self->factors->lnz + self->factors->unz };
    return true;
}

bool
p2pi_sparse_lu_lacks_memory(const p2pi_sparse_lu *self)
{
    return self->common.status == KLU_OUT_OF_MEMORY;
}

void
p2pi_sparse_lu_substitute(p2pi_sparse_lu *self, double *b)
{
    klu_solve(self->order, self->factors, (int)self->a.n, 1, b, &self->common);
}

bool
p2pi_sparse_lu_is_definite(const p2pi_sparse_lu *self)
{
    const double *pivots = self->factors->Udiag;

    for (size_t k = 0; k < self->a.n; k++)
        if (!(pivots[k] > 0))
            return false;
    return self->common.noffdiag == 0;
}
