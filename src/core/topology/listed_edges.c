/* A graph whose edges are listed in its spec, as in edges:0-1/1-2, so that the configuration needs no graph file. */
#include "core/base/token.h"
#include "core/topology/generator.h"

typedef struct {
    p2p_text list;
} listed_param;

static const p2p_option listed_options[] = {
    { "list", P2P_OPT_TEXT, "0-1", NULL, NULL, "edges U-V between ranks, joined by /", offsetof(listed_param, list) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};

/* An edge takes at least 4 characters, as in "0-1/", and connecting the ranks 0 to r needs at least r edges. */
enum { RANK_MAX = P2P_TEXT_MAX / 4 };

static p2p_status
add_edge(p2pi_span edge, p2pi_edges *out, size_t *nodes)
{
    p2pi_span second = edge, first;
    size_t u, v;

    p2pi_span_next(&second, '-', &first);
    if (!p2pi_token_size(first, 0, RANK_MAX, &u) || !p2pi_token_size(second, 0, RANK_MAX, &v) || u == v)
        return p2p_fail(P2P_EINVAL, "topology \"edges\": \"%.*s\": expected two different ranks up to %d, as in 0-1",
                        (int)edge.len, edge.at, RANK_MAX);
    *nodes = u >= *nodes ? u + 1 : *nodes;
    *nodes = v >= *nodes ? v + 1 : *nodes;
    return p2pi_edges_add(out, (uint32_t)u, (uint32_t)v);
}

static p2p_status
build_listed(const p2pi_graph_request *r, p2pi_edges *out)
{
    const listed_param *p = r->param;
    p2pi_span rest = p2pi_span_of(p->list.s), edge;
    size_t nodes = 0;

    while (p2pi_span_next(&rest, '/', &edge))
        P2P_TRY(add_edge(edge, out, &nodes));
    if (r->nodes != 0 && nodes != r->nodes)
        return p2p_fail(P2P_EINVAL, "topology \"edges\": the list has %zu nodes, but %zu were requested", nodes,
                        r->nodes);
    return p2pi_edges_set_nodes(out, nodes);
}

const p2pi_generator p2pi_topology_edges = {
    .entry = { .name = "edges",
               .help = "a list of edges: edges:0-1/1-2",
               .source = "p2popt-topologies(7), section edges",
               .options = listed_options,
               .param_size = sizeof(listed_param) },
    .traits = P2PI_BARE | P2PI_OWN_SIZE,
    .build = build_listed,
};
