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

    p2pi_timeouts_note(self->timeouts, i, P2PI_SIGN_MESSAGE);
    p2pi_starting_advance(self, 0);
    if (!was_running || !p2pi_sessions_met(self->sessions, i))
        return;
    if (self->meetings != NULL)
        p2pi_pairing_rejoin(self, i);
    else
        p2pi_members_invite(self->members, i);
}

static void
accept_hello(p2pi_machine *self, const p2pi_letter *letter)
{
    const size_t i = letter->from;
    const int restarted = letter->header.session != self->node.sessions[i].number;

    if (restarted) {
        if (p2pi_takes_part(&self->node, i))
            p2pi_changes_apply(self, i, p2pi_because(P2PI_CLOSED, "it was started again"));
        p2pi_inbox_forget(self->inbox, i, 1);
        p2pi_timeouts_note(self->timeouts, i, P2PI_SIGN_STARTED);
    }
    p2pi_members_greeted(self->members, i, restarted);
    p2pi_sessions_accept(self->sessions, letter, p2pi_agreement_results(self->agreement));
    after_greeting(self, i);
}

static p2pi_change
take_hello(p2pi_machine *self, const p2pi_letter *letter)
{
    const p2p_status st = p2pi_sessions_check(self->sessions, letter);

    if (st == P2P_OK)
        accept_hello(self, letter);
    else if (st == P2P_EREFUSED) {
        if (letter->from != P2PI_NOBODY)
            p2pi_members_explain(self->members, letter->from, p2p_last_error());
        p2pi_watch_refusal(self->watch, letter->header.sender, p2p_last_error());
    } else if (letter->from == P2PI_NOBODY)
        p2pi_conduct_stranger(self->conduct, letter->header.sender);
    else
        return P2PI_INVALID;
    return P2PI_NO_CHANGE;
}

static p2pi_change
take_welcome(p2pi_machine *self, const p2pi_letter *letter)
{
    p2pi_welcome welcome;
    const p2pi_change change = p2pi_sessions_welcome(self->sessions, letter, &welcome);

    if (change == P2PI_ACCEPTED) {
        p2pi_starting_welcome(self, letter->from, &welcome);
        after_greeting(self, letter->from);
    }
    return change;
}

static void
refused(p2pi_machine *self, size_t i, int running, const char *why)
{
    p2pi_members_explain(self->members, i, why);
    p2pi_ending_ok(self, p2pi_sessions_refused(self->sessions, i, running));
}

static p2pi_change
take_refusal(p2pi_machine *self, const p2pi_letter *letter)
{
    p2pi_notice notice;

    if (p2pi_notice_read(letter->payload, letter->header.payload, &notice) != P2P_OK)
        return P2PI_INVALID;
    if (notice.session == self->node.session && !self->node.sessions[letter->from].welcomed)
        refused(self, letter->from, notice.end, notice.reason);
    return P2PI_NO_CHANGE;
}

/* ---- messages of common rounds */

static p2pi_change
take_vector(p2pi_machine *self, p2pi_letter *letter)
{
    p2pi_change change = p2pi_inbox_check(self->inbox, letter);

    if (change != P2PI_ACCEPTED || (change = p2pi_seals_received(self->seals, letter)) != P2PI_ACCEPTED)
        return change;
    p2pi_conduct_good(self->conduct, letter->from);
    p2pi_inbox_push(self->inbox, letter);
    return p2pi_rounds_deliver(self, letter->from);
}

static p2pi_change
take_state(p2pi_machine *self, p2pi_letter *letter)
{
    const int follows = self->engine != NULL && p2pi_engine_traits_of(self->engine)->repeats;
    const p2pi_change change = p2pi_inbox_keep_state(self->inbox, letter, follows);

    if (change == P2PI_ACCEPTED)
        p2pi_returning_state(self, letter->from);
    return change;
}

static p2pi_change
take_seals(p2pi_machine *self, const p2pi_letter *letter)
{
    size_t unneeded, i;

    p2pi_changes_apply(self, letter->from, p2pi_seals_take(self->seals, letter, &unneeded));
    while (unneeded-- > 0)
        p2pi_changes_apply(self, letter->from, P2PI_UNNEEDED);
    while ((i = p2pi_seals_exposed(self->seals)) != P2PI_NOBODY)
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
take_notice(p2pi_machine *self, const p2pi_letter *letter)
{
    const p2pi_change change = p2pi_members_check(self->members, letter);

    if (change != P2PI_ACCEPTED && change != P2PI_CLOSED)
        return change;
    p2pi_changes_apply(self, letter->from, change);
    if (letter->header.kind == P2PI_LATE)
        p2pi_skipping_note(self->skipping, letter);
    if (self->node.phase == P2PI_RUNNING &&
        (letter->header.kind == P2PI_OFFER || p2pi_skipping_can_reach(self->skipping, letter->from)))
        p2pi_members_negotiate(self->members, letter, has_begun_round(self));
    else if (self->node.phase < P2PI_JOINING)
        p2pi_starting_behind(self, letter->from);
    return P2PI_NO_CHANGE;
}

static p2pi_change
take_sign_of_life(p2pi_machine *self, const p2pi_letter *letter)
{
    self->node.waiting = p2pi_timeouts_waiter(self->timeouts, letter->from, letter->header.slot);
    p2pi_skipping_note(self->skipping, letter);
    if (self->stalls != NULL)
        p2pi_stalls_take(self->stalls, letter);
    return self->node.edges[letter->from].standing == P2PI_AWAITED ? p2pi_members_overdue(self->members, letter)
                                                                   : p2pi_inbox_alive(self->inbox, letter);
}

static p2pi_change
take_of_rounds(p2pi_machine *self, p2pi_letter *letter)
{
    switch (letter->header.kind) {
    case P2PI_DATA:
        return take_vector(self, letter);
    case P2PI_STATE:
        return take_state(self, letter);
    case P2PI_SEAL:
        return take_seals(self, letter);
    case P2PI_ALIGN:
        return p2pi_alignment_take(self->alignment, letter);
    case P2PI_LATE:
    case P2PI_OFFER:
        return take_notice(self, letter);
    case P2PI_CHECK:
        return self->optimality != NULL ? p2pi_optimality_take(self->optimality, letter) : P2PI_NO_CHANGE;
    case P2PI_SKIP:
        return p2pi_skipping_take(self->skipping, letter);
    case P2PI_ALIVE:
        return take_sign_of_life(self, letter);
    default:
        return P2PI_NO_CHANGE;
    }
}

/* ---- all messages */

/* After an empty MODEL, the next WANT waits for a tick. */
static p2pi_change
take_of_start(p2pi_machine *self, p2pi_letter *letter)
{
    const int agrees = letter->header.kind != P2PI_WANT && letter->header.kind != P2PI_MODEL;
    const p2pi_change change =
        agrees ? p2pi_agreement_take(self->agreement, letter) : p2pi_models_take(self->models, letter);

    if (letter->header.kind == P2PI_WANT)
        p2pi_starting_reply(self, letter->from);
    else if (change != P2PI_INVALID && (agrees || letter->header.payload > 0))
        p2pi_starting_advance(self, change == P2PI_ACCEPTED);
    return change;
}

/* Before the rounds, the swarm needs every node. Two different results then end it. */
static p2pi_change
take_columns(p2pi_machine *self, const p2pi_letter *letter)
{
    const p2pi_change change = self->pooling != NULL ? p2pi_pooling_take(self->pooling, letter) : P2PI_NO_CHANGE;

    if (change == P2PI_EXPELLED && self->node.phase < P2PI_RUNNING) {
        p2pi_ending_ok(
            self, p2pi_fail_context(P2P_EREFUSED, "node %u refuses node %u", self->node.rank, letter->header.sender));
        return P2PI_NO_CHANGE;
    }
    if (change < P2PI_INVALID)
        p2pi_starting_advance(self, 0);
    return change;
}

/* Without common rounds, an update is the first message of a neighbour that has joined. */
static p2pi_change
take_edge(p2pi_machine *self, const p2pi_letter *letter)
{
    const p2pi_change change = p2pi_edge_news_take(self->news, letter);

    if (change == P2PI_ACCEPTED)
        p2pi_changes_graph(self);
    if (self->meetings != NULL)
        p2pi_requests_repeat(self, letter->from);
    return change;
}

/* A delayed hello can replace the live session of a neighbour by an old one. Only a new handshake restores the edge. */
static p2pi_change
take_of_other_session(p2pi_machine *self, const p2pi_letter *letter)
{
    if (letter->header.kind == P2PI_LATE && self->node.phase == P2PI_RUNNING &&
        self->node.edges[letter->from].standing == P2PI_ABSENT)
        p2pi_sessions_greet_again(self->sessions, letter->from);
    return P2PI_NO_CHANGE;
}

static p2pi_change
take_of_session(p2pi_machine *self, p2pi_letter *letter)
{
    const p2pi_kind kind = letter->header.kind;

    if (kind == P2PI_AGREE || kind == P2PI_AGREED || kind == P2PI_PROPOSE || kind == P2PI_WANT || kind == P2PI_MODEL)
        return take_of_start(self, letter);
    if (kind == P2PI_COLUMNS)
        return take_columns(self, letter);
    if (kind == P2PI_EDGE)
        return take_edge(self, letter);
    if (kind == P2PI_MISSING)
        return p2pi_missing_take(self->missing, letter);
    if (kind == P2PI_BYE)
        return p2pi_ending_bye(self, letter);
    if (kind == P2PI_SET || kind == P2PI_MEAN)
        return p2pi_requests_take(self, letter);
    if (kind == P2PI_ASK || kind == P2PI_ANSWER || (kind == P2PI_ALIVE && self->meetings != NULL))
        return p2pi_pairing_take(self, letter);
    return self->meetings == NULL ? take_of_rounds(self, letter) : P2PI_NO_CHANGE;
}

static p2pi_change
take(p2pi_machine *self, p2pi_letter *letter)
{
    switch (letter->header.kind) {
    case P2PI_ENQUIRY:
        if (p2pi_watch_enquiry(self->watch, &letter->header))
            p2pi_machine_stop(self, self->node.now);
        return P2PI_NO_CHANGE;
    case P2PI_HELLO:
        return take_hello(self, letter);
    case P2PI_WELCOME:
        return take_welcome(self, letter);
    case P2PI_REFUSE:
        return take_refusal(self, letter);
    default:
        if (!p2pi_inbox_complete(self->inbox, letter))
            return P2PI_UNNEEDED;
        if (letter->header.session != self->node.sessions[letter->from].number)
            return take_of_other_session(self, letter);
        /* A neighbour that has dropped the edge must time out, even if its notices count as outdated. */
        if (letter->header.kind != P2PI_LATE || !p2pi_takes_part(&self->node, letter->from))
            p2pi_timeouts_note(self->timeouts, letter->from, P2PI_SIGN_MESSAGE);
        return take_of_session(self, letter);
    }
}

static void
arrived(void *user, uint32_t sender, p2pi_packet *packet)
{
    p2pi_machine *self = user;
    p2pi_letter letter;

    letter.packet = packet;
    if (self->node.phase != P2PI_ENDED) {
        const p2pi_change change = p2pi_conduct_open(self->conduct, sender, packet, &letter);

        p2pi_changes_apply(self, letter.from, change == P2PI_ACCEPTED ? take(self, &letter) : change);
        p2pi_ending_count(self);
    }
    p2pi_packet_release(&self->node, &letter.packet);
}

/* ---- connections */

static void
replace(p2pi_machine *self, size_t i)
{
    p2pi_changes_apply(self, i, p2pi_because(P2PI_CLOSED, "it has a new key in the swarm description"));
    p2pi_members_set(self->members, i, P2PI_ABSENT);
    p2pi_members_greeted(self->members, i, 1);
    p2pi_conduct_pardon(self->conduct, i);
    p2pi_flapping_forget(self->flapping, i);
}

static void
changed(void *user, size_t i, p2pi_link_event event)
{
    p2pi_machine *self = user;

    if (self->node.phase == P2PI_ENDED)
        return;
    p2pi_sessions_connection(self->sessions, i, event);
    if (event == P2PI_LINK_UP || event == P2PI_LINK_DOWN)
        p2pi_timeouts_note(self->timeouts, i, event == P2PI_LINK_UP ? P2PI_SIGN_CONNECTED : P2PI_SIGN_DISCONNECTED);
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
    p2pi_watch_refusal(((p2pi_machine *)user)->watch, P2PI_SENDER_UNKNOWN, line);
}

static void
admitted(void *user)
{
    p2pi_seals_renew(((p2pi_machine *)user)->seals);
}

p2pi_link_client
p2pi_machine_client(p2pi_machine *self)
{
    return (p2pi_link_client){ self, arrived, changed, noticed, admitted };
}
