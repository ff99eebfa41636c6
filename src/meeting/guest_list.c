#include "meeting/guest_list.h"

#include "base/fail.h"
#include "meeting/meeting_log.h"
#include "transport/endpoint.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Seconds: for which two processes may claim one rank, and in which the knock of a dead one may still arrive. */
enum { CONTEST = 2 * P2PI_MEETING_SILENCE, IN_TRANSIT = 1 };

static size_t
capacity(const p2pi_guest_list *self)
{
    return self->nodes - self->first + P2PI_SPARE_TICKETS;
}

p2p_status
p2pi_guest_list_open(p2pi_guest_list *self)
{
    self->places = calloc(self->nodes, sizeof *self->places);
    self->tickets = calloc(capacity(self), sizeof *self->tickets);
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
}

p2p_node_label
p2pi_guest_list_label(const p2pi_guest_list *self, size_t rank)
{
    p2p_node_label label;

    if (self->cards[rank].name[0] != '\0')
        snprintf(label.s, sizeof label.s, "node %zu (%s)", rank, self->cards[rank].name);
    else
        snprintf(label.s, sizeof label.s, "node %zu", rank);
    return label;
}

/* ---- tickets */

static void
cancel(p2pi_issued_ticket **ticket, p2pi_admission fate)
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

static int
is_available(const p2pi_place *place)
{
    return place->serial == 0 || place->is_absent;
}

p2p_status
p2pi_guest_list_issue(p2pi_guest_list *self, double now, const p2pi_issued_ticket **out)
{
    *out = NULL;
    for (size_t rank = self->first; rank < self->nodes && self->secret == NULL; rank++) {
        p2pi_place *place = &self->places[rank];

        if (!is_available(place) || place->open != NULL)
            continue;
        if (self->issued == capacity(self))
            return p2p_fail(P2P_EREFUSED, "%d tickets have been replaced, which is the limit: invite again",
                            P2PI_SPARE_TICKETS);
        *out = place->open = &self->tickets[self->issued++];
        *place->open = (p2pi_issued_ticket){ .rank = rank, .expiry = now + self->meeting->lifetime };
        randombytes_buf(place->open->secret, P2PI_SECRET_BYTES);
        break;
    }
    return P2P_OK;
}

/* ---- guests */

void
p2pi_guest_list_remove(p2pi_guest_list *self, size_t rank, p2pi_admission refusal)
{
    p2pi_place *place = &self->places[rank];

    cancel(&place->used, refusal);
    *place = (p2pi_place){ .open = place->open };
    memset(&self->cards[rank], 0, sizeof *self->cards);
}

void
p2pi_guest_list_review(p2pi_guest_list *self, double now)
{
    for (size_t rank = self->first; rank < self->nodes; rank++) {
        p2pi_place *place = &self->places[rank];

        if (!is_available(place) && now - place->heard > P2PI_MEETING_SILENCE) {
            place->is_absent = 1;
            p2pi_meeting_log(self->meeting, P2PI_MEETING_WARNING,
                             "%s does not answer: it keeps its place if it returns before the new ticket is used",
                             p2pi_guest_list_label(self, rank).s);
        }
        if (place->open != NULL && now >= place->open->expiry) {
            cancel(&place->open, P2PI_REFUSED_EXPIRED);
            p2pi_meeting_log(self->meeting, P2PI_MEETING_WARNING, "the ticket for node %zu has expired", rank);
        }
    }
}

static int
conflict(const p2p_card *a, const p2p_card *b)
{
    return strcmp(a->public_key, b->public_key) == 0 ||
           (strcmp(a->endpoint, b->endpoint) == 0 && !p2pi_endpoint_is_outbound(a->endpoint));
}

/* Returns 0 if another site has the key or the endpoint. A silent guest loses them: its process has freed the port. */
static int
claim(p2pi_guest_list *self, size_t rank, const p2p_card *card)
{
    for (size_t i = 0; i < self->nodes; i++)
        if (i != rank && conflict(&self->cards[i], card)) {
            if (!self->places[i].is_absent)
                return 0;
            p2pi_guest_list_remove(self, i, P2PI_REFUSED_WITHDRAWN);
        }
    return 1;
}

static int
has_name(const p2pi_guest_list *self, const char *name)
{
    for (size_t i = 0; i < self->nodes; i++)
        if (strcmp(self->cards[i].name, name) == 0)
            return 1;
    return 0;
}

/* Sites on one machine have the same default name. The rank is appended if it fits. */
static void
enter_card(p2pi_guest_list *self, size_t rank, p2p_card card)
{
    char longer[2 * sizeof card.name];

    if (card.name[0] != '\0' && has_name(self, card.name)) {
        snprintf(longer, sizeof longer, "%s-%zu", card.name, rank);
        strcpy(card.name, strlen(longer) < sizeof card.name && !has_name(self, longer) ? longer : "");
    }
    self->cards[rank] = card;
}

static p2pi_admission
arrive(p2pi_guest_list *self, size_t rank, const p2pi_knock *knock)
{
    p2pi_place *place = &self->places[rank];

    if (!is_available(place))
        return P2PI_REFUSED_RANK;
    if (!claim(self, rank, &knock->card))
        return P2PI_REFUSED_DUPLICATE;
    p2pi_guest_list_remove(self, rank, P2PI_REFUSED_WITHDRAWN);
    place->serial = ++self->arrivals;
    place->used = place->open;
    cancel(&place->open, P2PI_REFUSED_USED);
    enter_card(self, rank, knock->card);
    return P2PI_ADMITTED;
}

static int
holds(const p2pi_guest_list *self, size_t rank, const p2pi_knock *knock)
{
    return strcmp(self->cards[rank].public_key, knock->card.public_key) == 0;
}

static p2pi_admission
admit_by_ticket(p2pi_guest_list *self, const p2pi_knock *knock, double now, size_t *rank)
{
    const p2pi_issued_ticket *ticket = find_ticket(self, knock->secret);

    if (ticket == NULL)
        return P2PI_REFUSED_UNKNOWN;
    *rank = ticket->rank;
    if (ticket->fate != P2PI_ADMITTED)
        return ticket == self->places[*rank].used && holds(self, *rank, knock) ? P2PI_ADMITTED : ticket->fate;
    return now < ticket->expiry ? arrive(self, *rank, knock) : P2PI_REFUSED_EXPIRED;
}

/* A rank that starts again has a new key. It gets its place when the first process is silent, or is refused. */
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
    if ((*rank = knock->rank) < self->first || *rank >= self->nodes)
        return P2PI_REFUSED_RANK;
    if (holds(self, *rank, knock))
        return P2PI_ADMITTED;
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
    if (place->is_absent)
        p2pi_meeting_log(self->meeting, P2PI_MEETING_NOTICE, "%s is back: the new ticket for its place is void",
                         p2pi_guest_list_label(self, *rank).s);
    cancel(&place->open, P2PI_REFUSED_WITHDRAWN);
    place->is_absent = 0;
    place->knock = *knock;
    if (now < place->contested_until && knock->stance == P2PI_GUEST_AGREES)
        place->knock.stance = P2PI_GUEST_WAITS;
    place->heard = now;
    return P2PI_ADMITTED;
}
