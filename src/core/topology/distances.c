/*
 * Computes the diameter with breadth-first searches that bound every node's eccentricity: a search from v gives
 * max(ecc(v) - d(v, w), d(v, w)) <= ecc(w) <= ecc(v) + d(v, w). Takes and Kosters, "Determining the diameter of small
 * world networks", CIKM 2011. Real networks need only a few searches.
 */
#include "core/topology/graph.h"

#include "core/base/fail.h"

#include <stdlib.h>

static const uint32_t UNSEEN = UINT32_MAX;
static const double VISITS = 6e7; /* visits to edges and nodes before settling for an upper bound */

typedef struct {
    const p2p_topology *t;
    uint32_t *distance; /* of the last search */
    uint32_t *queue;
    uint32_t *low, *high; /* bounds of every node's eccentricity */
} graph_search;

/* Distances from v to all; returns the largest. The graph is connected. */
static uint32_t
breadth_first(graph_search *s, uint32_t v)
{
    const p2p_topology *t = s->t;
    size_t head = 0, tail = 0;

    for (size_t i = 0; i < t->nodes; i++)
        s->distance[i] = UNSEEN;
    s->distance[v] = 0;
    s->queue[tail++] = v;
    while (head < tail) {
        uint32_t i = s->queue[head++];

        for (size_t k = t->start[i]; k < t->start[i + 1]; k++) {
            uint32_t j = t->peers[k];

            if (s->distance[j] == UNSEEN) {
                s->distance[j] = s->distance[i] + 1;
                s->queue[tail++] = j;
            }
        }
    }
    return s->distance[s->queue[tail - 1]];
}

/*
 * Searches from v, and tightens the bounds on every node's eccentricity by the triangle inequality. *lower is the
 * largest distance found so far.
 */
static void
tighten(graph_search *s, uint32_t v, uint32_t *lower)
{
    uint32_t ecc = breadth_first(s, v);

    for (size_t i = 0; i < s->t->nodes; i++) {
        uint32_t d = s->distance[i];
        uint32_t low = d > ecc - d ? d : ecc - d;

        s->low[i] = low > s->low[i] ? low : s->low[i];
        s->high[i] = ecc + d < s->high[i] ? ecc + d : s->high[i];
    }
    s->low[v] = s->high[v] = ecc;
    *lower = ecc > *lower ? ecc : *lower;
}

/*
 * Returns the next node to search from, among those that could still raise the diameter: the one with the smallest
 * lower bound if `turn` is set, and otherwise with the largest upper bound. *upper receives a bound on the diameter.
 */
static uint32_t
next_node(const graph_search *s, uint32_t lower, bool turn, uint32_t *upper)
{
    uint32_t best = UINT32_MAX;

    *upper = lower;
    for (size_t i = 0; i < s->t->nodes; i++) {
        if (s->high[i] <= lower)
            continue;
        *upper = s->high[i] > *upper ? s->high[i] : *upper;
        if (best == UINT32_MAX || (turn ? s->low[i] < s->low[best] : s->high[i] > s->high[best]))
            best = (uint32_t)i;
    }
    return best;
}

/*
 * Searches until the bounds meet or the work limit is reached, in which case the upper bound is reported. One search
 * suffices in a vertex-transitive graph, where all eccentricities are equal.
 */
static void
bound_diameter(p2p_topology *self, graph_search *s)
{
    double cost = (double)self->nodes + 2.0 * (double)self->edges, spent = 0;
    uint32_t v = 0, lower = 0, upper = UINT32_MAX;
    bool turn = true;

    for (size_t i = 0; i < self->nodes; i++)
        s->high[i] = UINT32_MAX;
    do {
        tighten(s, v, &lower);
        v = next_node(s, lower, turn, &upper);
        turn = !turn;
        spent += cost;
    } while (upper > lower && !self->transitive && spent < VISITS);
    self->diameter = self->transitive ? lower : upper;
    self->diameter_exact = self->transitive || upper == lower;
}

p2p_status
p2pi_topology_find_diameter(p2p_topology *self)
{
    const size_t n = self->nodes;
    uint32_t *memory = calloc(4 * n, sizeof *memory);

    if (memory == NULL)
        return p2pi_fail_memory("diameter", 4 * n * sizeof *memory);
    bound_diameter(
        self,
        &(graph_search){
            .t = self, .distance = memory, .queue = memory + n, .low = memory + 2 * n, .high = memory + 3 * n });
    free(memory);
    return P2P_OK;
}
