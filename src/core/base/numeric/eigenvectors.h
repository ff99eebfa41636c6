/* Eigenvectors of a symmetric matrix with up to a few hundred rows. Does not require LAPACK. */
#ifndef P2PI_EIGENVECTORS_H
#define P2PI_EIGENVECTORS_H

#include <stddef.h>

/**
 * Find the eigenvalues of A in descending order. The rows of `vectors` become their eigenvectors. O(n^3).
 *
 * @param a    n x n finite entries, row-major. They are overwritten.
 * @param work 2 n entries of scratch.
 */
void p2pi_eigenvectors(size_t n, double *a, double *values, double *vectors, double *work);

#endif
