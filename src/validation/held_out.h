/* The measures of a model on the held-out rows of all sites, from one sum. */
#ifndef P2PI_HELD_OUT_H
#define P2PI_HELD_OUT_H

#include <p2popt/unstable/validation.h>

/** The sum of the losses of the rows of a built-in problem. That of a regression model lacks the penalty. */
double p2pi_loss_sum(p2p_problem *problem, const double *x);

/** Entries of the sum. They depend only on the kind of the problem, and on the pooled classes. */
size_t p2pi_held_out_count(const p2p_problem *trained);

/**
 * Write the share of a site into zeroed entries. P2P_ENOMEM.
 *
 * @param held_out the problem of its held-out rows.
 * @param least    minimum rows of a bin (score_bins.h).
 */
p2p_status p2pi_held_out_share(p2p_problem *held_out, const double *x, size_t least, double *share);

/** Set the members of the held-out rows. out->calibration may then point to `bins`. P2P_ENOMEM. */
p2p_status p2pi_held_out_conclude(const p2p_problem *trained, const double *x, const double *sums,
                                  p2p_validation *out, p2p_calibration_bin bins[P2P_CALIBRATION_BINS]);

#endif
