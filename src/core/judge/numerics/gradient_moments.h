/*
 * The mean and the covariance of the minibatch gradients at one point, summed over the sites. Each site measures the
 * covariance around its own mean, because the differences between the sites are no noise.
 */
#ifndef P2PI_GRADIENT_MOMENTS_H
#define P2PI_GRADIENT_MOMENTS_H

#include "core/base/arena.h"

#include <p2popt/vector.h>

/** They contain only doubles, which the sites add up. */
typedef struct {
    double sites, weight;
    double alignments;
    double numbers[]; /* the means, and then the variances or the lower triangle of the covariance, row by row */
} p2pi_moment_sums;

typedef struct {
    size_t dim;
    bool has_matrix;       /* otherwise all covariances count as 0 */
    unsigned draws, taken; /* at each site, and so far at this one */
    p2pi_moment_sums *sums;
    double *own, *deviation; /* this site's mean, and scratch */
} p2pi_gradient_moments;

/** Allocates from the arena, or returns NULL. */
p2pi_gradient_moments *p2pi_moments_new(p2pi_arena *arena, size_t dim, bool has_matrix);
/** Returns the size of the sums. */
size_t p2pi_moments_bytes(const p2pi_gradient_moments *self);
/** Set them to the sums of no site, each of which will draw so many gradients, at least 2. */
void p2pi_moments_begin(p2pi_gradient_moments *self, unsigned draws);
/** Take a gradient of this site, whose problem has this weight. Returns false for the last one. */
bool p2pi_moments_take(p2pi_gradient_moments *self, p2p_view g, double weight);

/** Returns the number of draws of all sites, by which the covariance of one draw exceeds that of the mean. */
double p2pi_moments_count(const p2pi_gradient_moments *self);
double p2pi_moments_mean(const p2pi_gradient_moments *self, size_t k);
double p2pi_moments_covariance(const p2pi_gradient_moments *self, size_t i, size_t k);
/**
 * Without a matrix, returns the mean squared cosine between the noise of successive draws, with each entry in units of
 * its own. It is 1 / dim for independent entries, and near 1 if all have the same noise. With a matrix, returns 0.
 */
double p2pi_moments_alignment(const p2pi_gradient_moments *self);
/** Returns the standard deviation of g'v for one draw g. */
double p2pi_moments_deviation_along(const p2pi_gradient_moments *self, p2p_view v);

#endif
