/*
 * Loss and gradient of a fully connected neural network over data rows, in single or double precision (dense_net.h).
 */
#include "tables/problems/dense_net.h"

#include "core/base/dense/dense.h"
#include "core/base/numeric/sum.h"
#include "tables/data/dataset.h"

#include <math.h>
#include <string.h>

#define KERNELS "tables/problems/dense_net_passes.inc"
#include "core/base/numeric/both_types.inc"

/* The loss of row j with scores z: the cross-entropy log sum exp(z) - z_c for its class c, or half the squared
 * error. */
static double
loss_of(const p2pi_net *net, size_t j, const double *z)
{
    const size_t k = net->widths[net->count];
    double largest = z[0], sum = 0;

    if (net->classes == NULL)
        return 0.5 * (net->unit * z[0] - net->numbers[j]) * (net->unit * z[0] - net->numbers[j]);
    for (size_t c = 1; c < k; c++)
        largest = fmax(largest, z[c]);
    for (size_t c = 0; c < k; c++)
        sum += exp(z[c] - largest);
    return largest + log(sum) - z[net->classes[j]];
}

/* lambda/2 times the sum of the squared weights; the biases are not penalised. */
static double
regulariser(const p2pi_net *net, const double *x)
{
    double sum = 0;

    for (size_t l = 0; l < net->count; l++) {
        const size_t weights = net->widths[l] * net->widths[l + 1];
        double squares;

        P2PI_SUM(squares, weights, i, x[i] * x[i]);
        sum += squares;
        x += weights + net->widths[l + 1];
    }
    return 0.5 * net->lambda * sum;
}

double
p2pi_net_value(const p2pi_net *net, const size_t *index, size_t m, const double *x)
{
    double sum = 0;

    for (p2pi_pick pick = { index, 0, 0 }; p2pi_pick_next(&pick, m, net->most);) {
        const double *z = net->a[net->count];

        forward_f64(net, pick, x);
        for (size_t i = 0; i < pick.count; i++)
            sum += loss_of(net, p2pi_pick_at(&pick, i), z + i * net->widths[net->count]);
    }
    return sum / (double)m + regulariser(net, x);
}

/* Returns the number of correctly classified rows. */
size_t
p2pi_net_right(const p2pi_net *net, const double *x)
{
    const size_t k = net->widths[net->count];
    size_t right = 0;

    for (p2pi_pick pick = { NULL, 0, 0 }; p2pi_pick_next(&pick, net->rows->rows, net->most);) {
        const double *z = net->a[net->count];

        forward_f64(net, pick, x);
        for (size_t i = 0; i < pick.count; i++, z += k) {
            size_t best = 0;

            for (size_t c = 1; c < k; c++)
                if (z[c] > z[best])
                    best = c;
            right += best == net->classes[p2pi_pick_at(&pick, i)];
        }
    }
    return right;
}
