/* Solvers for small symmetric matrices, row-major. The results are bitwise identical on all machines. */
#ifndef P2PI_MATRICES_H
#define P2PI_MATRICES_H

#include <p2popt/unstable/method.h>

/** For methods that store matrices. P2P_ENOTSUP: the dimension of the iterate is above `limit`. */
p2p_status p2pi_check_matrix_size(const p2p_method_context *m, size_t limit);

/**
 * b = A^-1 b for a symmetric positive definite A, which is overwritten by its Cholesky factor. O(n^3 / 6).
 *
 * @return false: A is not positive definite, and b is unchanged.
 */
bool p2pi_solve_positive(size_t n, double *a, double *b);

/**
 * b = [A]^-1 b, [A] the nearest symmetric matrix to A whose eigenvalues are at least `least` > 0: smaller ones are
 * raised to it. Cyclic Jacobi rotations, O(n^3) a sweep.
 *
 * @param a overwritten.
 * @param v n * n entries of scratch.
 * @param y n entries of scratch.
 */
void p2pi_solve_clipped(size_t n, double *a, double least, double *b, double *v, double *y);

/**
 * The square root of a symmetric positive semidefinite A, and the inverse of that on the space where A is not 0.
 * Jacobi rotations, as above.
 *
 * @param a    overwritten.
 * @param v    n * n entries of scratch.
 * @return the largest eigenvalue.
 */
double p2pi_symmetric_roots(size_t n, double *a, double *v, double *root, double *inverse);

#endif
