/*
 * A program has no constant to compare with, and a far start makes almost any model look good. So the last check also
 * tests whether the loss still falls steeply at the mean model. Each site draws minibatch gradients g there. Then
 *
 *     steepness = (sum over the entries k of (mean g_k)^2 / (mean square of g_k for single rows) - noise) / correlation
 *
 * where the means run over all sites. For least squares, this is about the share of the loss that a better model would
 * remove. Correlated entries repeat one slope, so `correlation` is the factor by which they widen the noise along it.
 *
 * The test is an alarm and no proof: it misses errors in flat directions and in entries without sampling noise, and
 * must know the rows of a minibatch.
 *
 * Source: Rao, "Large sample tests of statistical hypotheses", Proc. Cambridge Philos. Soc. 44, 1948.
 */
#ifndef P2PI_SLOPE_TEST_H
#define P2PI_SLOPE_TEST_H

#include "core/base/arena.h"

#include <p2popt/vector.h>
#include <stdbool.h>
#include <stdint.h>

enum { P2PI_SLOPE_DRAWS = 16 }; /* gradients of a site; as many as in four usual rounds */

typedef struct p2pi_slope_test p2pi_slope_test;

/** The result is in the arena. batch: the rows of a minibatch; 0: unknown. NULL: P2P_ENOMEM. */
p2pi_slope_test *p2pi_slope_test_new(p2pi_arena *arena, size_t dim, size_t batch);
/** Forget all sums. */
void p2pi_slope_test_begin(p2pi_slope_test *self);
/** Take the gradient with this number, from 0. The last one adds the terms of this site to the sums. */
void p2pi_slope_test_take(p2pi_slope_test *self, unsigned draw, p2p_view g);

/** The sums, as they travel in a packet. */
size_t p2pi_slope_test_bytes(size_t dim);
const void *p2pi_slope_test_sums(const p2pi_slope_test *self);
void p2pi_slope_test_add(p2pi_slope_test *self, const uint8_t *sums);

/** Returns the steepness, or NaN unless the sums have this number of sites. */
double p2pi_slope_test_steepness(const p2pi_slope_test *self, size_t sites);
/** Returns true if a model with this steepness is far from the solution. */
bool p2pi_is_steep(double steepness);

#endif
