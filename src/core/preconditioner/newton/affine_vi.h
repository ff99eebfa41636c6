/*
 * Solves a monotone affine variational inequality on a box, d = clip(d - (A d + f), lower, upper), with a primal-dual
 * interior-point method. Unlike an active-set method, it needs no good guess of the active bounds.
 *
 * Source: Mehrotra's predictor-corrector rule, as in Wright, "Primal-Dual Interior-Point Methods", chapters 8 and 10.
 */
#ifndef P2PI_AFFINE_VI_H
#define P2PI_AFFINE_VI_H

#include "core/preconditioner/newton/newton_matrix.h"

/** The caller fills in the problem, starts the solver and runs it. */
typedef struct {
    size_t n;
    int *start, *rows; /* the pattern of A in compressed columns, each of which begins with its diagonal entry */
    double *a;         /* its values */
    double *f, *lower, *upper; /* the box must contain 0, and may be unbounded */
    double *solution;          /* the best point so far, with its active entries exactly on their bounds */
    double residual;           /* of that point */
    bool has_jammed;           /* the steps have become too short to make progress, as they do if A is not monotone */
} p2pi_affine_vi;

/** The work of factorisations, in the units of newton_matrix.h. */
typedef struct {
    double done, limit;
    double next;       /* predicted for one more */
    bool lacks_memory; /* the solver or its caller has run out of memory; never cleared */
} p2pi_work_account;

/** Returns a problem whose arrays are zeroed, or NULL if out of memory. */
p2pi_affine_vi *p2pi_affine_vi_new(size_t n, size_t nonzeros);
void p2pi_affine_vi_destroy(p2pi_affine_vi **vi);
/** Call once the pattern is set. Sets work->next. Returns false if out of memory. */
bool p2pi_affine_vi_analyse(p2pi_affine_vi *vi, p2pi_work_account *work);
/**
 * Start at d = 0. `stretch` is a guess of the length of the solution divided by that of the residual at 0, and
 * `tolerance` applies to the length of the residual.
 */
void p2pi_affine_vi_start(p2pi_affine_vi *vi, double stretch, double tolerance);
/** Iterate until the solver meets the tolerance, jams or reaches a limit. Returns false if it could not begin. */
bool p2pi_affine_vi_solve(p2pi_affine_vi *vi, p2pi_work_account *work);
/** Returns true if the last solve has shown a symmetric A to be positive definite on the entries off the bounds. */
bool p2pi_affine_vi_is_definite(p2pi_affine_vi *vi);

#endif
