/*
 * Factorises the matrices of an interior-point method (affine_vi.h), with a sparse LU or a dense one, whichever is
 * cheaper. Work is counted in *cubes*: a dense matrix of order n takes n^3.
 */
#ifndef P2PI_NEWTON_MATRIX_H
#define P2PI_NEWTON_MATRIX_H

#include "core/base/sparse/sparse_lu.h"

/** Initialise `a`, and set the other members to 0. The values may change between factorisations. */
typedef struct {
    p2pi_sparse_matrix a;
    p2pi_sparse_lu *sparse; /* NULL if the dense factors are used */
    double *dense;
    int *pivots;
} p2pi_newton_matrix;

/** Returns a lower bound on the work for any matrix of order n, which is 0 unless the build lacks KLU. */
double p2pi_newton_matrix_least_work(size_t n);
/** Call once the pattern is set. Returns false if out of memory. */
bool p2pi_newton_matrix_analyse(p2pi_newton_matrix *self);
void p2pi_newton_matrix_release(p2pi_newton_matrix *self);
/** Returns the predicted work of the next factorisation, or infinity if its factors would be too large. */
double p2pi_newton_matrix_work(const p2pi_newton_matrix *self);
/** Adds the actual work to `work`. Returns false if the matrix is singular or its factors do not fit. */
bool p2pi_newton_matrix_factorise(p2pi_newton_matrix *self, double *work);
/** Returns true if the latest factorisation ran out of memory. */
bool p2pi_newton_matrix_lacks_memory(const p2pi_newton_matrix *self);
/** b = A^-1 b. */
void p2pi_newton_matrix_substitute(const p2pi_newton_matrix *self, double *b);
/** Returns true if a factorised symmetric matrix is positive definite. Overwrites the factors and `scratch`. */
bool p2pi_newton_matrix_is_definite(const p2pi_newton_matrix *self, double *scratch);

#endif
