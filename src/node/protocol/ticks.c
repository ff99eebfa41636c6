/* Work that depends on the time: repeated messages, signs of life and timeouts. */
#include "base/fail.h"
#include "node/protocol/changes.h"
#include "node/protocol/ending.h"
#include "node/protocol/loading.h"
#include "node/protocol/pairing.h"
#include "node/protocol/recording.h"
#include "node/protocol/requests.h"
#include "node/protocol/starting.h"

#include <math.h>

static void
greet_all(p2pi_machine *self)
{
    for (size_t i = 0; i < self->node.near.degree; i++)
        p2pi_handshake_greet(self->handshake, i);
}

void
p2pi_machine_start(p2pi_machine *self, double now)
{
    self->node.now = self->clock.started = self->clock.due = now;
    p2pi_loading_report(self);
    greet_all(self);
    p2pi_starting_advance(self, 0);
}

/* The agreement fails if more than f neighbours fail, and do not restart within connect-timeout. */
static p2p_status
watch_agreement(p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    size_t failed = 0;

    for (size_t i = 0; i < node->near.degree; i++) {
        if (!p2pi_quorum_includes(node, i))
            continue;
        p2pi_outbox_control(self->outbox, i, P2PI_ALIVE, 0, NULL, 0);
        if (node->now - p2pi_failure_detector_heard_at(self->failure_detector, i) > node->values->connect_timeout &&
            p2pi_failure_detector_expired(self->failure_detector, i, 0) && ++failed > p2pi_doubted(node))
            return p2pi_fail_context(P2P_ETIMEDOUT, "node %u: node %u failed before the first round", node->rank,
                                     node->near.peers[i]);
    }
    return P2P_OK;
}

static void
tick_before_rounds(p2pi_machine *self)
{
    greet_all(self);
    if (self->node.phase == P2PI_OPENING)
        p2pi_ending_ok(self, p2pi_handshake_wait(self->handshake, self->clock.started));
    else if (self->node.phase == P2PI_AGREEING)
        p2pi_ending_ok(self, watch_agreement(self));
    p2pi_starting_advance(self, 1);
}

static int
is_awaited(const p2pi_machine *self, size_t i)
{
    return self->node.edges[i].standing == P2PI_AWAITED || p2pi_inbox_waits(self->inbox, i);
}

/* Returns 1 if the round or a blocking mean waits for the neighbour. */
static int
is_missing(const p2pi_machine *self, size_t i)
{
    return is_awaited(self, i) || (p2pi_requests_blocked(self) && p2pi_means_lacks(self->means, i));
}

static size_t
count_missing(const p2pi_machine *self)
{
    size_t missing = 0;

    for (size_t i = 0; i < self->node.near.degree; i++)
        missing += (size_t)is_missing(self, i);
    return missing;
}

/* The slot is the length of the queue that waits for the receiver. */
static void
send_sign_of_life(p2pi_machine *self, size_t i)
{
    p2pi_header h = p2pi_outbox_header(self->outbox, P2PI_ALIVE, self->node.round, 0);

    h.slot = (uint16_t)(is_missing(self, i) ? 1 + self->node.waiting : 0);
    if (self->stalls != NULL)
        p2pi_stalls_describe(self->stalls, &h);
    p2pi_outbox_send(self->outbox, i, p2pi_outbox_packet(self->outbox, &h, NULL));
}

/* Nodes begin at different times, and the first rounds have no measured timeouts. A queue may be in later rounds. */
static double
lag_timeout(const p2pi_machine *self, int lags)
{
    const p2pi_node_state *node = &self->node;

    if (node->waiting == 0 && node->round - self->resumed.round <= node->layout->figures.diameter)
        return fmax(node->values->round_timeout, node->values->round_timeout_most);
    return lags ? p2pi_failure_detector_confirmed(self->failure_detector) : node->values->round_timeout;
}

/* At most f neighbours could keep a node that rejoins in old rounds, until the other nodes quarantine it. */
static p2pi_change
judge_lag(p2pi_machine *self, size_t i)
{
    if (p2pi_failure_detector_expired(self->failure_detector, i, self->run.waits_since))
        return P2PI_LOST;
    if (p2pi_members_live(self->members) <= p2pi_doubted(&self->node) && p2pi_round_skip_is_awaited(self->round_skip))
        return p2pi_because(P2PI_LOST, "more neighbours wait for this node");
    return p2pi_stalls_lags(self->stalls, i);
}

static void
limit_wait(p2pi_machine *self, size_t missing)
{
    const int lags = missing > 0 && missing <= p2pi_doubted(&self->node);

    p2pi_stalls_tick(self->stalls, self->run.activity >= P2PI_COMPUTING ? self->run.hops : 0, missing > 0,
                     lag_timeout(self, lags));
    for (size_t i = 0; lags && i < self->node.near.degree; i++) {
        const p2pi_change change = is_missing(self, i) ? judge_lag(self, i) : P2PI_NO_CHANGE;

        if (change == P2PI_LOST)
            p2pi_changes_stalled(self, i);
        else
            p2pi_changes_apply(self, i, change);
    }
}

static int
mean_is_overdue(const p2pi_machine *self)
{
    return self->means != NULL && p2pi_means_is_overdue(self->means);
}

/*
 * A blocking mean waits for all nodes in reach, and stops the rounds of all nodes. No node then gets to the hop in which
 * it would miss a neighbour, or to the round in which it would restore an edge that the other nodes assume to be up.
 */
static void
watch_mean(p2pi_machine *self)
{
    if (mean_is_overdue(self) && p2pi_link_state_correct(self->link_state))
        p2pi_changes_graph(self);
    for (size_t i = 0; i < self->node.near.degree && (p2pi_requests_blocked(self) || mean_is_overdue(self)); i++)
        if (p2pi_takes_part(&self->node, i) && self->node.edges[i].leaving)
            p2pi_changes_apply(self, i, p2pi_because(P2PI_CLOSED, "%s", self->node.edges[i].why));
        else if (p2pi_takes_part(&self->node, i) &&
                 p2pi_failure_detector_expired(self->failure_detector, i, self->run.waits_since))
            p2pi_changes_apply(self, i, P2PI_LOST);
}

/* A program that leaves closes its sockets at once. A failed send counts only at a tick, so that its bye is read first. */
static void
watch_sends(p2pi_machine *self)
{
    for (size_t i; (i = p2pi_outbox_unreachable(self->outbox)) != P2PI_NOBODY;)
        if (p2pi_inbox_waits(self->inbox, i))
            p2pi_changes_apply(self, i, P2PI_UNREACHABLE);
}

/* A node that sends no vectors, because it waits for a neighbour or for a gradient, sends signs of life. */
static void
tick_in_rounds(p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    const int speaks = node->now - self->clock.alive_at >= node->values->round_timeout / 16;
    const int idle = speaks && node->now - self->run.waits_since > node->values->round_timeout / 8;
    const int reports_round = p2pi_doubted(node) > 0 ? speaks : idle; /* for stalls.h */

    if (self->stalls != NULL)
        limit_wait(self, count_missing(self));
    if (speaks)
        self->clock.alive_at = node->now;
    for (size_t i = 0; i < node->near.degree; i++) {
        if (is_awaited(self, i) && p2pi_failure_detector_expired(self->failure_detector, i, self->run.waits_since))
            p2pi_changes_apply(self, i, P2PI_LOST);
        else if (p2pi_takes_part(node, i) ? idle : reports_round && node->edges[i].restore != P2PI_NEVER)
            send_sign_of_life(self, i);
        else if (speaks && p2pi_handshake_met(self->handshake, i) && p2pi_round_skip_can_reach(self->round_skip, i))
            p2pi_members_invite(self->members, i);
        p2pi_handshake_greet(self->handshake, i);
    }
    watch_sends(self);
    watch_mean(self);
    if (p2pi_link_state_review(self->link_state))
        p2pi_changes_graph(self);
    if (p2pi_members_paused(self->members))
        p2pi_changes_alone(self);
}

/* The limits of stalls.h differ by fractions of a timeout, and need more ticks. */
static double
tick_seconds(const p2pi_node_state *node)
{
    const double timeout = node->values->round_timeout;

    return fmin(timeout / (node->tolerated > 0 && timeout >= 0.2 ? 10 : 4), node->phase == P2PI_OPENING ? 0.1 : 1);
}

void
p2pi_machine_tick(p2pi_machine *self, double now)
{
    self->node.now = now;
    if (self->node.phase == P2PI_RUNNING)
        p2pi_requests_tick(self, now >= self->clock.due);
    if (now < self->clock.due || self->node.phase == P2PI_ENDED)
        return;
    if (now - self->clock.due > 1)
        p2pi_quarantine_slept(self->quarantine, now - self->clock.due);
    self->clock.due = now + tick_seconds(&self->node);
    p2pi_failure_detector_tick(self->failure_detector);
    p2pi_changes_release(self);
    if (self->node.phase < P2PI_RUNNING)
        tick_before_rounds(self);
    else if (self->pairwise != NULL)
        p2pi_pairing_tick(self);
    else
        tick_in_rounds(self);
    p2pi_recording_health(self);
}

double
p2pi_machine_due(const p2pi_machine *self)
{
    return self->pairwise != NULL ? fmin(self->clock.due, p2pi_pairwise_due(self->pairwise)) : self->clock.due;
}
