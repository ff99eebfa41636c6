/*
 * The side of a guest in the steps of a proposal (proposal.h). It lasts for several visits, because the
 * site visits again whenever the inviter has become silent.
 */
#ifndef P2PI_ATTENDANCE_H
#define P2PI_ATTENDANCE_H

#include "start/meeting/journal.h"
#include "start/meeting/visit.h"

/** Zero it, and set the first member. */
typedef struct {
    p2p_meeting meeting;
    p2pi_ticket ticket; /* set it before a visit */
    p2p_card card;      /* set it before a visit */

    p2pi_journal journal;
    p2pi_meeting_proposal proposal;
    p2pi_edge_test edges;
    p2pi_visit_log last; /* of the last visit */
    p2pi_step step;
    int misses_inviter;
} p2pi_attendance;

/**
 * Read the journal. Close the attendance also after an error.
 *
 * @param subject names the meeting.
 * @param data    the table of this site, or NULL.
 */
p2p_status p2pi_attendance_open(p2pi_attendance *self, const char *subject, const char *data);
void p2pi_attendance_close(p2pi_attendance *self);

/**
 * Visit the inviter once. Errors: as p2p_swarm_join.
 *
 * @param is_patient the inviter may be away. The result is then P2P_OK, and *out is NULL.
 * @param out        the description if the swarm starts.
 */
p2p_status p2pi_attendance_visit(p2pi_attendance *self, int is_patient, p2p_swarm **out);

#endif
