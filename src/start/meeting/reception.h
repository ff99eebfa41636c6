/*
 * The inviter's message loop in a meeting. It sends the offer to each approved guest and, when the meeting is
 * complete, the peer records to all of them. It then waits only a few seconds for their acknowledgements.
 */
#ifndef P2PI_RECEPTION_H
#define P2PI_RECEPTION_H

#include "start/meeting/guest_list.h"
#include "start/meeting/journal.h"

#include <p2popt/unstable/invitation.h>

typedef struct {
    const p2p_invitation_config *meeting; /* its identity is the key of the door, and listen_fd is the port */
    p2pi_ticket ticket;                   /* the parts that all tickets have in common */
    bool shares_secret;                   /* all guests have the secret of `ticket`, and state their ranks */
    p2p_peer *records;                    /* of all nodes. Those of the guests are zeroed, and are the result */
    size_t nodes;
    const p2p_swarm *members; /* as in p2pi_guest_list */
    size_t seat;
    double seconds;        /* maximum duration */
    p2pi_journal *journal; /* NULL: none */
    /** Called repeatedly. It publishes the offers, and sets *is_done. The tickets follow the first offer. */
    p2p_status (*lead)(void *user, p2pi_guest_list *list, bool *is_done);
    void *user;
} p2pi_reception;

/** Check the arguments of an inviter, and set the default lifetime. P2P_EINVAL. */
p2p_status p2pi_reception_check(p2p_invitation_config *meeting, size_t guests);

/** Returns true if this failure ends an invitation with a journal. Other failures only interrupt it. */
bool p2pi_reception_is_over(p2p_status status);

/** Errors: as p2p_swarm_invite. */
p2p_status p2pi_reception_run(const p2pi_reception *config);

#endif
