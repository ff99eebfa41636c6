/*
 * A proposal names the members and the settings of a swarm. Each site asks its program to agree to it. It is the text
 *
 *     the cards   "\f"   the settings (offer.h)
 *
 * It has no cards until all sites are known. The inviter sends it with the character of a step in front. The next step
 * begins when all sites have agreed, and another guest or card leads back to the first one.
 *
 * For a guest that joins a swarm with seats, the cards are those of the founders. They are followed by
 *
 *     "\v"   the seat of the guest   " "   p2pi_offer_columns of the inviter   "\n"   the signed cards (core/swarm/seats.h)
 */
#ifndef P2PI_PROPOSAL_H
#define P2PI_PROPOSAL_H

#include <p2popt/meeting.h>
#include <p2popt/unstable/swarm_details.h>

typedef enum {
    P2PI_STEP_SETTINGS = 's', /* the operator agrees to the settings */
    P2PI_STEP_EDGES = 'e',    /* the site tests its edges */
    P2PI_STEP_MEMBERS = 'm',  /* the operator confirms the members */
    P2PI_STEP_PROMISE = 'p'   /* the site saves the proposal. The swarm may then start */
} p2pi_step;

/** Set the first two members, and zero the others. */
typedef struct {
    const p2p_meeting *meeting;
    const char *data; /* the table of this site, or NULL */

    char *text; /* NULL: none yet */
    size_t rank, nodes;
    int is_late;        /* the swarm has begun, and `nodes` counts its founders */
    p2p_swarm *preview; /* its nodes have no endpoints and no keys */
    p2p_swarm *swarm;   /* NULL: the text has no cards */
    int was_asked;      /* the present question is open. Set it to 0 if another one may have come between */
    int has_agreed;
    char confirmed[sizeof(p2p_code)]; /* the swarm code */
} p2pi_meeting_proposal;

/** Returns a text from malloc, or NULL. cards may be NULL. */
char *p2pi_proposal_format(const char *settings, const p2p_card *cards, size_t nodes);
char *p2pi_proposal_format_late(const char *settings, const p2p_swarm *swarm, size_t seat, uint32_t columns);

/** Take an untrusted text. Answers remain valid for the parts that are equal. Errors: as p2pi_offer_open. */
p2p_status p2pi_proposal_take(p2pi_meeting_proposal *self, const char *text, size_t rank, size_t nodes);
/** Take a saved text with cards. The key of this site gives its rank. */
p2p_status p2pi_proposal_recall(p2pi_meeting_proposal *self, const char *text);
void p2pi_proposal_clear(p2pi_meeting_proposal *self);

/** Ask about the settings, unless the program has agreed. Returns its answer. */
p2p_status p2pi_proposal_agree(p2pi_meeting_proposal *self);
/** Ask about the settings, and then about the members. Returns the answer. */
p2p_status p2pi_proposal_confirm(p2pi_meeting_proposal *self);
/** Wait for both answers, and make the description. The caller destroys it. */
p2p_status p2pi_proposal_conclude(p2pi_meeting_proposal *self, p2p_swarm **out);

#endif
