/*
 * Random matchings: in every round each edge draws a number, and two neighbours whose common edge has the largest
 * number at both ends take the mean of their vectors. Each round's W is a projection, and two nodes know that they
 * are a pair from their own edges alone.
 *
 * An edge between nodes of degrees a and b is in a matching with probability 1 / (a + b - 1).
 *
 * Source: the locally heaviest edges of random weights, Preis, STACS 1999; gossip over pairs: Boyd, Ghosh, Prabhakar,
 * Shah, IEEE Trans. Inf. Theory 52(6), 2006.
 */
#include "core/base/span.h"
#include "core/topology/generator.h"
#include "core/topology/schedule.h"

#include "core/base/fail.h"
#include "core/topology/site_names.h"

#include <stdio.h>
#include <stdlib.h>

typedef struct {
    p2p_text graph;
} matchings_param;

static const p2p_option matchings_options[] = {
    { "graph", P2P_OPT_TEXT, "complete", NULL, NULL, "underlying topology, in parentheses if it has options",
      offsetof(matchings_param, graph) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};

static p2p_status
copy_edges(const p2p_topology *from, p2pi_edges *out)
{
    P2P_TRY(p2pi_edges_set_nodes(out, from->nodes));
    for (size_t i = 0; i < from->nodes; i++)
        for (size_t k = from->start[i]; k < from->start[i + 1]; k++)
            if (from->peers[k] > i)
                P2P_TRY(p2pi_edges_add(out, (uint32_t)i, from->peers[k]));
    return P2P_OK;
}

static p2p_status
build_matchings(const p2pi_graph_request *r, p2pi_edges *out)
{
    const p2pi_span given = p2pi_span_unwrap(p2pi_span_of(((const matchings_param *)r->param)->graph.s));
    char spec[P2P_TEXT_MAX];
    p2p_topology *graph;
    p2p_status st;

    snprintf(spec, sizeof spec, "%.*s", (int)given.len, given.at);
    P2P_TRY(p2pi_topology_of_sites(&graph, spec, NULL, r->nodes, r->draws->stream->seed, out->sites));
    if (graph->schedule != NULL)
        st = p2p_fail(P2P_EINVAL, "topology \"matchings\": graph=%s: expected one that is the same in every round",
                      spec);
    else
        st = copy_edges(graph, out);
    p2p_topology_destroy(&graph);
    return st;
}

/*
 * Returns the neighbour whose edge drew the largest number, or SIZE_MAX if there is none. Ties go to the lowest pair
 * (smaller end, larger end), so that all nodes order the edges identically.
 */
static size_t
heaviest(const p2p_topology *self, uint32_t round, size_t node)
{
    size_t best = SIZE_MAX;
    uint32_t most = 0;

    /* In ascending order of peers the pairs (smaller end, larger end) ascend too. */
    for (size_t k = self->start[node]; k < self->start[node + 1]; k++) {
        uint32_t word = p2pi_schedule_word(self, round, node, self->peers[k]);

        if (best == SIZE_MAX || word > most) {
            best = self->peers[k];
            most = word;
        }
    }
    return best;
}

static void
matched_weights(const p2p_topology *self, size_t node, uint32_t round, double *weights)
{
    const size_t first = self->start[node], degree = self->start[node + 1] - first;
    const size_t peer = heaviest(self, round, node);
    const bool mutual = peer != SIZE_MAX && heaviest(self, round, peer) == node;

    for (size_t k = 0; k < degree; k++)
        weights[k] = mutual && self->peers[first + k] == peer ? 0.5 : 0;
}

/*
 * Computes the second largest eigenvalue of E[W'W]. Since W is a projection, this matrix equals E[W], in which each
 * edge's weight is half its probability of being matched.
 */
static p2p_status
mean_square_matching(const p2p_topology *self, double *value)
{
    p2p_topology mean = *self;
    double low, high;
    p2p_status st;

    if ((mean.weights = calloc(2 * self->edges + 1, sizeof *mean.weights)) == NULL)
        return p2pi_fail_memory("topology", 2 * self->edges * sizeof *mean.weights);
    for (size_t i = 0; i < self->nodes; i++)
        for (size_t k = self->start[i]; k < self->start[i + 1]; k++) {
            size_t j = self->peers[k],
                   degrees = self->start[i + 1] - self->start[i] + self->start[j + 1] - self->start[j];

            mean.weights[k] = 0.5 / (double)(degrees - 1);
        }
    st = p2pi_topology_spectrum(&mean, false, &low, &high);
    if (st == P2P_OK)
        *value = 1 - low;
    free(mean.weights);
    return st;
}

static p2p_status
schedule_matchings(const void *param, uint64_t seed, p2p_topology *self)
{
    (void)param;
    P2P_TRY(p2pi_schedule_new(self, P2P_TOPOLOGY_VARIES | P2P_TOPOLOGY_PAIRS, 0));
    self->schedule->seed = seed;
    self->schedule->beta = 1;
    self->schedule->weights = matched_weights;
    self->schedule->mean_square = mean_square_matching;
    return P2P_OK;
}

const p2pi_generator p2pi_topology_matchings = {
    .entry = { .name = "matchings",
               .help = "a random matching of another topology's edges in every round: matchings:torus",
               .source = "Boyd, Ghosh, Prabhakar, Shah 2006, IEEE Trans. Inf. Theory 52(6)",
               .options = matchings_options,
               .param_size = sizeof(matchings_param) },
    .traits = P2PI_BARE | P2PI_OWN_SIZE,
    .build = build_matchings,
    .schedule = schedule_matchings,
};
