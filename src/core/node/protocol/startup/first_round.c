/*
 * Sets up the edges for the first round, and logs the parameters of the run. A node that joins a running swarm begins
 * with all edges down. f is the number of Byzantine nodes tolerated.
 */
#include "core/node/protocol/startup/first_round.h"

#include "core/aggregate/aggregator_family.h"
#include "core/base/assertion.h"
#include "core/node/protocol/continuous/continuous_mode.h"
#include "core/node/protocol/monitoring/recording.h"
#include "core/node/protocol/recovery/edge_events.h"
#include "core/node/protocol/recovery/rejoin.h"
#include "core/node/protocol/recovery/standby.h"
#include "core/node/protocol/rounds/rounds.h"
#include "core/node/protocol/shutdown/node_verdict.h"
#include "core/swarm/granularity.h"

#include <math.h>

static void
log_granularity(const p2pi_machine *self, p2p_log_level level)
{
    const char *why = p2pi_granularity_idle(self->node.values, self->provider->problem);

    if (why != NULL)
        p2pi_node_log(&self->node, level, "granularity %s has no effect, because %s",
                      self->node.values->granularity.s, why);
}

/*
 * Unused weights are not an error, because the spectrum of the mixing matrix still determines automatic parameters.
 */
static void
log_mixing(const p2pi_machine *self, p2p_log_level level)
{
    const p2pi_configuration *v = self->node.values;

    if ((v->mixing.traits & P2P_SPEC_SETS_WEIGHTS) && !p2pi_aggregator_is_weighted(v->aggregator.s))
        p2pi_node_log(&self->node, level,
                      "aggregator %s ignores the weights of mixing %s; clipped-gossip, cs-plus, gts and ios use them",
                      v->aggregator.s, v->mixing.s);
}

/*
 * Set the initial state of the edge to neighbour i. A neighbour that has ended or is quarantined keeps its state. In
 * a joint start, the edge is live if the neighbour took part in the agreement (p2pi_quorum_includes).
 */
static void
open_edge(p2pi_machine *self, size_t i, bool joining)
{
    p2pi_failure_detector_note(self->failure_detector, i, P2PI_SIGN_EXPECTED);
    if (!joining && p2pi_quorum_includes(&self->node, i))
        p2pi_members_set(self->members, i, P2PI_LIVE);
    if (!joining)
        return;
    p2pi_engine_drop(self->engine, i);
    if (self->node.edges[i].state == P2PI_ABSENT)
        p2pi_members_explain(self->members, i, "not yet joined");
}

/*
 * Start without a neighbour. Its edge is made live and then dropped, so that the swarm learns of it as of any
 * failure.
 */
static void
begin_without(p2pi_machine *self, size_t i, const char *why)
{
    const bool banned = self->node.edges[i].state == P2PI_QUARANTINED;

    p2pi_members_set(self->members, i, P2PI_LIVE);
    p2pi_edge_events_apply(self, i,
                           p2pi_because(P2PI_CLOSED, "%s", why[0] != '\0' ? why : "its handshake is incomplete"));
    if (banned)
        p2pi_members_set(self->members, i, P2PI_QUARANTINED);
}

/*
 * Set the initial state of every edge. Unless the node is joining, also record the neighbours that the run begins
 * without. When resuming with a straggler timeout, the other edges are resynchronised, because the checkpoints of
 * their ends may be from different rounds.
 */
static void
open_edges(p2pi_machine *self, bool joining)
{
    for (size_t i = 0; i < self->node.near.degree; i++)
        open_edge(self, i, joining);
    /* Link-state updates that arrived during start-up have not reached the engine yet. */
    if (!isnan(self->node.graph.changed_at))
        p2pi_edge_events_graph_changed(self);
    for (size_t i = 0; i < self->node.near.degree && !joining; i++)
        if (p2pi_joins_later(&self->node, i))
            begin_without(self, i, "the swarm started without it, as min-nodes allows");
        else if (p2pi_checkpoints_lacks(self->checkpoints, i))
            begin_without(self, i, "it had failed when the checkpoint was written");
        else if (!p2pi_edge_is_active(&self->node, i))
            begin_without(self, i, self->node.edges[i].why);
        else if (p2pi_checkpoints_had_standby(self->checkpoints, i))
            p2pi_standby_resume(self, i);
        else if (self->node.skips_stragglers && self->resumed.round > 0)
            p2pi_rejoin_resume(self, i);
}

/*
 * Begin the rounds. The initial warnings are the same at all nodes, so all but the root of the tree log them as
 * notices.
 */
void
p2pi_first_round_begin(p2pi_machine *self, bool joining)
{
    p2pi_node_state *node = &self->node;
    const p2p_log_level level = p2pi_tree_is_root(node) ? P2P_LOG_WARNING : P2P_LOG_NOTICE;

    P2PI_ASSERT(p2pi_members_live(self->members) == 0);
    p2pi_node_enter(node, P2PI_RUNNING);
    self->run.waits_since = node->now;
    if (!self->is_from_state)
        p2pi_node_log(node, P2P_LOG_NOTICE, joining ? "joining a swarm that is already running" : "the rounds begin");
    /* An averager uses the rounds only for transport, so its parameters are not logged. */
    if (!p2pi_is_averager(node))
        p2pi_node_log(node, P2P_LOG_NOTICE, "parameters: %s", p2pi_engine_parameters(self->engine));
    p2pi_recording_warning(self, level);
    log_granularity(self, level);
    log_mixing(self, level);
    /*
     * model_sync exists if every node is a robust server. Tolerating f equivocating nodes then takes 3 f + 1 servers.
     */
    if (self->model_sync != NULL && node->near.degree < 3 * node->tolerated)
        p2pi_node_log(node, P2P_LOG_WARNING,
                      "a node that equivocates can drive %zu servers apart: use %zu nodes, or topology star",
                      node->near.degree + 1, 3 * node->tolerated + 1);
    /*
     * Record this node's own absence. Without a checkpoint, its start is the round given by the neighbours' WELCOMEs.
     */
    if (joining && p2pi_is_robust(node)) {
        self->absent_from = p2pi_round_count_absent_from(&self->round_count, node);
        p2pi_outbox_forfeit_bulk(self->outbox);
    }
    if (joining && !p2pi_continuous_has_one_member(self))
        p2pi_absences_join(p2pi_link_state_absences(self->link_state), node,
                           self->resumed.round > 0 ? node->round : self->absent_from);
    if (joining)
        p2pi_checker_join(self->periodic_checks);
    if (self->stalls != NULL)
        p2pi_stalls_start(self->stalls);
    if (!joining) /* otherwise the iterate is a neighbour's current model, not x_0 */
        p2pi_verdict_start(self);
    for (size_t i = 0; i < node->near.degree; i++)
        p2pi_gradient_marks_send(self->gradient_marks, i);
    open_edges(self, joining);
    p2pi_edge_events_update_weights(self);
    p2pi_rounds_provide_buffers(self);
    /*
     * Invite the absent neighbours now rather than at the next tick. A node that resumes must do so too, because an
     * edge that was down in the checkpoints of both ends has no joining end. Test: "restarts 1426" in regressions.sh.
     */
    for (size_t i = 0; (joining || self->resumed.round > 0) && i < node->near.degree; i++)
        if (p2pi_handshake_is_done(self->handshake, i))
            p2pi_members_invite(self->members, i);
    p2pi_health_record_round(self->health_record);
}
