/*
 * The guest's side of the agreement on a proposal (proposal.h). Its state spans several visits (visit.h), because the
 * guest reconnects whenever the inviter falls silent.
 */
#ifndef P2PI_ATTENDANCE_H
#define P2PI_ATTENDANCE_H

#include "start/meeting/journal.h"
#include "start/meeting/visit.h"

/** Zero it, and set the first member. */
typedef struct {
    p2p_invitation_config meeting;
    p2pi_ticket ticket; /* set it before a visit */
    p2p_peer record;    /* set it before a visit */

    p2pi_journal journal;
    p2pi_meeting_proposal proposal;
    p2pi_edge_test edges;
    p2pi_visit_log last; /* of the last visit */
    p2pi_step step;
    bool misses_inviter;
} p2pi_attendance;

/**
 * Read the journal. The attendance must be closed even after an error.
 *
 * @param subject identifies the meeting.
 * @param data    this site's data file, or NULL.
 */
p2p_status p2pi_attendance_open(p2pi_attendance *self, const char *subject, const char *data);
void p2pi_attendance_close(p2pi_attendance *self);

/**
 * Visit the inviter once. The errors are those of p2p_swarm_join.
 *
 * @param waits_for_inviter tolerate an inviter that is offline, by returning P2P_OK with *out set to NULL.
 * @param out        receives the configuration if the swarm starts.
 */
p2p_status p2pi_attendance_visit(p2pi_attendance *self, bool waits_for_inviter, p2p_swarm **out);

#endif
