#include "core/base/sparse/sparse_lu.h"

#include <stdlib.h>
#include <suitesparse/klu.h>

/* A diagonal pivot must have this share of the largest one. Any other pivot spoils the fill-reducing order. */
static const double PIVOT_SHARE = 1e-8;

struct p2pi_sparse_lu {
    p2pi_sparse_matrix a;
    p2pi_sparse_lu_cost cost;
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
p2pi_sparse_lu_new(p2pi_sparse_matrix a)
{
    p2pi_sparse_lu *self = calloc(1, sizeof *self);

    if (self == NULL)
        return NULL;
    self->a = a;
    klu_defaults(&self->common);
    self->common.btf = false; /* its permutation would move the diagonal */
    self->common.scale = 0;
    self->common.tol = PIVOT_SHARE;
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

bool
p2pi_sparse_lu_factorise(p2pi_sparse_lu *self)
{
    klu_free_numeric(&self->factors, &self->common);
    self->factors = klu_factor(self->a.start, self->a.rows, self->a.values, self->order, &self->common);
    if (self->factors == NULL)
        return false;
    klu_flops(self->order, self->factors, &self->common);
    self->cost = (p2pi_sparse_lu_cost){ self->common.flops, (double)self->factors->lnz + self->factors->unz };
    return true;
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
