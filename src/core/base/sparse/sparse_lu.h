/*
 * LU factorisation of sparse matrices that share one pattern, with KLU from SuiteSparse. It prefers pivots on the
 * diagonal, which suits equilibrated monotone matrices. A build without KLU uses sparse_lu_left_out.c.
 */
#ifndef P2PI_SPARSE_LU_H
#define P2PI_SPARSE_LU_H

#include <stddef.h>

/** A square matrix in compressed columns. Column k has the entries start[k] to start[k + 1] - 1, in any order. */
typedef struct {
    size_t n;
    int *start, *rows;
    double *values;
} p2pi_sparse_matrix;

typedef struct p2pi_sparse_lu p2pi_sparse_lu;

/** The size of a factorisation. */
typedef struct {
    double flops, entries;
} p2pi_sparse_lu_cost;

bool p2pi_sparse_lu_is_available(void);
/**
 * Order the pattern of `a`, whose arrays are borrowed. Returns NULL if out of memory or without KLU.
 *
 * @param entries_max the factors may have this many entries. Pivoting cannot make them take more memory than these,
 *                    or the prediction if it is larger, and a few entries per column.
 */
p2pi_sparse_lu *p2pi_sparse_lu_new(p2pi_sparse_matrix a, double entries_max);
void p2pi_sparse_lu_destroy(p2pi_sparse_lu **self);
/** Returns the cost of the latest factorisation or, before the first one, a prediction that assumes no pivoting. */
p2pi_sparse_lu_cost p2pi_sparse_lu_cost_of(const p2pi_sparse_lu *self);
/**
 * Factorise the current values. Returns false if the matrix is singular, if memory runs out, or if the factors
 * outgrow their limit, which makes the entries of the cost infinite.
 */
bool p2pi_sparse_lu_factorise(p2pi_sparse_lu *self);
/** Returns true if the latest factorisation ran out of memory. */
bool p2pi_sparse_lu_lacks_memory(const p2pi_sparse_lu *self);

/* ---- after a successful factorisation */

/** b = A^-1 b. */
void p2pi_sparse_lu_substitute(p2pi_sparse_lu *self, double *b);
/** Returns true if all pivots are positive and on the diagonal. A symmetric matrix is then positive definite. */
bool p2pi_sparse_lu_is_definite(const p2pi_sparse_lu *self);

#endif
