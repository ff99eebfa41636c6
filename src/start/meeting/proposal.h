/*
 * A proposal lists the members and settings of a swarm, which the application at each site must approve. Its text is
 *
 *     peer records   "\f"   settings (offer.h)
 *
 * The peer records are omitted until all sites are known. The inviter prefixes the text with a character that
 * identifies the current step, and advances once all sites have agreed. Any change of guest or peer record restarts
 * the first step.
 *
 * For a guest that joins a swarm with dynamic membership, the peer records are the founders', and are followed by
 *
 *     "\v"   guest's seat   " "   inviter's p2pi_offer_columns   "\n"   signed peer records (core/swarm/seats.h)
 */
#ifndef P2PI_PROPOSAL_H
#define P2PI_PROPOSAL_H

#include <p2popt/internal/swarm_details.h>
#include <p2popt/unstable/invitation.h>

typedef enum {
    P2PI_STEP_SETTINGS = 's', /* the operator agrees to the settings */
    P2PI_STEP_EDGES = 'e',    /* the site tests its edges */
    P2PI_STEP_MEMBERS = 'm',  /* the operator confirms the members */
    P2PI_STEP_PROMISE = 'p'   /* the site saves the proposal. The swarm may then start */
} p2pi_step;

/** Set the first two members, and zero the others. */
typedef struct {
    const p2p_invitation_config *meeting;
    const char *data; /* this site's data file, or NULL */

    char *text; /* NULL: none yet */
    size_t rank, nodes;
    bool is_late;       /* the swarm has begun, and `nodes` counts its founders */
    p2p_swarm *preview; /* its nodes have no endpoints and no keys */
    p2p_swarm *swarm;   /* NULL if the text contains no peer records */
    bool was_asked;     /* the present question is open. Set it to false if another one may have come between */
    bool has_agreed;
    char confirmed[sizeof(p2p_code)]; /* the swarm code */
} p2pi_meeting_proposal;

/** Returns a text from malloc, or NULL. `records` may be NULL. */
char *p2pi_proposal_format(const char *settings, const p2p_peer *records, size_t nodes);
char *p2pi_proposal_format_late(const char *settings, const p2p_swarm *swarm, size_t seat, uint32_t columns);

/** Take an untrusted text. Answers remain valid for the parts that are equal. Errors: as p2pi_offer_open. */
p2p_status p2pi_proposal_take(p2pi_meeting_proposal *self, const char *text, size_t rank, size_t nodes);
/** Restore a saved proposal with peer records. This site finds its rank by its public key. */
p2p_status p2pi_proposal_recall(p2pi_meeting_proposal *self, const char *text);
void p2pi_proposal_clear(p2pi_meeting_proposal *self);

/** Ask the application to approve the settings, unless it already has. Returns its answer. */
p2p_status p2pi_proposal_agree(p2pi_meeting_proposal *self);
/** Ask about the settings, and then about the members. Returns the answer. */
p2p_status p2pi_proposal_confirm(p2pi_meeting_proposal *self);
/** Wait for both approvals and build the configuration, which the caller destroys. */
p2p_status p2pi_proposal_conclude(p2pi_meeting_proposal *self, p2p_swarm **out);

#endif
