/* The side of a guest in a meeting. */
#ifndef P2PI_VISIT_H
#define P2PI_VISIT_H

#include "meeting/meeting_message.h"

#include <p2popt/meeting.h>

typedef struct {
    const p2p_meeting *meeting; /* for its identity, its log and on_wait */
    const p2pi_ticket *ticket;
    p2p_card card;
    size_t rank, nodes; /* with a secret that all guests share. 0: the inviter decides */
    double seconds;     /* with such a secret: maximum duration, in which the other side may also start */
    /** Does the guest agree? After P2P_ETIMEDOUT, it is called with again = 1. */
    p2p_status (*consider)(void *user, const char *offer, size_t rank, size_t nodes, int again);
    void *user;
    /** For an old member, who waits only `seconds` for the first reply: set to 1 if one has come. Otherwise NULL. */
    int *was_heard;
    p2pi_admission *refusal; /* gets the reason if the inviter refuses; may be NULL */
} p2pi_visit;

/**
 * Wait for the cards. They belong to the last offer, to which the guest has agreed.
 *
 * @param cards of all nodes, from malloc. That of the guest is at the rank of the offer, and may have another name.
 * @return as p2p_swarm_join.
 */
p2p_status p2pi_visit_run(const p2pi_visit *config, p2p_card **cards);

#endif
