/*
 * Judges SGD by the gradients that its rounds have computed anyway, for the runs that get no finish (sgd_finish.h):
 * large neural networks, explicit step sizes, and loops that answer no further requests. Each site keeps its mean
 * gradient over the first and over the last rounds, and the final check sums them.
 *
 * A run is untrained if the late mean is significant, and has kept half of the early one. That covers both a run that
 * was too short and one whose iterate keeps growing, whereas on separable data the gradient does shrink.
 */
#ifndef P2PI_GRADIENT_TREND_H
#define P2PI_GRADIENT_TREND_H

#include "core/base/arena.h"
#include "core/judge/numerics/check_scores.h"

typedef struct p2pi_gradient_trend p2pi_gradient_trend;

/** Borrows the problem. Allocates from the arena, or returns NULL. */
p2pi_gradient_trend *p2pi_trend_new(p2pi_arena *arena, const p2p_problem *problem);
/** Record a gradient of this round, out of so many. */
void p2pi_trend_note(p2pi_gradient_trend *self, p2p_view g, int64_t round, int64_t rounds);
/** Begin the sums, with this site's terms if it `counts` and has recorded a gradient. */
void p2pi_trend_begin(p2pi_gradient_trend *self, bool counts);

/** The sums, as they travel in a packet. They may be NaN or infinite. NULL: they cover no site. */
size_t p2pi_trend_bytes(size_t dim);
const void *p2pi_trend_sums(const p2pi_gradient_trend *self);
void p2pi_trend_add(p2pi_gradient_trend *self, const uint8_t *sums);

/* Both tests find nothing unless exactly `sites` sites have contributed. */

bool p2pi_trend_is_untrained(const p2pi_gradient_trend *self, size_t sites);
/** Returns the entries of a neural network x that have not moved because their gradients are too small. */
p2pi_missed_entries p2pi_trend_missed(const p2pi_gradient_trend *self, size_t sites, double batch, p2p_view x);

#endif
