/* Graphs without options: ring, path, star and complete. With a single node, they have no edges. */
#include "core/topology/generator.h"

#include <math.h>

static p2p_status
build_ring(const p2pi_graph_request *r, p2pi_edges *out)
{
    for (size_t i = 0; r->nodes > 1 && i < r->nodes; i++)
        P2P_TRY(p2pi_edges_add(out, (uint32_t)i, (uint32_t)((i + 1) % r->nodes)));
    return P2P_OK;
}

/* Iterative eigensolvers converge slowly on long paths and rings, so their eigenvalues are given in closed form. */
static void
path_laplacian(size_t nodes, double *low, double *high)
{
    double s = sin(M_PI / (2.0 * (double)nodes)), c = cos(M_PI / (2.0 * (double)nodes));

    *low = 4 * s * s;
    *high = 4 * c * c;
}

/*
 * The eigenvalues are 4 sin^2(pi k / n), with the non-zero extremes at k = 1 and floor(n / 2). Two nodes form a path.
 */
static void
ring_laplacian(size_t nodes, double *low, double *high)
{
    double s = sin(M_PI / (double)nodes), t = sin(M_PI * floor((double)nodes / 2) / (double)nodes);

    *low = 4 * s * s;
    *high = 4 * t * t;
    if (nodes == 2)
        path_laplacian(nodes, low, high);
}

static p2p_status
build_path(const p2pi_graph_request *r, p2pi_edges *out)
{
    for (size_t i = 1; i < r->nodes; i++)
        P2P_TRY(p2pi_edges_add(out, (uint32_t)(i - 1), (uint32_t)i));
    return P2P_OK;
}

static p2p_status
build_star(const p2pi_graph_request *r, p2pi_edges *out)
{
    for (size_t i = 1; i < r->nodes; i++)
        P2P_TRY(p2pi_edges_add(out, 0, (uint32_t)i));
    return P2P_OK;
}

static p2p_status
build_complete(const p2pi_graph_request *r, p2pi_edges *out)
{
    return p2pi_edges_add_clique(out, 0, r->nodes);
}

const p2pi_generator p2pi_topology_ring = {
    .entry = { .name = "ring",
               .help = "every node has two neighbours, i - 1 and i + 1 modulo n",
               .source = "folklore" },
    .traits = P2PI_TRANSITIVE,
    .build = build_ring,
    .laplacian = ring_laplacian,
};

const p2pi_generator p2pi_topology_path = {
    .entry = { .name = "path",
               .help = "a ring without the edge from the last node to the first",
               .source = "folklore" },
    .build = build_path,
    .laplacian = path_laplacian,
};

const p2pi_generator p2pi_topology_star = {
    .entry = { .name = "star", .help = "node 0 is the only neighbour of all other nodes", .source = "folklore" },
    .build = build_star,
};

const p2pi_generator p2pi_topology_complete = {
    .entry = { .name = "complete", .help = "every node is the neighbour of every other", .source = "folklore" },
    .traits = P2PI_TRANSITIVE,
    .spec_traits = P2P_SPEC_COMPLETE,
    .build = build_complete,
};

const p2pi_generator p2pi_topology_directed_ring = {
    .entry = { .name = "directed-ring",
               .help = "a directed edge from each node i to i + 1 modulo n",
               .source = "folklore" },
    .traits = P2PI_TRANSITIVE | P2PI_ARCS,
    .build = build_ring,
};
