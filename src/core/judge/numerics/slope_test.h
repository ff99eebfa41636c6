/*
 * A score test of whether the loss is still falling steeply at the mean model. The final check needs it for
 * user-defined problems, which have no constant baseline, and for which a poor initial point makes almost any model
 * look good. Each site draws minibatch gradients g at the model, and
 *
 *     steepness = (sum over entries k of (mean g_k)^2 / (mean square of g_k for single rows) - noise) / correlation
 *
 * where the means are over all sites. For least squares, this approximates the fraction of the loss that a better
 * model would remove. Correlated entries count the same slope repeatedly, so `correlation` is the factor by which
 * they inflate the variance along it.
 *
 * The test is a heuristic, not a certificate: it misses errors in flat directions and in entries without sampling
 * noise, and it depends on the minibatch size.
 *
 * The default SGD gives all entries steps of similar length, so it misses those whose scale differs widely from the
 * others'. The same ratio, entry by entry, finds them. The gradients of the last rounds are tested as well as the
 * draws, because they are numerous enough to reveal a slight slope.
 *
 * Source: Rao, "Large sample tests of statistical hypotheses", Proc. Cambridge Philos. Soc. 44, 1948.
 */
#ifndef P2PI_SLOPE_TEST_H
#define P2PI_SLOPE_TEST_H

#include "core/base/arena.h"
#include "core/judge/numerics/check_scores.h"

#include <p2popt/vector.h>
#include <stdint.h>

enum { P2PI_SLOPE_DRAWS = 16 }; /* gradients per site, as many as in four typical rounds */

typedef struct p2pi_slope_test p2pi_slope_test;

/** Allocates from the arena, or returns NULL. `batch` is the minibatch size, or 0 if unknown. */
p2pi_slope_test *p2pi_slope_test_new(p2pi_arena *arena, size_t dim, size_t batch, size_t sites);
/** Record a gradient of the last rounds. */
void p2pi_slope_test_note(p2pi_slope_test *self, p2p_view g);
/** Forget the draws and the sums of other sites. */
void p2pi_slope_test_begin(p2pi_slope_test *self);
/**
 * Record gradient number `draw`, counting from 0. Returns false for the last one, which adds this site's terms to the
 * sums. There are P2PI_SLOPE_DRAWS unless the variables are badly scaled and `may_draw_more` is true.
 */
bool p2pi_slope_test_take(p2pi_slope_test *self, unsigned draw, p2p_view g, bool may_draw_more);

/** The sums, as they travel in a packet. */
size_t p2pi_slope_test_bytes(size_t dim);
const void *p2pi_slope_test_sums(const p2pi_slope_test *self);
void p2pi_slope_test_add(p2pi_slope_test *self, const uint8_t *sums);

/** Returns the steepness, or NaN unless exactly `sites` sites contributed. */
double p2pi_slope_test_steepness(const p2pi_slope_test *self, size_t sites);
/** Returns the entries that x has missed because of their scale. */
p2pi_missed_entries p2pi_slope_test_missed(const p2pi_slope_test *self, size_t sites, bool may_be_neural_network,
                                           p2p_view x);
/** Returns true if a model with this steepness is far from the solution. */
bool p2pi_is_steep(double steepness);

#endif
