/*
 * The histogram of the predicted probabilities of two classes. The histograms of sites add up, and their sum gives the
 * AUC and the calibration.
 *
 * A bin with one row would reveal the class of a person whose features are known. A site therefore joins neighbouring
 * rows of a class until they are enough, and counts them in the bin of their mean (microaggregation: Domingo-Ferrer and
 * Mateo-Sanz, IEEE TKDE 14, 2002). Each count of each site, and so of each sum, is then 0 or at least the limit.
 */
#ifndef P2PI_SCORE_BINS_H
#define P2PI_SCORE_BINS_H

#include <p2popt/unstable/validation.h>

enum { P2PI_SCORE_BINS = 1000 }; /* of equal width, from 0 to 1 */

typedef struct {
    double rows[2][P2PI_SCORE_BINS];        /* of each class */
    double predicted[P2P_CALIBRATION_BINS]; /* sum of the probabilities */
} p2pi_score_bins;

/** Add the rows of the class c, 0 or 1, in groups of at least `least`. This sorts the probabilities, which are from 0 to 1. */
void p2pi_score_bins_add(p2pi_score_bins *self, int c, double *probabilities, size_t count, size_t least);

/** The area under the ROC curve. Two rows of the same bin are a tie. NaN: a class has no rows. */
double p2pi_score_bins_auc(const p2pi_score_bins *self);

void p2pi_score_bins_calibrate(const p2pi_score_bins *self, p2p_calibration_bin out[P2P_CALIBRATION_BINS]);

#endif
