/* The inviter's side of the agreement on a proposal (proposal.h): leads the guests through its steps. */
#ifndef P2PI_AGENDA_H
#define P2PI_AGENDA_H

#include "start/meeting/edge_test.h"
#include "start/meeting/guest_list.h"
#include "start/meeting/journal.h"

/** Set the first four members and those of the proposal, and zero the others. */
typedef struct {
    const p2p_invitation_config *meeting;
    const p2p_swarm *settings;
    const char *door; /* the address of the meeting */
    p2pi_journal *journal;
    p2pi_meeting_proposal proposal;

    p2pi_edge_test edges;
    char *draft;      /* the settings of the proposal */
    p2pi_step step;   /* 0: this site has not agreed to the draft */
    uint64_t roster;  /* of the guest list, for which the step has begun */
    bool is_complete; /* the draft knows all sites */
    bool has_tried_star;
} p2pi_agenda;

/** The `lead` callback of a reception. Once it is done, the journal records the commitment to the proposal. */
p2p_status p2pi_agenda_lead(void *agenda, p2pi_guest_list *list, bool *is_done);
void p2pi_agenda_close(p2pi_agenda *self);

#endif
