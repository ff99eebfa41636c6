/*
 * Random regular graphs from the pairing model. Every node has `degree` stubs, which are paired at random. A pair
 * that would form a loop or a duplicate edge is put back, and the process restarts if the remaining stubs cannot be
 * paired. The result is close to uniform if the degree is small compared with the number of nodes. For a degree above
 * half that number, the complement is generated instead.
 */
#include "core/topology/generator.h"
#include "core/topology/pair_set.h"

#include "core/base/fail.h"

#include <stdlib.h>

typedef struct {
    int64_t degree;
} random_regular_param;

static const p2p_option random_regular_options[] = {
    { "degree", P2P_OPT_INT, "auto", "0", "16777215",
      "neighbours per node; nodes * degree must be even; auto: 4, or all other nodes if there are fewer",
      offsetof(random_regular_param, degree) },
    { NULL, P2P_OPT_INT, NULL, NULL, NULL, NULL, 0 },
};

enum { FRUITLESS = 20, TRIES = 1000 };

static void
shuffle(uint32_t *items, size_t count, p2pi_draws *draws)
{
    for (size_t i = count; i-- > 1;) {
        size_t j = p2pi_draw_below(draws, (uint32_t)(i + 1));
        uint32_t kept = items[i];

        items[i] = items[j];
        items[j] = kept;
    }
}

/* Pair all stubs into the set. *done is 0 if the pairing ran into a dead end. */
static p2p_status
pair_stubs(size_t nodes, size_t degree, p2pi_draws *draws, uint32_t *stubs, p2pi_pair_set *set, bool *done)
{
    size_t count = nodes * degree, fruitless = 0;

    P2P_TRY(p2pi_pair_set_new(set, count / 2));
    for (size_t k = 0; k < count; k++)
        stubs[k] = (uint32_t)(k / degree);
    while (count > 0 && fruitless < FRUITLESS) {
        size_t left = 0;

        shuffle(stubs, count, draws);
        for (size_t k = 0; k < count; k += 2) {
            uint32_t u = stubs[k], v = stubs[k + 1];

            if (u != v && p2pi_pair_set_add(set, u, v))
                continue;
            stubs[left++] = u;
            stubs[left++] = v;
        }
        fruitless = left == count ? fruitless + 1 : 0;
        count = left;
    }
    *done = count == 0;
    return P2P_OK;
}

/* Pairs of the set as edges, or with `others` the pairs that are not in it. */
static p2p_status
take_pairs(const p2pi_pair_set *set, size_t nodes, bool others, p2pi_edges *out)
{
    for (size_t k = 0; !others && k <= set->mask; k++)
        if (set->slots[k] != 0)
            P2P_TRY(p2pi_edges_add(out, (uint32_t)(set->slots[k] >> 32), (uint32_t)set->slots[k]));
    for (uint32_t u = 0; others && u < nodes; u++)
        for (uint32_t v = u + 1; v < nodes; v++)
            if (!p2pi_pair_set_has(set, u, v))
                P2P_TRY(p2pi_edges_add(out, u, v));
    return P2P_OK;
}

static p2p_status
draw_pairs(size_t nodes, size_t degree, p2pi_draws *draws, p2pi_pair_set *set)
{
    uint32_t *stubs = malloc((nodes * degree + 1) * sizeof *stubs);
    p2p_status st = P2P_OK;
    bool done = false;

    if (stubs == NULL)
        return p2pi_fail_memory("random-regular", nodes * degree * sizeof *stubs);
    for (int i = 0; st == P2P_OK && !done && i < TRIES; i++) {
        p2pi_pair_set_clear(set);
        st = pair_stubs(nodes, degree, draws, stubs, set, &done);
    }
    free(stubs);
    if (st == P2P_OK && !done)
        return p2p_fail(P2P_EINVAL, "topology \"random-regular\": no graph of %zu nodes with degree %zu in %d tries",
                        nodes, degree, TRIES);
    return st;
}

static p2p_status
build_random_regular(const p2pi_graph_request *r, p2pi_edges *out)
{
    const random_regular_param *p = r->param;
    const size_t default_degree = r->nodes < 5 ? r->nodes - 1 : 4;
    size_t degree = p->degree != P2P_AUTO_INT ? (size_t)p->degree : default_degree;
    p2pi_pair_set set = { NULL, 0 };
    bool draws_complement = degree > (r->nodes - 1) / 2;
    p2p_status st;

    if (degree >= r->nodes || r->nodes * degree % 2 != 0)
        return p2p_fail(P2P_EINVAL,
                        "topology \"random-regular\": degree=%zu with %zu nodes; expected at most %zu, and an "
                        "even product",
                        degree, r->nodes, r->nodes - 1);
    P2P_TRY(p2pi_edges_reserve(out, r->nodes * degree / 2));
    st = draw_pairs(r->nodes, draws_complement ? r->nodes - 1 - degree : degree, r->draws, &set);
    if (st == P2P_OK)
        st = take_pairs(&set, r->nodes, draws_complement, out);
    p2pi_pair_set_clear(&set);
    return st;
}

const p2pi_generator p2pi_topology_random_regular = {
    .entry = { .name = "random-regular",
               .help = "every node has `degree` neighbours, drawn at random",
               .source = "Steger, Wormald 1999, Combin. Probab. Comput. 8(4)",
               .options = random_regular_options,
               .param_size = sizeof(random_regular_param) },
    .traits = P2PI_RANDOM,
    .build = build_random_regular,
};
