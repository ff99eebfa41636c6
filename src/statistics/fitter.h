/*
 * Fits a regression (problem/regression.h) by Newton's method, from sums over all sites and nothing else.
 *
 * Each site has a fitter. In a loop, it fills its share, and uses the sum of the shares of all sites. Fitters that get
 * the same sums have the same bits in x and in their state. A Newton step takes one sum of derivatives, and far from the
 * solution one more for a line search. The sites have the weights that their problems include.
 */
#ifndef P2PI_FITTER_H
#define P2PI_FITTER_H

#include <p2popt/method.h>

typedef struct p2pi_fitter p2pi_fitter;

enum { P2PI_FITTER_DIM_MAX = 1024, P2PI_SEARCH_COUNT = 9 /* entries of the sum of a line search */ };

/** Returns 1 for a regression of doubles without a 1-norm, up to P2PI_FITTER_DIM_MAX. Softmax needs a penalty. */
int p2pi_fitter_accepts(const p2p_problem *problem);
/** Doubles of the state that lasts from one Newton step to the next. */
size_t p2pi_fitter_state_count(const p2p_problem *problem);

/**
 * Make a fitter. It borrows all arguments, and allocates nothing later.
 *
 * @param x     the start, and then the iterate.
 * @param state zeros, or a state that was saved together with x. NULL: the fitter has its own.
 * @return P2P_OK; P2P_ENOMEM.
 */
p2p_status p2pi_fitter_new(p2pi_fitter **out, p2p_problem *problem, double *x, double *state);
void p2pi_fitter_destroy(p2pi_fitter **self);

/** Entries of the next sum. */
size_t p2pi_fitter_count(const p2pi_fitter *self);
/** Compute the share of this site. Errors of the problem. */
p2p_status p2pi_fitter_fill(p2pi_fitter *self, double *share);
/** P2P_EDIVERGED: the fit does not exist, or is not unique. The message names the column and the remedy. */
p2p_status p2pi_fitter_use(p2pi_fitter *self, const double *sums);

/** Returns 1 if the next sum is that of a line search. */
int p2pi_fitter_searches(const p2pi_fitter *self);
/** Forget the last sums, but not the state. The next sum is one of derivatives. */
void p2pi_fitter_interrupt(p2pi_fitter *self);
/** Begin again at x = 0. */
void p2pi_fitter_restart(p2pi_fitter *self);
/** A checksum of x and the state. Only shares with equal checksums can be added. */
uint32_t p2pi_fitter_checksum(const p2pi_fitter *self);

/** Returns 1 if the last sums have proved that a minimiser exists, and that x is one to machine precision. */
int p2pi_fitter_has_converged(const p2pi_fitter *self);
/** Set all members but `nodes`. The standard errors belong to the state. */
void p2pi_fitter_conclude(const p2pi_fitter *self, p2p_conclusion *out);
/**
 * For a solution of another method. Returns 0 while more sums are needed, and x has not moved. Otherwise *out has the
 * figures at the start, if that is within a hundredth of a standard error of the minimiser. If not, out->rows is 0.
 */
int p2pi_fitter_judge_start(const p2pi_fitter *self, p2p_fit *out);

#endif
