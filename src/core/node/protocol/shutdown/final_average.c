/*
 * Averages the models at the end of a run with noisy gradients, by a *final check* in extra hops. In each of them the
 * nodes exchange empty keep-alive vectors, so that failures are detected as in a round.
 * See final_average.h.
 */
#include "core/node/protocol/shutdown/final_average.h"

#include "core/node/protocol/events/app_requests.h"
#include "core/node/protocol/monitoring/recording.h"
#include "core/node/protocol/recovery/edge_events.h"
#include "core/node/protocol/recovery/suspension.h"
#include "core/node/protocol/shutdown/site_coverage.h"

/*
 * The final check gives up after CROSSINGS_MAX * (diameter + 1) hops. Its messages cross the graph five times if
 * nothing fails, or twice more for each sum of proximal_finish.h, sgd_finish.h or lbfgs_finish.h, and each failure
 * restarts it. The margin was chosen empirically.
 */
enum { CROSSINGS_MAX = 100 + 2 * P2PI_FINISH_SUMS_MAX };

/*
 * Start the final check, if the run has one. The checkpoint is saved first, so that a failure during the check cannot
 * lose it. The keep-alives carry the stop round, but no vote counter (0).
 */
void
p2pi_final_average_begin(p2pi_machine *self)
{
    if (self->final_check == NULL || self->node.in_final_average)
        return;
    self->node.in_final_average = true;
    p2pi_checker_share(self->final_check, p2pi_site_coverage_share(self), self->engine);
    p2pi_outbox_vote(self->outbox, 0, self->termination.stop);
    p2pi_recording_save(self);
}

/*
 * Wind up the rounds of this node if neighbour i has already started sending keep-alives. A straggler skips its
 * remaining rounds. After a failure, any node may also learn of a stop too late; it would wait in vain for the
 * neighbour's next vector, so it completes its round without it. Test: a_stop_gives_one_model.
 */
void
p2pi_final_average_follow(p2pi_machine *self, size_t i)
{
    if (self->node.in_final_average || !p2pi_inbox_has_keepalive(self->inbox, i))
        return;
    p2pi_termination_merge_stop(&self->termination, p2pi_inbox_stop_of_keepalives(self->inbox, i));
    p2pi_inbox_give_up(self->inbox, i);
    p2pi_straggler_catch_up(self->straggler, (uint32_t)self->node.values->rounds);
}

static bool
is_cut_off(const p2pi_machine *self)
{
    return self->node.near.degree > 0 && p2pi_members_live(self->members) == 0;
}

/*
 * Returns true if the node is isolated and must end with its local model, because nobody is waiting for it to rejoin.
 * Nobody waits if the run does not allow rejoining during the final check (rejoins_late), if it is being stopped, or
 * if a neighbour has already completed it.
 */
static bool
is_left_behind(const p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    bool is_awaited = node->rejoins_late && !p2pi_is_stopping(self);

    for (size_t i = 0; i < node->near.degree; i++)
        is_awaited &= !p2pi_has_completed(node, i);
    return is_cut_off(self) && !is_awaited;
}

bool
p2pi_final_average_is_due(const p2pi_machine *self)
{
    if (p2pi_suspension_has_pending_result(self))
        return true;
    if (!self->node.in_final_average || self->final_average.is_over)
        return false;
    return !is_left_behind(self) && p2pi_checker_verdict(self->final_check).end == P2P_END_NONE;
}

p2p_status
p2pi_final_average_send(p2pi_machine *self)
{
    const p2pi_task keepalive = { .kind = P2PI_TASK_SEND, .hop = self->final_average.hops };

    p2pi_outbox_hold(self->outbox);
    p2pi_app_requests_send(self);
    p2pi_checker_send(self->final_check, self->final_average.hops);
    p2pi_inbox_await_keepalive(self->inbox);
    return p2pi_outbox_vector(self->outbox, &keepalive);
}

/*
 * Returns true if no further hop is possible, because a keep-alive is missing or CROSSINGS_MAX is reached. A
 * neighbour that has ended sends no keep-alive, but any result that it had arrived before its bye.
 */
static bool
must_end(const p2pi_machine *self)
{
    for (size_t i = 0; i < self->node.near.degree; i++)
        if (p2pi_inbox_is_straggler(self->inbox, i))
            return true;
    return self->final_average.hops > CROSSINGS_MAX * ((size_t)self->node.graph.diameter + 1);
}

/*
 * Close the hop once the keep-alives have arrived. Each hop also counts as a round for the check. The method is idle,
 * so no sent bits, per-node variables or residual are passed.
 */
p2p_status
p2pi_final_average_receive(p2pi_machine *self)
{
    const p2p_view x = p2pi_engine_iterate(self->engine);

    self->run.activity = P2PI_BETWEEN;
    if (p2pi_link_state_review(self->link_state))
        p2pi_edge_events_graph_changed(self);
    P2P_TRY(p2pi_edge_events_update_tree(self, self->final_check));
    P2P_TRY(p2pi_checker_hop(self->final_check, self->final_average.hops++, x, 0));
    p2pi_checker_round(self->final_check, x, P2P_NO_VECTOR, (p2p_conclusion){ 0 });
    self->final_average.is_over = must_end(self);
    if (self->final_average.is_over || is_cut_off(self)) /* the result may have arrived already */
        return p2pi_checker_last_round(self->final_check, x);
    return P2P_OK;
}
