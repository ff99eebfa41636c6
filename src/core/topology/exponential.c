/*
 * Static and one-peer exponential graphs: node i is joined to i + 1, i + 2, i + 4, ... modulo n.
 *
 * With one peer, node i sends in round k to i + 2^(k mod t) and receives from i - 2^(k mod t), t = ceil(log2 n), and
 * takes the mean of its own vector and the received one. With n a power of two, t rounds average exactly.
 *
 * Sources: Assran, Loizou, Ballas, Rabbat, ICML 2019, arXiv:1811.10792; Ying, Yuan, Chen, Hu, Pan, Yin, NeurIPS 2021,
 * arXiv:2110.13363.
 */
#include "core/topology/generator.h"
#include "core/topology/schedule.h"

static p2p_status
build_exponential(const p2pi_graph_request *r, p2pi_edges *out)
{
    for (size_t i = 0; i < r->nodes; i++)
        for (size_t hop = 1; hop < r->nodes; hop *= 2)
            P2P_TRY(p2pi_edges_add(out, (uint32_t)i, (uint32_t)((i + hop) % r->nodes)));
    return P2P_OK;
}

static p2p_status
schedule_one_peer(const void *param, uint64_t seed, p2p_topology *self)
{
    const size_t n = self->nodes;
    size_t period = 1, hop = 1;

    (void)param;
    (void)seed;
    while ((size_t)1 << period < n)
        period++;
    P2P_TRY(p2pi_schedule_new(self, P2P_TOPOLOGY_VARIES | P2P_TOPOLOGY_DIRECTED | P2P_TOPOLOGY_PAIRS, period));
    self->schedule->beta = 1;
    for (size_t k = 0; k < period && n > 1; k++, hop *= 2)
        for (size_t i = 0; i < n; i++) {
            size_t at = p2pi_topology_find(self, (uint32_t)i, (uint32_t)((i + n - hop) % n));

            self->schedule->table[k * 2 * self->edges + at] = 0.5;
        }
    return P2P_OK;
}

const p2pi_generator p2pi_topology_exponential = {
    .entry = { .name = "exponential",
               .help = "node i is joined to i + 1, i + 2, i + 4, ... modulo n",
               .source = "Ying, Yuan, Chen, Hu, Pan, Yin 2021, arXiv:2110.13363" },
    .traits = P2PI_TRANSITIVE,
    .build = build_exponential,
};

const p2pi_generator p2pi_topology_one_peer = {
    .entry = { .name = "one-peer",
               .help = "in round k, a directed edge from each node i to i + 2^(k mod log2 n) modulo n",
               .source = "Ying, Yuan, Chen, Hu, Pan, Yin 2021, arXiv:2110.13363" },
    .traits = P2PI_TRANSITIVE,
    .build = build_exponential,
    .schedule = schedule_one_peer,
};

const p2pi_generator p2pi_topology_directed_exponential = {
    .entry = { .name = "directed-exponential",
               .help = "directed edges from each node i to i + 1, i + 2, i + 4, ... modulo n",
               .source = "Assran, Loizou, Ballas, Rabbat 2019, arXiv:1811.10792" },
    .traits = P2PI_TRANSITIVE | P2PI_ARCS,
    .build = build_exponential,
};
