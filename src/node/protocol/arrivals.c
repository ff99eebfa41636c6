/* Dispatches the events of the link: received messages, and connections to neighbours that come up or fail. */
#include "base/fail.h"
#include "node/protocol/changes.h"
#include "node/protocol/ending.h"
#include "node/protocol/pairing.h"
#include "node/protocol/requests.h"
#include "node/protocol/returning.h"
#include "node/protocol/rounds.h"
#include "node/protocol/starting.h"

/* ---- handshakes */

static void
after_greeting(p2pi_machine *self, size_t i)
{
    const int was_running = self->node.phase == P2PI_RUNNING;

    p2pi_failure_detector_note(self->failure_detector, i, P2PI_SIGN_MESSAGE);
    p2pi_starting_advance(self, 0);
    if (!was_running || !p2pi_handshake_met(self->handshake, i))
        return;
    if (self->pairwise != NULL)
        p2pi_pairing_rejoin(self, i);
    else
        p2pi_members_invite(self->members, i);
}

static void
accept_hello(p2pi_machine *self, const p2pi_node_message *message)
{
    const size_t i = message->from;
    const int restarted = message->header.session != self->node.sessions[i].number;

    if (restarted) {
        if (p2pi_takes_part(&self->node, i))
            p2pi_changes_apply(self, i, p2pi_because(P2PI_CLOSED, "it was started again"));
        p2pi_inbox_forget(self->inbox, i, 1);
        p2pi_failure_detector_note(self->failure_detector, i, P2PI_SIGN_STARTED);
    }
    p2pi_members_greeted(self->members, i, restarted);
    p2pi_handshake_accept(self->handshake, message, p2pi_start_values_results(self->start_values));
    after_greeting(self, i);
}

static p2pi_change
take_hello(p2pi_machine *self, const p2pi_node_message *message)
{
    const p2p_status st = p2pi_handshake_check(self->handshake, message);

    if (st == P2P_OK)
        accept_hello(self, message);
    else if (st == P2P_EREFUSED) {
        if (message->from != P2PI_NOBODY)
            p2pi_members_explain(self->members, message->from, p2p_last_error());
        p2pi_health_record_refusal(self->health_record, message->header.sender, p2p_last_error());
    } else if (message->from == P2PI_NOBODY)
        p2pi_quarantine_stranger(self->quarantine, message->header.sender);
    else
        return P2PI_INVALID;
    return P2PI_NO_CHANGE;
}

static p2pi_change
take_welcome(p2pi_machine *self, const p2pi_node_message *message)
{
    p2pi_welcome welcome;
    const p2pi_change change = p2pi_handshake_welcome(self->handshake, message, &welcome);

    if (change == P2PI_ACCEPTED) {
        p2pi_starting_welcome(self, message->from, &welcome);
        after_greeting(self, message->from);
    }
    return change;
}

static void
refused(p2pi_machine *self, size_t i, int running, const char *why)
{
    p2pi_members_explain(self->members, i, why);
    p2pi_ending_ok(self, p2pi_handshake_refused(self->handshake, i, running));
}

static p2pi_change
take_refusal(p2pi_machine *self, const p2pi_node_message *message)
{
    p2pi_notice notice;

    if (p2pi_notice_read(message->payload, message->header.payload, &notice) != P2P_OK)
        return P2PI_INVALID;
    if (notice.session == self->node.session && !self->node.sessions[message->from].welcomed)
        refused(self, message->from, notice.end, notice.reason);
    return P2PI_NO_CHANGE;
}

/* ---- messages of common rounds */

static p2pi_change
take_vector(p2pi_machine *self, p2pi_node_message *message)
{
    p2pi_change change = p2pi_inbox_check(self->inbox, message);

    if (change != P2PI_ACCEPTED ||
        (change = p2pi_signed_digests_received(self->signed_digests, message)) != P2PI_ACCEPTED)
        return change;
    p2pi_quarantine_good(self->quarantine, message->from);
    p2pi_inbox_push(self->inbox, message);
    return p2pi_rounds_deliver(self, message->from);
}

static p2pi_change
take_state(p2pi_machine *self, p2pi_node_message *message)
{
    const int follows = self->engine != NULL && p2pi_engine_traits_of(self->engine)->repeats;
    const p2pi_change change = p2pi_inbox_keep_state(self->inbox, message, follows);

    if (change == P2PI_ACCEPTED)
        p2pi_returning_state(self, message->from);
    return change;
}

static p2pi_change
take_seals(p2pi_machine *self, const p2pi_node_message *message)
{
    size_t unneeded, i;

    p2pi_changes_apply(self, message->from, p2pi_signed_digests_take(self->signed_digests, message, &unneeded));
    while (unneeded-- > 0)
        p2pi_changes_apply(self, message->from, P2PI_UNNEEDED);
    while ((i = p2pi_signed_digests_exposed(self->signed_digests)) != P2PI_NOBODY)
        p2pi_changes_apply(self, i, P2PI_EXPELLED);
    return P2PI_NO_CHANGE;
}

/* A program that waits for the state of one neighbour can restore more edges in that round, so the models stay equal. */
static int
has_begun_round(const p2pi_machine *self)
{
    return self->run.activity > (p2pi_has_own_loop(self) ? P2PI_RESTORING : P2PI_BETWEEN);
}

static p2pi_change
take_notice(p2pi_machine *self, const p2pi_node_message *message)
{
    const p2pi_change change = p2pi_members_check(self->members, message);

    if (change != P2PI_ACCEPTED && change != P2PI_CLOSED)
        return change;
    p2pi_changes_apply(self, message->from, change);
    if (message->header.kind == P2PI_LATE)
        p2pi_round_skip_note(self->round_skip, message);
    if (self->node.phase == P2PI_RUNNING &&
        (message->header.kind == P2PI_OFFER || p2pi_round_skip_can_reach(self->round_skip, message->from)))
        p2pi_members_negotiate(self->members, message, has_begun_round(self));
    else if (self->node.phase < P2PI_JOINING)
        p2pi_starting_behind(self, message->from);
    return P2PI_NO_CHANGE;
}

static p2pi_change
take_sign_of_life(p2pi_machine *self, const p2pi_node_message *message)
{
    self->node.waiting = p2pi_failure_detector_waiter(self->failure_detector, message->from, message->header.slot);
    p2pi_round_skip_note(self->round_skip, message);
    if (self->stalls != NULL)
        p2pi_stalls_take(self->stalls, message);
    return self->node.edges[message->from].standing == P2PI_AWAITED ? p2pi_members_overdue(self->members, message)
                                                                    : p2pi_inbox_alive(self->inbox, message);
}

static p2pi_change
take_of_rounds(p2pi_machine *self, p2pi_node_message *message)
{
    switch (message->header.kind) {
    case P2PI_DATA:
        return take_vector(self, message);
    case P2PI_STATE:
        return take_state(self, message);
    case P2PI_SIGNED_DIGESTS:
        return take_seals(self, message);
    case P2PI_ALIGN:
        return p2pi_model_sync_take(self->model_sync, message);
    case P2PI_LATE:
    case P2PI_OFFER:
        return take_notice(self, message);
    case P2PI_CHECK:
        return self->optimality != NULL ? p2pi_optimality_take(self->optimality, message) : P2PI_NO_CHANGE;
    case P2PI_SKIP:
        return p2pi_round_skip_take(self->round_skip, message);
    case P2PI_ALIVE:
        return take_sign_of_life(self, message);
    default:
        return P2PI_NO_CHANGE;
    }
}

/* ---- all messages */

/* After an empty MODEL, the next WANT waits for a tick. */
static p2pi_change
take_of_start(p2pi_machine *self, p2pi_node_message *message)
{
    const int agrees = message->header.kind != P2PI_WANT && message->header.kind != P2PI_MODEL;
    const p2pi_change change = agrees ? p2pi_start_values_take(self->start_values, message)
                                      : p2pi_model_transfer_take(self->model_transfer, message);

    if (message->header.kind == P2PI_WANT)
        p2pi_starting_reply(self, message->from);
    else if (change != P2PI_INVALID && (agrees || message->header.payload > 0))
        p2pi_starting_advance(self, change == P2PI_ACCEPTED);
    return change;
}

/* Before the rounds, the swarm needs every node. Two different results then end it. */
static p2pi_change
take_columns(p2pi_machine *self, const p2pi_node_message *message)
{
    const p2pi_change change = self->column_statistics != NULL
                                   ? p2pi_column_statistics_take(self->column_statistics, message)
                                   : P2PI_NO_CHANGE;

    if (change == P2PI_EXPELLED && self->node.phase < P2PI_RUNNING) {
        p2pi_ending_ok(self, p2pi_fail_context(P2P_EREFUSED, "node %u refuses node %u", self->node.rank,
                                               message->header.sender));
        return P2PI_NO_CHANGE;
    }
    if (change < P2PI_INVALID)
        p2pi_starting_advance(self, 0);
    return change;
}

/* Without common rounds, an update is the first message of a neighbour that has joined. */
static p2pi_change
take_edge(p2pi_machine *self, const p2pi_node_message *message)
{
    const p2pi_change change = p2pi_link_state_take(self->link_state, message);

    if (change == P2PI_ACCEPTED)
        p2pi_changes_graph(self);
    if (self->pairwise != NULL)
        p2pi_requests_repeat(self, message->from);
    return change;
}

/* A delayed hello can replace the live session of a neighbour by an old one. Only a new handshake restores the edge. */
static p2pi_change
take_of_other_session(p2pi_machine *self, const p2pi_node_message *message)
{
    if (message->header.kind == P2PI_LATE && self->node.phase == P2PI_RUNNING &&
        self->node.edges[message->from].standing == P2PI_ABSENT)
        p2pi_handshake_greet_again(self->handshake, message->from);
    return P2PI_NO_CHANGE;
}

static p2pi_change
take_of_session(p2pi_machine *self, p2pi_node_message *message)
{
    const p2pi_kind kind = message->header.kind;

    if (kind == P2PI_AGREE || kind == P2PI_AGREED || kind == P2PI_PROPOSE || kind == P2PI_WANT || kind == P2PI_MODEL)
        return take_of_start(self, message);
    if (kind == P2PI_COLUMNS)
        return take_columns(self, message);
    if (kind == P2PI_EDGE)
        return take_edge(self, message);
    if (kind == P2PI_MISSING)
        return p2pi_missing_take(self->missing, message);
    if (kind == P2PI_BYE)
        return p2pi_ending_bye(self, message);
    if (kind == P2PI_SET || kind == P2PI_MEAN)
        return p2pi_requests_take(self, message);
    if (kind == P2PI_ASK || kind == P2PI_ANSWER || (kind == P2PI_ALIVE && self->pairwise != NULL))
        return p2pi_pairing_take(self, message);
    return self->pairwise == NULL ? take_of_rounds(self, message) : P2PI_NO_CHANGE;
}

static p2pi_change
take(p2pi_machine *self, p2pi_node_message *message)
{
    switch (message->header.kind) {
    case P2PI_ENQUIRY:
        if (p2pi_health_record_enquiry(self->health_record, &message->header))
            p2pi_machine_stop(self, self->node.now);
        return P2PI_NO_CHANGE;
    case P2PI_HELLO:
        return take_hello(self, message);
    case P2PI_WELCOME:
        return take_welcome(self, message);
    case P2PI_REFUSE:
        return take_refusal(self, message);
    default:
        if (!p2pi_inbox_complete(self->inbox, message))
            return P2PI_UNNEEDED;
        if (message->header.session != self->node.sessions[message->from].number)
            return take_of_other_session(self, message);
        /* A neighbour that has dropped the edge must time out, even if its notices count as outdated. */
        if (message->header.kind != P2PI_LATE || !p2pi_takes_part(&self->node, message->from))
            p2pi_failure_detector_note(self->failure_detector, message->from, P2PI_SIGN_MESSAGE);
        return take_of_session(self, message);
    }
}

static void
arrived(void *user, uint32_t sender, p2pi_packet *packet)
{
    p2pi_machine *self = user;
    p2pi_node_message message;

    message.packet = packet;
    if (self->node.phase != P2PI_ENDED) {
        const p2pi_change change = p2pi_quarantine_open(self->quarantine, sender, packet, &message);

        p2pi_changes_apply(self, message.from, change == P2PI_ACCEPTED ? take(self, &message) : change);
        p2pi_ending_count(self);
    }
    p2pi_packet_release(&self->node, &message.packet);
}

/* ---- connections */

static void
replace(p2pi_machine *self, size_t i)
{
    p2pi_changes_apply(self, i, p2pi_because(P2PI_CLOSED, "it has a new key in the swarm description"));
    p2pi_members_set(self->members, i, P2PI_ABSENT);
    p2pi_members_greeted(self->members, i, 1);
    p2pi_quarantine_pardon(self->quarantine, i);
    p2pi_flapping_forget(self->flapping, i);
}

static void
changed(void *user, size_t i, p2pi_link_event event)
{
    p2pi_machine *self = user;

    if (self->node.phase == P2PI_ENDED)
        return;
    p2pi_handshake_connection(self->handshake, i, event);
    if (event == P2PI_LINK_UP || event == P2PI_LINK_DOWN)
        p2pi_failure_detector_note(self->failure_detector, i,
                                   event == P2PI_LINK_UP ? P2PI_SIGN_CONNECTED : P2PI_SIGN_DISCONNECTED);
    else if (event == P2PI_LINK_REFUSED)
        refused(self, i, 0, "its swarm description does not have this node's key");
    else if (event == P2PI_LINK_IMPOSTOR) {
        p2p_fail(P2P_EREFUSED, "the process at its endpoint does not hold the key of node %u",
                 self->node.near.peers[i]);
        p2pi_members_explain(self->members, i, p2p_last_error());
    } else if (event == P2PI_LINK_REMOVED)
        p2pi_changes_apply(self, i, p2pi_because(P2PI_CLOSED, "its key was removed from the swarm description"));
    else
        replace(self, i);
}

static void
noticed(void *user, const char *line)
{
    p2pi_health_record_refusal(((p2pi_machine *)user)->health_record, P2PI_SENDER_UNKNOWN, line);
}

static void
admitted(void *user)
{
    p2pi_signed_digests_renew(((p2pi_machine *)user)->signed_digests);
}

p2pi_link_client
p2pi_machine_client(p2pi_machine *self)
{
    return (p2pi_link_client){ self, arrived, changed, noticed, admitted };
}
