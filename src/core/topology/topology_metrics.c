/* Eigenvalues, degrees and diameter of a topology. */
#include "core/topology/graph.h"
#include "core/topology/schedule.h"

#include <p2popt/internal/topology_details.h>

/* If W changes, the long-run rate and a bound on I - W replace its eigenvalues. */
static p2p_status
measure_schedule(const p2p_topology *self, double *gap, double *beta)
{
    double factor;

    *gap = 0;
    *beta = self->schedule->beta;
    P2P_TRY(p2pi_schedule_contraction(self, &factor));
    *gap = 1 - factor;
    return P2P_OK;
}

p2p_status
p2p_topology_measure(const p2p_topology *self, p2p_topology_metrics *out)
{
    p2p_topology_metrics f = { .nodes = self->nodes, .edges = self->edges, .gap = 1, .beta = 1 };

    if (self->nodes > 1)
        P2P_TRY(p2pi_topology_spectrum(self, false, &f.gap, &f.beta));
    f.static_gap = f.gap;
    f.static_beta = f.beta;
    if (self->nodes > 1 && self->schedule != NULL)
        P2P_TRY(measure_schedule(self, &f.gap, &f.beta));
    f.lambda_2 = 1 - f.gap;
    f.lambda_n = 1 - f.beta;
    f.degree_min = self->nodes;
    for (size_t i = 0; i < self->nodes; i++) {
        size_t degree = self->start[i + 1] - self->start[i];

        f.degree_min = degree < f.degree_min ? degree : f.degree_min;
        f.degree_max = degree > f.degree_max ? degree : f.degree_max;
    }
    f.degree_mean = 2.0 * (double)self->edges / (double)self->nodes;
    f.diameter = self->diameter;
    f.diameter_exact = self->diameter_exact;
    *out = f;
    return P2P_OK;
}
