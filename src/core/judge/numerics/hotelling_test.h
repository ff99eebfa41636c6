/*
 * Tests whether a mean gradient m differs from 0, by the *score* m' S^-1 m with the covariance S of one draw. No linear
 * change of the variables affects it, so it sees along a valley as well as across. For least squares, the score divided
 * by the rows of a minibatch is about the share of the loss that a Newton step would remove.
 *
 * S is factorised entry by entry. One that adds no noise of its own is left out, as for a collinear column. Entries at
 * a bound or kink come last, and are left out unless their slope, given those before, leads away from it.
 *
 * Source: Hotelling, "The generalization of Student's ratio", Ann. Math. Statist. 2, 1931.
 */
#ifndef P2PI_HOTELLING_TEST_H
#define P2PI_HOTELLING_TEST_H

#include "core/judge/numerics/gradient_moments.h"
#include "core/problem/problems.h"

typedef struct {
    const p2p_problem *problem;
    const p2pi_gradient_moments *moments;
    bool *is_pinned;     /* the caller may leave entries out */
    size_t rank, *order; /* the entries in the test */
    double score;
    double *is_free;   /* 1 for those entries, and 0 for the others */
    double *gradient;  /* m plus the slope of the 1-norm, or 0 for the others */
    double *deviation; /* of one draw; this array and the next follow `order` */
    double *whitened;  /* L^-1 m, where L L' is the correlation matrix */
    double *factor;    /* L, row by row; NULL if the moments have no matrix */
    double *work;
} p2pi_hotelling_test;

/** Borrows the problem and the moments. The arena reports a lack of memory. */
void p2pi_hotelling_init(p2pi_hotelling_test *self, p2pi_arena *arena, const p2p_problem *problem,
                         const p2pi_gradient_moments *moments);
/**
 * Compute the score from the complete moments at x. An entry counts as being at its limit if moving it there would add
 * at most `nearness` to the standard deviation of g'x.
 */
void p2pi_hotelling_compute(p2pi_hotelling_test *self, p2p_view x, double nearness);
/** Returns the score without the part that sampling noise explains. */
double p2pi_hotelling_excess(const p2pi_hotelling_test *self);
/** Returns that excess in standard deviations of the noise. */
double p2pi_hotelling_errors(const p2pi_hotelling_test *self);
/** v = S^-1 v for the entries in the test, and 0 for the others. */
void p2pi_hotelling_solve(const p2pi_hotelling_test *self, double *v);

#endif
