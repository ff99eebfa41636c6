/*
 * With config.scales, the method works on z, where x = S z and S is their diagonal matrix. The driver sees only x. The
 * scales are powers of 2, so the conversions are exact.
 */
#ifndef P2PI_SCALES_H
#define P2PI_SCALES_H

#include "core/problem/prox.h"

/** out = S v, which gives x for z, and the gradient in z for the gradient in x. out may be v. */
void p2pi_scales_multiply(const double *scales, p2p_view v, p2p_vec out);
/** Replace x by z. */
void p2pi_scales_divide(const double *scales, p2p_vec x);
/** Apply the prox of r(S z) to `count` entries of z from `first` on. r must be separable. */
void p2pi_scales_prox(const double *scales, const p2pi_prox *r, double step, p2p_vec z, size_t first, size_t count);

#endif
