/* Implements p2p_swarm_invite by combining the inviter's message loop (reception.h) with the agreement (agenda.h). */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/swarm/configuration.h"
#include "core/transport/endpoint.h"
#include "start/meeting/agenda.h"
#include "start/meeting/meeting_log.h"
#include "start/meeting/own_peer_record.h"
#include "start/meeting/reception.h"

#include <p2popt/internal/swarm_details.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    p2p_invitation_config meeting;
    p2pi_reception reception;
    p2pi_agenda agenda;
    p2pi_journal journal;
    p2p_swarm *settings;
} invitation;

/* Record this site's signing key as the one that admits later members. */
static p2p_status
name_admitter(invitation *self)
{
    char key[sizeof((p2p_peer *)0)->signing_key];

    P2P_TRY(p2p_identity_signing_key(self->meeting.identity, key));
    return p2p_swarm_set_admitter(self->settings, key);
}

static p2p_status
take_settings(invitation *self, const p2p_swarm *settings)
{
    const char *data = p2p_swarm_get(settings, "data");
    char seconds[16];

    P2P_TRY(p2p_swarm_copy_settings(&self->settings, settings));
    snprintf(seconds, sizeof seconds, "%d", P2PI_INVITATION_SECONDS);
    if (!p2pi_swarm_is_given(settings, "connect-timeout"))
        P2P_TRY(p2p_swarm_set(self->settings, "connect-timeout", seconds));
    if (settings->values.seats > 0)
        P2P_TRY(name_admitter(self));
    self->agenda = (p2pi_agenda){ .meeting = &self->meeting,
                                  .settings = self->settings,
                                  .door = self->reception.ticket.address,
                                  .journal = &self->journal,
                                  .proposal = { .meeting = &self->meeting, .data = *data != '\0' ? data : NULL } };
    self->reception.ticket.needs_table = *data != '\0';
    self->reception.seconds = self->settings->values.connect_timeout;
    return P2P_OK;
}

/*
 * Open the saved meeting, which is resumed only if its subject matches. The subject lists everything that the tickets
 * depend on, except the address. If other settings change, the guests merely have to agree again.
 */
static p2p_status
open_journal(invitation *self)
{
    const p2p_invitation_config *m = &self->meeting;
    char subject[sizeof self->journal.subject];
    p2p_status st;

    snprintf(subject, sizeof subject, "%s %zu %d %.240s", m->identity->public_key, self->reception.nodes,
             self->reception.ticket.needs_table, m->relay != NULL ? m->relay : "");
    st = p2pi_journal_open(&self->journal, m->journal, subject);
    if (self->journal.is_continued)
        p2pi_meeting_log(m, P2P_LOG_NOTICE, "continuing the invitation of %s: its tickets stay valid", m->journal);
    if (self->journal.is_other)
        p2pi_meeting_log(m, P2P_LOG_WARNING,
                         "%s is for other sites or another relay: this is a new invitation, with new tickets",
                         m->journal);
    return st;
}

/* Create the inviter's peer record, and put the address and key at which guests reach it into the ticket. */
static p2p_status
open_door(invitation *self)
{
    p2p_invitation_config *m = &self->meeting;
    p2pi_reception *r = &self->reception;
    char *address = r->ticket.address;
    p2p_peer *own = &r->records[0];

    snprintf(address, sizeof r->ticket.address, "relay://%s", m->relay != NULL ? m->relay : "");
    if (m->relay != NULL && !p2pi_ticket_is_address(address))
        return p2p_fail(P2P_EINVAL, "relay \"%.80s\": expected HOST:PORT", m->relay);
    P2P_TRY(p2pi_own_peer_record(own, m, m->relay != NULL ? address : NULL, self->journal.endpoint));
    if (m->relay == NULL)
        strcpy(address, own->endpoint);
    strcpy(r->ticket.key, own->public_key);
    return P2P_OK;
}

/* Set up the inviter as node 0. A resumed meeting without a relay must keep the address that its tickets name. */
static p2p_status
take_place(invitation *self, size_t guests)
{
    const p2p_invitation_config *m = &self->meeting;
    p2pi_reception *r = &self->reception;
    const char *address = r->ticket.address;

    r->nodes = 1 + guests;
    if ((r->records = calloc(r->nodes, sizeof *r->records)) == NULL)
        return p2pi_fail_memory("meeting", r->nodes * sizeof *r->records);
    P2P_TRY(open_journal(self));
    P2P_TRY(open_door(self));
    if (self->journal.is_continued && !p2pi_endpoint_is_relay(address) &&
        strcmp(self->journal.endpoint, address) != 0)
        return p2p_fail(P2P_EIO,
                        "the tickets name %s, but this site is now at %s: give that host and free its port, or "
                        "delete %s to start over",
                        self->journal.endpoint, address, m->journal);
    strcpy(self->journal.endpoint, r->records[0].endpoint);
    if (!p2pi_endpoint_is_relay(address) || m->listen_fd <= 0)
        return P2P_OK;
    return p2pi_beacon_start(&self->agenda.edges.beacon, m->listen_fd,
                             m->listen != NULL ? m->listen : r->records[0].endpoint, m->identity->public_key);
}

/*
 * Obtain the agreed swarm by running the meeting, or from the journal if it has already been decided. In that case
 * the inviter does not listen again, and a guest that missed the decision detects the running nodes (edge_test.h).
 */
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
    if (st == P2P_OK && strcmp(p2p_swarm_endpoint(*out, 0), self->reception.records[0].endpoint) != 0)
        p2pi_meeting_close_port(&self->meeting);
    return st;
}

p2p_status
p2p_swarm_invite(p2p_swarm **out, const p2p_swarm *settings, size_t guests, p2p_invitation_config *meeting)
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
    P2P_TRY(p2pi_meeting_read(&self.meeting, meeting));
    st = p2pi_reception_check(&self.meeting, guests);
    if (st == P2P_OK)
        st = take_settings(&self, settings);
    if (st == P2P_OK)
        st = take_place(&self, guests);
    if (st == P2P_OK)
        st = decide(&self, out);
    p2pi_agenda_close(&self.agenda);
    p2pi_journal_close(&self.journal);
    p2p_swarm_destroy(&self.settings);
    free(self.reception.records);
    return p2pi_meeting_conclude(meeting, &self.meeting, out, st);
}
