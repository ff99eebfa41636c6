/*
 * The cyclic Jacobi method for the eigenvectors of a small symmetric matrix. The caller supplies the stopping
 * criterion. New code should prefer the faster QR algorithm of eigenvectors.h, which rounds differently.
 */
#ifndef P2PI_JACOBI_H
#define P2PI_JACOBI_H

#include <stddef.h>

/**
 * Eliminate in turn each off-diagonal entry whose magnitude exceeds `threshold`. Returns false if none does. O(n^3).
 *
 * @param a       n x n entries, row-major. Over repeated sweeps, the diagonal converges to the eigenvalues.
 * @param vectors the identity before the first sweep. Its rows converge to the eigenvectors.
 */
bool p2pi_jacobi_sweep(size_t n, double *a, double *vectors, double threshold);

#endif
