/*
 * Erdos-Renyi graphs G(n, p), in which each pair of nodes is an edge independently with probability p. Generation
 * takes O(nodes + edges) time.
 *
 * The time-varying variant draws a new, possibly disconnected graph with Metropolis weights in every round. A node
 * draws its own edges and, to compute their weights, those of its neighbours.
 */
#include "core/topology/generator.h"
#include "core/topology/schedule.h"

#include "core/base/fail.h"

#include <math.h>
#include <p2popt/internal/topology_details.h>
#include <stdlib.h>

typedef struct {
    double p;
    int64_t redraw;
} erdos_renyi_param;

static const p2p_option erdos_renyi_options[] = {
    { "p", P2P_OPT_REAL, "auto", "(0", "1",
      "edge probability; auto: 1.5 ceil(log2 n) / n, about twice the connectivity threshold",
      offsetof(erdos_renyi_param, p) },
    { "redraw", P2P_OPT_BOOL, "no", NULL, NULL,
      "draw a new graph in every round; all nodes must be able to reach each other",
      offsetof(erdos_renyi_param, redraw) },
    { NULL, P2P_OPT_REAL, NULL, NULL, NULL, NULL, 0 },
};

/*
 * Returns an edge probability above the connectivity threshold ln(n) / n. The logarithm is computed in integers, so
 * that all machines get the same graph.
 */
static double
default_probability(size_t nodes)
{
    size_t bits = 0;
    double p;

    while ((size_t)1 << bits < nodes)
        bits++;
    p = 1.5 * (double)bits / (double)nodes;
    return p < 1 ? p : 1;
}

/*
 * Enumerates the pairs u < v, skipping a geometrically distributed number of them between edges. With `redraw`, it
 * builds the complete graph, from which each round draws its edges.
 */
static p2p_status
build_erdos_renyi(const p2pi_graph_request *r, p2pi_edges *out)
{
    double p = ((const erdos_renyi_param *)r->param)->redraw ? 1 : ((const erdos_renyi_param *)r->param)->p;
    p2pi_geometric skip;
    uint64_t u = 0, v = 0;

    p = p2p_is_auto(p) ? default_probability(r->nodes) : p;
    skip = p2pi_geometric_of(p);
    P2P_TRY(p2pi_edges_reserve(out, (size_t)(p * (double)r->nodes * (double)(r->nodes - 1) / 2)));
    for (;;) {
        v += 1 + p2pi_draw_geometric(r->draws, &skip);
        while (u + 1 < r->nodes && v >= r->nodes) {
            v = v - r->nodes + u + 2;
            u++;
        }
        if (u + 1 >= r->nodes)
            break;
        P2P_TRY(p2pi_edges_add(out, (uint32_t)u, (uint32_t)v));
    }
    return P2P_OK;
}

static bool
is_drawn(const p2p_topology *self, uint32_t round, size_t u, size_t v)
{
    return p2pi_schedule_word(self, round, u, v) * 0x1p-32 < self->schedule->p;
}

static size_t
drawn_degree(const p2p_topology *self, uint32_t round, size_t node)
{
    size_t degree = 0;

    for (size_t k = self->start[node]; k < self->start[node + 1]; k++)
        degree += (size_t)is_drawn(self, round, node, self->peers[k]);
    return degree;
}

/* The Metropolis weights 1 / (1 + the larger degree) in this round's graph. */
static void
drawn_weights(const p2p_topology *self, size_t node, uint32_t round, double *weights)
{
    const size_t first = self->start[node], count = self->start[node + 1] - first;
    const size_t here = drawn_degree(self, round, node);

    for (size_t k = 0; k < count; k++) {
        uint32_t peer = self->peers[first + k];
        size_t there;

        weights[k] = 0;
        if (!is_drawn(self, round, node, peer))
            continue;
        there = drawn_degree(self, round, peer);
        weights[k] = 1.0 / (1.0 + (double)(here > there ? here : there));
    }
}

/*
 * All nodes are equivalent, so the mean of W^2 has one eigenvalue off the constant vector: (mean of the trace - 1) /
 * (n - 1). The trace, the sum of the squares of all weights, is measured on one node in each of many rounds.
 */
static p2p_status
mean_square_redrawn(const p2p_topology *self, double *value)
{
    const double n = (double)self->nodes, draws = n * (1 + self->schedule->p * n);
    const uint32_t rounds = (uint32_t)fmin(fmax(5e6 / draws, 16), 4096);
    double *weights = malloc(self->nodes * sizeof *weights), sum = 0, own;
    unsigned char *sends = malloc(self->nodes);
    p2p_status st = P2P_OK;

    if (weights == NULL || sends == NULL)
        st = p2pi_fail_memory("topology", self->nodes * sizeof *weights);
    for (uint32_t round = 0; st == P2P_OK && round < rounds; round++) {
        p2p_topology_round(self, round % self->nodes, round, &own, weights, sends);
        sum += own * own;
        for (size_t k = 0; k + 1 < self->nodes; k++)
            sum += weights[k] * weights[k];
    }
    free(weights);
    free(sends);
    *value = (n * sum / rounds - 1) / (n - 1);
    return st;
}

/* A node's weights sum to at most 1 - 1/n, so by Gershgorin's theorem twice that bounds the eigenvalues of I - W. */
static p2p_status
schedule_erdos_renyi(const void *param, uint64_t seed, p2p_topology *self)
{
    const erdos_renyi_param *p = param;

    if (!p->redraw)
        return P2P_OK;
    P2P_TRY(p2pi_schedule_new(self, P2P_TOPOLOGY_VARIES, 0));
    self->schedule->seed = seed;
    self->schedule->p = p2p_is_auto(p->p) ? default_probability(self->nodes) : p->p;
    self->schedule->beta = 2 * (1 - 1 / (double)self->nodes);
    self->schedule->weights = drawn_weights;
    self->schedule->mean_square = mean_square_redrawn;
    return P2P_OK;
}

const p2pi_generator p2pi_topology_erdos_renyi = {
    .entry = { .name = "erdos-renyi",
               .help = "each pair of nodes is joined with probability p",
               .source = "Gilbert 1959, Ann. Math. Statist. 30(4)",
               .options = erdos_renyi_options,
               .param_size = sizeof(erdos_renyi_param) },
    .traits = P2PI_RANDOM,
    .build = build_erdos_renyi,
    .schedule = schedule_erdos_renyi,
};
