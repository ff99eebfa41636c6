/*
 * The inviter's message loop. It answers the requests (*knocks*) of invited sites (*guests*) with the settings
 * (*offer*), and finally with all peer records.
 */
#include "start/meeting/reception.h"

#include "core/base/clock.h"
#include "core/base/fail.h"
#include "core/base/text.h"
#include "start/meeting/meeting_code.h"
#include "start/meeting/meeting_log.h"
#include "start/meeting/proposal.h"

#include <math.h>
#include <p2popt/internal/units.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    TICK = 50 /* milliseconds */,
    BATCH = 256 /* messages between two ticks, in addition to those of the guests */
};
/* Per SWEEP seconds, at most REFUSALS refusals are logged, and over FLOOD unexpected connections count as a flood. */
enum { SWEEP = 4, REFUSALS = 5, FLOOD = 50 };
enum { DAY = 86400, LIFETIME_MAX = 365 * DAY };

typedef struct {
    const p2pi_reception *config;
    const p2p_invitation_config *meeting;
    p2pi_door *door;
    p2pi_guest_list list;
    uint64_t asked;  /* serial number of the guest last submitted to the application for approval */
    uint64_t saved;  /* the changes of the list that the journal has */
    size_t expected; /* tickets for which the door waits */
    char *records;   /* their text, after all have agreed */
    double swept;
    double epoch, slept; /* see list_clock */
    unsigned refusals;
    bool is_flooded, has_trouble;
    p2pi_news farewell; /* of the inviter, after its failure */
    bool is_over;
} reception;

/*
 * Returns the time for the guest list. Tickets must expire during a suspend, in which p2pi_clock stands still, so each
 * leap of the calendar is added. Setting the calendar back extends no ticket. Test: tickets.sh.
 */
static double
list_clock(reception *self)
{
    const double now = p2pi_clock(), epoch = (double)time(NULL) - now;

    if (self->epoch != 0 && epoch - self->epoch > 2) /* time() counts whole seconds */
        self->slept += epoch - self->epoch;
    self->epoch = epoch;
    return now + self->slept;
}

/* ---- replies */

static size_t
count_ready(const reception *self)
{
    size_t ready = 1;

    for (size_t rank = 1; rank < self->list.nodes; rank++)
        ready += (size_t)p2pi_guest_list_agrees(&self->list, rank);
    return ready;
}

static bool
has_current_offer(const p2pi_guest_list *list)
{
    return list->offer != NULL && list->offered == list->roster;
}

/*
 * Send a guest what it needs next: a refusal, the final peer records, the offer, or else a progress report. An offer
 * is withheld if a peer record has changed since it was made.
 */
static void
answer(reception *self, size_t rank)
{
    const p2pi_guest_list *list = &self->list;
    const p2pi_place *place = &list->places[rank];
    const p2pi_news *news = self->farewell.trouble != P2PI_TROUBLE_NONE ? &self->farewell : &list->news;
    p2pi_reply reply = { .kind = P2PI_REPLY_WAIT, .rank = rank, .nodes = list->nodes };

    if (place->is_approved) {
        reply.trouble = news->trouble;
        reply.text = p2pi_span_of(news->sites);
        reply.number = count_ready(self);
    } else {
        reply.text = p2pi_span_of("");
    }
    if (self->is_over || place->knock.stance == P2PI_GUEST_LEAVES) { /* it acknowledges a farewell */
        reply.kind = P2PI_REPLY_REFUSAL;
        reply.number = P2PI_REFUSED_ENDED;
    } else if (self->records != NULL && place->knock.stance != P2PI_GUEST_HAS_PEER_RECORDS &&
               p2pi_guest_list_has_offer(list, rank)) {
        reply.kind = P2PI_REPLY_PEER_RECORDS;
        reply.text = p2pi_span_of(self->records);
    } else if (place->is_approved && has_current_offer(list) && !p2pi_guest_list_has_offer(list, rank) &&
               news == &list->news) {
        reply.kind = P2PI_REPLY_OFFER;
        reply.text = p2pi_span_of(list->offer);
    }
    if (place->caller.len > 0)
        p2pi_door_send(self->door, &place->caller, &reply);
}

static void
answer_all(reception *self)
{
    for (size_t rank = 1; rank < self->list.nodes; rank++)
        if (self->list.places[rank].serial != 0 && !self->list.places[rank].is_absent)
            answer(self, rank);
}

static void
send_refusal(reception *self, const p2pi_caller *to, p2pi_admission refusal)
{
    if (refusal != P2PI_UNDECIDED)
        p2pi_door_send(self->door, to, &(p2pi_reply){ .kind = P2PI_REPLY_REFUSAL, .number = refusal });
}

/* Send a refusal, and log the first REFUSALS of those that do not depend on the inviter's decision. */
static void
refuse(reception *self, const p2pi_delivery *delivery, p2pi_admission refusal)
{
    send_refusal(self, &delivery->from, refusal);
    if (refusal != P2PI_REFUSED_BY_INVITER && refusal != P2PI_UNDECIDED && self->refusals++ < REFUSALS)
        p2pi_meeting_log(self->meeting, P2P_LOG_WARNING, "a guest at %s was refused: %s",
                         delivery->address[0] != '\0' ? delivery->address : "the relay",
                         p2pi_refusal_reason(refusal));
}

/* ---- knocks */

static p2p_code
code_of(const reception *self, size_t rank)
{
    return p2pi_pair_code(self->config->ticket.key, self->list.records[rank].public_key,
                          self->list.places[rank].knock.secret);
}

static void
log_agreement(const reception *self, size_t rank)
{
    const int step = (unsigned char)self->list.offer[0];

    if (step == P2PI_STEP_SETTINGS || step == P2PI_STEP_MEMBERS)
        p2pi_meeting_log(self->meeting, P2P_LOG_NOTICE, "%s has %s: %zu of %zu sites are ready",
                         p2pi_guest_list_label(&self->list, rank).s,
                         step == P2PI_STEP_SETTINGS ? "agreed" : "confirmed the members", count_ready(self),
                         self->list.nodes);
}

static bool
is_ready_guest(const reception *self, const char *key)
{
    for (size_t rank = 1; rank < self->list.nodes; rank++)
        if (strcmp(self->list.records[rank].public_key, key) == 0)
            return p2pi_guest_list_agrees(&self->list, rank);
    return false;
}

static bool
proves_key(const reception *self, const p2pi_knock *knock, const p2pi_delivery *delivery)
{
    uint8_t proof[P2PI_SECRET_BYTES];

    return p2pi_knock_proof(proof, self->meeting->identity, knock->record.public_key, delivery->key) &&
           sodium_memcmp(proof, knock->proof, sizeof proof) == 0;
}

/*
 * Authenticate a knock, and admit or refuse its sender. Once the peer records have been sent, a guest's node may
 * connect, and its messages are not knocks.
 */
static void
take(reception *self, const p2pi_delivery *delivery)
{
    const uint64_t arrivals = self->list.arrivals;
    p2pi_knock knock;
    const p2p_status st = p2pi_knock_decode(&knock, delivery->bytes, delivery->len);
    const bool is_valid = st == P2P_OK;
    const bool was_ready = is_valid && is_ready_guest(self, knock.record.public_key);
    p2pi_admission refusal = st == P2P_ENOTSUP ? P2PI_REFUSED_VERSION : P2PI_REFUSED_PEER_RECORD;
    size_t rank = 0;

    if (is_valid && proves_key(self, &knock, delivery))
        refusal = p2pi_guest_list_admit(&self->list, &knock, list_clock(self), &rank);
    if (refusal == P2PI_ADMITTED) {
        self->list.places[rank].caller = delivery->from;
        if (self->list.arrivals > arrivals)
            p2pi_meeting_log(self->meeting, P2P_LOG_NOTICE, "%s has arrived at %s, with the pair code %s",
                             p2pi_guest_list_label(&self->list, rank).s, knock.record.endpoint,
                             code_of(self, rank).s);
        if (!was_ready && p2pi_guest_list_agrees(&self->list, rank))
            log_agreement(self, rank);
        answer(self, rank);
    } else if (is_valid ? knock.stance <= P2PI_GUEST_AGREES : self->records == NULL) {
        refuse(self, delivery, refusal);
    } else if (is_valid) {
        send_refusal(self, &delivery->from, refusal); /* it acknowledges a farewell */
    }
    sodium_memzero(&knock, sizeof knock);
}

/* Process a bounded batch of requests, waiting only for the first. */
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

static bool
belongs_to_guest(const void *user, int fd)
{
    const reception *self = user;
    const p2pi_guest_list *list = &self->list;

    for (size_t rank = 1; rank < list->nodes; rank++)
        if (list->places[rank].caller.len > 0 && list->places[rank].caller.fd == fd)
            return true;
    return false;
}

/*
 * Periodically close the connections that belong to no known guest, and warn of floods and relay errors. A new guest
 * whose handshake this interrupts simply reconnects.
 */
static void
watch_door(reception *self)
{
    const bool had_trouble = self->has_trouble, was_flooded = self->is_flooded;
    char trouble[512];

    if (p2pi_clock() - self->swept < SWEEP)
        return;
    self->swept = p2pi_clock();
    self->refusals = 0;
    self->is_flooded =
        p2pi_door_sweep(self->door, belongs_to_guest, self) > (was_flooded ? 0 : FLOOD) + self->list.nodes;
    if (self->is_flooded && !was_flooded)
        p2pi_meeting_log(
            self->meeting, P2P_LOG_WARNING,
            "unknown clients are flooding %s: their connections are closed, and the invitation continues",
            self->config->ticket.address);
    if ((self->has_trouble = p2pi_door_trouble(self->door, trouble, sizeof trouble)) && !had_trouble)
        p2pi_meeting_log(self->meeting, P2P_LOG_WARNING, "%s", trouble);
}

static void
hand_out(const reception *self, const p2pi_issued_ticket *issued)
{
    p2pi_ticket ticket = self->config->ticket;
    char text[P2PI_TICKET_TEXT];

    memcpy(ticket.secret, issued->secret, sizeof ticket.secret);
    ticket.expiry = (uint64_t)ceil(issued->calendar_expiry);
    p2pi_ticket_format(&ticket, text);
    self->meeting->on_ticket(self->meeting->user, p2pi_guest_list_rank(&self->list, issued->rank), text);
    sodium_memzero(&ticket, sizeof ticket);
    sodium_memzero(text, sizeof text);
}

static p2p_status
save_guest_list(reception *self)
{
    p2pi_journal *journal = self->config->journal;

    if (journal == NULL || self->saved == self->list.changes)
        return P2P_OK;
    self->saved = self->list.changes;
    if (journal->guests != NULL)
        sodium_memzero(journal->guests, journal->guests_len);
    free(journal->guests);
    journal->guests = p2pi_guest_list_encode(&self->list, &journal->guests_len);
    return journal->guests != NULL ? p2pi_journal_save(journal) : p2pi_fail_memory("meeting", journal->guests_len);
}

static p2p_status
expect_callers(reception *self)
{
    while (self->expected < self->list.issued)
        P2P_TRY(p2pi_door_expect(self->door, self->list.tickets[self->expected++].secret));
    return P2P_OK;
}

static p2p_status
issue_tickets(reception *self)
{
    const p2pi_issued_ticket *issued;

    for (;;) {
        const double now = list_clock(self);

        P2P_TRY(p2pi_guest_list_issue(&self->list, (double)time(NULL) - now, now, &issued));
        P2P_TRY(save_guest_list(self));
        P2P_TRY(expect_callers(self));
        if (issued == NULL)
            return P2P_OK;
        hand_out(self, issued);
    }
}

/* Returns the rank of the guest that has waited longest for its approval, or 0. */
static size_t
next_to_approve(const reception *self)
{
    const p2pi_place *places = self->list.places;
    size_t next = 0;

    for (size_t rank = 1; rank < self->list.nodes; rank++) {
        const bool waits = places[rank].serial != 0 && !places[rank].is_approved && !places[rank].is_absent;

        if (waits && (next == 0 || places[rank].serial < places[next].serial))
            next = rank;
    }
    return next;
}

static void
approve_guests(reception *self)
{
    const p2p_invitation_config *m = self->meeting;

    self->list.is_approving = false;
    for (size_t rank; (rank = next_to_approve(self)) != 0;) {
        p2pi_place *place = &self->list.places[rank];
        const p2p_status st = m->approve == NULL ? P2P_OK
                                                 : m->approve(m->user, &self->list.records[rank],
                                                              code_of(self, rank).s, self->asked == place->serial);

        self->asked = place->serial;
        if ((self->list.is_approving = st == P2P_EAGAIN))
            return;
        self->list.changes++;
        place->is_approved = st == P2P_OK;
        if (place->is_approved)
            continue;
        p2pi_meeting_log(m, P2P_LOG_NOTICE, "%s is refused, and its ticket is void",
                         p2pi_guest_list_label(&self->list, rank).s);
        send_refusal(self, &place->caller, P2PI_REFUSED_BY_INVITER);
        p2pi_guest_list_remove(&self->list, rank, P2PI_REFUSED_BY_INVITER);
    }
}

static p2p_status
release_peer_records(reception *self)
{
    if ((self->records = p2pi_peer_records_format(self->list.records, self->list.nodes)) == NULL)
        return p2pi_fail_memory("meeting", self->list.nodes * P2PI_PEER_RECORD_TEXT);
    return P2P_OK;
}

/* Update the guest list and advance the agreement. Changes are saved in the journal before the guests are told. */
static p2p_status
advance(reception *self)
{
    const p2pi_guest_list before = self->list;
    bool is_done = false;

    if (self->list.offer != NULL) {
        p2pi_guest_list_review(&self->list, list_clock(self));
        watch_door(self);
        approve_guests(self);
        P2P_TRY(issue_tickets(self));
    }
    P2P_TRY(self->config->lead(self->config->user, &self->list, &is_done));
    if (is_done)
        P2P_TRY(release_peer_records(self));
    if (is_done || before.changes != self->list.changes || before.offered != self->list.offered ||
        memcmp(before.digest, self->list.digest, sizeof before.digest) != 0)
        answer_all(self);
    return P2P_OK;
}

/* ---- the whole meeting */

static p2p_status
fail_late(const reception *self)
{
    char missing[128] = "";

    for (size_t rank = 1; rank < self->list.nodes; rank++)
        if (!p2pi_guest_list_agrees(&self->list, rank))
            p2pi_text_append(missing, sizeof missing, "%s%zu", missing[0] != '\0' ? ", " : "", rank);
    return p2p_fail(P2P_ETIMEDOUT, "%s: only %zu of %zu nodes are ready after %s, not node %s: raise connect-timeout",
                    self->config->ticket.address, count_ready(self), self->list.nodes,
                    p2p_quantity_format(P2P_TIME, self->config->seconds).s, missing);
}

/* Answer the guests until the peer records are final or the time limit has passed. */
static p2p_status
gather(reception *self)
{
    const double began = p2pi_clock();
    bool has_reminded = !self->config->shares_secret;

    for (;;) {
        P2P_TRY(p2pi_meeting_wait(self->meeting));
        P2P_TRY(advance(self));
        if (self->records != NULL)
            return P2P_OK;
        if (p2pi_clock() - began > self->config->seconds)
            return fail_late(self);
        p2pi_meeting_remind(self->meeting, began, &has_reminded);
        receive(self);
    }
}

/* A guest that never receives the peer records discovers the running nodes instead (edge_test.h). */
static void
await_receipts(reception *self)
{
    const double until = p2pi_clock() + P2PI_MEETING_SILENCE;

    for (size_t rank = 1; rank < self->list.nodes; rank++)
        while (self->list.places[rank].knock.stance == P2PI_GUEST_AGREES && p2pi_clock() < until)
            receive(self);
}

p2p_status
p2pi_reception_check(p2p_invitation_config *m, size_t guests)
{
    if (m->on_ticket == NULL)
        return p2p_fail(P2P_EINVAL,
                        "p2p_invitation_config: on_ticket is NULL: expected a function that passes tickets on");
    if (guests == 0 || guests >= P2PI_OFFER_NODES_MAX)
        return p2p_fail(P2P_EINVAL, "%zu guests: expected at least 1, and at most %d nodes in all", guests,
                        P2PI_OFFER_NODES_MAX);
    if (!(m->lifetime >= 0 && m->lifetime <= LIFETIME_MAX))
        return p2p_fail(P2P_EINVAL, "the ticket lifetime is invalid: expected up to 365 days");
    if (m->relay == NULL && m->host != NULL && strcmp(m->host, "nat") == 0)
        return p2p_fail(P2P_EINVAL, "host nat: no guest can reach this site: expected a relay");
    if (m->lifetime == 0)
        m->lifetime = DAY;
    return P2P_OK;
}

bool
p2pi_reception_is_over(p2p_status status)
{
    return status == P2P_EREFUSED || status == P2P_ETIMEDOUT;
}

/*
 * Tell the guests that the inviter has failed, preserving the error message. The socket stays open for a while,
 * because ZeroMQ discards unread messages when their connection closes.
 */
static void
dismiss_guests(reception *self, p2p_status status)
{
    const p2pi_journal *journal = self->config->journal;
    const p2pi_trouble trouble = p2pi_trouble_of(status);
    char error[1024];
    double until;

    snprintf(error, sizeof error, "%s", p2p_last_error());
    self->is_over = journal == NULL || journal->path == NULL || p2pi_reception_is_over(status);
    until = p2pi_clock() + (self->is_over ? P2PI_MEETING_SILENCE : 0.5);
    self->farewell = (p2pi_news){ .trouble = trouble == P2PI_TROUBLE_DECLINED ? P2PI_TROUBLE_STOPPED : trouble };
    snprintf(self->farewell.sites, sizeof self->farewell.sites, "%s", p2pi_guest_list_label(&self->list, 0).s);
    if (trouble == P2PI_TROUBLE_DECLINED && self->list.news.trouble == P2PI_TROUBLE_DECLINED)
        self->farewell = self->list.news;
    answer_all(self);
    for (size_t rank = 1; rank < self->list.nodes; rank++)
        while (self->list.places[rank].caller.len > 0 && !self->list.places[rank].is_absent && p2pi_clock() < until)
            receive(self);
    p2p_fail(status, "%s", error);
}

static p2p_status
restore_guest_list(reception *self)
{
    const p2pi_journal *journal = self->config->journal;
    const double now = list_clock(self);

    if (journal == NULL || journal->guests == NULL ||
        p2pi_guest_list_decode(&self->list, journal->guests, journal->guests_len, (double)time(NULL) - now, now))
        return P2P_OK;
    return p2p_fail(P2P_EIO, "%s is damaged: delete the file to start over", journal->path);
}

p2p_status
p2pi_reception_run(const p2pi_reception *c)
{
    const size_t callers = c->nodes - 1;
    reception self = { .config = c,
                       .meeting = c->meeting,
                       .list = { .meeting = c->meeting,
                                 .records = c->records,
                                 .members = c->members,
                                 .seat = c->seat,
                                 .nodes = c->nodes,
                                 .secret = c->shares_secret ? c->ticket.secret : NULL },
                       .swept = p2pi_clock() };
    p2p_status st = p2pi_guest_list_open(&self.list);

    if (st == P2P_OK)
        st = p2pi_door_open(&self.door, c->meeting, c->ticket.address, callers, callers + P2PI_SPARE_TICKETS);
    if (st == P2P_OK)
        st = restore_guest_list(&self);
    if (st == P2P_OK) {
        st = gather(&self);
        if (st == P2P_OK)
            await_receipts(&self);
        else
            dismiss_guests(&self, st);
    }
    p2pi_door_close(&self.door);
    p2pi_guest_list_close(&self.list);
    free(self.records);
    return st;
}
