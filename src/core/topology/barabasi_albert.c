/*
 * Barabasi-Albert preferential attachment: each new node connects to m others, chosen in proportion to their degrees.
 */
#include "core/topology/generator.h"

typedef struct {
    int64_t m;
} barabasi_albert_param;

static const p2p_option barabasi_albert_options[] = {
    { "m", P2P_OPT_INT, "auto", "1", "1000", "edges added with each new node; auto: 2, or 1 with two nodes",
      offsetof(barabasi_albert_param, m) },
    { NULL, P2P_OPT_INT, NULL, NULL, NULL, NULL, 0 },
};

/* Whether the edges from number `first` on already lead from the new node to v. */
static bool
chosen(const p2pi_edges *out, size_t first, uint32_t v)
{
    for (size_t e = first; e < out->count; e++)
        if (out->ends[2 * e + 1] == v)
            return true;
    return false;
}

/*
 * Connects the new node to m distinct nodes. Drawing a random end of a random edge selects a node with probability
 * proportional to its degree.
 */
static p2p_status
attach(p2pi_edges *out, uint32_t fresh, size_t m, p2pi_draws *draws)
{
    size_t first = out->count;

    while (out->count < first + m) {
        uint32_t v = out->ends[p2pi_draw_below(draws, (uint32_t)(2 * first))];

        if (!chosen(out, first, v))
            P2P_TRY(p2pi_edges_add(out, fresh, v));
    }
    return P2P_OK;
}

/* Starts from a star of m + 1 nodes, and attaches the others one by one. */
static p2p_status
build_barabasi_albert(const p2pi_graph_request *r, p2pi_edges *out)
{
    const barabasi_albert_param *p = r->param;
    const size_t default_m = r->nodes < 3 ? 1 : 2, m = p->m != P2P_AUTO_INT ? (size_t)p->m : default_m;

    if (m >= r->nodes && r->nodes > 1)
        return p2p_fail(P2P_EINVAL, "topology \"barabasi-albert\": m=%zu with %zu nodes; expected at most %zu", m,
                        r->nodes, r->nodes - 1);
    P2P_TRY(p2pi_edges_reserve(out, m * (r->nodes - 1)));
    for (uint32_t i = 1; i < r->nodes; i++)
        P2P_TRY(i <= m ? p2pi_edges_add(out, 0, i) : attach(out, i, m, r->draws));
    return P2P_OK;
}

const p2pi_generator p2pi_topology_barabasi_albert = {
    .entry = { .name = "barabasi-albert",
               .help = "preferential attachment: each new node links to m others, starting from a star",
               .source = "Barabasi, Albert 1999, Science 286",
               .options = barabasi_albert_options,
               .param_size = sizeof(barabasi_albert_param) },
    .traits = P2PI_RANDOM,
    .build = build_barabasi_albert,
};
