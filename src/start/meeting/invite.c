/* p2p_swarm_invite: a reception with an agenda. */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/swarm/description.h"
#include "core/transport/endpoint.h"
#include "core/transport/listener.h"
#include "start/meeting/agenda.h"
#include "start/meeting/generation.h"
#include "start/meeting/meeting_log.h"
#include "start/meeting/offer.h"
#include "start/meeting/own_card.h"
#include "start/meeting/reception.h"

#include <p2popt/unstable/swarm_details.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DAY = 86400, LIFETIME_MAX = 365 * DAY };

typedef struct {
    p2p_meeting meeting;
    p2pi_reception reception;
    p2pi_agenda agenda;
    p2pi_journal journal;
    p2p_swarm *settings;
    int has_second_port; /* listen_fd serves only the meeting */
} invitation;

static p2p_status
check_arguments(p2p_meeting *m, size_t members, size_t guests)
{
    if (m->on_ticket == NULL)
        return p2p_fail(P2P_EINVAL, "p2p_meeting: on_ticket is NULL: expected a function that passes tickets on");
    if (guests == 0 || guests >= P2PI_OFFER_NODES_MAX || members + guests >= P2PI_OFFER_NODES_MAX)
        return p2p_fail(P2P_EINVAL, "%zu guests: expected at least 1, and at most %d nodes in all", guests,
                        P2PI_OFFER_NODES_MAX);
    if (!(m->lifetime >= 0 && m->lifetime <= LIFETIME_MAX))
        return p2p_fail(P2P_EINVAL, "the lifetime of a ticket is invalid: expected up to 365 days");
    if (m->relay == NULL && m->host != NULL && strcmp(m->host, "nat") == 0)
        return p2p_fail(P2P_EINVAL, "host nat: no guest can reach this site: expected a relay");
    if (m->lifetime == 0)
        m->lifetime = DAY;
    return P2P_OK;
}

static p2p_status
take_settings(invitation *self, const p2p_swarm *settings)
{
    const char *data = p2p_swarm_get(settings, "data");
    char seconds[16];
    p2p_status st = p2p_swarm_copy_settings(&self->settings, settings);

    snprintf(seconds, sizeof seconds, "%d", P2PI_INVITATION_SECONDS);
    if (st == P2P_OK && !p2pi_swarm_is_given(settings, "connect-timeout"))
        st = p2p_swarm_set(self->settings, "connect-timeout", seconds);
    if (st != P2P_OK)
        return st;
    self->agenda = (p2pi_agenda){ .meeting = &self->meeting,
                                  .settings = self->settings,
                                  .door = self->reception.ticket.address,
                                  .journal = &self->journal,
                                  .proposal = { .meeting = &self->meeting, .data = *data != '\0' ? data : NULL } };
    self->reception.ticket.needs_table = *data != '\0';
    self->reception.seconds = self->settings->values.connect_timeout;
    return P2P_OK;
}

/* The subject has all that the tickets depend on, except the address. Other settings only need a new agreement. */
static p2p_status
open_journal(invitation *self)
{
    const p2p_meeting *m = &self->meeting;
    char subject[sizeof self->journal.subject];
    p2p_status st;

    snprintf(subject, sizeof subject, "%s %zu %d %.40s %.240s", m->identity->public_key, self->reception.nodes,
             self->reception.ticket.needs_table, m->previous != NULL ? p2pi_generation_link(m->previous).s : "",
             m->relay != NULL ? m->relay : "");
    st = p2pi_journal_open(&self->journal, m->journal, subject);
    if (self->journal.is_continued)
        p2pi_meeting_log(m, P2PI_MEETING_NOTICE, "continuing the invitation of %s: its tickets stay valid",
                         m->journal);
    if (self->journal.is_other)
        p2pi_meeting_log(m, P2PI_MEETING_WARNING,
                         "%s is for other sites or another relay: this is a new invitation, with new tickets",
                         m->journal);
    return st;
}

static p2p_status
open_first(invitation *self)
{
    p2p_meeting *m = &self->meeting;
    p2pi_reception *r = &self->reception;
    char *address = r->ticket.address;
    p2p_card *own = &r->cards[0];
    p2p_status st;

    snprintf(address, sizeof r->ticket.address, "relay://%s", m->relay != NULL ? m->relay : "");
    if (m->relay != NULL && !p2pi_ticket_is_address(address))
        return p2p_fail(P2P_EINVAL, "relay \"%.80s\": expected HOST:PORT", m->relay);
    if ((st = p2pi_own_card(own, m, m->relay != NULL ? address : NULL, self->journal.endpoint)) != P2P_OK)
        return st;
    if (m->relay == NULL)
        strcpy(address, own->endpoint);
    strcpy(r->ticket.key, own->public_key);
    return P2P_OK;
}

/* The members keep their cards. A meeting that has begun at the second port stays there. */
static p2p_status
open_next(invitation *self)
{
    p2p_meeting *m = &self->meeting;
    p2pi_reception *r = &self->reception;
    char listen[sizeof r->ticket.address + 8];
    size_t rank;
    p2p_status st = p2pi_generation_rank(m, &rank);
    int is_beside_node;

    if (st != P2P_OK)
        return st;
    if (rank > 0)
        return p2p_fail(P2P_EINVAL, "this site is %s, but only %s invites: expected a join with `previous`",
                        p2p_swarm_label(m->previous, rank).s, p2p_swarm_label(m->previous, 0).s);
    for (rank = 0; rank < r->first; rank++)
        p2pi_swarm_card(m->previous, rank, &r->cards[rank]);
    is_beside_node = self->journal.is_continued ? strcmp(self->journal.endpoint, r->cards[0].endpoint) != 0
                                                : p2pi_generation_is_running(m);
    if ((st = p2pi_generation_address(m, is_beside_node, &r->ticket)) != P2P_OK ||
        (st = p2p_swarm_set(self->settings, "previous", p2pi_generation_link(m->previous).s)) != P2P_OK)
        return st;
    if (p2pi_endpoint_is_relay(r->ticket.address)) {
        p2pi_generation_listen(m, &r->cards[0]);
        return P2P_OK;
    }
    snprintf(listen, sizeof listen, "%s", m->listen != NULL ? m->listen : r->cards[0].endpoint);
    if (!p2pi_ticket_is_address(listen))
        return p2p_fail(P2P_EINVAL, "`listen` \"%.80s\": expected tcp://ADDRESS:PORT", listen);
    if ((self->has_second_port = is_beside_node))
        p2pi_generation_second_port(listen, sizeof listen);
    return p2pi_listener_bind(&m->listen_fd, listen, 1);
}

static p2p_status
take_place(invitation *self, size_t guests)
{
    const p2p_meeting *m = &self->meeting;
    p2pi_reception *r = &self->reception;
    const char *address = r->ticket.address;
    p2p_status st;

    r->first = m->previous != NULL ? p2p_swarm_size(m->previous) : 1;
    r->nodes = r->first + guests;
    if ((r->cards = calloc(r->nodes, sizeof *r->cards)) == NULL)
        return p2pi_fail_memory("meeting", r->nodes * sizeof *r->cards);
    if ((st = open_journal(self)) != P2P_OK || (st = m->previous != NULL ? open_next(self) : open_first(self)))
        return st;
    if (self->journal.is_continued && !p2pi_endpoint_is_relay(address) &&
        strcmp(self->journal.endpoint, address) != 0)
        return p2p_fail(P2P_EIO,
                        "the tickets name %s, but this site is now at %s: give that host and free its port, or "
                        "delete %s to start over",
                        self->journal.endpoint, address, m->journal);
    strcpy(self->journal.endpoint, r->cards[0].endpoint);
    if (self->has_second_port)
        strcpy(self->journal.endpoint, address);
    if (!p2pi_endpoint_is_relay(address) || m->listen_fd <= 0)
        return P2P_OK;
    return p2pi_beacon_start(&self->agenda.edges.beacon, m->listen_fd, m->identity->public_key);
}

/* After its decision, the inviter opens no door again. A guest that has missed it finds the nodes (edge_test.h). */
static p2p_status
decide(invitation *self, p2p_swarm **out)
{
    p2pi_meeting_proposal *proposal = &self->agenda.proposal;
    p2p_status st = self->journal.promise != NULL ? p2pi_proposal_recall(proposal, self->journal.promise)
                                                  : p2pi_reception_run(&self->reception);

    if (st == P2P_OK)
        st = p2pi_proposal_conclude(proposal, out);
    if (p2pi_reception_is_over(st))
        p2pi_journal_remove(&self->journal);
    if (st == P2P_OK && strcmp(p2p_swarm_endpoint(*out, 0), self->reception.cards[0].endpoint) != 0)
        self->has_second_port = 1;
    return st;
}

p2p_status
p2p_swarm_invite(p2p_swarm **out, const p2p_swarm *settings, size_t guests, p2p_meeting *meeting)
{
    P2PI_NO_CANCEL;
    invitation self = { .reception = { .meeting = &self.meeting,
                                       .journal = &self.journal,
                                       .lead = p2pi_agenda_lead,
                                       .user = &self.agenda } };
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || settings == NULL || meeting == NULL)
        return p2pi_fail_null(__func__);
    if ((st = p2pi_meeting_read(&self.meeting, meeting)) != P2P_OK)
        return st;
    if ((st = check_arguments(&self.meeting, p2p_swarm_size(self.meeting.previous), guests)) == P2P_OK &&
        (st = take_settings(&self, settings)) == P2P_OK && (st = take_place(&self, guests)) == P2P_OK)
        st = decide(&self, out);
    p2pi_agenda_close(&self.agenda);
    if (self.has_second_port)
        p2pi_meeting_close_port(&self.meeting);
    p2pi_journal_close(&self.journal);
    p2p_swarm_destroy(&self.settings);
    free(self.reception.cards);
    return p2pi_meeting_conclude(meeting, &self.meeting, out, st);
}
