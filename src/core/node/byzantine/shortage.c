/*
 * Detects a *shortage*, in which a robust aggregator receives fewer vectors than it requires, and fails the run if it
 * lasts too long.
 */
#include "core/node/byzantine/shortage.h"

#include "core/aggregate/aggregator_family.h"

#include <math.h>
#include <p2popt/internal/units.h>

p2p_status
p2pi_shortage_init(p2pi_shortage *self, const p2pi_node_state *node)
{
    *self = (p2pi_shortage){ .since = NAN };
    if (!p2pi_is_robust(node) || node->near.degree == 0)
        return P2P_OK;
    return p2pi_aggregator_minimum(node->values->aggregator.s, p2p_swarm_size(node->swarm), &self->needed);
}

/*
 * Count the vectors that reach the aggregator, including this node's. On a star the root aggregates, so a worker
 * counts the reachable nodes instead of its neighbours. Test: each_control_attack_fails.
 */
static size_t
count_vectors(const p2pi_node_state *node)
{
    size_t count = 1;

    if (node->near.degree == 1)
        return node->graph.reached;
    for (size_t i = 0; i < node->near.degree; i++)
        count += (size_t)p2pi_edge_is_active(node, i);
    return count;
}

/*
 * A node may finish with too few vectors if its neighbours left voluntarily, but not if one has failed. Test:
 * a_node_may_finish_after_its_neighbours_have_left.
 */
static bool
has_failed_neighbour(const p2pi_node_state *node)
{
    for (size_t i = 0; i < node->near.degree; i++)
        if (!p2pi_edge_is_active(node, i) && !p2pi_has_left(node, i))
            return true;
    return false;
}

/*
 * Returns the time after which a shortage fails the run. It is at least max-round-timeout, because an edge to a slow
 * neighbour is restored within that time.
 */
static double
wait_seconds(const p2pi_node_state *node)
{
    return fmax(node->values->return_timeout, node->values->max_round_timeout);
}

/* Note a new shortage in the round that has just ended. Only the 1st, 2nd, 3rd, 4th, 8th, 16th, ... is logged. */
static void
begin(p2pi_shortage *self, const p2pi_node_state *node, size_t vectors)
{
    self->most = 0;
    self->round = node->round - 1;
    if (p2pi_worth_a_line(++self->count))
        p2pi_node_log(node, P2P_LOG_WARNING,
                      "aggregator %s has too few vectors from round %u: %zu of the %zu required; waiting for the "
                      "absent nodes for up to %s",
                      p2p_swarm_get(node->swarm, "aggregator"), self->round, vectors, self->needed,
                      p2p_quantity_format(P2P_TIME, wait_seconds(node)).s);
}

/*
 * Track a shortage after each round, and fail if it has lasted too long. The edges of a rejoining node are restored
 * one at a time. Each additional vector restarts the wait, so that it cannot expire halfway through.
 * Test: each_restored_edge_renews_the_wait_for_vectors.
 */
p2p_status
p2pi_shortage_round(p2pi_shortage *self, const p2pi_node_state *node, bool may_leave)
{
    const size_t vectors = self->needed > 0 ? count_vectors(node) : 0;

    if (vectors >= self->needed) {
        self->since = NAN;
        return P2P_OK;
    }
    if (isnan(self->since))
        begin(self, node, vectors);
    if (vectors > self->most) {
        self->most = vectors;
        self->since = node->now;
    }
    if ((node->round < node->values->rounds && node->now - self->since <= wait_seconds(node)) ||
        (may_leave && !has_failed_neighbour(node)))
        return P2P_OK;
    return p2p_fail(P2P_ETIMEDOUT,
                    "node %u: aggregator %s has had too few vectors since round %u: %zu of the %zu required, so the "
                    "nodes could not cooperate; set `return-timeout` to wait for failed nodes",
                    node->rank, p2p_swarm_get(node->swarm, "aggregator"), self->round, vectors, self->needed);
}

bool
p2pi_shortage_awaits_return(const p2pi_shortage *self, const p2pi_node_state *node)
{
    return node->now - self->since < node->values->return_timeout;
}
