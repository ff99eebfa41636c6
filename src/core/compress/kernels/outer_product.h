/* The product of two low-rank factors. All nodes need bit-identical results, which BLAS does not guarantee. */
#ifndef P2PI_OUTER_PRODUCT_H
#define P2PI_OUTER_PRODUCT_H

#include "core/compress/compressor_table.h"

/** P has rows x rank entries, and Q has cols x rank. Both are stored column by column, in the type of the target. */
typedef struct {
    size_t rows, cols, rank;
    const void *p, *q;
} p2pi_factor_pair;

/** Give the first t->y.dim entries of P Q', row by row, to the target. */
void p2pi_outer_product(const p2pi_factor_pair *f, const p2pi_target *t);

#endif
