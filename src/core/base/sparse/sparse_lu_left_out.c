/* Replaces sparse_lu.c in a build without KLU. No factorisation can be created, so its methods are never called. */
#include "core/base/sparse/sparse_lu.h"

#include <stdlib.h>

bool
p2pi_sparse_lu_is_available(void)
{
    return false;
}

p2pi_sparse_lu *
p2pi_sparse_lu_new(p2pi_sparse_matrix a, double entries_max)
{
    (void)a, (void)entries_max;
    return NULL;
}

void
p2pi_sparse_lu_destroy(p2pi_sparse_lu **self)
{
    (void)self;
}

p2pi_sparse_lu_cost
p2pi_sparse_lu_cost_of(const p2pi_sparse_lu *self)
{
    (void)self;
    abort();
}

bool
p2pi_sparse_lu_factorise(p2pi_sparse_lu *self)
{
    (void)self;
    abort();
}

bool
p2pi_sparse_lu_lacks_memory(const p2pi_sparse_lu *self)
{
    (void)self;
    abort();
}

void
p2pi_sparse_lu_substitute(p2pi_sparse_lu *self, double *b)
{
    (void)self, (void)b;
    abort();
}

bool
p2pi_sparse_lu_is_definite(const p2pi_sparse_lu *self)
{
    (void)self;
    abort();
}
