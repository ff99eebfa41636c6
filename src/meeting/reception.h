/*
 * The side of the inviter in a meeting. An approved guest gets the offer. When all guests are approved, the offer is
 * settled, and may change. When all have agreed to the settled offer, they get the cards.
 */
#ifndef P2PI_RECEPTION_H
#define P2PI_RECEPTION_H

#include "meeting/meeting_message.h"

#include <p2popt/meeting.h>

typedef struct {
    const p2p_meeting *meeting; /* its identity is the key of the door, and listen_fd is the port */
    p2pi_ticket ticket;         /* the parts that all tickets have in common */
    int shares_secret;          /* all guests have the secret of `ticket`, and state their ranks */
    p2p_card *cards;            /* of all nodes. Those of the guests are zeroed, and are the result */
    size_t first, nodes;        /* the guests have the ranks from `first` on */
    double seconds;             /* maximum duration */
    /**
     * Make the offer for the present cards, before the first ticket and when the cards are complete. The text must stay
     * valid until the next success. After P2P_ETIMEDOUT, it is called with again = 1.
     */
    p2p_status (*settle)(void *user, int again, const char **offer);
    void *user;
} p2pi_reception;

/** Errors: as p2p_swarm_invite. */
p2p_status p2pi_reception_run(const p2pi_reception *config);

#endif
