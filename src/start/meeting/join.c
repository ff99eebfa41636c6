/* Implements p2p_swarm_join on top of the guest's side of a meeting (attendance.h). */
#include "core/base/clock.h"
#include "core/base/host.h"
#include "core/swarm/configuration.h"
#include "start/meeting/attendance.h"
#include "start/meeting/meeting_code.h"
#include "start/meeting/meeting_log.h"
#include "start/meeting/offer.h"
#include "start/meeting/own_peer_record.h"

#include <p2popt/internal/units.h>
#include <string.h>
#include <time.h>

/*
 * Detect mistakes before contacting the inviter, which would use up the ticket. A resumed meeting ignores the expiry,
 * since it applies only to the first use.
 */
static p2p_status
check_ticket(const p2pi_attendance *self)
{
    const double age = (double)time(NULL) - (double)self->ticket.expiry;

    if (age > 0 && !self->journal.is_continued)
        return p2p_fail(P2P_EREFUSED, "the ticket expired %s ago, by the clock of this machine: ask for a new one",
                        p2p_quantity_format(P2P_TIME, age).s);
    if (self->ticket.needs_table && self->meeting.data == NULL)
        return p2p_fail(P2P_EINVAL,
                        "the ticket is for a site with a data set: expected a join with the member `data`");
    if (!self->ticket.needs_table && self->meeting.data != NULL)
        return p2p_fail(P2P_EINVAL, "%s: the ticket is for a swarm without data sets: expected no file",
                        self->meeting.data);
    return self->meeting.data != NULL ? p2pi_offer_check_table(self->meeting.data) : P2P_OK;
}

/*
 * Contact the inviter, moving to another port whenever it reports a duplicate endpoint. The port of another member on
 * this machine looks free while that member's node is not running.
 */
static p2p_status
visit_with_free_port(p2pi_attendance *self, int waits_for_inviter, p2p_swarm **out)
{
    p2p_status st;

    do {
        if (strcmp(self->journal.endpoint, self->record.endpoint) != 0) {
            strcpy(self->journal.endpoint, self->record.endpoint);
            P2P_TRY(p2pi_journal_save(&self->journal));
        }
        st = p2pi_attendance_visit(self, waits_for_inviter, out);
        if (self->last.refusal == P2PI_REFUSED_DUPLICATE)
            p2pi_edge_test_close(&self->edges); /* its beacon has the port */
    } while (self->last.refusal == P2PI_REFUSED_DUPLICATE &&
             p2pi_own_peer_record_move(&self->record, &self->meeting));
    return st;
}

static double
max_wait(const p2pi_attendance *self)
{
    return self->proposal.preview != NULL ? self->proposal.preview->values.connect_timeout : P2PI_INVITATION_SECONDS;
}

/*
 * Keep contacting the inviter until the swarm is agreed. The first contact must succeed promptly, since the address
 * may be wrong. After that, the guest waits long enough for the inviter to be restarted.
 */
static p2p_status
attend(p2pi_attendance *self, p2p_swarm **out)
{
    double heard = p2pi_clock();
    p2p_status st = visit_with_free_port(self, self->journal.is_continued, out);

    if (!self->journal.is_continued && !self->last.has_knocked)
        p2pi_journal_remove(&self->journal);
    while (st == P2P_OK && *out == NULL) {
        if (self->last.was_heard)
            heard = p2pi_clock();
        if (p2pi_clock() - heard > max_wait(self))
            return p2p_fail(P2P_ETIMEDOUT, "the inviter at %s has not answered for %s: ask for a new ticket",
                            self->ticket.address, p2p_quantity_format(P2P_TIME, max_wait(self)).s);
        P2P_TRY(visit_with_free_port(self, 1, out));
    }
    return st;
}

/* The journal is labelled with the pair code, which identifies the ticket and key without revealing the secret. */
static p2p_status
join(p2pi_attendance *self, p2p_swarm **out)
{
    const p2p_code code = p2pi_pair_code(self->ticket.key, self->meeting.identity->public_key, self->ticket.secret);

    P2P_TRY(p2pi_attendance_open(self, code.s, self->meeting.data));
    P2P_TRY(check_ticket(self));
    P2P_TRY(p2pi_own_peer_record(&self->record, &self->meeting, self->ticket.address, self->journal.endpoint));
    if (self->journal.is_continued)
        p2pi_meeting_log(&self->meeting, P2P_LOG_NOTICE, "continuing the meeting of %s", self->journal.path);
    p2pi_meeting_log(&self->meeting, P2P_LOG_NOTICE, "pair code %s: the inviter must see this code to approve",
                     code.s);
    return attend(self, out);
}

p2p_status
p2p_swarm_join(p2p_swarm **out, const char *ticket, p2p_invitation_config *meeting)
{
    P2PI_NO_CANCEL;
    p2pi_attendance self = { .misses_inviter = false };
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || ticket == NULL || meeting == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(p2pi_meeting_read(&self.meeting, meeting));
    st = p2pi_ticket_parse(&self.ticket, ticket);
    if (st == P2P_OK)
        st = join(&self, out);
    p2pi_attendance_close(&self);
    return p2pi_meeting_conclude(meeting, &self.meeting, out, st);
}
