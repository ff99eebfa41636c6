/*
 * The sums of minibatch gradients that the sites publish in the finish of robust SGD (robust_finish.h), and their robust
 * mean. A site's input is an array of doubles for its mean loss:
 *
 *     moments    its weight, the mean gradient, and the covariance as in gradient_moments.h
 *     profile    its weight, the rise of the loss in each piece of the path, and the variances of these rises
 *
 * Whatever f sites forge, a pooled rise lies within the range of the honest ones. Moments are pooled only if they
 * resemble the others in the metric of the honest sites, so that neither units nor correlations can hide an outlier.
 */
#ifndef P2PI_SITE_SAMPLES_H
#define P2PI_SITE_SAMPLES_H

#include "core/judge/numerics/gradient_moments.h"
#include "core/judge/numerics/loss_profile.h"

typedef struct p2pi_site_samples p2pi_site_samples;

/** `plain` has the dimension of the problem, but no constraints, and is borrowed. Returns NULL if out of memory. */
p2pi_site_samples *p2pi_site_samples_new(p2pi_arena *arena, const p2p_problem *plain, bool has_matrix, size_t sites,
                                         size_t f);

/** Encode the sums of this site alone, and return their length. */
size_t p2pi_site_samples_write_moments(const p2pi_gradient_moments *own, double weight, uint8_t *bytes);
size_t p2pi_site_samples_write_profile(const p2pi_profile_sums *own, double weight, uint8_t *bytes);

/** Forget all inputs. */
void p2pi_site_samples_clear(p2pi_site_samples *self);
/** Decode the untrusted input of one more site, and drop it if no honest site could have sent it. */
void p2pi_site_samples_read(p2pi_site_samples *self, bool is_profile, const uint8_t *bytes, size_t len);
/** Returns true if all but f sites have a valid input, as the functions below require. */
bool p2pi_site_samples_suffice(const p2pi_site_samples *self);

/** Pool the moments at x into the sums of `out`. */
void p2pi_site_samples_pool_moments(p2pi_site_samples *self, p2p_view x, p2pi_gradient_moments *out);
/** Pool the profiles into the sums of `out`, by the winsorised mean at each knot. */
void p2pi_site_samples_pool_profile(p2pi_site_samples *self, p2pi_loss_profile *out);
/**
 * Returns true if the whole path clearly lowers the loss on every set that lacks up to f sites, and hence on the honest
 * ones. penalty: the rise of the regulariser along it.
 */
bool p2pi_site_samples_fall_for_all(p2pi_site_samples *self, double penalty);

#endif
