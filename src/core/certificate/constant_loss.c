/*
 * Computes the loss of the best constant prediction, the baseline of the certificate (constant_loss.h). A site
 * summarises its labels by their means, their total weight (`mass`) and a `base` term. Its loss for the constant that
 * fits the pooled means is
 *
 *     base + mass * (the loss of one row whose label is the site's mean)
 */
#include "core/certificate/constant_loss.h"

#include <float.h>
#include <math.h>

enum {
    SERIES_TERMS = 18,  /* terms of the logarithm's series, each at most 1/9 of the previous one */
    BISECTIONS = 80,    /* shrinks the interval by a factor of about 1e24 */
    CERTAIN_SCORE = 40, /* a logit whose probability rounds to 1 */
};

/*
 * A reproducible natural logarithm, computed from the atanh series. The last bit of log() depends on the C library,
 * but all nodes must obtain the same error bound. Arguments are clamped to at least DBL_MIN.
 */
static double
logarithm(double x)
{
    int exponent;
    const double fraction = frexp(fmax(x, DBL_MIN), &exponent), t = (2 * fraction - 1) / (2 * fraction + 1);
    double sum = 0;

    for (int k = SERIES_TERMS; k-- > 0;)
        sum = sum * t * t + 2.0 / (2 * k + 1);
    return t * sum + (exponent - 1) * M_LN2;
}

/* Returns half the Poisson deviance. */
static double
deviance(double count, double expected)
{
    return fmax(0, count * (logarithm(count) - logarithm(expected)) - count + expected);
}

/* ---- statistics of one site */

static bool
has_two_classes(const p2pi_labels *labels)
{
    return labels->classes == NULL && (labels->loss == P2PI_CROSS_ENTROPY || labels->loss == P2PI_HINGE);
}

size_t
p2pi_count_means(const p2pi_labels *labels)
{
    if (labels->classes != NULL)
        return labels->class_count;
    if (has_two_classes(labels))
        return labels->offsets != NULL ? 0 : 2;
    return labels->loss == P2PI_SQUARES || labels->loss == P2PI_COUNTS;
}

static double
weight_of(const p2pi_labels *labels, size_t row)
{
    return labels->weights != NULL ? labels->weights[row] : 1;
}

static double
offset_of(const p2pi_labels *labels, size_t row)
{
    return labels->offsets != NULL ? labels->offsets[row] : 0;
}

/*
 * Returns the weighted sum of `pass`, the loss or its derivative, over all rows at a constant score plus their
 * offsets.
 */
static double
sum_at_constant(const p2pi_labels *labels, p2pi_loss_pass *pass, size_t rows, double constant)
{
    double sum = 0, of_row;

    for (size_t j = 0; j < rows; j++) {
        const double score = constant + offset_of(labels, j);

        pass(labels->width, 1, &score, labels->numbers + j, &of_row);
        sum += weight_of(labels, j) > 0 ? weight_of(labels, j) * of_row : 0;
    }
    return sum;
}

/* Find the best constant score by bisection on the derivative, for losses without a closed form. */
static double
bisect_best_constant(const p2pi_labels *labels, size_t rows)
{
    double reach = 0, constant = 0;

    for (size_t j = 0; j < rows; j++)
        reach = fmax(reach, fabs(labels->numbers[j]) + fabs(offset_of(labels, j)) + CERTAIN_SCORE);
    for (int k = 0; k < BISECTIONS; k++) {
        reach /= 2;
        constant -= copysign(reach, sum_at_constant(labels, labels->slope, rows, constant));
    }
    return constant;
}

/* Add a row's weighted label to `sums`, and return its mass: its weight, multiplied by the exposure for counts. */
static double
add_label(const p2pi_labels *labels, size_t row, double *sums)
{
    const double weight = weight_of(labels, row);

    if (labels->classes != NULL) {
        sums[labels->classes[row]] += weight;
    } else if (has_two_classes(labels)) {
        sums[0] += weight * fmax(labels->numbers[row], 0);
        sums[1] += weight * (1 - fmax(labels->numbers[row], 0));
    } else if (labels->loss == P2PI_COUNTS) {
        sums[0] += weight * labels->numbers[row];
        return weight * exp(offset_of(labels, row));
    } else {
        sums[0] += weight * (labels->numbers[row] - offset_of(labels, row));
    }
    return weight;
}

/*
 * Returns the part of the constant's loss that does not depend on the pooled means. This is the loss of the site's
 * own best constant, except for cross-entropy and hinge losses without offsets, where the class frequencies account
 * for everything and the base is 0.
 */
static double
base_loss(const p2pi_labels *labels, size_t rows, const double *means)
{
    double base = 0;

    /* Multiclass problems have no row weights. Their squared loss is half the variance of the one-hot labels. */
    if (labels->classes != NULL) {
        for (size_t k = 0; k < labels->class_count && labels->loss == P2PI_SQUARES; k++)
            base += (double)rows * means[k] * (1 - means[k]) / 2;
        return base;
    }
    if (labels->loss == P2PI_SQUARES)
        return sum_at_constant(labels, labels->value, rows, means[0]);
    if (labels->loss == P2PI_COUNTS)
        return sum_at_constant(labels, labels->value, rows, log(means[0]));
    if (labels->loss == P2PI_HUBER || labels->offsets != NULL)
        return sum_at_constant(labels, labels->value, rows, bisect_best_constant(labels, rows));
    return 0;
}

void
p2pi_sum_labels(const p2pi_labels *labels, size_t rows, double row_weight, double *stats)
{
    const size_t count = p2pi_count_means(labels);
    double *means = stats + P2PI_STATS_MEANS, mass = 0;

    for (size_t j = 0; j < rows && count > 0; j++)
        mass += add_label(labels, j, means);
    for (size_t k = 0; k < count && mass > 0; k++)
        means[k] /= mass;
    stats[P2PI_STATS_MASS] = row_weight * mass;
    stats[P2PI_STATS_BASE] = row_weight * base_loss(labels, rows, means);
}

/* ---- a set of sites */

void
p2pi_pool_means(const p2pi_site_stats_shape *shape, const double *const *all_stats, size_t sites, double largest_mass,
                double *common)
{
    for (size_t k = 0; k < shape->means; k++) {
        double sum = 0, total = 0;

        for (size_t i = 0; i < sites; i++)
            if (all_stats[i] != NULL) {
                const double mass = fmin(all_stats[i][P2PI_STATS_MASS], largest_mass);

                sum += mass * all_stats[i][P2PI_STATS_MEANS + k];
                total += mass;
            }
        common[k] = total > 0 ? sum / total : 0;
    }
}

/*
 * Returns the mean hinge loss, at class frequencies `own`, of the constant that is optimal for frequencies `common`.
 */
static double
hinge_of_shares(const double *own, const double *common, double width)
{
    const double score = p2pi_hinge_constant(width, common[0] - common[1]);

    return own[0] * p2pi_hinge(1 - score, width) + own[1] * p2pi_hinge(1 + score, width);
}

double
p2pi_constant_loss(const p2pi_site_stats_shape *shape, const double *stats, const double *common)
{
    const double *own = stats + P2PI_STATS_MEANS, mass = stats[P2PI_STATS_MASS], base = stats[P2PI_STATS_BASE];
    double loss = 0;

    if (shape->means == 0)
        return base;
    if (shape->loss == P2PI_HINGE)
        return mass * hinge_of_shares(own, common, shape->width);
    if (shape->loss == P2PI_COUNTS)
        return base + mass * deviance(own[0], common[0]);
    for (size_t k = 0; k < shape->means; k++)
        if (shape->loss == P2PI_SQUARES)
            loss += (own[k] - common[k]) * (own[k] - common[k]) / 2;
        else
            loss -= own[k] * logarithm(common[k]);
    return base + mass * loss;
}
