#include "meeting/reception.h"

#include "base/clock.h"
#include "base/fail.h"
#include "base/text.h"
#include "meeting/guest_list.h"
#include "meeting/meeting_code.h"
#include "meeting/meeting_log.h"
#include "meeting/old_members.h"
#include "transport/host_name.h"

#include <math.h>
#include <p2popt/unstable/swarm_details.h>
#include <p2popt/unstable/units.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    TICK = 50 /* milliseconds */,
    BATCH = 256 /* messages between two ticks, in addition to those of the guests */
};
/* In a period of SWEEP seconds, the log gets REFUSALS lines, and FLOOD connections of strangers are a flood. */
enum { SWEEP = 4, REFUSALS = 5, FLOOD = 50 };

typedef struct {
    const p2pi_reception *config;
    const p2p_meeting *meeting;
    p2pi_door *door;
    p2pi_guest_list list;
    p2pi_old_members *members;
    const char *offer; /* NULL: none yet */
    uint8_t digest[P2PI_OFFER_DIGEST];
    uint64_t asked;             /* serial of the guest about which the program was asked last */
    uint64_t settling, settled; /* 1 + the number of arrivals for which `settle` was called last, and has succeeded */
    char *cards;                /* their text, after all have agreed */
    double swept;
    unsigned refusals;
    int is_flooded, has_trouble, has_failed;
} reception;

/* ---- replies */

static int
is_approved(const p2pi_place *place)
{
    return place->is_approved && !place->is_absent;
}

static int
has_offer(const reception *self, const p2pi_place *place)
{
    return memcmp(place->knock.offer, self->digest, sizeof self->digest) == 0;
}

static int
is_ready(const reception *self, size_t rank)
{
    const p2pi_place *place = &self->list.places[rank];

    return is_approved(place) && has_offer(self, place) && place->knock.stance == P2PI_GUEST_AGREES;
}

static int
lacks(const reception *self, size_t rank)
{
    return rank < self->list.first ? p2pi_old_members_lack(self->members, rank) : !is_ready(self, rank);
}

static size_t
count_ready(const reception *self)
{
    size_t ready = 0;

    for (size_t rank = 0; rank < self->list.nodes; rank++)
        ready += (size_t)!lacks(self, rank);
    return ready;
}

static void
answer(reception *self, size_t rank)
{
    const p2pi_place *place = &self->list.places[rank];
    p2pi_reply reply = { .kind = P2PI_REPLY_WAIT, .rank = rank, .nodes = self->list.nodes };

    if (self->has_failed) {
        reply = (p2pi_reply){ .kind = P2PI_REPLY_REFUSAL, .number = P2PI_REFUSED_ENDED };
    } else if (self->cards != NULL && place->knock.stance != P2PI_GUEST_HAS_CARDS) {
        reply.kind = P2PI_REPLY_CARDS;
        reply.text = p2pi_span_of(self->cards);
    } else if (place->is_approved && !has_offer(self, place)) {
        reply.kind = P2PI_REPLY_OFFER;
        reply.text = p2pi_span_of(self->offer);
    } else if (place->is_approved) {
        reply.number = count_ready(self);
    }
    p2pi_door_send(self->door, &place->caller, &reply);
}

static void
answer_all(reception *self)
{
    for (size_t rank = self->list.first; rank < self->list.nodes; rank++)
        if (self->list.places[rank].serial != 0)
            answer(self, rank);
}

static void
send_refusal(reception *self, const p2pi_caller *to, p2pi_admission refusal)
{
    if (refusal != P2PI_UNDECIDED)
        p2pi_door_send(self->door, to, &(p2pi_reply){ .kind = P2PI_REPLY_REFUSAL, .number = refusal });
}

static void
refuse(reception *self, const p2pi_delivery *delivery, p2pi_admission refusal)
{
    send_refusal(self, &delivery->from, refusal);
    if (refusal != P2PI_REFUSED_BY_INVITER && refusal != P2PI_UNDECIDED && self->refusals++ < REFUSALS)
        p2pi_meeting_log(self->meeting, P2PI_MEETING_WARNING, "a guest at %s was refused: %s",
                         delivery->address[0] != '\0' ? delivery->address : "the relay",
                         p2pi_refusal_reason(refusal));
}

/* ---- knocks */

static p2p_code
code_of(const reception *self, size_t rank)
{
    return p2pi_pair_code(self->config->ticket.key, self->list.cards[rank].public_key,
                          self->list.places[rank].knock.secret);
}

static void
log_arrival(const reception *self, size_t rank, const char *address)
{
    const p2p_node_label label = p2pi_guest_list_label(&self->list, rank);
    const char *endpoint = self->list.cards[rank].endpoint;

    p2pi_meeting_log(self->meeting, P2PI_MEETING_NOTICE, "%s has arrived at %s, with the pair code %s", label.s,
                     endpoint, code_of(self, rank).s);
    if (!self->config->shares_secret && self->list.nodes > 2 && strncmp(endpoint, "tcp://", 6) == 0 &&
        !p2pi_host_is_named(endpoint) && strstr(endpoint, address) == NULL)
        p2pi_meeting_log(self->meeting, P2PI_MEETING_WARNING,
                         "%s connects from %s, so the other guests may not reach it: sites behind NAT need a relay",
                         label.s, address);
}

static void
take_stance(reception *self, size_t rank, int was_ready)
{
    const p2pi_stance stance = self->list.places[rank].knock.stance;
    const p2p_node_label label = p2pi_guest_list_label(&self->list, rank);

    if (self->cards == NULL && (stance == P2PI_GUEST_DECLINES || stance == P2PI_GUEST_LEAVES)) {
        if (!self->has_failed)
            p2pi_meeting_log(self->meeting, P2PI_MEETING_WARNING, "%s %s", label.s,
                             stance == P2PI_GUEST_DECLINES ? "has not accepted the settings" : "has left");
        send_refusal(self, &self->list.places[rank].caller, P2PI_REFUSED_USED);
        p2pi_guest_list_remove(&self->list, rank, P2PI_REFUSED_USED);
        return;
    }
    if (!was_ready && is_ready(self, rank))
        p2pi_meeting_log(self->meeting, P2PI_MEETING_NOTICE, "%s has agreed: %zu of %zu sites are ready", label.s,
                         count_ready(self), self->list.nodes);
    answer(self, rank);
}

static int
is_ready_guest(const reception *self, const char *key)
{
    for (size_t rank = self->list.first; rank < self->list.nodes; rank++)
        if (strcmp(self->list.cards[rank].public_key, key) == 0)
            return is_ready(self, rank);
    return 0;
}

/* After the cards have left, the node of a guest can connect. Its messages are no knocks. */
static void
take(reception *self, const p2pi_delivery *delivery)
{
    const uint64_t arrivals = self->list.arrivals;
    const int was_ready = is_ready_guest(self, delivery->key);
    p2pi_knock knock;
    const p2p_status st = p2pi_knock_decode(&knock, delivery->bytes, delivery->len);
    p2pi_admission refusal = st == P2P_ENOTSUP ? P2PI_REFUSED_VERSION : P2PI_REFUSED_CARD;
    size_t rank = 0;

    if (st == P2P_OK && p2pi_old_members_take(self->members, delivery, &knock)) {
        sodium_memzero(&knock, sizeof knock);
        return;
    }
    if (st == P2P_OK && strcmp(knock.card.public_key, delivery->key) == 0)
        refusal = p2pi_guest_list_admit(&self->list, &knock, p2pi_clock(), &rank);
    if (refusal == P2PI_ADMITTED) {
        self->list.places[rank].caller = delivery->from;
        if (self->list.arrivals > arrivals)
            log_arrival(self, rank, delivery->address);
        take_stance(self, rank, was_ready);
    } else if (st == P2P_OK ? knock.stance <= P2PI_GUEST_AGREES : self->cards == NULL) {
        refuse(self, delivery, refusal);
    } else if (st == P2P_OK) {
        send_refusal(self, &delivery->from, refusal); /* it acknowledges a farewell */
    }
    sodium_memzero(&knock, sizeof knock);
}

static void
receive(reception *self)
{
    p2pi_delivery delivery;

    for (size_t i = 0; i < BATCH + self->list.nodes && p2pi_door_receive(self->door, &delivery, i == 0 ? TICK : 0);
         i++)
        take(self, &delivery);
    sodium_memzero(&delivery, sizeof delivery);
}

/* ---- the work between two knocks */

static int
belongs_to_guest(const void *user, int fd)
{
    const reception *self = user;
    const p2pi_guest_list *list = &self->list;

    for (size_t rank = list->first; rank < list->nodes; rank++)
        if (list->places[rank].serial != 0 && list->places[rank].caller.fd == fd)
            return 1;
    return p2pi_old_members_own(self->members, fd);
}

/* A guest whose handshake is interrupted connects again. */
static void
watch_door(reception *self)
{
    const int had_trouble = self->has_trouble, was_flooded = self->is_flooded;
    char trouble[512];

    if (p2pi_clock() - self->swept < SWEEP)
        return;
    self->swept = p2pi_clock();
    self->refusals = 0;
    self->is_flooded =
        p2pi_door_sweep(self->door, belongs_to_guest, self) > (was_flooded ? 0 : FLOOD) + self->list.nodes;
    if (self->is_flooded && !was_flooded)
        p2pi_meeting_log(self->meeting, P2PI_MEETING_WARNING,
                         "strangers flood %s: their connections are closed, and the invitation goes on",
                         self->config->ticket.address);
    if ((self->has_trouble = p2pi_door_trouble(self->door, trouble, sizeof trouble)) && !had_trouble)
        p2pi_meeting_log(self->meeting, P2PI_MEETING_WARNING, "%s", trouble);
}

static void
hand_out(const reception *self, const p2pi_issued_ticket *issued)
{
    p2pi_ticket ticket = self->config->ticket;
    char text[P2PI_TICKET_TEXT];

    memcpy(ticket.secret, issued->secret, sizeof ticket.secret);
    ticket.expiry = (uint64_t)time(NULL) + (uint64_t)ceil(self->meeting->lifetime);
    p2pi_ticket_format(&ticket, text);
    self->meeting->on_ticket(self->meeting->user, issued->rank, text);
    sodium_memzero(&ticket, sizeof ticket);
    sodium_memzero(text, sizeof text);
}

static p2p_status
issue_tickets(reception *self)
{
    const p2pi_issued_ticket *issued;
    p2p_status st;

    while ((st = p2pi_guest_list_issue(&self->list, p2pi_clock(), &issued)) == P2P_OK && issued != NULL &&
           (st = p2pi_door_expect(self->door, issued->secret)) == P2P_OK)
        hand_out(self, issued);
    return st;
}

/* Returns the rank of the guest that has waited longest for its approval, or 0. */
static size_t
next_to_approve(const reception *self)
{
    const p2pi_place *places = self->list.places;
    size_t next = 0;

    for (size_t rank = self->list.first; rank < self->list.nodes; rank++)
        if (places[rank].serial != 0 && !places[rank].is_approved && !places[rank].is_absent &&
            (next == 0 || places[rank].serial < places[next].serial))
            next = rank;
    return next;
}

static void
approve_guests(reception *self)
{
    const p2p_meeting *m = self->meeting;

    for (size_t rank; (rank = next_to_approve(self)) != 0;) {
        p2pi_place *place = &self->list.places[rank];
        const p2p_status st = m->approve == NULL ? P2P_OK
                                                 : m->approve(m->user, &self->list.cards[rank], code_of(self, rank).s,
                                                              self->asked == place->serial);

        self->asked = place->serial;
        if (st == P2P_ETIMEDOUT)
            return;
        if ((place->is_approved = st == P2P_OK)) {
            answer(self, rank);
            continue;
        }
        p2pi_meeting_log(m, P2PI_MEETING_NOTICE, "%s is refused, and its ticket is void",
                         p2pi_guest_list_label(&self->list, rank).s);
        send_refusal(self, &place->caller, P2PI_REFUSED_BY_INVITER);
        p2pi_guest_list_remove(&self->list, rank, P2PI_REFUSED_BY_INVITER);
    }
}

static int
all_are_approved(const reception *self)
{
    for (size_t rank = self->list.first; rank < self->list.nodes; rank++)
        if (!is_approved(&self->list.places[rank]))
            return 0;
    return 1;
}

static p2p_status
settle(reception *self)
{
    const p2pi_reception *c = self->config;
    const uint64_t state = self->list.arrivals + 1;
    const char *offer;
    const p2p_status st = c->settle(c->user, self->settling == state, &offer);

    self->settling = state;
    if (st != P2P_OK)
        return st == P2P_ETIMEDOUT ? P2P_OK : st;
    self->settled = state;
    self->offer = offer;
    p2pi_offer_digest(p2pi_span_of(offer), c->nodes, self->digest);
    answer_all(self);
    return P2P_OK;
}

/* All guests have agreed. The old members of a new generation are next. */
static p2p_status
release_cards(reception *self)
{
    char *cards = p2pi_cards_format(self->list.cards, self->list.nodes);
    int is_done;
    p2p_status st;

    if (cards == NULL)
        return p2pi_fail_memory("meeting", self->list.nodes * P2PI_CARD_TEXT);
    if ((st = p2pi_old_members_advance(self->members, self->offer, cards, &is_done)) != P2P_OK || !is_done) {
        free(cards);
        return st;
    }
    self->cards = cards;
    answer_all(self);
    return P2P_OK;
}

static p2p_status
advance(reception *self)
{
    p2p_status st;

    if (self->offer == NULL)
        return settle(self);
    p2pi_guest_list_review(&self->list, p2pi_clock());
    watch_door(self);
    approve_guests(self);
    if ((st = issue_tickets(self)) != P2P_OK || (st = p2pi_old_members_expect(self->members)) != P2P_OK ||
        !all_are_approved(self))
        return st;
    if (self->settled != self->list.arrivals + 1)
        return settle(self);
    for (size_t rank = self->list.first; rank < self->list.nodes; rank++)
        if (!is_ready(self, rank))
            return P2P_OK;
    return release_cards(self);
}

/* ---- the whole meeting */

static p2p_status
fail_late(const reception *self)
{
    char missing[128] = "";

    for (size_t rank = 0; rank < self->list.nodes; rank++)
        if (lacks(self, rank))
            p2pi_text_append(missing, sizeof missing, "%s%zu", missing[0] != '\0' ? ", " : "", rank);
    return p2p_fail(P2P_ETIMEDOUT, "%s: only %zu of %zu nodes are ready after %s, not node %s: raise connect-timeout",
                    self->config->ticket.address, count_ready(self), self->list.nodes,
                    p2p_quantity_format(P2P_TIME, self->config->seconds).s, missing);
}

static p2p_status
gather(reception *self)
{
    const double until = p2pi_clock() + self->config->seconds;
    p2p_status st;

    while ((st = p2pi_meeting_wait(self->meeting)) == P2P_OK && (st = advance(self)) == P2P_OK &&
           self->cards == NULL) {
        if (p2pi_clock() > until)
            return fail_late(self);
        receive(self);
    }
    return st;
}

/* A guest that misses its cards is a node that does not start. The other nodes treat that. */
static void
await_receipts(reception *self)
{
    const double until = p2pi_clock() + P2PI_MEETING_SILENCE;

    for (size_t rank = self->list.first; rank < self->list.nodes; rank++)
        while (self->list.places[rank].knock.stance == P2PI_GUEST_AGREES && p2pi_clock() < until)
            receive(self);
    while (p2pi_old_members_await_receipt(self->members) && p2pi_clock() < until)
        receive(self);
}

/* ZeroMQ drops unread messages with their connection, so the door stays open until the guests have left. */
static void
dismiss_guests(reception *self, p2p_status status)
{
    const double until = p2pi_clock() + P2PI_MEETING_SILENCE;
    char error[1024];

    snprintf(error, sizeof error, "%s", p2p_last_error());
    self->has_failed = 1;
    p2pi_old_members_dismiss(self->members);
    answer_all(self);
    for (size_t rank = self->list.first; rank < self->list.nodes; rank++)
        while (self->list.places[rank].serial != 0 && !self->list.places[rank].is_absent && p2pi_clock() < until)
            receive(self);
    while (p2pi_old_members_await_receipt(self->members) && p2pi_clock() < until)
        receive(self);
    p2p_fail(status, "%s", error);
}

p2p_status
p2pi_reception_run(const p2pi_reception *c)
{
    const size_t callers = c->nodes - 1;
    reception self = { .config = c,
                       .meeting = c->meeting,
                       .list = { .meeting = c->meeting,
                                 .cards = c->cards,
                                 .first = c->first,
                                 .nodes = c->nodes,
                                 .secret = c->shares_secret ? c->ticket.secret : NULL },
                       .swept = p2pi_clock() };
    p2p_status st;

    if ((st = p2pi_guest_list_open(&self.list)) == P2P_OK &&
        (st = p2pi_door_open(&self.door, c->meeting->identity, c->ticket.address, c->meeting->listen_fd, callers,
                             callers + P2PI_SPARE_TICKETS)) == P2P_OK &&
        (st = p2pi_old_members_open(&self.members, c->meeting, self.door, c->nodes)) == P2P_OK) {
        if ((st = gather(&self)) == P2P_OK)
            await_receipts(&self);
        else
            dismiss_guests(&self, st);
    }
    p2pi_door_close(&self.door);
    p2pi_old_members_close(&self.members);
    p2pi_guest_list_close(&self.list);
    free(self.cards);
    return st;
}
