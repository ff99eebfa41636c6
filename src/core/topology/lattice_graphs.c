/* Graphs with coordinates: grid, torus, hypercube. */
#include "core/topology/generator.h"

#include <inttypes.h>

typedef struct {
    int64_t rows, cols;
} lattice_param;

static const p2p_option lattice_options[] = {
    { "rows", P2P_OPT_INT, "auto", "1", "16777216", "rows; auto: nodes / cols, or as close to a square as possible",
      offsetof(lattice_param, rows) },
    { "cols", P2P_OPT_INT, "auto", "1", "16777216", "columns; auto: nodes / rows", offsetof(lattice_param, cols) },
    { NULL, P2P_OPT_INT, NULL, NULL, NULL, NULL, 0 },
};

/* Largest divisor of n up to its square root. */
static size_t
squarest(size_t n)
{
    size_t best = 1;

    for (size_t r = 2; r * r <= n; r++)
        if (n % r == 0)
            best = r;
    return best;
}

/* Derives any missing size from nodes = rows * cols. If both are missing, the lattice is as square as possible. */
static p2p_status
shape(const char *name, const lattice_param *p, size_t nodes, size_t *rows, size_t *cols)
{
    *rows = p->rows == P2P_AUTO_INT ? 0 : (size_t)p->rows;
    *cols = p->cols == P2P_AUTO_INT ? 0 : (size_t)p->cols;
    if (nodes == 0 && (*rows == 0 || *cols == 0))
        return p2p_fail(P2P_EINVAL,
                        "topology \"%s\": the number of nodes is missing; expected nodes, or rows and cols", name);
    if (*rows == 0 && *cols == 0)
        *rows = squarest(nodes);
    if (*rows == 0)
        *rows = nodes / *cols;
    if (*cols == 0)
        *cols = nodes / *rows;
    if (nodes != 0 && *rows * *cols != nodes)
        return p2p_fail(P2P_EINVAL,
                        "topology \"%s\": %zu nodes cannot be laid out as rows=%zu, cols=%zu; expected a "
                        "product of rows and cols",
                        name, nodes, *rows, *cols);
    return P2P_OK;
}

/*
 * Joins each node to its right and lower neighbours. `wrap` adds the edges of a torus, except along a side of length
 * 1 or 2, where they would be loops or duplicates.
 */
static p2p_status
build_lattice(const char *name, const lattice_param *p, size_t nodes, bool wrap, p2pi_edges *out)
{
    size_t rows, cols;

    P2P_TRY(shape(name, p, nodes, &rows, &cols));
    P2P_TRY(p2pi_edges_set_nodes(out, rows * cols));
    for (size_t i = 0; i < rows; i++)
        for (size_t j = 0; j < cols; j++) {
            if (j + 1 < cols || (wrap && cols > 2))
                P2P_TRY(p2pi_edges_add(out, (uint32_t)(i * cols + j), (uint32_t)(i * cols + (j + 1) % cols)));
            if (i + 1 < rows || (wrap && rows > 2))
                P2P_TRY(p2pi_edges_add(out, (uint32_t)(i * cols + j), (uint32_t)((i + 1) % rows * cols + j)));
        }
    return P2P_OK;
}

static p2p_status
build_grid(const p2pi_graph_request *r, p2pi_edges *out)
{
    return build_lattice("grid", r->param, r->nodes, false, out);
}

static p2p_status
build_torus(const p2pi_graph_request *r, p2pi_edges *out)
{
    return build_lattice("torus", r->param, r->nodes, true, out);
}

typedef struct {
    int64_t dim;
} hypercube_param;

static const p2p_option hypercube_options[] = {
    { "dim", P2P_OPT_INT, "auto", "0", "24", "dimension; the graph has 2^dim nodes; auto: from the number of nodes",
      offsetof(hypercube_param, dim) },
    { NULL, P2P_OPT_INT, NULL, NULL, NULL, NULL, 0 },
};

static p2p_status
build_hypercube(const p2pi_graph_request *r, p2pi_edges *out)
{
    const hypercube_param *p = r->param;
    size_t n = p->dim == P2P_AUTO_INT ? r->nodes : (size_t)1 << p->dim;

    if (n == 0)
        return p2p_fail(P2P_EINVAL, "topology \"hypercube\": the number of nodes is missing; expected nodes, or dim");
    if ((n & (n - 1)) != 0)
        return p2p_fail(P2P_EINVAL, "topology \"hypercube\": %zu nodes; expected a power of two", n);
    if (r->nodes != 0 && n != r->nodes)
        return p2p_fail(P2P_EINVAL, "topology \"hypercube\": dim=%" PRId64 " means %zu nodes, but %zu were requested",
                        p->dim, n, r->nodes);
    P2P_TRY(p2pi_edges_set_nodes(out, n));
    for (size_t i = 0; i < n; i++)
        for (size_t bit = 1; bit < n; bit *= 2)
            if ((i & bit) == 0)
                P2P_TRY(p2pi_edges_add(out, (uint32_t)i, (uint32_t)(i | bit)));
    return P2P_OK;
}

const p2pi_generator p2pi_topology_grid = {
    .entry = { .name = "grid",
               .help = "rectangular lattice of rows x cols nodes",
               .source = "folklore",
               .options = lattice_options,
               .param_size = sizeof(lattice_param) },
    .traits = P2PI_OWN_SIZE,
    .build = build_grid,
};

const p2pi_generator p2pi_topology_torus = {
    .entry = { .name = "torus",
               .help = "a grid whose opposite sides are joined",
               .source = "folklore",
               .options = lattice_options,
               .param_size = sizeof(lattice_param) },
    .traits = P2PI_TRANSITIVE | P2PI_OWN_SIZE,
    .build = build_torus,
};

const p2pi_generator p2pi_topology_hypercube = {
    .entry = { .name = "hypercube",
               .help = "2^dim nodes, joined if their ranks differ in one bit",
               .source = "folklore",
               .options = hypercube_options,
               .param_size = sizeof(hypercube_param) },
    .traits = P2PI_TRANSITIVE | P2PI_OWN_SIZE,
    .build = build_hypercube,
};
