/*
 * Turns a broken link into a node failure when all nodes must average the same vectors, because their models would
 * otherwise diverge. One end drops all its edges (*sits out*) until it can reach every active node again.
 * See self_isolation.h.
 */
#include "core/node/protocol/recovery/self_isolation.h"

#include "core/node/protocol/recovery/edge_events.h"
#include "core/node/protocol/recovery/rejoin.h"
#include "core/node/protocol/shutdown/shutdown.h"

#include <stdio.h>

/* Multipliers for tolerated_rounds, chosen empirically. Their order determines which end isolates itself first. */
enum { RETURNED_WORST_FACTOR = 2, RETURNED_FACTOR = 4, UNBROKEN_FACTOR = 8 };

/* Limit of the exponential backoff in tolerated_rounds. Chosen empirically. */
enum { DOUBLINGS_MAX = 10 };

/* ---- entering isolation */

/* Returns true if `other` is reachable although its edge to `rank` is down. */
static bool
is_missing(const p2pi_machine *self, uint32_t rank, uint32_t other)
{
    return !p2pi_link_state_is_up(self->link_state, rank, other) &&
           !p2pi_absences_lacks(p2pi_link_state_absences(self->link_state), other);
}

static size_t
count_missing(const p2pi_machine *self, uint32_t rank)
{
    size_t count = 0;

    for (uint32_t other = 0; other < p2p_swarm_size(self->node.swarm); other++)
        count += (size_t)is_missing(self, rank, other);
    return count;
}

/* As is_missing for a local edge, except that an edge being restored does not count, whatever the link state says. */
static bool
lacks(const p2pi_machine *self, size_t i)
{
    return !p2pi_edge_is_active(&self->node, i) && is_missing(self, self->node.rank, self->node.near.peers[i]);
}

/*
 * Returns true if this node has more missing edges than the other end of each of them, or as many and a higher rank.
 */
static bool
is_worst(const p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    const size_t own = count_missing(self, node->rank);

    for (size_t i = 0; i < node->near.degree; i++) {
        const uint32_t peer = node->near.peers[i];

        if (lacks(self, i) && count_missing(self, peer) + (peer > node->rank) > own)
            return false;
    }
    return true;
}

static bool
has_broken_edge(const p2pi_machine *self)
{
    return p2pi_broken_edges_touch(p2pi_link_state_broken(self->link_state), self->node.rank);
}

/*
 * Returns how many rounds this node tolerates a missing edge. The times are staggered so that only one end isolates
 * itself. If a working edge breaks, the worse-connected end (is_worst) goes first. If the edge merely failed to come
 * up, the end that has just returned goes, even if it is better connected, so that it does not evict an active node.
 * A slow edge needs several attempts, so every unsuccessful return doubles the times. Tests:
 * the_end_with_more_broken_links_isolates_itself, a_rejoining_node_isolates_itself_first.
 */
static uint32_t
tolerated_rounds(const p2pi_machine *self)
{
    const uint32_t rounds = P2PI_REPAIR_ROUNDS << self->self_isolation.doublings;

    if (self->self_isolation.was_alone)
        return is_worst(self) ? RETURNED_WORST_FACTOR * rounds : RETURNED_FACTOR * rounds;
    if (!is_worst(self))
        return P2PI_NEVER;
    return has_broken_edge(self) ? rounds : UNBROKEN_FACTOR * rounds;
}

/*
 * Start probing the missing links, and drop every edge that is active or scheduled for restoration. P2PI_POSTPONED
 * notifies the neighbour without counting a failure. `missing` is the neighbour to name in the log.
 */
static void
self_isolate(p2pi_machine *self, size_t missing)
{
    const p2pi_node_state *node = &self->node;
    char why[P2PI_WHY];

    snprintf(why, sizeof why, "node %u sits out until its link to node %u works", node->rank,
             node->near.peers[missing]);
    p2pi_node_log(node, P2P_LOG_WARNING, "%s, because the method needs all links", why);
    self->self_isolation.missing = missing;
    self->self_isolation.doublings +=
        self->self_isolation.was_alone && self->self_isolation.doublings < DOUBLINGS_MAX;
    for (size_t i = 0; i < node->near.degree; i++)
        if (lacks(self, i))
            p2pi_handshake_probe(self->handshake, i);
    p2pi_members_self_isolate(self->members, true);
    for (size_t i = 0; i < node->near.degree; i++)
        if (p2pi_edge_is_active(node, i) || node->edges[i].restore != P2PI_NEVER)
            p2pi_edge_events_apply(self, i, p2pi_because(P2PI_POSTPONED, "%s", why));
}

/* rejoin.c counts in `unequal_rounds` how long the reachable nodes have not formed a complete graph. */
void
p2pi_self_isolation_round(p2pi_machine *self)
{
    const p2pi_engine_traits *traits = p2pi_engine_traits_of(self->engine);

    /* Isolation applies only if all nodes replicate the common state, and not to ring all-reduce. */
    if (!traits->replicates_state || traits->ring)
        return;
    /* After a rejoin or a partition, invite the remaining neighbours now rather than at the next tick. */
    for (size_t i = 0; self->unequal_rounds == 1 && !has_broken_edge(self) && i < self->node.near.degree; i++)
        if (lacks(self, i) && p2pi_handshake_is_done(self->handshake, i))
            p2pi_members_invite(self->members, i);
    for (size_t i = 0; self->unequal_rounds > P2PI_REPAIR_ROUNDS && i < self->node.near.degree; i++)
        if (lacks(self, i)) {
            if (self->unequal_rounds > tolerated_rounds(self))
                self_isolate(self, i);
            break;
        }
    /*
     * A node without neighbours counts as returning until the graph is complete again, when rejoin.c clears
     * edges_changed.
     */
    if (p2pi_members_live(self->members) == 0) {
        self->self_isolation.was_alone = 1;
        self->unequal_rounds = 0;
    } else if (!self->edges_changed)
        self->self_isolation.was_alone = self->self_isolation.doublings = 0;
}

/* ---- leaving isolation */

/*
 * Returns true if the link to an absent neighbour works in both directions. A neighbour that waits for this node
 * repeats its DROPPED at its ticks. A welcome also counts as a message.
 */
static bool
is_connected(const p2pi_machine *self, size_t i)
{
    const double silence = self->node.now - p2pi_failure_detector_received_at(self->failure_detector, i);

    return self->node.edges[i].state == P2PI_ABSENT && p2pi_handshake_has_answered(self->handshake, i) &&
           silence <= p2pi_failure_detector_seconds(self->failure_detector, i);
}

/* Returns true if neighbour i has an edge to a neighbour that is connected to this node. */
static bool
is_present(const p2pi_machine *self, size_t i)
{
    const p2p_neighbourhood *near = &self->node.near;

    for (size_t k = 0; k < near->degree; k++)
        if (k != i && is_connected(self, k) &&
            p2pi_link_state_is_up(self->link_state, near->peers[i], near->peers[k]))
            return true;
    return false;
}

/* Returns true if a neighbour has sent a final BYE and none is connected, so that the isolation would never end. */
static bool
has_missed_the_end(const p2pi_machine *self)
{
    bool has_ended = false;

    for (size_t i = 0; i < self->node.near.degree; i++) {
        if (is_connected(self, i))
            return false;
        has_ended |= self->node.edges[i].finished;
    }
    return has_ended;
}

/* Let an isolated node rejoin if its links work again, or fail if the swarm has ended without it. */
void
p2pi_self_isolation_tick(p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;

    if (has_missed_the_end(self)) {
        p2pi_proceed_or_fail(self, p2p_fail(P2P_ETIMEDOUT,
                                            "node %u: the swarm ended without this node, which sat out from round %u "
                                            "because its link to node %u is broken",
                                            node->rank, node->round, node->near.peers[self->self_isolation.missing]));
        return;
    }
    for (size_t i = 0; i < node->near.degree; i++)
        /* Stay isolated while a node that has not ended is linked to the others but not to this one. */
        if (!is_connected(self, i) && node->edges[i].state != P2PI_DEPARTED && is_present(self, i)) {
            self->self_isolation.missing = i;
            p2pi_handshake_probe(self->handshake, i);
            return;
        }
    p2pi_node_log(node, P2P_LOG_NOTICE, "this node no longer sits out");
    p2pi_members_self_isolate(self->members, false);
}
