/* Medians and paired tests over seeds. Scores are often skewed or infinite, so they are never averaged directly. */
#include "compare/student_t.h"

#include <math.h>
#include <p2popt/internal/comparison.h>

/* The probability that the interval misses the median, on each side. */
#define ERROR_RATE 0.025
#define ROUNDING 1e-12

/* The value that would have this index after sorting. */
static double
order_statistic(const double *values, size_t count, size_t index)
{
    double least = INFINITY;

    for (size_t i = 0; i < count; i++) {
        size_t at_most = 0;

        if (isnan(values[i]))
            return NAN;
        for (size_t j = 0; j < count; j++)
            at_most += values[j] <= values[i];
        if (at_most > index)
            least = fmin(least, values[i]);
    }
    return least;
}

/* Returns how many k = 0, 1, ... have a probability of at most `rate` that `count` coins show at most k heads. */
static size_t
rare_counts(size_t count, double rate)
{
    double log_mass = (double)count * log(0.5), tail = exp(log_mass);
    size_t k = 0;

    for (; tail <= rate; k++) {
        log_mass += log((double)(count - k) / (double)(k + 1));
        tail += exp(log_mass);
    }
    return k;
}

/*
 * Returns the median with a confidence interval between two order statistics. Their ranks follow from the binomial
 * distribution of the number of values below the true median.
 */
p2p_median
p2p_median_of(const double *values, size_t count)
{
    if (count == 0)
        return (p2p_median){ NAN, NAN, NAN };
    const size_t rare = rare_counts(count, ERROR_RATE), omitted = rare > 0 ? rare - 1 : 0;

    return (p2p_median){
        order_statistic(values, count, (count - 1) / 2) / 2 + order_statistic(values, count, count / 2) / 2,
        order_statistic(values, count, omitted),
        order_statistic(values, count, count - 1 - omitted),
    };
}

/*
 * Returns the relative difference (b - a) / (|a| + |b|). For positive values, this is tanh(log(b / a) / 2): it
 * depends only on their ratio, and it is bounded.
 */
static double
margin_of(double a, double b)
{
    if (!(a < b || a > b))
        return 0;
    if (isinf(a) || isinf(b))
        return a < b ? 1 : -1;
    const double margin = (b / 2 - a / 2) / (fabs(a) / 2 + fabs(b) / 2);

    return fabs(margin) >= ROUNDING ? margin : 0;
}

/* Two-sided paired t-test on the margins: t = mean / sqrt(sample variance / n), with n - 1 degrees of freedom. */
static p2p_ranking
student_test(const double *a, const double *b, size_t count, double level)
{
    const double n = (double)count;
    double mean = 0, squares = 0;

    for (size_t s = 0; s < count; s++)
        mean += margin_of(a[s], b[s]) / n;
    for (size_t s = 0; s < count; s++)
        squares += pow(margin_of(a[s], b[s]) - mean, 2);
    if (mean == 0 || p2pi_two_sided_p(mean / sqrt(squares / (n - 1) / n), n - 1) >= level)
        return P2P_UNDECIDED;
    return mean > 0 ? P2P_BETTER : P2P_WORSE;
}

/* One outlier makes Student's test undecided, so a strict sign test comes first. */
p2p_ranking
p2p_paired_less(const double *a, const double *b, size_t count, int or_equal, double level)
{
    const size_t rare = rare_counts(count, level / 4);
    size_t less = 0, greater = 0, equal = 0;

    if (count < 2)
        return P2P_UNDECIDED;
    for (size_t s = 0; s < count; s++) {
        const double margin = margin_of(a[s], b[s]);

        less += margin > 0;
        greater += margin < 0;
        equal += or_equal && margin == 0 && isfinite(a[s]) && isfinite(b[s]);
    }
    if (equal == count || count - less - equal < rare)
        return P2P_BETTER;
    return count - greater < rare ? P2P_WORSE : student_test(a, b, count, level);
}
