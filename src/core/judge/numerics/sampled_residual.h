/*
 * Judges a variational inequality with a stochastic operator by its natural residual |x - P(x - t F)|, with the mean
 * of minibatches in place of F. The residual at the result is divided by that at x_0, for which the operators of the
 * first rounds stand in. Each entry of F is measured against its root mean square over the run, so that the units of
 * the players do not matter.
 *
 * The sites draw new minibatches at the result. An application-driven loop that answers no further requests offers
 * the operators of the second half of its run instead, whose mean is that at the average if F is affine.
 */
#ifndef P2PI_SAMPLED_RESIDUAL_H
#define P2PI_SAMPLED_RESIDUAL_H

#include "core/base/arena.h"

#include <p2popt/problem.h>

enum { P2PI_RESIDUAL_DRAWS = 64 }; /* at each site; chosen to cost little beside the usual 1000 rounds */

typedef struct p2pi_sampled_residual p2pi_sampled_residual;

typedef struct {
    double value, error; /* the relative residual and its standard error; NaN: unknown */
} p2pi_residual_estimate;

/** Borrows the problem. Allocates from the arena, or returns NULL. */
p2pi_sampled_residual *p2pi_sampled_residual_new(p2pi_arena *arena, p2p_problem *problem);
void p2pi_sampled_residual_note_start(p2pi_sampled_residual *self, p2p_view x);
/** Record an operator of this round, out of so many. */
void p2pi_sampled_residual_note(p2pi_sampled_residual *self, p2p_view g, int64_t round, int64_t rounds);
/** Returns true if this site has recorded any. */
bool p2pi_sampled_residual_has_notes(const p2pi_sampled_residual *self);

/** Begin the sums. If the site `counts`, its terms come from so many new draws or, if that is 0, from the rounds. */
void p2pi_sampled_residual_begin(p2pi_sampled_residual *self, bool counts, unsigned draws);
/** Take a draw at the result. Returns false for the last one. */
bool p2pi_sampled_residual_take(p2pi_sampled_residual *self, p2p_view g);
/** Returns the doubles that the sites add up. They may be NaN or infinite. */
p2p_vec p2pi_sampled_residual_sums(const p2pi_sampled_residual *self);
size_t p2pi_sampled_residual_bytes(size_t dim);

/** Estimate the residual at the result x. It is unknown unless exactly `sites` sites have contributed from round 0. */
p2p_status p2pi_sampled_residual_estimate(p2pi_sampled_residual *self, size_t sites, p2p_view x,
                                          p2pi_residual_estimate *out);
/** Returns true if the residual has clearly not fallen. */
bool p2pi_residual_has_not_fallen(p2pi_residual_estimate estimate);

#endif
