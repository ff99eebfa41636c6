/*
 * Caps the nodes' weights at a common limit, so that any f nodes have at most a third of the total (weight_limit.h).
 */
#include "core/aggregate/weight_limit.h"

#include "core/base/numeric/ordering.h"

#include <math.h>
#include <string.h>

static const double ceiling = 1.0 / 3; /* of the weight of f nodes */

/*
 * Returns the limit c that solves top + min(k, f) c = ceiling (all + k c), or infinity if none is needed. The weights
 * ascend. The loop cuts the k largest ones, until their limit is not below the next weight.
 */
static double
find_limit(size_t count, size_t f, const double *sorted)
{
    double top = 0, all = 0; /* the weights that are not cut: among the f largest, and among all */

    for (size_t j = 0; j < count; j++) {
        all += sorted[j];
        top += j + f >= count ? sorted[j] : 0;
    }
    if (top <= ceiling * all)
        return INFINITY;
    for (size_t k = 1; k < count; k++) {
        const double slope = (double)(k < f ? k : f) - ceiling * (double)k;

        all -= sorted[count - k];
        top = k < f ? top - sorted[count - k] : 0;
        if (slope > 1e-9 && (ceiling * all - top) / slope >= sorted[count - k - 1])
            return (ceiling * all - top) / slope;
    }
    return 0;
}

void
p2pi_weights_limit(size_t count, size_t f, double *weight, double *work)
{
    double limit, total = 0;

    memcpy(work, weight, count * sizeof *work);
    p2pi_sort(count, work);
    limit = find_limit(count, f, work);
    for (size_t j = 0; j < count; j++)
        total += weight[j] = fmin(weight[j], limit);
    for (size_t j = 0; j < count; j++)
        weight[j] = total > 0 ? weight[j] / total : 1 / (double)count;
}
