/*
 * Directed graphs with push-sum weights. A node sends on its outgoing edges and receives on its incoming ones. Using
 * only local knowledge, node i gives 1 / (1 + out-degree) to each receiver and keeps the same share, so P is
 * column-stochastic but not necessarily row-stochastic.
 *
 * Source: Assran, Loizou, Ballas, Rabbat, ICML 2019, arXiv:1811.10792.
 */
#include "core/topology/schedule.h"

#include "core/base/fail.h"

#include <stdlib.h>

/* Node 0 must reach all nodes along the edges, or against them. */
static p2p_status
check_reach(const p2p_topology *self, bool against)
{
    const double *table = self->schedule->table;
    uint32_t *queue = calloc(2 * self->nodes, sizeof *queue), *seen;
    size_t head = 0, tail = 0, lost = 0;

    if (queue == NULL)
        return p2pi_fail_memory("topology", 2 * self->nodes * sizeof *queue);
    seen = queue + self->nodes;
    seen[0] = 1;
    queue[tail++] = 0;
    while (head < tail) {
        uint32_t i = queue[head++];

        for (size_t k = self->start[i]; k < self->start[i + 1]; k++) {
            uint32_t j = self->peers[k];

            if (!seen[j] && table[against ? k : p2pi_topology_find(self, j, i)] > 0) {
                seen[j] = 1;
                queue[tail++] = j;
            }
        }
    }
    while (lost < self->nodes && seen[lost])
        lost++;
    free(queue);
    if (lost < self->nodes)
        return p2p_fail(
            P2P_EINVAL,
            "directed edges: there is no path from node %zu to node %zu; expected one from every node to every other",
            against ? lost : 0, against ? 0 : lost);
    return P2P_OK;
}

/*
 * Marks each distinct edge in its receiver's row, divides by 1 + the sender's out-degree, and requires the graph to
 * be strongly connected.
 */
p2p_status
p2pi_topology_direct(p2p_topology *self, const p2pi_edges *edges)
{
    size_t *out = calloc(self->nodes, sizeof *out), most = 0;
    p2p_status st;
    double *table;

    if (out == NULL)
        return p2pi_fail_memory("topology", self->nodes * sizeof *out);
    st = p2pi_schedule_new(self, P2P_TOPOLOGY_DIRECTED | P2P_TOPOLOGY_PUSH, 1);
    if (st != P2P_OK) {
        free(out);
        return st;
    }
    table = self->schedule->table;
    for (size_t e = 0; e < edges->count; e++) {
        size_t at = p2pi_topology_find(self, edges->ends[2 * e + 1], edges->ends[2 * e]);

        if (at != SIZE_MAX && table[at] == 0) {
            table[at] = 1;
            out[edges->ends[2 * e]]++;
        }
    }
    for (size_t k = 0; k < 2 * self->edges; k++)
        table[k] /= 1.0 + (double)out[self->peers[k]];
    for (size_t i = 0; i < self->nodes; i++)
        most = out[i] > most ? out[i] : most;
    self->schedule->beta = 2 * (double)most / (1 + (double)most);
    free(out);
    P2P_TRY(check_reach(self, false));
    return check_reach(self, true);
}
