/* p2p_swarm_follow: the visit of an old member, whose offer is a proposal (generation.h). */
#include "base/clock.h"
#include "base/fail.h"
#include "base/host.h"
#include "meeting/generation.h"
#include "meeting/meeting_log.h"
#include "meeting/offer.h"
#include "meeting/own_card.h"
#include "meeting/visit.h"
#include "swarm/description.h"
#include "transport/endpoint.h"

#include <p2popt/unstable/swarm_details.h>
#include <p2popt/unstable/units.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* Seconds for which a member waits at a port and at a relay, and after a failure of the way there. */
enum { AT_PORT = 2, AT_RELAY = 20, PAUSE = 2 };

typedef struct {
    p2p_meeting meeting;
    size_t rank;
    char *proposal; /* without its first character */
    p2p_swarm *next;
    int was_asked, has_agreed, has_asked_own_node, has_trouble;
} follower;

/* ---- the proposal */

/* The inviter may add sites. It must not replace a member, or move one to another address. */
static p2p_status
check_succession(const follower *self, size_t rank)
{
    const p2p_swarm *previous = self->meeting.previous;

    if (rank != self->rank || p2p_swarm_size(self->next) <= p2p_swarm_size(previous) ||
        strcmp(p2p_swarm_get(self->next, "previous"), p2pi_generation_link(previous).s) != 0)
        return p2p_fail(P2P_EPROTO, "the proposal of the inviter does not continue the description of this site");
    for (size_t i = 0; i < p2p_swarm_size(previous); i++) {
        char before[P2PI_CARD_TEXT], after[P2PI_CARD_TEXT];
        p2p_card card;

        p2pi_swarm_card(previous, i, &card);
        p2pi_card_format(&card, before);
        p2pi_swarm_card(self->next, i, &card);
        p2pi_card_format(&card, after);
        if (strcmp(before, after) != 0)
            return p2p_fail(P2P_EPROTO, "the proposal of the inviter changes %s", p2p_swarm_label(previous, i).s);
    }
    return P2P_OK;
}

static p2p_status
open_proposal(follower *self, size_t rank, size_t nodes)
{
    const char *text = self->proposal, *separator = strchr(text, P2PI_PROPOSAL_SEPARATOR);
    const char *data = p2p_swarm_get(self->meeting.previous, "data");
    p2p_card *cards = calloc(nodes + 1, sizeof *cards);
    p2p_status st;

    if (cards == NULL)
        return p2pi_fail_memory("meeting", nodes * sizeof *cards);
    if (separator == NULL)
        st = p2p_fail(P2P_EPROTO, "the proposal of the inviter has no settings");
    else if ((st = p2pi_cards_parse(cards, nodes, (p2pi_span){ text, (size_t)(separator - text) })) == P2P_OK)
        st = p2pi_offer_open(&self->next, separator + 1, data[0] != '\0' ? data : NULL, cards, nodes);
    free(cards);
    return st == P2P_OK ? check_succession(self, rank) : st;
}

static p2p_status
take_proposal(follower *self, const char *text, size_t rank, size_t nodes)
{
    if (self->proposal != NULL && strcmp(self->proposal, text) == 0)
        return P2P_OK;
    free(self->proposal);
    p2p_swarm_destroy(&self->next);
    self->was_asked = self->has_agreed = 0;
    if ((self->proposal = strdup(text)) == NULL)
        return p2pi_fail_memory("meeting", strlen(text));
    return open_proposal(self, rank, nodes);
}

static p2p_status
ask(follower *self)
{
    const p2p_meeting *m = &self->meeting;
    const p2p_status st =
        m->agree != NULL ? P2PI_CALLBACK(m->agree(m->user, self->next, self->rank, self->was_asked)) : P2P_OK;

    self->was_asked = 1;
    self->has_agreed = st == P2P_OK;
    return st;
}

static p2p_status
consider(void *user, const char *offer, size_t rank, size_t nodes, int again)
{
    follower *self = user;
    p2p_status st = P2P_OK;

    if (offer[0] != P2PI_PROPOSAL_ASKS && offer[0] != P2PI_PROPOSAL_STOPS)
        return p2p_fail(P2P_EPROTO, "the inviter has sent no proposal for a new generation");
    if ((!again && (st = take_proposal(self, offer + 1, rank, nodes)) != P2P_OK) ||
        (!self->has_agreed && (st = ask(self)) != P2P_OK) || offer[0] == P2PI_PROPOSAL_ASKS)
        return st;
    return p2pi_generation_stop(&self->meeting, &self->has_asked_own_node) ? P2P_OK : P2P_ETIMEDOUT;
}

/* ---- the search for the meeting */

/* The cards of the proposal count, because the member has agreed to them. *was_heard: the meeting was there. */
static p2p_status
visit_once(follower *self, const p2pi_ticket *ticket, int *was_heard)
{
    p2pi_visit visit = { .meeting = &self->meeting,
                         .ticket = ticket,
                         .seconds = p2pi_endpoint_is_relay(ticket->address) ? AT_RELAY : AT_PORT,
                         .was_heard = was_heard,
                         .consider = consider,
                         .user = self };
    p2p_card *cards;
    p2p_status st;

    p2pi_swarm_card(self->meeting.previous, self->rank, &visit.card);
    st = p2pi_visit_run(&visit, &cards);
    free(cards);
    if (st == P2P_OK && !p2pi_generation_stop(&self->meeting, &self->has_asked_own_node))
        return p2p_fail(P2P_EPROTO, "the inviter starts the new generation, but the earlier run has not ended");
    return st;
}

/* A relay or a proxy may be back long before the next meeting. */
static p2p_status
outlast_trouble(follower *self)
{
    const double until = p2pi_clock() + PAUSE;
    p2p_status st = P2P_OK;

    if (!self->has_trouble)
        p2pi_meeting_log(&self->meeting, P2PI_MEETING_WARNING, "%s; trying again", p2p_last_error());
    self->has_trouble = 1;
    while (p2pi_clock() < until && (st = p2pi_meeting_wait(&self->meeting)) == P2P_OK)
        poll(NULL, 0, 50);
    return st;
}

/* A knock must not reach a running node. After the run, a meeting that began during it is still at the second port. */
static p2p_status
search(follower *self, p2pi_ticket *ticket)
{
    const p2p_meeting *m = &self->meeting;
    const double timeout = m->previous->values.connect_timeout;
    double idle_since = p2pi_clock();
    p2p_status st;

    for (unsigned attempt = 0; p2pi_clock() - idle_since < timeout; attempt++) {
        const int is_running = p2pi_generation_is_running(m);
        int was_heard = 0;

        if (is_running)
            idle_since = p2pi_clock();
        if ((st = p2pi_generation_address(m, is_running || attempt % 2 == 1, ticket)) != P2P_OK)
            return st;
        if (attempt == 0)
            p2pi_meeting_log(m, P2PI_MEETING_NOTICE, "waiting for an invitation of %s at %s",
                             p2p_swarm_label(m->previous, 0).s, ticket->address);
        st = visit_once(self, ticket, &was_heard);
        if (was_heard || (st != P2P_ETIMEDOUT && (st != P2P_EIO || (st = outlast_trouble(self)) != P2P_OK)))
            return st;
    }
    return p2p_fail(P2P_ETIMEDOUT, "%s has not invited for %s: it must run an invitation with `previous`",
                    p2p_swarm_label(m->previous, 0).s, p2p_quantity_format(P2P_TIME, timeout).s);
}

p2p_status
p2p_swarm_follow(p2p_swarm **out, p2p_meeting *meeting)
{
    P2PI_NO_CANCEL;
    follower self = { .proposal = NULL };
    p2pi_ticket ticket = { .expiry = 0 };
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || meeting == NULL)
        return p2pi_fail_null(__func__);
    if ((st = p2pi_meeting_read(&self.meeting, meeting)) != P2P_OK)
        return st;
    if ((st = p2pi_generation_rank(&self.meeting, &self.rank)) == P2P_OK && self.rank == 0)
        st = p2p_fail(P2P_EINVAL, "this site is node 0, which invites: expected an invitation with `previous`");
    if (st == P2P_OK && (st = p2pi_generation_secret(&self.meeting, 0, ticket.secret)) == P2P_OK)
        st = search(&self, &ticket);
    sodium_memzero(&ticket, sizeof ticket);
    free(self.proposal);
    *out = self.next;
    return p2pi_meeting_conclude(meeting, &self.meeting, out, st);
}
