/* Two complete graphs joined by a path: the slowest mixing graph of its size, and so a hard case. */
#include "core/topology/generator.h"

typedef struct {
    int64_t clique, bridge;
} barbell_param;

static const p2p_option barbell_options[] = {
    { "clique", P2P_OPT_INT, "auto", "1", "16384", "size of each clique; auto: half of the nodes outside the bridge",
      offsetof(barbell_param, clique) },
    { "bridge", P2P_OPT_INT, "auto", "0", "16777216",
      "nodes between the cliques; auto: the remaining nodes if clique is given, otherwise 0 or 1",
      offsetof(barbell_param, bridge) },
    { NULL, P2P_OPT_INT, NULL, NULL, NULL, NULL, 0 },
};

/* Derives any missing size from nodes = 2 clique + bridge. nodes is 0 if it was not given. */
static p2p_status
shape(const barbell_param *p, size_t nodes, size_t *clique, size_t *bridge)
{
    bool all = p->clique != P2P_AUTO_INT && p->bridge != P2P_AUTO_INT;

    if (nodes == 0 && !all)
        return p2p_fail(P2P_EINVAL, "topology \"barbell\": the number of nodes is missing; expected nodes, or clique "
                                    "and bridge");
    *clique = p->clique == P2P_AUTO_INT ? 0 : (size_t)p->clique;
    *bridge = p->bridge == P2P_AUTO_INT ? nodes % 2 : (size_t)p->bridge;
    if (p->clique == P2P_AUTO_INT && *bridge <= nodes)
        *clique = (nodes - *bridge) / 2;
    else if (p->bridge == P2P_AUTO_INT && 2 * *clique <= nodes)
        *bridge = nodes - 2 * *clique;
    if (nodes != 0 && 2 * *clique + *bridge != nodes)
        return p2p_fail(P2P_EINVAL,
                        "topology \"barbell\": clique=%zu, bridge=%zu do not make %zu nodes; expected 2 clique "
                        "+ bridge nodes",
                        *clique, *bridge, nodes);
    return P2P_OK;
}

/* Nodes in order: one clique, the bridge, the other clique. */
static p2p_status
build_barbell(const p2pi_graph_request *r, p2pi_edges *out)
{
    size_t clique = 0, bridge = 0;

    P2P_TRY(shape(r->param, r->nodes, &clique, &bridge));
    P2P_TRY(p2pi_edges_set_nodes(out, 2 * clique + bridge));
    P2P_TRY(p2pi_edges_add_clique(out, 0, clique));
    P2P_TRY(p2pi_edges_add_clique(out, clique + bridge, clique));
    for (size_t i = clique; i <= clique + bridge; i++)
        if (i > 0 && i < out->nodes)
            P2P_TRY(p2pi_edges_add(out, (uint32_t)(i - 1), (uint32_t)i));
    return P2P_OK;
}

const p2pi_generator p2pi_topology_barbell = {
    .entry = { .name = "barbell",
               .help = "two complete graphs joined by a path of bridge nodes",
               .source = "Aldous, Fill, Reversible Markov Chains and Random Walks on Graphs, example 5.11",
               .options = barbell_options,
               .param_size = sizeof(barbell_param) },
    .traits = P2PI_OWN_SIZE,
    .build = build_barbell,
};
