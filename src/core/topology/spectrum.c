/*
 * Extreme eigenvalues of a graph's weighted (I - W) or unweighted Laplacian, excluding that of the constant vector.
 *
 * If all weights are equal, the generator may know them in closed form. Otherwise graphs of up to DENSE nodes use a
 * dense solver, and larger ones use Lanczos iteration without reorthogonalisation, which needs only three vectors and
 * whose extreme Ritz values still converge (Parlett, "The Symmetric Eigenvalue Problem", chapter 13). The constant
 * vector's eigenvalue 0 would hide the smallest one, so it is shifted into the interior of the spectrum by adding s
 * 11'/n, where s is the mean of the other eigenvalues.
 */
#include "core/topology/graph.h"

#include "core/base/dense/dense.h"
#include "core/base/fail.h"
#include "core/base/numeric/lanczos.h"
#include "core/base/numeric/sum.h"

#include <math.h>
#include <stdlib.h>

enum { DENSE = 2000 };

static double
weight_at(const p2p_topology *t, bool unit, size_t k)
{
    return unit ? 1.0 : t->weights[k];
}

/*
 * With `unit`, all edges have weight 1. That spectrum determines the best-constant mixing weights, which must be
 * bitwise identical at all nodes, so LAPACK is not used for it.
 */
static p2p_status
dense(const p2p_topology *t, bool unit, double *low, double *high)
{
    size_t n = t->nodes;
    double *a = calloc(n * n, sizeof *a), *values = malloc(n * sizeof *values);
    p2p_status st = P2P_OK;

    if (a == NULL || values == NULL)
        st = p2pi_fail_memory("eigenvalues", n * n * sizeof *a);
    else {
        for (size_t i = 0; i < n; i++)
            for (size_t k = t->start[i]; k < t->start[i + 1]; k++) {
                a[i * n + t->peers[k]] = -weight_at(t, unit, k);
                a[i * n + i] += weight_at(t, unit, k);
            }
        if (!(unit ? p2pi_dense_plain_eigenvalues(n, a, values) : p2pi_dense_eigenvalues(n, a, values, NULL)))
            st = p2p_fail(P2P_ENOTSUP, "eigenvalues of %zu nodes: no convergence", n);
        else {
            *low = values[1];
            *high = values[n - 1];
        }
    }
    free(values);
    free(a);
    return st;
}

/* The mean of the Laplacian's n - 1 eigenvalues other than that of the constant vector. */
static double
mean_eigenvalue(const p2p_topology *t, bool unit)
{
    double trace;

    P2PI_SUM(trace, t->start[t->nodes], k, weight_at(t, unit, k));
    return trace / (double)(t->nodes - 1);
}

typedef struct {
    const p2p_topology *t;
    bool unit;
    double shift; /* s */
} shifted;

/* y = (Laplacian + s 11'/n) x */
static void
multiply(void *user, const double *x, double *y)
{
    const shifted *o = user;
    const p2p_topology *t = o->t;
    double mean;

    P2PI_SUM(mean, t->nodes, i, x[i]);
    mean /= (double)t->nodes;
    for (size_t i = 0; i < t->nodes; i++) {
        double sum = o->shift * mean;

        for (size_t k = t->start[i]; k < t->start[i + 1]; k++)
            sum += weight_at(t, o->unit, k) * (x[i] - x[t->peers[k]]);
        y[i] = sum;
    }
}

static p2p_status
lanczos_extremes(const p2p_topology *t, bool unit, double *low, double *high)
{
    enum { STEPS_PER_NODE = 8, EXTRA_STEPS = 1000 };
    const double tolerance = 1e-7;
    shifted o = { t, unit, mean_eigenvalue(t, unit) };
    size_t steps_max = STEPS_PER_NODE * t->nodes + EXTRA_STEPS;
    p2pi_ritz first, last;

    P2P_TRY(p2pi_lanczos(t->nodes, multiply, &o, steps_max, tolerance, &first, &last));
    if (!(first.residual <= fmax(tolerance * first.value, p2pi_lanczos_rounding(2 * last.value))))
        return p2p_fail(P2P_ENOTSUP, "eigenvalues of %zu nodes: no convergence after %zu steps", t->nodes, steps_max);
    *low = first.value;
    *high = last.value;
    return P2P_OK;
}

/* The one weight that all edges have, or 0. */
static double
common_weight(const p2p_topology *t, bool unit)
{
    for (size_t k = 1; k < 2 * t->edges; k++)
        if (weight_at(t, unit, k) != weight_at(t, unit, 0))
            return 0;
    return weight_at(t, unit, 0);
}

p2p_status
p2pi_topology_spectrum(const p2p_topology *self, bool unit, double *low, double *high)
{
    double w = self->low > 0 ? common_weight(self, unit) : 0;

    if (w > 0) {
        *low = w * self->low;
        *high = w * self->high;
        return P2P_OK;
    }
    return self->nodes <= DENSE ? dense(self, unit, low, high) : lanczos_extremes(self, unit, low, high);
}
