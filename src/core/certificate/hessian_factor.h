/*
 * A factor is an upper triangle R (p2pi_triangle_at) that stands for the matrix R'R. All nodes must get the same bits
 * from the same posts. So these functions use neither BLAS nor libm, except for the square root, which is exact.
 */
#ifndef P2PI_HESSIAN_FACTOR_H
#define P2PI_HESSIAN_FACTOR_H

#include "core/preconditioner/precond.h"

/** Add row row' to R'R, by Givens rotations. The row is overwritten. */
void p2pi_factor_add_row(size_t dim, double *factor, double *row);
/** Add the matrix of another factor. work: dim entries. */
void p2pi_factor_add(size_t dim, double *factor, const double *other, double *work);
/** Add `share` squared times its diagonal to R'R. Only a column of zeros then has the pivot 0. work: dim entries. */
void p2pi_factor_damp(size_t dim, double *factor, double share, double *work);

/** v = R'^-1 v. An entry with the pivot 0 stays 0, or else becomes infinite. */
void p2pi_factor_solve_transposed(size_t dim, const double *factor, double *v);
/** v = R^-1 v, with the same rule. */
void p2pi_factor_solve(size_t dim, const double *factor, double *v);

#endif
