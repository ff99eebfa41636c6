/*
 * Tracks the tickets and invited sites (*guests*) of an invitation. The first valid join request (*knock*) with a
 * ticket binds that ticket's *place* to the guest's key.
 */
#include "start/meeting/guest_list.h"

#include "core/base/fail.h"
#include "core/transport/endpoint.h"
#include "start/meeting/meeting_log.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* In seconds: how long two processes may compete for a rank, and how late a dead process's knock may arrive. */
enum { CONTEST = 2 * P2PI_MEETING_SILENCE, IN_TRANSIT = 1 };

size_t
p2pi_guest_list_capacity(const p2pi_guest_list *self)
{
    return self->nodes - 1 + P2PI_SPARE_TICKETS;
}

p2p_status
p2pi_guest_list_open(p2pi_guest_list *self)
{
    self->places = calloc(self->nodes, sizeof *self->places);
    self->tickets = calloc(p2pi_guest_list_capacity(self), sizeof *self->tickets);
    if (self->places == NULL || self->tickets == NULL)
        return p2pi_fail_memory("meeting", self->nodes * sizeof *self->places);
    return P2P_OK;
}

void
p2pi_guest_list_close(p2pi_guest_list *self)
{
    if (self->places != NULL)
        sodium_memzero(self->places, self->nodes * sizeof *self->places);
    if (self->tickets != NULL)
        sodium_memzero(self->tickets, self->issued * sizeof *self->tickets);
    free(self->places);
    free(self->tickets);
    free(self->offer);
}

size_t
p2pi_guest_list_rank(const p2pi_guest_list *self, size_t place)
{
    return self->members != NULL && place > 0 ? self->seat : place;
}

p2p_node_label
p2pi_guest_list_label(const p2pi_guest_list *self, size_t rank)
{
    p2p_node_label label;

    if (self->records[rank].name[0] != '\0')
        snprintf(label.s, sizeof label.s, "node %zu (%s)", p2pi_guest_list_rank(self, rank),
                 self->records[rank].name);
    else
        snprintf(label.s, sizeof label.s, "node %zu", p2pi_guest_list_rank(self, rank));
    return label;
}

/* ---- tickets */

static void
cancel_ticket(p2pi_issued_ticket **ticket, p2pi_admission fate)
{
    if (*ticket != NULL)
        (*ticket)->fate = fate;
    *ticket = NULL;
}

static p2pi_issued_ticket *
find_ticket(const p2pi_guest_list *self, const uint8_t *secret)
{
    for (size_t i = 0; i < self->issued; i++)
        if (sodium_memcmp(self->tickets[i].secret, secret, P2PI_SECRET_BYTES) == 0)
            return &self->tickets[i];
    return NULL;
}

static bool
is_available(const p2pi_place *place)
{
    return place->serial == 0 || place->is_absent;
}

/*
 * Get the next ticket that must be shown, creating it if necessary, or NULL. `epoch` is the calendar time at which
 * `now` was 0.
 */
p2p_status
p2pi_guest_list_issue(p2pi_guest_list *self, double epoch, double now, const p2pi_issued_ticket **out)
{
    *out = NULL;
    for (size_t rank = 1; rank < self->nodes && self->secret == NULL; rank++) {
        p2pi_place *place = &self->places[rank];

        if (!is_available(place) || (place->open != NULL && place->open->was_shown))
            continue;
        if (place->open == NULL && self->issued == p2pi_guest_list_capacity(self))
            return p2p_fail(P2P_EREFUSED, "%d tickets have been replaced, which is the limit: invite again",
                            P2PI_SPARE_TICKETS);
        if (place->open == NULL) {
            place->open = &self->tickets[self->issued++];
            *place->open = (p2pi_issued_ticket){ .rank = rank, .expiry = now + self->meeting->lifetime };
            place->open->calendar_expiry = epoch + place->open->expiry;
            randombytes_buf(place->open->secret, P2PI_SECRET_BYTES);
            self->changes++;
        }
        place->open->was_shown = true;
        *out = place->open;
        break;
    }
    return P2P_OK;
}

/* ---- the offer */

p2p_status
p2pi_guest_list_publish(p2pi_guest_list *self, char step, const char *text)
{
    char *offer = malloc(strlen(text) + 2);

    if (offer == NULL)
        return p2pi_fail_memory("meeting", strlen(text));
    offer[0] = step;
    strcpy(offer + 1, text);
    free(self->offer);
    self->offer = offer;
    self->offered = self->roster;
    p2pi_offer_digest(p2pi_span_of(offer), self->nodes, self->digest);
    return P2P_OK;
}

bool
p2pi_guest_list_has_offer(const p2pi_guest_list *self, size_t rank)
{
    const p2pi_place *place = &self->places[rank];

    return place->is_approved && !place->is_absent && self->offer != NULL &&
           memcmp(place->knock.offer, self->digest, sizeof self->digest) == 0;
}

bool
p2pi_guest_list_agrees(const p2pi_guest_list *self, size_t rank)
{
    return p2pi_guest_list_has_offer(self, rank) && self->places[rank].knock.stance == P2PI_GUEST_AGREES;
}

bool
p2pi_guest_list_all_agree(const p2pi_guest_list *self)
{
    for (size_t rank = 1; rank < self->nodes; rank++)
        if (!p2pi_guest_list_agrees(self, rank))
            return false;
    return true;
}

bool
p2pi_guest_list_all_approved(const p2pi_guest_list *self)
{
    for (size_t rank = 1; rank < self->nodes; rank++)
        if (!self->places[rank].is_approved)
            return false;
    return true;
}

/* ---- troubles */

void
p2pi_guest_list_report_edge(p2pi_guest_list *self, size_t a, size_t b)
{
    p2pi_news news = { .trouble = P2PI_TROUBLE_EDGE };

    snprintf(news.sites, sizeof news.sites, "%.120s and %.120s", p2pi_guest_list_label(self, a).s,
             p2pi_guest_list_label(self, b).s);
    if (self->news.trouble != news.trouble || strcmp(self->news.sites, news.sites) != 0)
        p2pi_meeting_log(self->meeting, P2P_LOG_WARNING, "%s %s", news.sites, p2pi_trouble_text(news.trouble));
    self->news = news;
}

static void
mark_absent(p2pi_guest_list *self, size_t rank, p2pi_trouble trouble)
{
    const bool has_ticket = self->secret == NULL;

    self->places[rank].is_absent = true;
    if (self->places[rank].open != NULL)
        self->places[rank].open->was_shown = false;
    self->news = (p2pi_news){ .trouble = trouble };
    snprintf(self->news.sites, sizeof self->news.sites, "%s", p2pi_guest_list_label(self, rank).s);
    p2pi_meeting_log(self->meeting, P2P_LOG_WARNING, "%s %s%s", self->news.sites, p2pi_trouble_text(trouble),
                     has_ticket ? ": it keeps its place if it returns before the new ticket is used" : "");
}

/* ---- guests */

void
p2pi_guest_list_remove(p2pi_guest_list *self, size_t rank, p2pi_admission refusal)
{
    p2pi_place *place = &self->places[rank];

    cancel_ticket(&place->used, refusal);
    *place = (p2pi_place){ .open = place->open };
    memset(&self->records[rank], 0, sizeof *self->records);
    self->roster++;
    self->changes++;
}

/* Mark the guests that have fallen silent as missing, and cancel the expired tickets. */
void
p2pi_guest_list_review(p2pi_guest_list *self, double now)
{
    for (size_t rank = 1; rank < self->nodes; rank++) {
        p2pi_place *place = &self->places[rank];

        if (!is_available(place) && now - place->heard > P2PI_MEETING_SILENCE)
            mark_absent(self, rank, P2PI_TROUBLE_SILENT);
        if (is_available(place) && place->open != NULL && now >= place->open->expiry) {
            cancel_ticket(&place->open, P2PI_REFUSED_EXPIRED);
            p2pi_meeting_log(self->meeting, P2P_LOG_WARNING, "the ticket for node %zu has expired",
                             p2pi_guest_list_rank(self, rank));
        }
    }
}

/* Returns true if two sites have the same key, or would listen at the same endpoint. */
static bool
conflict(const p2p_peer *a, const p2p_peer *b)
{
    return strcmp(a->public_key, b->public_key) == 0 ||
           (strcmp(a->endpoint, b->endpoint) == 0 && !p2pi_endpoint_is_outbound(a->endpoint));
}

/*
 * Returns false if another site has the key or endpoint of `record`. An absent guest has released its port, so its
 * conflicting record is removed or changed instead.
 */
static bool
claim(p2pi_guest_list *self, size_t rank, const p2p_peer *record)
{
    for (size_t seat = 0; seat < p2p_swarm_size(self->members); seat++) {
        p2p_peer member;

        p2pi_swarm_peer_record(self->members, seat, &member);
        if (conflict(&member, record))
            return false;
    }
    for (size_t i = 0; i < self->nodes; i++) {
        if (i == rank || !conflict(&self->records[i], record))
            continue;
        if (i == 0 || !self->places[i].is_absent)
            return false;
        if (self->secret != NULL || strcmp(self->records[i].public_key, record->public_key) == 0)
            p2pi_guest_list_remove(self, i, P2PI_REFUSED_WITHDRAWN);
        else
            strcpy(self->records[i].endpoint, "nat"); /* until it returns with another port */
    }
    return true;
}

static bool
has_name(const p2pi_guest_list *self, const char *name)
{
    for (size_t i = 0; i < self->nodes; i++)
        if (strcmp(self->records[i].name, name) == 0)
            return true;
    return false;
}

/* Sites on one machine have the same default name. The rank is appended if it fits. */
static void
enter_peer_record(p2pi_guest_list *self, size_t rank, p2p_peer record)
{
    char longer[2 * sizeof record.name];

    if (record.name[0] != '\0' && has_name(self, record.name)) {
        snprintf(longer, sizeof longer, "%s-%zu", record.name, rank);
        strcpy(record.name, strlen(longer) < sizeof record.name && !has_name(self, longer) ? longer : "");
    }
    self->records[rank] = record;
}

/* Give an available place to a new guest, replacing any previous one and using up the open ticket. */
static p2pi_admission
arrive(p2pi_guest_list *self, size_t rank, const p2pi_knock *knock)
{
    p2pi_place *place = &self->places[rank];

    if (!is_available(place))
        return P2PI_REFUSED_WITHDRAWN;
    if (!claim(self, rank, &knock->record))
        return P2PI_REFUSED_DUPLICATE;
    p2pi_guest_list_remove(self, rank, P2PI_REFUSED_WITHDRAWN);
    place->serial = ++self->arrivals;
    place->used = place->open;
    cancel_ticket(&place->open, P2PI_REFUSED_USED);
    enter_peer_record(self, rank, knock->record);
    return P2PI_ADMITTED;
}

static bool
holds_place(const p2pi_guest_list *self, size_t rank, const p2pi_knock *knock)
{
    return strcmp(self->records[rank].public_key, knock->record.public_key) == 0;
}

/* A guest that returns may have another address. */
static p2pi_admission
readmit(p2pi_guest_list *self, size_t rank, const p2p_peer *record)
{
    if (strcmp(self->records[rank].endpoint, record->endpoint) == 0)
        return P2PI_ADMITTED;
    if (!claim(self, rank, record))
        return P2PI_REFUSED_DUPLICATE;
    strcpy(self->records[rank].endpoint, record->endpoint);
    self->roster++;
    self->changes++;
    return P2PI_ADMITTED;
}

/* An open ticket admits anyone until it expires, and a used one only the guest that holds its place. */
static p2pi_admission
admit_by_ticket(p2pi_guest_list *self, const p2pi_knock *knock, double now, size_t *rank)
{
    const p2pi_issued_ticket *ticket = find_ticket(self, knock->secret);

    if (ticket == NULL)
        return P2PI_REFUSED_UNKNOWN;
    *rank = ticket->rank;
    if (ticket->fate != P2PI_ADMITTED)
        return ticket == self->places[*rank].used && holds_place(self, *rank, knock)
                   ? readmit(self, *rank, &knock->record)
                   : ticket->fate;
    return now < ticket->expiry ? arrive(self, *rank, knock) : P2PI_REFUSED_EXPIRED;
}

/*
 * Handle a second process that claims an occupied rank, as a restarted rank does with its new key. It is refused if
 * the first process is still knocking, and otherwise waits for that process to be marked absent.
 */
static p2pi_admission
contest(p2pi_place *place, double now)
{
    if (now >= place->contested_until)
        place->contested_until = now + CONTEST;
    if (place->heard > place->contested_until - CONTEST + IN_TRANSIT) {
        place->contested_until = 0;
        return P2PI_REFUSED_RANK;
    }
    place->knock.stance = P2PI_GUEST_WAITS;
    return P2PI_UNDECIDED;
}

static p2pi_admission
admit_by_secret(p2pi_guest_list *self, const p2pi_knock *knock, double now, size_t *rank)
{
    if (sodium_memcmp(self->secret, knock->secret, P2PI_SECRET_BYTES) != 0)
        return P2PI_REFUSED_UNKNOWN;
    if (knock->nodes != self->nodes)
        return P2PI_REFUSED_NODES;
    if ((*rank = knock->rank) == 0 || *rank >= self->nodes)
        return P2PI_REFUSED_RANK;
    if (holds_place(self, *rank, knock))
        return P2PI_ADMITTED;
    if (knock->stance == P2PI_GUEST_LEAVES) /* a refused process that says goodbye is not claiming the place */
        return P2PI_REFUSED_RANK;
    return is_available(&self->places[*rank]) ? arrive(self, *rank, knock) : contest(&self->places[*rank], now);
}

p2pi_admission
p2pi_guest_list_admit(p2pi_guest_list *self, const p2pi_knock *knock, double now, size_t *rank)
{
    const p2pi_admission refusal =
        self->secret != NULL ? admit_by_secret(self, knock, now, rank) : admit_by_ticket(self, knock, now, rank);
    p2pi_place *place;

    if (refusal != P2PI_ADMITTED)
        return refusal;
    place = &self->places[*rank];
    if (knock->stance == P2PI_GUEST_LEAVES) {
        if (!place->is_absent)
            mark_absent(self, *rank, knock->trouble);
    } else {
        if (place->is_absent)
            p2pi_meeting_log(self->meeting, P2P_LOG_NOTICE, "%s %s", p2pi_guest_list_label(self, *rank).s,
                             place->heard != 0 ? "is back" : "has arrived");
        if (place->is_absent || place->heard == 0)
            self->news = (p2pi_news){ .trouble = P2PI_TROUBLE_NONE };
        place->is_absent = false;
    }
    place->knock = *knock;
    if (now < place->contested_until && knock->stance == P2PI_GUEST_AGREES)
        place->knock.stance = P2PI_GUEST_WAITS;
    place->heard = now;
    return P2PI_ADMITTED;
}
