/* The `max-byzantine` and `site-rows` settings: their implied defaults, their validation, and the site weights. */
#include "core/swarm/max_byzantine.h"

#include "core/aggregate/aggregator_family.h"
#include "core/aggregate/weight_limit.h"
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/text.h"
#include "core/problem/problems.h"
#include "core/swarm/spec_families.h"

#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/topology_details.h>
#include <p2popt/unstable/method_details.h>
#include <stdlib.h>
#include <string.h>

static const long long site_rows_max = 1000000000000000;

/* ---- defaults */

/*
 * The robust methods for variational inequalities, including byz-ef21, aggregate operator values at a root. Clipping
 * preserves their directions.
 */
p2p_text
p2pi_tolerant_aggregator(const p2pi_configuration *values)
{
    const unsigned clipped = P2P_METHOD_ROBUST | P2P_METHOD_VI;
    p2p_text spec = { "" };

    p2pi_text_append(spec.s, sizeof spec.s, "%s:f=%lld",
                     (p2pi_method_row(&values->method)->traits & clipped) == clipped ? "cgc" : "trimmed-mean",
                     (long long)values->max_byzantine);
    return spec;
}

bool
p2pi_graph_is_complete(const p2p_topology *graph)
{
    const size_t n = p2p_topology_size(graph);

    return p2p_topology_traits(graph) == 0 && p2p_topology_edges(graph) == n * (n - 1) / 2;
}

const char *
p2pi_column_precond_obstacle(const p2pi_configuration *v, const p2p_topology *graph)
{
    if (!p2pi_aggregator_is_for_gradients(v->aggregator.s))
        return "the aggregator is not cgc";
    if (v->is_first_order)
        return "`second-order` is no";
    if (!p2pi_graph_is_complete(graph))
        return "the graph is not complete";
    return v->chunk_size > 0 ? "`chunk-size` splits the vectors" : NULL;
}

/* Returns true if the settings let the sites agree on a preconditioner from their column moments or Hessians. */
bool
p2pi_may_share_moments(const p2pi_configuration *v, const p2p_topology *graph)
{
    if (p2pi_graph_is_complete(graph))
        return p2pi_column_precond_obstacle(v, graph) == NULL;
    return v->max_byzantine > 0 && !v->is_first_order && v->chunk_size <= 0;
}

/* ---- checks */

bool
p2pi_has_unrelated_operators(const p2p_problem *problem)
{
    return (problem->flags & P2P_PROBLEM_VI) && p2pi_problem_is_built_in(problem) && !problem->is_shared_vi;
}

p2p_status
p2pi_max_byzantine_refuse_vi(const p2pi_configuration *v, bool names_method)
{
    if (v->max_byzantine == 0 || names_method)
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP, "`max-byzantine` cannot protect a variational inequality whose nodes have unrelated "
                                 "operators or parts of one: nothing can, because no node can check another's part; "
                                 "remove `max-byzantine`, or accept the risk by naming a `method`");
}

p2p_status
p2pi_site_rows_parse(const char *text, double *rows, size_t cap, size_t *count)
{
    char *end;

    *count = 0;
    if (strlen(text) >= P2P_TEXT_MAX)
        return p2p_fail(
            P2P_EINVAL,
            "site-rows has %zu characters: expected at most %d. Without it, the weights follow the shards "
            "of a common file, or are equal",
            strlen(text), P2P_TEXT_MAX - 1);
    for (const char *at = text; *text != '\0'; at = end + 1) {
        const long long number = strtoll(at, &end, 10);

        if (number < 1 || number > site_rows_max || (*end != ',' && *end != '\0'))
            return p2p_fail(
                P2P_EINVAL,
                "site-rows: entry %zu is \"%.*s\": expected a positive integer for each node, as in 2000,600,300",
                *count + 1, (int)strcspn(at, ","), at);
        if (++*count <= cap)
            rows[*count - 1] = (double)number;
        if (*end == '\0')
            break;
    }
    return P2P_OK;
}

static p2p_status
check_rows(const p2pi_configuration *v, size_t nodes, double *rows)
{
    size_t count;

    P2P_TRY(p2pi_site_rows_parse(v->rows.s, rows, rows != NULL ? nodes : 0, &count));
    if (count == 0)
        return P2P_OK;
    if (v->max_byzantine == 0)
        return p2p_fail(P2P_EINVAL, "site-rows has no effect with `max-byzantine` 0: expected `max-byzantine` of at "
                                    "least 1, or no site-rows");
    return count == nodes ? P2P_OK
                          : p2p_fail(P2P_EINVAL, "site-rows has %zu numbers: expected one for each of the %zu nodes",
                                     count, nodes);
}

/*
 * Agreement needs more than 3 f nodes, and 2 f + 1 disjoint paths between any two: Dolev, J. Algorithms 3(1), 1982.
 */
static p2p_status
check_graph(const char *spec, const p2p_topology *graph, size_t f)
{
    const size_t nodes = p2p_topology_size(graph);
    uint32_t *cut;
    size_t size;
    p2p_status st;

    if (nodes <= 3 * f)
        return p2p_fail(P2P_EINVAL, "`max-byzantine` %zu needs at least %zu nodes, but there are %zu: add nodes%s", f,
                        3 * f + 1, nodes, nodes > 3 ? ", or lower `max-byzantine`" : "");
    if (p2pi_graph_is_complete(graph))
        return P2P_OK;
    if (p2p_topology_traits(graph) != 0)
        return p2p_fail(P2P_EINVAL,
                        "`max-byzantine` %zu: topology %s is directed or time-varying: expected a static undirected "
                        "graph, such as complete",
                        f, spec);
    if ((cut = calloc(2 * f, sizeof *cut)) == NULL)
        return p2pi_fail_memory("vertex cut", 2 * f * sizeof *cut);
    st = p2p_topology_cut(graph, 2 * f, cut, &size);
    if (st == P2P_OK && size <= 2 * f)
        st = p2p_fail(P2P_EINVAL,
                      "`max-byzantine` %zu needs %zu disjoint paths between any two nodes, but topology %s has only "
                      "%zu: use topology complete, or add edges",
                      f, 2 * f + 1, spec, size);
    free(cut);
    return st;
}

static size_t
least_connected(const p2p_topology *graph)
{
    size_t least = 0;

    for (size_t rank = 1; rank < p2p_topology_size(graph); rank++)
        if (p2p_topology_at(graph, rank).degree < p2p_topology_at(graph, least).degree)
            least = rank;
    return least;
}

/* Returns the topologies to suggest. The random graph is tested first, since it may have too few disjoint paths. */
static p2p_text
suitable_graphs(const p2pi_configuration *v, size_t nodes, size_t degree)
{
    p2p_text sparse = { "" }, all = { "complete" };
    p2p_topology *graph = NULL;

    p2pi_text_append(sparse.s, sizeof sparse.s, "random-regular:degree=%zu", degree);
    if (nodes > degree + 1 && p2p_topology_new(&graph, sparse.s, v->mixing.s, nodes, (uint64_t)v->seed) == P2P_OK &&
        check_graph(sparse.s, graph, (size_t)v->max_byzantine) == P2P_OK)
        p2pi_text_append(all.s, sizeof all.s, " or %s", sparse.s);
    p2p_topology_destroy(&graph);
    return all;
}

/*
 * Require 2 f + 2 neighbours per node unless the graph is complete. Having enough disjoint paths for agreement is not
 * sufficient: in a wheel graph, a malicious hub could still bias every other node.
 */
p2p_status
p2pi_max_byzantine_check_degree(const p2pi_configuration *v, const p2p_topology *graph)
{
    const size_t needed = 2 * (size_t)v->max_byzantine + 2;
    const size_t rank = least_connected(graph);
    const size_t degree = p2p_topology_at(graph, rank).degree;

    if (degree >= needed || p2pi_graph_is_complete(graph))
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "`max-byzantine` %lld needs %zu neighbours for each node, but node %zu of topology %s has %zu: "
                    "use topology %s",
                    (long long)v->max_byzantine, needed, rank, v->topology.s, degree,
                    suitable_graphs(v, p2p_topology_size(graph), needed).s);
}

static p2p_status
check_aggregator(const p2pi_configuration *v, size_t neighbours)
{
    size_t f;

    P2P_TRY(p2pi_aggregator_tolerance(v->aggregator.s, neighbours, &f));
    if (f >= (size_t)v->max_byzantine)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "`max-byzantine` is %lld, but aggregator %s tolerates %zu: leave the aggregator out, or use %s",
                    (long long)v->max_byzantine, v->aggregator.s, f, p2pi_tolerant_aggregator(v).s);
}

p2p_status
p2pi_max_byzantine_check(const p2pi_configuration *v, const p2p_topology *graph, bool names_method,
                         const char **setting)
{
    *setting = "site-rows";
    P2P_TRY(check_rows(v, p2p_topology_size(graph), NULL));
    *setting = "max-byzantine";
    if (v->max_byzantine == 0 && v->allows_own_entries) {
        *setting = "allow-unprotected-variables";
        return p2p_fail(P2P_EINVAL, "allow-unprotected-variables has no effect with `max-byzantine` 0: expected "
                                    "`max-byzantine` of at least 1");
    }
    if (v->max_byzantine == 0)
        return P2P_OK;
    P2P_TRY(check_graph(v->topology.s, graph, (size_t)v->max_byzantine));
    if (!names_method)
        P2P_TRY(p2pi_max_byzantine_check_degree(v, graph));
    return check_aggregator(v, p2p_topology_at(graph, least_connected(graph)).degree);
}

p2p_status
p2pi_max_byzantine_protects(const p2pi_configuration *v, const p2p_topology *graph, const p2p_problem *problem)
{
    const p2p_method *method = p2pi_method_row(&v->method);

    if (v->max_byzantine == 0)
        return P2P_OK;
    if (p2p_local_table(problem) != NULL)
        return p2p_fail(P2P_ENOTSUP,
                        "`max-byzantine` cannot protect per-node variables, because no other node can check them");
    if ((p2p_problem_flags(problem) & P2P_PROBLEM_VI) && !p2pi_graph_is_complete(graph))
        return p2p_fail(
            P2P_ENOTSUP,
            "`max-byzantine` cannot protect a variational inequality on topology %s; use topology complete",
            v->topology.s);
    if (method->traits & P2P_METHOD_ROBUST)
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP, "`max-byzantine` cannot protect method \"%s\"%s", method->entry.name,
                    method->traits & P2P_METHOD_RANGE ? " (compressor sign also sends one bit for each entry)" : "");
}

/* All servers must get the same result, so each passes the lowest rank's vector as its own (p2pi_screen_all). */
p2p_status
p2pi_max_byzantine_check_server(const p2pi_configuration *v)
{
    const long long f = v->max_byzantine;
    bool trusts;

    if (f == 0)
        return P2P_OK;
    P2P_TRY(p2pi_aggregator_trusts_own(v->aggregator.s, &trusts));
    if (!trusts)
        return P2P_OK;
    return p2p_fail(
        P2P_EINVAL,
        "`max-byzantine` cannot protect method \"%s\" with aggregator %s, because every node would trust "
        "the vector of node 0: leave the aggregator out, or use cgc:f=%lld, trimmed-mean:f=%lld or geomed",
        v->method.row->name, v->aggregator.s, f, f);
}

/* ---- weights */

/*
 * Returns the row counts to use as weights, or NULL. They are trusted only for shards of a common file, which every
 * node can count itself.
 */
static const size_t *
rows_of_shards(const p2p_problem *problem, size_t nodes)
{
    if (problem == NULL || !problem->may_weigh_samples || problem->shards.are_claimed)
        return NULL;
    return problem->shards.count == nodes ? problem->shards.rows : NULL;
}

p2p_status
p2p_swarm_weights(const p2p_swarm *swarm, const p2p_problem *problem, size_t nodes, double *weights)
{
    const size_t *rows = rows_of_shards(problem, nodes);
    double *work;

    if (swarm == NULL || weights == NULL)
        return p2pi_fail_null(__func__);
    if (swarm->values.max_byzantine == 0 || nodes == 0)
        return p2p_fail(P2P_EINVAL, "weights of %zu nodes with `max-byzantine` %lld: expected at least 1 for both",
                        nodes, (long long)swarm->values.max_byzantine);
    for (size_t rank = 0; rank < nodes; rank++)
        weights[rank] = rows != NULL ? (double)rows[rank] : 1;
    P2P_TRY(check_rows(&swarm->values, nodes, weights));
    if ((work = calloc(nodes, sizeof *work)) == NULL)
        return p2pi_fail_memory("weights", nodes * sizeof *work);
    p2pi_weights_limit(nodes, (size_t)swarm->values.max_byzantine, weights, work);
    free(work);
    return P2P_OK;
}
