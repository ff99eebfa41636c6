#include "core/node/protocol/linger.h"

#include <math.h>
#include <p2popt/unstable/units.h>

/*
 * Returns true if a neighbour that takes part has not sent its bye. It may have failed without notice, so the node
 * stays.
 */
static bool
bye_is_missing(const p2pi_machine *self, size_t i)
{
    return self->node.grace > 0 && p2pi_takes_part(&self->node, i) && !self->node.edges[i].leaving;
}

/* A neighbour behind a dead link gets the result from other nodes. Test: a_cut_link_costs_one_timeout. */
static bool
is_absent(const p2pi_machine *self, size_t i)
{
    return p2pi_may_return(self, i) &&
           p2pi_presence_at(p2pi_sites_of(self), self->node.near.peers[i]).state == P2P_SITE_ABSENT;
}

void
p2pi_linger_begin(p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;

    if (self->end.reason != P2P_END_TOLERANCE || p2pi_optimality_verdict(self->optimality).end != P2P_END_TOLERANCE)
        return;
    self->run.waits_since = node->now;
    for (size_t i = 0; i < node->near.degree; i++) {
        self->node.stays |= bye_is_missing(self, i);
        if (!is_absent(self, i))
            continue;
        self->node.stays = true;
        p2pi_members_set(self->members, i, node->edges[i].state); /* the edge needs no restore round */
        p2pi_node_log(node, P2P_LOG_NOTICE, "the run has ended; waiting for up to %s to give node %u the result",
                      p2p_quantity_format(P2P_TIME, ceil(p2pi_link_state_grace(self->link_state, i))).s,
                      node->near.peers[i]);
    }
}

bool
p2pi_linger_awaits(const p2pi_machine *self, size_t i)
{
    return self->node.stays && is_absent(self, i);
}

bool
p2pi_linger_is_over(const p2pi_machine *self)
{
    for (size_t i = 0; i < self->node.near.degree; i++)
        if (p2pi_linger_awaits(self, i) || bye_is_missing(self, i))
            return false;
    return true;
}

size_t
p2pi_linger_tick(p2pi_machine *self)
{
    for (size_t i = 0; i < self->node.near.degree; i++) {
        if (bye_is_missing(self, i) &&
            p2pi_failure_detector_expired(self->failure_detector, i, self->run.waits_since))
            return i;
        if (!p2pi_linger_awaits(self, i))
            continue;
        if (p2pi_handshake_is_done(self->handshake, i))
            p2pi_members_invite(self->members, i);
        p2pi_handshake_greet(self->handshake, i);
    }
    return P2PI_NOBODY;
}
