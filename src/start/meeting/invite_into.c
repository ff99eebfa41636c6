/*
 * Implements p2p_swarm_invite_into, a meeting that admits one guest to a running swarm. The guest first confirms the
 * current members. The inviter then signs the guest's peer record and proposes the membership that includes it.
 */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/swarm/seats.h"
#include "core/transport/endpoint.h"
#include "start/meeting/meeting_log.h"
#include "start/meeting/offer.h"
#include "start/meeting/own_peer_record.h"
#include "start/meeting/proposal.h"
#include "start/meeting/reception.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Sites on one machine take consecutive ports, so the port of the meeting is not the next one. */
enum { PORT_DISTANCE = 100, PORT_MAX = 65535 };

typedef struct {
    p2p_invitation_config meeting;
    p2p_swarm *swarm;
    char *settings;
    size_t seat;
    uint32_t columns; /* their digest */
    bool is_signed;
    uint64_t roster; /* version of the guest list when the peer record was signed */
    p2p_peer records[2];
    p2pi_reception reception;
} late_invitation;

static p2p_status
publish_proposal(late_invitation *self, p2pi_guest_list *list, p2pi_step step)
{
    char *text = p2pi_proposal_format_late(self->settings, self->swarm, self->seat, self->columns);
    const p2p_status st = text != NULL ? p2pi_guest_list_publish(list, (char)step, text)
                                       : p2pi_fail_memory("meeting", strlen(self->settings));

    free(text);
    return st;
}

/*
 * Sign the guest's peer record and give it the seat (a vacant rank). Sites on one machine have the same default name,
 * so a duplicate name gets the seat as a suffix, or is dropped if that does not help.
 */
static p2p_status
sign_peer_record(late_invitation *self, p2p_peer record)
{
    char longer[2 * sizeof record.name];

    snprintf(longer, sizeof longer, "%s-%zu", record.name, self->seat);
    if (p2pi_seats_check_unique(self->swarm, &record) != P2P_OK && strlen(longer) < sizeof record.name)
        strcpy(record.name, longer);
    if (p2pi_seats_check_unique(self->swarm, &record) != P2P_OK)
        record.name[0] = '\0';
    return p2p_swarm_fill_seat(self->swarm, self->meeting.identity, &record, &self->seat);
}

/*
 * Advance the admission: propose the current members, sign the guest's record once it agrees, and finish when it has
 * agreed again.
 */
static p2p_status
lead(void *user, p2pi_guest_list *list, bool *is_done)
{
    late_invitation *self = user;

    if (self->is_signed && (self->roster != list->roster || list->places[1].is_absent))
        return p2p_fail(P2P_EREFUSED, "%s left the meeting after receiving its seat: if it does not start, remove it",
                        p2p_swarm_label(self->swarm, self->seat).s);
    if (list->offer == NULL || list->offered != list->roster)
        return publish_proposal(self, list, P2PI_STEP_MEMBERS);
    if (!p2pi_guest_list_all_agree(list))
        return P2P_OK;
    *is_done = self->is_signed;
    if (self->is_signed)
        return P2P_OK;
    P2P_TRY(sign_peer_record(self, self->records[1]));
    self->is_signed = true;
    self->roster = list->roster;
    return publish_proposal(self, list, P2PI_STEP_PROMISE);
}

static void
move_port(char *endpoint, size_t cap)
{
    char *colon = strrchr(endpoint, ':');
    const long port = strtol(colon + 1, NULL, 10);

    snprintf(colon, cap - (size_t)(colon - endpoint), ":%ld",
             port + PORT_DISTANCE <= PORT_MAX ? port + PORT_DISTANCE : port - PORT_DISTANCE);
}

/* Choose the ticket's address: the given relay or host, or else node 0's relay, or its endpoint with another port. */
static p2p_status
open_door(late_invitation *self)
{
    p2p_invitation_config *m = &self->meeting;
    p2pi_ticket *ticket = &self->reception.ticket;
    p2p_peer door;

    p2pi_swarm_peer_record(self->swarm, 0, &self->records[0]);
    if (strcmp(self->records[0].public_key, m->identity->public_key) != 0)
        return p2p_fail(P2P_EINVAL, "key %.40s: expected the key of node 0", m->identity->public_key);
    strcpy(ticket->key, m->identity->public_key);
    if (m->relay != NULL)
        snprintf(ticket->address, sizeof ticket->address, "relay://%s", m->relay);
    else
        snprintf(ticket->address, sizeof ticket->address, "%s", self->records[0].endpoint);
    if (m->host == NULL && !p2pi_ticket_is_address(ticket->address))
        return p2p_fail(P2P_EINVAL, "no guest can reach %.80s: expected a `relay` as HOST:PORT, or a `host`",
                        ticket->address);
    if (m->relay != NULL || (m->host == NULL && p2pi_endpoint_is_relay(ticket->address)))
        return P2P_OK;
    if (m->host == NULL) {
        move_port(ticket->address, sizeof ticket->address);
        m->host = ticket->address + strlen("tcp://");
    }
    P2P_TRY(p2pi_own_peer_record(&door, m, NULL, ""));
    strcpy(ticket->address, door.endpoint);
    return P2P_OK;
}

static p2p_status
invite(late_invitation *self)
{
    p2pi_reception *r = &self->reception;

    P2P_TRY(p2pi_reception_check(&self->meeting, 1));
    P2P_TRY(p2pi_seats_find(self->swarm, self->meeting.identity, &self->seat));
    P2P_TRY(p2pi_offer_make(&self->settings, self->swarm));
    P2P_TRY(open_door(self));
    r->ticket.needs_table = self->swarm->values.data.s[0] != '\0';
    self->columns = p2pi_offer_columns(self->swarm);
    r->members = self->swarm;
    r->seat = self->seat;
    P2P_TRY(p2pi_reception_run(r));
    p2pi_meeting_log(&self->meeting, P2P_LOG_NOTICE, "%s has received its peer record; the swarm code is %s",
                     p2p_swarm_label(self->swarm, self->seat).s, p2p_swarm_code(self->swarm).s);
    return P2P_OK;
}

p2p_status
p2p_swarm_invite_into(p2p_swarm *swarm, p2p_invitation_config *meeting)
{
    P2PI_NO_CANCEL;
    late_invitation self = { .swarm = swarm,
                             .reception = { .meeting = &self.meeting,
                                            .records = self.records,
                                            .nodes = 2,
                                            .seconds = P2PI_INVITATION_SECONDS,
                                            .lead = lead,
                                            .user = &self } };
    p2p_status st;

    if (swarm == NULL || meeting == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(p2pi_meeting_read(&self.meeting, meeting));
    st = invite(&self);
    p2pi_meeting_close_port(&self.meeting);
    free(self.settings);
    return st;
}
