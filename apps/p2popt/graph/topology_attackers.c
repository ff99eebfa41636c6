/* The Byzantine tolerance of a topology, for p2popt topology check --max-byzantine. */
#include "graph/topology_attackers.h"
#include "common/terminal.h"

#include <stdio.h>
#include <stdlib.h>

static void
print_cut(const uint32_t *cut, size_t size)
{
    printf("; node%s", size == 1 ? "" : "s");
    for (size_t i = 0; i < size; i++) {
        if (i > 0)
            fputs(i + 1 < size ? "," : " and", stdout);
        printf(" %u", cut[i]);
    }
    printf(" cut%s it apart", size == 1 ? "s" : "");
}

/* Trimming aggregators require 2 f + 1 disjoint paths between any two nodes, and as many neighbours. */
static p2p_status
check_paths(const p2p_topology *t, size_t attackers, bool *tolerates)
{
    const size_t nodes = p2p_topology_size(t), wanted = 2 * attackers + 1;
    uint32_t *cut = malloc(wanted * sizeof *cut);
    size_t size, paths;
    p2p_status st = cut != NULL ? p2p_topology_cut(t, wanted - 1, cut, &size) : P2P_ENOMEM;

    if (st == P2P_OK) {
        /* A complete graph has no vertex cut, and a path through each other node. */
        paths = size < nodes ? size : nodes - 1;
        *tolerates = size > attackers && nodes > attackers + 1;
        printf(*tolerates ? "connected  yes: the graph stays connected if any %zu of its nodes are removed"
                          : "connected  no: removing %zu of its nodes can split the graph",
               attackers);
        if (size <= attackers)
            print_cut(cut, size);
        printf("\npaths      %s%zu disjoint between any two nodes; trimming aggregators need %zu: %s\n",
               paths == wanted ? "at least " : "", paths, wanted, paths == wanted ? "enough" : "too few");
    }
    free(cut);
    return st;
}

static size_t
least_connected(const p2p_topology *t)
{
    size_t least = 0;

    for (size_t i = 1; i < p2p_topology_size(t); i++)
        least = p2p_topology_at(t, i).degree < p2p_topology_at(t, least).degree ? i : least;
    return least;
}

p2p_status
attackers_control(const p2p_topology *t, size_t attackers)
{
    const size_t least = least_connected(t), degree = p2p_topology_at(t, least).degree;
    uint32_t *cut;
    size_t size;
    p2p_status st;

    if (degree == 1)
        return p2p_fail(P2P_EINVAL, "node %zu must trust its only neighbour, node %u", least,
                        p2p_topology_at(t, least).peers[0]);
    if (degree <= 2 * attackers)
        return p2p_fail(P2P_EINVAL,
                        "node %zu has %zu neighbours, and needs %zu so that %zu honest ones can confirm a message",
                        least, degree, 2 * attackers + 1, attackers + 1);
    if ((cut = calloc(2 * attackers, sizeof *cut)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a vertex cut");
    st = p2p_topology_cut(t, 2 * attackers, cut, &size);
    if (st == P2P_OK && size <= 2 * attackers)
        st = p2p_fail(P2P_EINVAL, "node %u is in a vertex cut of size %zu, and confirmations need %zu disjoint paths",
                      cut[0], size, 2 * attackers + 1);
    free(cut);
    return st;
}

/* Print the number of Byzantine neighbours that each aggregator tolerates at the node with the fewest neighbours. */
static void
print_neighbourhoods(const p2p_topology *t, size_t attackers)
{
    const size_t least = least_connected(t), degree = p2p_topology_at(t, least).degree;
    const size_t minority = degree > 0 ? (degree - 1) / 2 : 0;

    printf("neighbours node %zu has %zu, the fewest: bridge-t tolerates f=%zu there, bridge-k %zu, bridge-b %zu, nna "
           "%zu; wanted %zu\n",
           least, degree, minority, degree > 1 ? (degree - 2) / 2 : 0, degree > 1 ? (degree - 2) / 4 : 0, minority,
           attackers);
}

static int
falling(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return (x < y) - (x > y);
}

/* Returns the largest weight that the attackers can have among the neighbours of one node. */
static p2p_status
heaviest_attackers(const p2p_topology *t, size_t attackers, double *most)
{
    double *weight = malloc(p2p_topology_size(t) * sizeof *weight);

    *most = 0;
    if (weight == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < p2p_topology_size(t); i++) {
        p2p_neighbourhood at = p2p_topology_at(t, i);
        double sum = 0;

        for (size_t j = 0; j < at.degree; j++)
            weight[j] = at.weights[j];
        qsort(weight, at.degree, sizeof *weight, falling);
        for (size_t j = 0; j < at.degree && j < attackers; j++)
            sum += weight[j];
        *most = sum > *most ? sum : *most;
    }
    free(weight);
    return P2P_OK;
}

/*
 * No weighted aggregator is robust if 2 b >= mu_2, and the known guarantees require rho b < mu_2. Gaucher et al.,
 * arXiv:2410.10418.
 */
static p2p_status
check_weights(const p2p_topology *t, size_t attackers)
{
    p2p_topology_metrics f;
    double b;
    const char *verdict = "proved for gts (2), cs-plus and nna (4)";

    P2P_TRY(heaviest_attackers(t, attackers, &b));
    P2P_TRY(p2p_topology_measure(t, &f));
    if (2 * b >= f.gap)
        verdict = "no weighted aggregator tolerates the worst case";
    else if (4 * b >= f.gap)
        verdict = "proved for gts with known attackers (2), not for cs-plus and nna (4)";
    terminal_field(stdout, 11, "weights",
                   "attacker weight b = %.3g at the worst node, spectral gap mu_2 = %.3g, mu_2/b = %.3g: %s", b,
                   f.gap, f.gap / b, verdict);
    return P2P_OK;
}

p2p_status
attackers_check(const p2p_topology *t, size_t attackers, bool *tolerates)
{
    if (p2p_topology_traits(t) != 0)
        return p2p_fail(P2P_ENOTSUP, "--max-byzantine: expected a topology that is the same in every round");
    P2P_TRY(check_paths(t, attackers, tolerates));
    print_neighbourhoods(t, attackers);
    if (attackers_control(t, attackers) == P2P_OK)
        printf("control    protected: %zu honest neighbours can confirm a control message at every node\n",
               attackers + 1);
    else
        printf("control    no guarantee: %s\n", p2p_last_error());
    return check_weights(t, attackers);
}
