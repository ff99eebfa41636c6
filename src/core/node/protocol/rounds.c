#include "core/node/protocol/rounds.h"

#include "core/aggregate/aggregator_family.h"
#include "core/base/assertion.h"
#include "core/base/clock.h"
#include "core/node/protocol/changes.h"
#include "core/node/protocol/closing.h"
#include "core/node/protocol/ending.h"
#include "core/node/protocol/estimating.h"
#include "core/node/protocol/holding.h"
#include "core/node/protocol/inclusion.h"
#include "core/node/protocol/node_verdict.h"
#include "core/node/protocol/recording.h"
#include "core/node/protocol/requests.h"
#include "core/node/protocol/returning.h"
#include "core/node/protocol/service.h"
#include "core/node/protocol/sitting_out.h"
#include "core/node/protocol/start_model.h"
#include "core/swarm/granularity.h"
#include "core/swarm/round_limit.h"

#include <math.h>
#include <string.h>

/* Edges cannot be restored near the limit, so a service counts its rounds from the start again before it. */
#define LAST_ROUND_OF_SESSION (P2PI_ENDLESS_ROUNDS - (1 << 22))

static void
log_warning(p2pi_machine *self, int level)
{
    const char *warning = p2pi_engine_warning(self->engine);

    if (warning != NULL)
        p2pi_node_log(&self->node, level, "%s", warning);
}

static void
log_granularity(const p2pi_machine *self, int level)
{
    const char *why = p2pi_granularity_idle(self->node.values, self->provider->problem);

    if (why != NULL)
        p2pi_node_log(&self->node, level, "granularity %s has no effect, because %s",
                      self->node.values->granularity.s, why);
}

/* This is no error, because the spectrum of the mixing matrix still determines automatic parameters. */
static void
log_mixing(const p2pi_machine *self, int level)
{
    const p2pi_description *v = self->node.values;

    if ((v->mixing.traits & P2P_SPEC_SETS_WEIGHTS) && !p2pi_aggregator_is_weighted(v->aggregator.s))
        p2pi_node_log(&self->node, level,
                      "aggregator %s ignores the weights of mixing %s; clipped-gossip, cs-plus, gts and ios use them",
                      v->aggregator.s, v->mixing.s);
}

/* A clock that stands still during gradients. It is only read for a health record. */
static double
stopwatch(const p2pi_machine *self)
{
    return self->gauges != NULL ? p2pi_clock() - p2pi_engine_counts(self->engine).computing : 0;
}

static void
provide_buffers(p2pi_machine *self)
{
    if (self->node.phase == P2PI_RUNNING)
        p2pi_engine_place(self->engine, p2pi_outbox_buffer, self->outbox);
}

/* ---- before the first round */

/* A neighbour that has ended or is quarantined keeps its state. */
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

/* The edge is dropped like one that fails, so that the other nodes learn of it. */
static void
begin_without(p2pi_machine *self, size_t i, const char *why)
{
    const bool banned = self->node.edges[i].state == P2PI_QUARANTINED;

    p2pi_members_set(self->members, i, P2PI_LIVE);
    p2pi_changes_apply(self, i,
                       p2pi_because(P2PI_CLOSED, "%s", why[0] != '\0' ? why : "its handshake is incomplete"));
    if (banned)
        p2pi_members_set(self->members, i, P2PI_QUARANTINED);
}

static void
open_edges(p2pi_machine *self, bool joining)
{
    for (size_t i = 0; i < self->node.near.degree; i++)
        open_edge(self, i, joining);
    if (!isnan(self->node.graph.changed_at))
        p2pi_changes_graph(self);
    for (size_t i = 0; i < self->node.near.degree && !joining; i++)
        if (p2pi_joins_later(&self->node, i))
            begin_without(self, i, "the swarm has begun without it, as min-nodes allows");
        else if (p2pi_checkpoints_lacks(self->checkpoints, i))
            begin_without(self, i, "it had failed when the checkpoint was written");
        else if (!p2pi_takes_part(&self->node, i))
            begin_without(self, i, self->node.edges[i].why);
        else if (self->node.patient && self->resumed.round > 0)
            p2pi_returning_resume(self, i);
}

/* The first warning of the method is equal at all nodes, so only the root of the tree logs it as a warning. */
void
p2pi_rounds_start(p2pi_machine *self, bool joining)
{
    p2pi_node_state *node = &self->node;
    const int level = p2pi_tree_is_root(node) ? P2P_LOG_WARNING : P2P_LOG_NOTICE;

    P2PI_ASSERT(p2pi_members_live(self->members) == 0);
    p2pi_node_enter(node, P2PI_RUNNING);
    self->run.waits_since = node->now;
    if (!self->is_from_state)
        p2pi_node_log(node, P2P_LOG_NOTICE, joining ? "joining a swarm that is in its rounds" : "the rounds begin");
    p2pi_node_log(node, P2P_LOG_NOTICE, "parameters: %s", p2pi_engine_parameters(self->engine));
    log_warning(self, level);
    log_granularity(self, level);
    log_mixing(self, level);
    if (self->model_sync != NULL && node->near.degree < 3 * node->tolerated)
        p2pi_node_log(node, P2P_LOG_WARNING,
                      "a node that equivocates can drive %zu roots apart: use %zu nodes, or topology star",
                      node->near.degree + 1, 3 * node->tolerated + 1);
    if (joining && !p2pi_service_has_one_member(self))
        p2pi_absences_join(p2pi_link_state_absences(self->link_state), node,
                           self->resumed.round > 0 ? node->round : self->absent_from);
    if (self->stalls != NULL)
        p2pi_stalls_start(self->stalls);
    p2pi_verdict_start(self);
    open_edges(self, joining);
    p2pi_changes_weights(self);
    provide_buffers(self);
    for (size_t i = 0; joining && i < node->near.degree; i++)
        if (p2pi_handshake_is_done(self->handshake, i))
            p2pi_members_invite(self->members, i);
    p2pi_health_record_round(self->health_record);
}

/* ---- hops */

static void
flush(p2pi_machine *self)
{
    p2pi_outbox_flush(self->outbox);
    for (size_t i; (i = p2pi_outbox_unreachable(self->outbox)) != P2PI_NOBODY;)
        p2pi_changes_apply(self, i, P2PI_UNREACHABLE);
}

/* The short messages of a hop leave in one bundle for each neighbour. */
static p2p_status
send_vector(p2pi_machine *self, const p2pi_task *task)
{
    P2PI_ASSERT(self->run.activity == P2PI_COMPUTING);
    p2pi_outbox_hold(self->outbox);
    if (self->run.hops == 0 && task->number == 0) {
        p2pi_requests_send(self);
        p2pi_returning_lead(self);
        p2pi_model_sync_send(self->model_sync);
    }
    if (self->optimality != NULL && task->number == 0)
        p2pi_optimality_send(self->optimality, self->run.hops);
    P2P_TRY(p2pi_outbox_vector(self->outbox, task));
    if (!task->more)
        flush(self);
    return P2P_OK;
}

static p2p_status
pass_to_engine(p2pi_machine *self, size_t i, const p2pi_queued *vector)
{
    const p2pi_packet *packet = vector->packet;
    const p2pi_message message = { packet->bytes + packet->len - vector->len, vector->len, vector->doublings,
                                   vector->round };

    P2PI_ASSERT(self->run.activity == P2PI_LISTENING && self->node.edges[i].state == P2PI_LIVE);
    P2PI_ASSERT(self->node.patient || vector->round == self->node.round);
    const double begun = stopwatch(self);
    const p2p_status st = p2pi_engine_hear(self->engine, i, vector->number, message);

    if (self->gauges != NULL)
        self->gauges->node.decode += stopwatch(self) - begun;
    return st;
}

static p2p_status
mix(p2pi_machine *self)
{
    const double begun = stopwatch(self);
    const p2p_status st = p2pi_engine_mix(self->engine);

    if (self->gauges != NULL)
        self->gauges->node.decode += stopwatch(self) - begun;
    return st;
}

p2pi_change
p2pi_rounds_deliver(p2pi_machine *self, size_t i)
{
    p2pi_change change;

    if (p2pi_common_state_giver(self->common_state) == i) /* the hop stays open until the state has arrived */
        return P2PI_NO_CHANGE;
    for (const p2pi_queued *vector; (vector = p2pi_inbox_next(self->inbox, i)) != NULL;) {
        if (pass_to_engine(self, i, vector) != P2P_OK)
            return P2PI_INVALID;
        p2pi_ending_merge_votes(self, i, vector);
        if (!p2pi_inbox_lacks(self->inbox, i))
            p2pi_patience_answered(self->patience, i, vector->round);
        if (p2pi_inbox_waits(self->inbox, i) && !p2pi_ending_ok(self, mix(self)))
            return P2PI_NO_CHANGE;
    }
    if (self->node.patient && !p2pi_is_closing(self) && p2pi_inbox_has_beat(self->inbox, i)) {
        p2pi_inbox_give_up(self->inbox, i);
        p2pi_patience_catch_up(self->patience, (uint32_t)self->node.values->rounds);
    }
    if (!p2pi_inbox_lacks(self->inbox, i))
        return P2PI_NO_CHANGE;
    change = p2pi_inbox_overtaken(self->inbox, i, p2pi_round_skip_target(self->round_skip, i));
    return change == P2PI_NO_CHANGE && self->node.edges[i].leaving ? p2pi_ending_without(self, i) : change;
}

void
p2pi_rounds_review_patience(p2pi_machine *self)
{
    if (p2pi_patience_ends(self->patience, p2pi_inbox_waits(self->inbox, P2PI_NOBODY)))
        for (size_t i = 0; i < self->node.near.degree; i++)
            p2pi_inbox_give_up(self->inbox, i);
}

static void
listen_to_all(p2pi_machine *self, const p2pi_task *task)
{
    const bool follows = p2pi_engine_traits_of(self->engine)->repeats;

    P2PI_ASSERT(self->run.activity == P2PI_COMPUTING && task->hop == self->run.hops);
    self->run.activity = P2PI_LISTENING;
    self->run.expected = task->number;
    self->run.waits_since = self->node.now;
    p2pi_inbox_listen(self->inbox, task->hop, task->number);
    p2pi_patience_listen(self->patience);
    for (size_t i = 0; i < self->node.near.degree; i++)
        if (!p2pi_inbox_is_late(self->inbox, i))
            p2pi_patience_open(self->patience, i);
    for (size_t i = 0; follows && i < self->node.near.degree; i++)
        p2pi_returning_state(self, i);
    for (size_t i = 0; i < self->node.near.degree; i++)
        p2pi_changes_apply(self, i, p2pi_rounds_deliver(self, i));
    if (!p2pi_inbox_waits(self->inbox, P2PI_NOBODY))
        p2pi_rounds_review_patience(self);
}

/* With long vectors, this costs a third of a round. It gets at most 1 % of the time, if it takes more than 10 ms. */
static void
measure_consensus(p2pi_machine *self)
{
    const double begun = p2pi_clock();
    double seconds;

    if (begun < self->gauges->rests_until)
        return;
    self->gauges->node.consensus = p2pi_engine_disagreement(self->engine);
    if ((seconds = p2pi_clock() - begun) > 0.01)
        self->gauges->rests_until = begun + 100 * seconds;
}

static p2p_status
close_in_engine(p2pi_machine *self)
{
    double begun;
    p2p_status st;

    P2PI_ASSERT(self->run.activity == P2PI_LISTENING && !p2pi_inbox_waits(self->inbox, P2PI_NOBODY));
    if (self->run.hops == 0)
        p2pi_model_sync_apply(self->model_sync);
    if (self->gauges != NULL && self->gauges->ticked)
        measure_consensus(self);
    begun = stopwatch(self);
    st = p2pi_engine_close(self->engine);
    if (self->gauges != NULL)
        self->gauges->node.decode += stopwatch(self) - begun;
    return st;
}

static p2p_status
advance_check(p2pi_machine *self)
{
    const p2pi_absences *absences = p2pi_link_state_absences(self->link_state);

    if (p2pi_absences_lacking(absences) == 0)
        p2pi_absences_copy(&self->complete, absences);
    if (self->optimality == NULL)
        return P2P_OK;
    p2pi_optimality_defer(self->optimality, p2pi_engine_conclusion(self->engine).defers_checks);
    P2P_TRY(p2pi_changes_tree(self, self->optimality));
    return p2pi_optimality_hop(self->optimality, self->run.hops, p2pi_engine_iterate(self->engine),
                               p2pi_engine_counts(self->engine).bits);
}

/* The rows of the sites travel on the tree, at the pace of the checks. */
static void
serve(p2pi_machine *self)
{
    if (p2pi_link_state_renew_tree(self->link_state) && p2pi_provider_follow(self->provider))
        p2pi_changes_weights(self);
    if (self->optimality != NULL)
        p2pi_recording_check(self);
    if (p2pi_service_is_stuck(self))
        p2pi_ending_restart(self, P2P_EDIVERGED, "the checks show no progress");
}

static void
abandon_round(p2pi_machine *self)
{
    p2pi_inbox_close(self->inbox);
    provide_buffers(self);
    self->run.activity = P2PI_BETWEEN;
}

/* A worker cannot complete a round without its root. It gets the common state of the root when the edge is restored. */
static void
close_hop(p2pi_machine *self)
{
    static const char why[] = "a vector with an entry that is not finite, or too large to be squared";
    const p2p_status st = close_in_engine(self);

    if (st == P2P_ETIMEDOUT && self->node.near.degree == 1 && !p2pi_takes_part(&self->node, 0)) {
        p2pi_node_log(&self->node, P2P_LOG_WARNING, "%s", p2p_last_error());
        self->run.needs_root = 1;
        abandon_round(self);
        return;
    }
    if (!p2pi_ending_ok(self, st) || !p2pi_ending_ok(self, advance_check(self)))
        return;
    if (self->node.values->is_service)
        serve(self);
    if (self->end.restarts) /* the buffers of the engine are gone */
        return;
    self->run.activity = P2PI_COMPUTING;
    self->run.hops++;
    p2pi_inbox_close(self->inbox);
    for (size_t i = 0; i < self->node.near.degree; i++)
        if (p2pi_takes_part(&self->node, i) && p2pi_engine_refused(self->engine, i))
            p2pi_changes_apply(self, i, p2pi_because(P2PI_INVALID, "%s", why));
    log_warning(self, P2P_LOG_WARNING);
    provide_buffers(self);
}

/* ---- rounds */

/*
 * The checks wait for an edge of the tree during its grace. After a third of the run, further rounds may be needless.
 * The rounds before a restore round must not be slow, because the neighbour may wait there.
 */
static bool
holds_up_checks(const p2pi_machine *self, size_t i)
{
    const p2pi_node_state *node = &self->node;
    const double failed_in = p2pi_link_state_failed_in(self->link_state, i);
    const double rounds = fmin(failed_in / 2, ((double)node->values->rounds - failed_in) / 4);
    const bool is_tree_edge = node->tree.is_child[i] || node->tree.parent == i;

    return is_tree_edge && p2pi_link_state_grace(self->link_state, i) > 0 && node->edges[i].restore == P2PI_NEVER &&
           node->round - failed_in > fmax(rounds, node->graph.diameter);
}

static bool
saves_rounds(const p2pi_machine *self)
{
    if (!self->plan.has_checks)
        return p2pi_ending_awaits_return(self);
    for (size_t i = 0; i < self->node.near.degree; i++)
        if (holds_up_checks(self, i))
            return true;
    return p2pi_optimality_awaits_return(self->optimality) || p2pi_optimality_meets_tolerance(self->optimality);
}

/*
 * Further rounds only let failed nodes rejoin, or let a service notice a change. One round in each tick is enough, and
 * slows the whole swarm down. Without optimality checks, the limit of the rounds ends the run, so the nodes save their
 * rounds from the failure on.
 */
static void
choose_pace(p2pi_machine *self)
{
    const bool awaits = saves_rounds(self) || p2pi_shortage_awaits_return(&self->shortage, &self->node);

    if (awaits && self->termination.stop == P2PI_NEVER && self->run.hops > 0)
        self->run.rests_until = self->clock.due;
}

static void
close_round(p2pi_machine *self, bool computed)
{
    bool reports;

    P2PI_ASSERT(self->run.activity == P2PI_COMPUTING || self->node.patient); /* a late node leaves out rounds */
    if (self->node.near.degree == 0 && !p2pi_ending_ok(self, advance_check(self)))
        return;
    self->run.activity = P2PI_BETWEEN;
    self->node.round++;
    self->run.rounds++;
    p2pi_common_state_round(self->common_state);
    p2pi_inclusion_round(self, computed);
    if (!p2pi_ending_ok(self, p2pi_shortage_round(&self->shortage, &self->node, p2pi_has_own_loop(self))))
        return;
    if (self->optimality != NULL)
        p2pi_optimality_round(self->optimality, p2pi_engine_iterate(self->engine), p2pi_engine_personal(self->engine),
                              p2pi_engine_conclusion(self->engine).bound);
    log_warning(self, P2P_LOG_WARNING);
    reports = p2pi_health_record_round(self->health_record);
    p2pi_failure_detector_round(self->failure_detector);
    p2pi_ending_vote(self);
    if (reports && p2pi_ending_due(self) == P2P_END_NONE)
        p2pi_recording_report(self);
    if (self->termination.stop != P2PI_NEVER && self->end.finisher == NULL &&
        p2pi_link_state_end_grace(self->link_state))
        p2pi_changes_graph(self);
    if (p2pi_link_state_review(self->link_state))
        p2pi_changes_graph(self);
    p2pi_notices_review(self->notices);
    choose_pace(self);
    p2pi_recording_save(self);
}

static p2p_status
do_task(p2pi_machine *self, const p2pi_task *task)
{
    if (task->kind == P2PI_TASK_SEND)
        return send_vector(self, task);
    if (task->kind == P2PI_TASK_LISTEN)
        listen_to_all(self, task);
    else if (task->kind == P2PI_TASK_NONE)
        close_round(self, true);
    else if (task->kind == P2PI_TASK_GRADIENT) {
        self->run.point = task->x;
        self->run.draw = task->draw;
    }
    return P2P_OK;
}

/* A node that is about to end does not fill its rounds, and neither does a node that only serves the others. */
static bool
is_in_a_hurry(const p2pi_machine *self)
{
    return p2pi_ending_requested(self) != P2P_END_NONE || self->termination.stop != P2PI_NEVER || self->end.serves;
}

static void
end_local_step(p2pi_machine *self)
{
    p2p_local_step step = p2pi_work_clock_end_step(&self->work, self->node.values->every, self->node.now);

    step.last |= is_in_a_hurry(self);
    p2pi_engine_end_step(self->engine, step);
}

/* Work until the round is complete, until the node must wait, or until the gradient of a local step is final. */
static void
compute(p2pi_machine *self)
{
    p2pi_task task;
    p2p_status st;

    P2PI_ASSERT(self->run.activity == P2PI_COMPUTING);
    if (p2pi_engine_in_step(self->engine))
        end_local_step(self);
    do {
        const double begun = stopwatch(self);

        st = p2pi_engine_next(self->engine, &task);
        if (self->gauges != NULL)
            self->gauges->node.encode += stopwatch(self) - begun;
        if (st == P2P_OK && task.kind != P2PI_TASK_SEND)
            flush(self);
        if (st == P2P_OK)
            st = do_task(self, &task);
    } while (p2pi_ending_ok(self, st) && task.kind == P2PI_TASK_SEND);
    p2pi_work_clock_run(&self->work, task.kind == P2PI_TASK_GRADIENT || task.kind == P2PI_TASK_TIME, self->node.now);
}

/* The round only counts. Checks and means advance as in a round with one hop. */
static void
leave_out_round(p2pi_machine *self)
{
    P2PI_ASSERT(self->node.patient && self->run.activity == P2PI_BETWEEN);
    p2pi_requests_send(self);
    if (self->optimality != NULL)
        p2pi_optimality_send(self->optimality, 0);
    if (!p2pi_ending_ok(self, advance_check(self)))
        return;
    self->run.hops = 1;
    close_round(self, false);
}

static p2p_status
follow_metric(p2pi_machine *self)
{
    const p2pi_metric *metric = p2pi_optimality_metric(self->optimality);

    if (self->node.round == 0)
        return p2pi_optimality_start(self->optimality, p2pi_engine_iterate(self->engine));
    if (metric == NULL || p2pi_returning_waits(self))
        return P2P_OK;
    return p2pi_engine_adopt(self->engine, metric, self->node.round);
}

/* With patience, a swarm that resumes first restores its edges. */
static void
begin_closing_hop(p2pi_machine *self)
{
    self->run.activity = P2PI_RESTORING;
    if (p2pi_returning_waits(self) || !p2pi_ending_ok(self, p2pi_closing_send(self)))
        return;
    flush(self);
    self->run.activity = P2PI_LISTENING;
    self->run.waits_since = self->node.now;
    for (size_t i = 0; i < self->node.near.degree; i++)
        p2pi_changes_apply(self, i, p2pi_rounds_deliver(self, i));
}

static void
end_closing_hop(p2pi_machine *self)
{
    self->run.activity = P2PI_BETWEEN;
    p2pi_ending_ok(self, p2pi_closing_receive(self));
}

/* This is called again when the states of rejoining neighbours have arrived. */
static bool
prepare_round(p2pi_machine *self)
{
    p2p_end end;

    self->run.activity = P2PI_BETWEEN;
    if (self->node.round >= LAST_ROUND_OF_SESSION && p2pi_ending_restart(self, P2P_OK, "its rounds are used up"))
        return false;
    if (!p2pi_ending_ok(self, p2pi_ending_catch_up(self)))
        return false;
    end = p2pi_ending_due(self);
    if (end == P2P_END_ROUNDS && p2pi_closing_is_due(self)) {
        begin_closing_hop(self);
        return false;
    }
    if (end != P2P_END_NONE || self->end.leaves) {
        p2pi_ending_finish(self, end != P2P_END_NONE ? end : p2pi_ending_requested(self));
        return false;
    }
    if (!p2pi_ending_ok(self, follow_metric(self)))
        return false;
    p2pi_sitting_out_round(self);
    p2pi_returning_round(self);
    if (p2pi_returning_waits(self)) {
        self->run.activity = P2PI_RESTORING;
        return false;
    }
    if (p2pi_ending_has_served(self)) {
        p2pi_ending_finish(self, P2P_END_LEFT);
        return false;
    }
    p2pi_outbox_vote(self->outbox, p2pi_ending_count(self), self->termination.stop);
    if (p2pi_changes_alone(self))
        return false;
    p2pi_holding_round(self);
    return true;
}

/* Returns true if the engine can begin a round. A late node first catches up with its neighbours. */
static bool
reach_round(p2pi_machine *self)
{
    while (self->node.phase == P2PI_RUNNING && prepare_round(self)) {
        self->run.hops = 0;
        if (p2pi_patience_lag(self->patience) == 0)
            return true;
        leave_out_round(self);
    }
    return false;
}

static void
begin_round(p2pi_machine *self)
{
    p2p_status st = P2P_OK;
    const bool asks =
        self->run.activity == P2PI_BETWEEN && p2pi_ending_due(self) == P2P_END_NONE && p2pi_verdict_asks(self, &st);

    if (!p2pi_ending_ok(self, st) || asks)
        return;
    p2pi_start_model_serve(self); /* the deferred requests */
    if (!reach_round(self))
        return;
    self->run.activity = P2PI_COMPUTING;
    P2PI_ASSERT(self->node.phase == P2PI_RUNNING && !self->node.lacks_model);
    P2PI_ASSERT(!p2pi_returning_waits(self)); /* each edge is live or down during a round */
    p2pi_work_clock_begin_round(&self->work, self->node.now);
    p2pi_engine_round(self->engine, self->node.round);
    compute(self);
}

bool
p2pi_machine_ready(const p2pi_machine *self)
{
    if (self->node.phase != P2PI_RUNNING)
        return p2pi_estimating_is_ready(self);
    if (self->node.stays || self->verdict.reported < self->verdict.awaited)
        return false;
    switch (self->run.activity) {
    case P2PI_LISTENING:
        return !p2pi_inbox_waits(self->inbox, P2PI_NOBODY) &&
               (self->run.rests_until == 0 || self->node.now >= self->run.rests_until);
    case P2PI_COMPUTING:
        return p2pi_engine_ready(self->engine);
    case P2PI_RESTORING:
        return !p2pi_returning_waits(self);
    default:
        return !p2pi_members_paused(self->members);
    }
}

void
p2pi_machine_step(p2pi_machine *self, double now)
{
    self->node.now = now;
    if (p2pi_estimating_is_ready(self))
        p2pi_estimating_ask(self);
    if (!p2pi_machine_ready(self))
        return;
    if (isnan(self->run.began))
        self->run.began = now;
    self->run.point.data = NULL;
    p2pi_rounds_review_patience(self);
    if (self->run.activity == P2PI_LISTENING && p2pi_is_closing(self))
        end_closing_hop(self);
    if (self->run.activity == P2PI_LISTENING && p2pi_ending_has_served(self))
        abandon_round(self); /* the momentum of the method would move the model */
    if (self->run.activity == P2PI_LISTENING)
        close_hop(self);
    if (self->run.activity == P2PI_COMPUTING) {
        compute(self);
        if (self->setup.separate)
            return;
    }
    if (self->run.activity < P2PI_COMPUTING && self->node.phase == P2PI_RUNNING)
        begin_round(self);
}

bool
p2pi_machine_is_alone(const p2pi_machine *self)
{
    return self->node.phase == P2PI_RUNNING && self->node.near.degree > 0 && p2pi_members_live(self->members) == 0 &&
           p2pi_members_all_left(self->members);
}

p2p_view
p2pi_machine_point(const p2pi_machine *self, uint32_t *draw)
{
    *draw = self->run.draw;
    return self->run.point;
}

void
p2pi_machine_computes(p2pi_machine *self, int computes, double now)
{
    p2pi_work_clock_run(&self->work, computes, now);
}

p2p_status
p2pi_machine_local_step(p2pi_machine *self, double size, double now, int *due)
{
    const double every = self->node.values->every;

    if (every == 0)
        return p2p_fail(P2P_EINVAL, "local step: the swarm has no key every: expected a time such as 30s");
    *due = p2pi_work_clock_report(&self->work, size, every, now) || is_in_a_hurry(self) ||
           self->node.phase != P2PI_RUNNING;
    return P2P_OK;
}
