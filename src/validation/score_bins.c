#include "validation/score_bins.h"

#include "base/numeric/ascending.h"

#include <math.h>
#include <stdlib.h>

enum { PER_CALIBRATION_BIN = P2PI_SCORE_BINS / P2P_CALIBRATION_BINS };

static size_t
bin_of(double probability)
{
    return (size_t)fmin(probability * P2PI_SCORE_BINS, P2PI_SCORE_BINS - 1);
}

/* A group ends at the end of a bin. It takes all remaining rows if these are too few for another group. */
void
p2pi_score_bins_add(p2pi_score_bins *self, int c, double *probabilities, size_t count, size_t least)
{
    size_t first = 0;
    double sum = 0;

    qsort(probabilities, count, sizeof *probabilities, p2pi_ascending);
    for (size_t next = 1; next <= count; next++) {
        const size_t rows = next - first;

        sum += probabilities[next - 1];
        if (next == count || (rows >= least && count - next >= least &&
                              bin_of(probabilities[next]) != bin_of(probabilities[next - 1]))) {
            const size_t bin = bin_of(sum / (double)rows);

            self->rows[c][bin] += (double)rows;
            self->predicted[bin / PER_CALIBRATION_BIN] += sum;
            first = next;
            sum = 0;
        }
    }
}

double
p2pi_score_bins_auc(const p2pi_score_bins *self)
{
    double negatives = 0, positives = 0, pairs = 0;

    for (size_t bin = 0; bin < P2PI_SCORE_BINS; bin++) {
        pairs += self->rows[1][bin] * (negatives + self->rows[0][bin] / 2);
        negatives += self->rows[0][bin];
        positives += self->rows[1][bin];
    }
    return negatives > 0 && positives > 0 ? pairs / (negatives * positives) : NAN;
}

void
p2pi_score_bins_calibrate(const p2pi_score_bins *self, p2p_calibration_bin out[P2P_CALIBRATION_BINS])
{
    for (size_t b = 0; b < P2P_CALIBRATION_BINS; b++) {
        double rows = 0, events = 0;

        for (size_t bin = b * PER_CALIBRATION_BIN; bin < (b + 1) * PER_CALIBRATION_BIN; bin++) {
            rows += self->rows[0][bin] + self->rows[1][bin];
            events += self->rows[1][bin];
        }
        out[b] = (p2p_calibration_bin){ (size_t)rows, (size_t)events, rows > 0 ? self->predicted[b] / rows : NAN };
    }
}
