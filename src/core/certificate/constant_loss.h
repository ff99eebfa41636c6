/*
 * Computes the baseline of the certificate, the loss of a constant prediction, from sufficient statistics of each
 * site's labels (site_stats.h). A site reports its label means (class frequencies for classification), their total
 * weight (`mass`), and a `base` term. The best constant for a set of sites follows from the mass-weighted average of
 * their means, and its loss at one site is
 *
 *     base + mass * (the loss of one row whose label is the site's mean)
 *
 * This is exact for least squares, counts and classification. The Huber loss, for which one outlier can move the mean
 * far from the best constant, and classification with offsets have no such statistics. They report only the base,
 * which is then the loss of the site's own best constant. No shared constant does better, so the resulting error
 * bound is conservative.
 */
#ifndef P2PI_CONSTANT_LOSS_H
#define P2PI_CONSTANT_LOSS_H

#include "core/certificate/site_stats.h"

/** Returns the number of label means that a site reports for this loss. */
size_t p2pi_count_means(const p2pi_labels *labels);
/** Fill in the mass, base and means of `stats`, which must be zero on entry. Every row is weighted by row_weight. */
void p2pi_sum_labels(const p2pi_labels *labels, size_t rows, double row_weight, double *stats);

/**
 * Set `common` to the mass-weighted average of the means of the non-NULL sites, capping each mass at largest_mass.
 */
void p2pi_pool_means(const p2pi_site_stats_shape *shape, const double *const *all_stats, size_t sites,
                     double largest_mass, double *common);
/**
 * Returns a site's loss for the constant given by the pooled means `common`. Without labels, returns its loss at x_0.
 */
double p2pi_constant_loss(const p2pi_site_stats_shape *shape, const double *stats, const double *common);

#endif
