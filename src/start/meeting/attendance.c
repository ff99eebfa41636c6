/*
 * An invited site's side of the agreement on a *proposal*, the members and settings of a swarm. It can span several
 * periods of contact with the inviter (*visits*).
 */
#include "start/meeting/attendance.h"

#include "core/transport/endpoint.h"
#include "start/meeting/meeting_log.h"
#include "start/meeting/own_peer_record.h"

#include <p2popt/internal/swarm_details.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* Seconds to wait for the first reply, directly and through a relay, when the inviter is allowed to be offline. */
enum { AT_PORT = 2, AT_RELAY = 20 };

/* ---- the steps */

static p2p_status
check_members(const p2pi_attendance *self)
{
    const p2pi_meeting_proposal *p = &self->proposal;
    p2p_peer record;

    if (p->swarm == NULL)
        return p2p_fail(P2P_EPROTO, "the inviter's proposal has no members");
    p2pi_swarm_peer_record(p->swarm, p->rank, &record);
    if ((!p->is_late || self->step == P2PI_STEP_PROMISE) && !p2pi_peer_record_is_same_site(&record, &self->record))
        return p2p_fail(P2P_EPROTO, "the members from %s do not include this site as node %zu", self->ticket.address,
                        p->rank);
    p2pi_swarm_peer_record(p->swarm, 0, &record);
    if (strcmp(record.public_key, self->ticket.key) != 0)
        return p2p_fail(P2P_EPROTO, "the members from %s do not include the inviter", self->ticket.address);
    return P2P_OK;
}

/* Start answering the other sites' connectivity probes, if this site has a port. */
static p2p_status
light_beacon(p2pi_attendance *self)
{
    p2p_invitation_config *m = &self->meeting;

    if (self->edges.beacon != NULL || m->listen_fd <= 0)
        return P2P_OK;
    return p2pi_beacon_start(&self->edges.beacon, m->listen_fd, m->listen != NULL ? m->listen : self->record.endpoint,
                             m->identity->public_key);
}

/* An inviter that has decided never reopens its socket, so seeing an earlier step releases this site's commitment. */
static p2p_status
begin_step(p2pi_attendance *self, const char *offer, size_t rank, size_t nodes)
{
    static const char steps[] = { P2PI_STEP_SETTINGS, P2PI_STEP_EDGES, P2PI_STEP_MEMBERS, P2PI_STEP_PROMISE };

    if (memchr(steps, offer[0], sizeof steps) == NULL)
        return p2p_fail(P2P_EPROTO, "the inviter sent no proposal: expected the same version of p2popt");
    self->step = (p2pi_step)offer[0];
    p2pi_edge_test_end(&self->edges);
    if (self->step != P2PI_STEP_PROMISE)
        P2P_TRY(p2pi_journal_promise(&self->journal, NULL));
    P2P_TRY(p2pi_proposal_take(&self->proposal, offer + 1, rank, nodes));
    P2P_TRY(light_beacon(self));
    if (self->step == P2PI_STEP_SETTINGS)
        return P2P_OK;
    P2P_TRY(check_members(self));
    if (self->step != P2PI_STEP_EDGES)
        return P2P_OK;
    if (self->proposal.is_late)
        return p2p_fail(P2P_EPROTO, "the inviter asks for a connectivity test: expected none in a running swarm");
    return p2pi_edge_test_begin(&self->edges, &self->proposal, self->ticket.address);
}

static p2p_status
consider(void *user, const char *offer, size_t rank, size_t nodes, bool again)
{
    p2pi_attendance *self = user;

    if (!again)
        P2P_TRY(begin_step(self, offer, rank, nodes));
    if (self->step == P2PI_STEP_SETTINGS)
        return p2pi_proposal_agree(&self->proposal);
    if (self->step == P2PI_STEP_EDGES)
        return p2pi_edge_test_result(&self->edges, &(p2pi_place_set){ { 0 } }) ? P2P_OK : P2P_EAGAIN;
    P2P_TRY(p2pi_proposal_confirm(&self->proposal));
    if (self->step == P2PI_STEP_MEMBERS)
        return P2P_OK;
    if (self->proposal.is_late) /* no other site depends on it, and running nodes do not imply a decision */
        return P2P_OK;
    return p2pi_journal_promise(&self->journal, self->proposal.text);
}

/* ---- the visits */

/* A site that has committed to a proposal may have missed the decision, so it probes for running neighbours. */
static p2p_status
watch_if_in_doubt(p2pi_attendance *self)
{
    if (self->journal.promise == NULL || self->edges.is_watch)
        return P2P_OK;
    P2P_TRY(p2pi_proposal_recall(&self->proposal, self->journal.promise));
    P2P_TRY(light_beacon(self));
    return p2pi_edge_test_watch(&self->edges, &self->proposal, self->ticket.address);
}

static bool
has_missed_start(const p2pi_attendance *self)
{
    return p2pi_edge_test_found_node(&self->edges) || (self->last.found_node && self->edges.is_watch);
}

/* After a restart, this site may be listening on a different port from the one that it committed to. */
static p2p_status
start(p2pi_attendance *self, p2p_swarm **out)
{
    const p2p_status st = p2pi_proposal_conclude(&self->proposal, out);

    p2pi_edge_test_close(&self->edges);
    if (st == P2P_OK && strcmp(p2p_swarm_endpoint(*out, self->proposal.rank), self->record.endpoint) != 0)
        p2pi_meeting_close_port(&self->meeting);
    return st;
}

/* Start the swarm, fail, or return P2P_OK without a swarm if another visit is needed. */
static p2p_status
conclude_visit(p2pi_attendance *self, p2p_status st, p2p_swarm **out)
{
    P2P_TRY(st);
    if (self->last.has_peer_records && self->step != P2PI_STEP_PROMISE)
        return p2p_fail(P2P_EPROTO, "the inviter is starting the swarm, but this site has not agreed");
    if (self->last.has_peer_records)
        return start(self, out);
    if (has_missed_start(self)) {
        p2pi_meeting_log(&self->meeting, P2P_LOG_NOTICE, "the meeting has ended, and the other nodes are running");
        return start(self, out);
    }
    if (self->last.found_node && self->journal.promise != NULL) /* the next visit begins the watch */
        return P2P_OK;
    /* A node's refusal is unauthenticated and could be forged, so it is ignored once the inviter has answered. */
    if (self->last.found_node && !self->last.was_heard && !self->misses_inviter) {
        p2pi_journal_remove(&self->journal);
        return p2p_fail(P2P_EREFUSED, "the ticket has been used or is void: the swarm at %s is already running",
                        self->ticket.address);
    }
    if (self->last.was_heard || !self->misses_inviter)
        p2pi_meeting_log(&self->meeting, P2P_LOG_WARNING,
                         "the inviter at %s does not answer: waiting until it is back. If it has started a new "
                         "invitation, this site needs a new ticket",
                         self->ticket.address);
    self->misses_inviter = true;
    return P2P_OK;
}

p2p_status
p2pi_attendance_visit(p2pi_attendance *self, bool waits_for_inviter, p2p_swarm **out)
{
    const double timeout = p2pi_endpoint_is_relay(self->ticket.address) ? AT_RELAY : AT_PORT;
    const p2pi_visit visit = { .meeting = &self->meeting,
                               .ticket = &self->ticket,
                               .record = self->record,
                               .seconds = waits_for_inviter ? timeout : 0,
                               .consider = consider,
                               .user = self,
                               .edges = &self->edges,
                               .misses_inviter = self->misses_inviter,
                               .log = &self->last };
    p2p_peer *records = NULL;
    p2p_status st = watch_if_in_doubt(self);

    if (st == P2P_OK)
        st = p2pi_visit_run(&visit, &records);
    free(records); /* those of the proposal count, because this site has agreed to them */
    if (self->last.refusal != P2PI_ADMITTED && self->last.refusal != P2PI_REFUSED_DUPLICATE)
        p2pi_journal_remove(&self->journal);
    return conclude_visit(self, st, out);
}

p2p_status
p2pi_attendance_open(p2pi_attendance *self, const char *subject, const char *data)
{
    self->proposal = (p2pi_meeting_proposal){ .meeting = &self->meeting, .data = data };
    return p2pi_journal_open(&self->journal, self->meeting.journal, subject);
}

void
p2pi_attendance_close(p2pi_attendance *self)
{
    p2pi_edge_test_close(&self->edges);
    p2pi_proposal_clear(&self->proposal);
    p2pi_journal_close(&self->journal);
    sodium_memzero(&self->ticket, sizeof self->ticket);
}
