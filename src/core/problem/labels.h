/* Information on a built-in model's labels, for the certificate of a robust run (core/certificate/error_bound.h). */
#ifndef P2PI_LABELS_H
#define P2PI_LABELS_H

#include <math.h>
#include <stddef.h>
#include <stdint.h>

/** The loss of a prediction. It decides which sums of the labels give the best constant. */
typedef enum {
    P2PI_NO_LABELS,
    P2PI_SQUARES,
    P2PI_HUBER,
    P2PI_COUNTS,
    P2PI_CROSS_ENTROPY,
    P2PI_HINGE
} p2pi_label_loss;

/**
 * The loss of n rows with the scores u and the labels b, or one of its derivatives.
 *
 * @param width of the part that is rounded off: Huber's delta, the hinge's gamma; the others have none.
 */
typedef void p2pi_loss_pass(double width, size_t n, const double *u, const double *b, double *out);

/** All arrays have an entry for each row, and are borrowed. */
typedef struct {
    p2pi_label_loss loss;
    double width;            /* of the rounded part of Huber's loss or of the hinge */
    size_t class_count;      /* of `classes` */
    const uint32_t *classes; /* NULL: the labels are numbers */
    const double *numbers;   /* with two classes: 1 and -1, or the fraction of the first one */
    const double *weights;   /* NULL: 1 */
    const double *offsets;   /* added to the scores; for counts, the logarithm of the exposure. NULL: 0 */
    /* The loss of `numbers`, and its derivative. Squares need only the first. */
    p2pi_loss_pass *value, *slope;
    /* A linear model has the penalty l2 |x|^2 / 2 + l1 |x|_1, which leaves out its intercept. */
    double l2, l1;
} p2pi_labels;

/** The hinge of a row whose score lies this far below the margin. Its corner is rounded off over the width. */
static inline double
p2pi_hinge(double below, double width)
{
    if (below <= 0)
        return 0;
    return below < width ? below * below / (2 * width) : below - 0.5 * width;
}

/** The best constant score. The rows of the rarer class lie on the rounded part, or else on the straight part. */
static inline double
p2pi_hinge_constant(double width, double mean)
{
    const double lead = fabs(mean);

    return copysign(fmax(lead, 1 - width * (1 - lead) / (1 + lead)), mean);
}

#endif
