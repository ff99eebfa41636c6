/*
 * The loss of a constant prediction, from the label sums of the posts. The best constant of a set of sites follows from
 * the mean of their means. At a site, that constant has the loss
 *
 *     base + mass * (the loss of one row whose label is the mean of the site)
 *
 * This is exact for squares, counts and classes. Huber's loss and classes with offsets have no such sums: one outlier moves
 * the mean far from the best constant. They have only the base, which is the loss of the own best constant of the site.
 * No common constant has a smaller loss, so the figure can only grow.
 */
#ifndef P2PI_CONSTANT_LOSS_H
#define P2PI_CONSTANT_LOSS_H

#include "core/certificate/site_stats.h"

/** Returns the number of means that these labels need. */
size_t p2pi_count_means(const p2pi_labels *labels);
/** Fill the mass, the base and the means of a post, which has zeros there. Each row counts `row_weight` times. */
void p2pi_sum_labels(const p2pi_labels *labels, size_t rows, double row_weight, double *stats);

/** Set `common` to the means of the sites whose post is not NULL. No site counts with more than `largest_mass`. */
void p2pi_pool_means(const p2pi_site_stats_shape *shape, const double *const *all_stats, size_t sites,
                     double largest_mass, double *common);
/** Returns the loss of a site for the constant of these means. Without labels, it is the loss at x_0. */
double p2pi_constant_loss(const p2pi_site_stats_shape *shape, const double *stats, const double *common);

#endif
