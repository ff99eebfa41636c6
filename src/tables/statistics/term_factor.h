/*
 * The Cholesky factor R of a regression's Hessian, built one term at a time in the order of the coefficient table. The
 * pivot of a term is the curvature that the earlier terms leave unexplained, and a term without any can be dropped.
 * This avoids BLAS, because all nodes must compute bitwise identical results from the same Hessian.
 */
#ifndef P2PI_TERM_FACTOR_H
#define P2PI_TERM_FACTOR_H

#include "tables/problems/built_in.h"

#include <p2popt/internal/objective.h>

/** The most terms for which a Hessian is computed from an objective, which costs a gradient for each term. */
enum { P2PI_CHECKED_TERMS_MAX = 256 };
/** A term is dependent if regressing it on the earlier ones leaves at most this fraction of its sum of squares. */
#define P2PI_DEPENDENCE 1e-11

typedef struct {
    const p2p_problem *problem;
    const double *hessian;
    double *r; /* the p2pi_triangle(dim) entries of R, column by column */
} p2pi_term_factor;

/** Returns the entry of x that belongs to a term. The intercept is the last entry, and the first term. */
size_t p2pi_term_entry(const p2p_problem *problem, size_t term);
/** Returns the diagonal entry of the Hessian. */
double p2pi_term_curvature(const p2pi_term_factor *self, size_t term);
/** Add the next term. Returns the square of its pivot, which is raised to `least` if it is smaller. */
double p2pi_term_add(const p2pi_term_factor *self, size_t term, double least);
/** Take the latest term out of the factor. */
void p2pi_term_drop(const p2pi_term_factor *self, size_t term);
/** The same, but first transfer its coefficient in x to the combination of the earlier terms that is closest to it. */
void p2pi_term_move_effect(const p2pi_term_factor *self, size_t term, double *x);

/** Returns the mean of the sites' Hessians at x, which the caller frees. NULL for too many terms, or after an error. */
double *p2pi_pooled_hessian(const p2p_objective *objective, const double *x);

#endif
