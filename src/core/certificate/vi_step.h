/*
 * The Newton step of a variational inequality (VI) from the final statistics. With the operator g and its Jacobian J
 * at x, and the projection P onto the feasible set, the step s makes the residual of the projected step vanish:
 *
 *     x + s = P(x + s - (g + J s)).
 *
 * If no constraint is active at x + s, this is the ordinary step -J^-1 g. The set may consist of bounds and
 * simplices.
 *
 * The equation is a mixed complementarity problem, which is solved by parametric principal pivoting. Unlike the
 * solver of affine_vi.h, this one needs no BLAS, so that all nodes obtain bitwise identical results.
 *
 * Sources: Josephy, "Newton's method for generalized equations", 1979; Cottle, Pang, Stone, "The Linear
 * Complementarity Problem", section 4.5.
 */
#ifndef P2PI_VI_STEP_H
#define P2PI_VI_STEP_H

#include <p2popt/problem.h>

/* The most changes of the active set. Each costs one linear solve, and a good model needs few. Chosen empirically. */
enum { P2PI_PIVOTS_MAX = 96 };

/** A VI, linearised at x. */
typedef struct {
    size_t dim;
    const double *x, *g;
    const double *jacobian;         /* in row-major order */
    const p2p_problem *constrained; /* for its feasible set; NULL: there are no constraints */
} p2pi_linear_game;

/** Returns true if the problem is a VI whose feasible set consists of bounds and simplices, without a regulariser. */
bool p2pi_vi_step_supports(const p2p_problem *problem);
/** Returns the number of doubles required in `work`. */
size_t p2pi_vi_step_work(size_t dim, const p2p_problem *constrained);
/**
 * Returns the step, which lies in `work` and may not be finite. Returns NULL if there are too many pivots, as can
 * happen if x is far from the solution or J is not monotone.
 */
const double *p2pi_vi_step(const p2pi_linear_game *vi, double *work);

#endif
