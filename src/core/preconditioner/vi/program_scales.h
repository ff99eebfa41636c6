/*
 * Scales for the optimality conditions of a linear or quadratic program that do not depend on its units.
 *
 * Equilibration alone does not determine the scales t of such a problem. Multiplying those of all variables by a
 * factor and dividing those of all multipliers by it leaves diag(t) J diag(t) unchanged, and a sparse matrix has many
 * more such freedoms. The result then keeps the units in which the iteration began, and the costs may vanish in the
 * rounding errors of the right-hand sides.
 *
 * Curtis-Reid scaling has no such memory. It fits log t so that the entries of the constraint matrix, which is the
 * skew-symmetric part of J, are near 1. Here the fit also gives the scaled costs and right-hand sides one common size,
 * as the primal weight of PDLP does. Its loss is robust, so that a few huge or tiny data have little effect.
 *
 * Sources: Curtis, Reid, J. Inst. Math. Appl. 10, 1972. Applegate et al., arXiv:2106.04756, section 3.3.
 */
#ifndef P2PI_PROGRAM_SCALES_H
#define P2PI_PROGRAM_SCALES_H

#include "core/preconditioner/jacobian/jacobian_sums.h"
#include "core/problem/limits.h"

/** The Jacobian is `sums` divided by `weight`. `f_0` is the operator at the initial point `x_0`. */
typedef struct {
    const p2p_problem *problem;
    const p2pi_jacobian_sums *sums;
    double weight;
    const double *x_0, *f_0;
    bool trusts_bounds; /* the bounds, and not the right-hand sides, determine the size of the solution */
} p2pi_program;

typedef enum { P2PI_ROW_SUMS, P2PI_ROW_MAXIMA } p2pi_row_norm;

/** Ruiz's iteration on t, which gives the rows of diag(t) J diag(t) a norm near 1. `work` has the length of t. */
void p2pi_equilibrate(const p2pi_jacobian_sums *sums, double weight, p2pi_row_norm norm, double *t, double *work);
/**
 * Replace the scales t and return true if they are far from those of the fit. Returns false if they are not, if J has
 * no constraint matrix, or if out of memory.
 */
bool p2pi_program_rescale(const p2pi_program *program, double *t);

#endif
