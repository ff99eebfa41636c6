#include "core/node/protocol/closing.h"

#include "core/node/protocol/changes.h"
#include "core/node/protocol/requests.h"

enum { CROSSINGS_MAX = 100 }; /* of the graph. A check without failures needs five */

bool
p2pi_closing_is_due(const p2pi_machine *self)
{
    const bool is_cut_off = self->node.near.degree > 0 && p2pi_members_live(self->members) == 0;

    if (!p2pi_is_closing(self) || self->closing.is_over)
        return false;
    return !is_cut_off && p2pi_optimality_verdict(self->last_check).end == P2P_END_NONE;
}

p2p_status
p2pi_closing_send(p2pi_machine *self)
{
    const p2pi_task beat = { .kind = P2PI_TASK_SEND, .hop = self->closing.hops };

    p2pi_outbox_hold(self->outbox);
    p2pi_requests_send(self);
    p2pi_optimality_send(self->last_check, self->closing.hops);
    p2pi_inbox_await_beat(self->inbox);
    return p2pi_outbox_vector(self->outbox, &beat);
}

/* A neighbour that has ended sends no beat. Its result, if it has one, has preceded its bye. */
static bool
must_end(const p2pi_machine *self)
{
    for (size_t i = 0; i < self->node.near.degree; i++)
        if (p2pi_inbox_is_late(self->inbox, i))
            return true;
    return self->closing.hops > CROSSINGS_MAX * ((size_t)self->node.graph.diameter + 1);
}

p2p_status
p2pi_closing_receive(p2pi_machine *self)
{
    const p2p_view x = p2pi_engine_iterate(self->engine);

    self->run.activity = P2PI_BETWEEN;
    if (p2pi_link_state_review(self->link_state))
        p2pi_changes_graph(self);
    P2P_TRY(p2pi_changes_tree(self, self->last_check));
    P2P_TRY(p2pi_optimality_hop(self->last_check, self->closing.hops++, x, 0));
    p2pi_optimality_round(self->last_check, x, p2p_nothing, 0);
    self->closing.is_over = must_end(self);
    return self->closing.is_over ? p2pi_optimality_last_round(self->last_check, x) : P2P_OK;
}
