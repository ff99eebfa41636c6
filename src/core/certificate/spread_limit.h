/*
 * The default tolerance for an error that is relative to the spread of the sites (set_fit.h).
 *
 * Suppose that the gradients of n honest sites are IID normal vectors with d entries and a covariance proportional to
 * the Hessian, and that x is their exact optimum. The error of x on a set without f of them is then distributed as
 *
 *     (f / n) chi^2(d) / chi^2(d (n - f - 1)),
 *
 * a multiple of Fisher's F. With few sites and entries, it often exceeds 1, because the set agrees by chance.
 */
#ifndef P2PI_SPREAD_LIMIT_H
#define P2PI_SPREAD_LIMIT_H

#include <stddef.h>

/** Returns the smallest positive integer that this error exceeds, on any such set, in at most 1 % of the runs. */
double p2pi_spread_limit(size_t sites, size_t f, size_t dim);

#endif
