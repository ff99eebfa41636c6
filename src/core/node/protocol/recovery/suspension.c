/*
 * Suspends an SGD run while a site is absent, so that enough of the fixed number of rounds remain for that site to
 * catch up.
 */
#include "core/node/protocol/recovery/suspension.h"

#include "core/node/protocol/shutdown/site_coverage.h"

void
p2pi_machine_await_sites(p2pi_machine *self)
{
    self->app_awaits_sites = true;
}

/*
 * Returns true if the node has the result of the final check, and stays for a neighbour that may return for it. A
 * site that fails after its last contribution is included in the result, but has not received it. A node that has
 * itself only returned for the result waits for nobody, because its other neighbours may have exited.
 */
bool
p2pi_suspension_has_pending_result(const p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    bool is_pending = false;

    /*
     * rejoins_late allows neighbours to rejoin during the final check, which has scores only once it has completed.
     */
    if (!node->rejoins_late || p2pi_is_stopping(self) || p2pi_checker_scores(self->final_check) == NULL)
        return false;
    for (size_t i = 0; i < node->near.degree; i++) {
        const p2pi_node_edge *edge = &node->edges[i];
        const p2p_site site = p2pi_presence_at(p2pi_presence_of(self), node->near.peers[i]);
        const bool is_awaited = site.state == P2P_SITE_ABSENT && site.age < p2pi_return_timeout(node);

        /*
         * An edge that was restored to a neighbour that has now completed the run is taken as the sign of such a
         * return.
         */
        if (p2pi_has_completed(node, i) && edge->restored > 0)
            return false;
        is_pending |= edge->state == P2PI_AWAITED || (is_awaited && edge->state != P2PI_LIVE && !edge->finished);
    }
    return is_pending;
}

/*
 * Between rounds, or hops of the final check, returns true while the node must wait for an absent site. A node that
 * follows each neighbour into its next hop needs no agreement on when to continue: the neighbours of a returning site
 * go on to the round in which their edge is restored, and thereby take the whole swarm with them. So does a node that
 * was asked to stop, or whose timeout expires first. Neighbours whose bye was final (`finished`) are not awaited.
 */
bool
p2pi_suspension_holds(const p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    size_t gone_for_good = 0;

    if (!p2pi_waits_for_sites(self) || p2pi_is_stopping(self) ||
        p2pi_members_next_restore(self->members) != P2PI_NEVER)
        return false;
    if (self->final_average.is_over || p2pi_checker_verdict(self->final_check).end != P2P_END_NONE)
        return p2pi_suspension_has_pending_result(self);
    /*
     * lost_at is when return-timeout expires. A node without neighbours pauses instead
     * (p2pi_edge_events_halt_if_alone).
     */
    if (node->now >= node->graph.lost_at || p2pi_members_live(self->members) == 0)
        return false;
    for (size_t i = 0; i < node->near.degree; i++) {
        if (p2pi_has_completed(node, i) || (p2pi_edge_is_active(node, i) && p2pi_inbox_is_ahead(self->inbox, i)))
            return false;
        gone_for_good += node->edges[i].finished;
    }
    return node->graph.reached + gone_for_good < p2pi_seats_members(node->swarm) &&
           p2pi_site_coverage_is_at_risk(self);
}
