/*
 * Updates and solves with the Cholesky factor of a Hessian, which is a packed upper triangular matrix R
 * (p2pi_triangle_at) representing R'R. All nodes must obtain bitwise identical results from the same statistics, so
 * these functions avoid BLAS and the inexact functions of libm. The square root is safe because it is correctly
 * rounded.
 */
#ifndef P2PI_HESSIAN_FACTOR_H
#define P2PI_HESSIAN_FACTOR_H

#include "core/preconditioner/variables/active_face.h"

/** R'R += S'S, where S is the factor `other`. work: dim entries. */
void p2pi_factor_add(size_t dim, double *factor, const double *other, double *work);
/** R'R += share^2 diag(R'R), after which only an all-zero column has a zero pivot. work: dim entries. */
void p2pi_factor_damp(size_t dim, double *factor, double share, double *work);

/** v = R'^-1 v. At a zero pivot, 0 / 0 is taken as 0, and any other value becomes infinite. */
void p2pi_factor_solve_transposed(size_t dim, const double *factor, double *v);
/** v = R^-1 v, treating zero pivots in the same way. */
void p2pi_factor_solve(size_t dim, const double *factor, double *v);

#endif
