/* Shows the settings proposed in a meeting and what they would disclose, and asks for the site operator's consent. */
#ifndef OFFER_REVIEW_H
#define OFFER_REVIEW_H

#include "operate/site_arguments.h"

typedef struct {
    const command *cmd;
    site_arguments *site; /* a yes sets its allow_disclosure, if the run needs it */
    const char *folder;   /* of the site, for the sent log; or NULL */
    bool asks;            /* always ask, even if p2popt-security(7) requires no consent */
    bool has_terminal;

    /* private */
    bool was_allowed;  /* by the dialogue */
    char reason[1024]; /* why the run needs that consent */
} offer_review;

/** The `agree` callback of p2p_invitation_config. It also fails if the site's data set does not match the offer. */
p2p_status offer_review_ask(offer_review *self, p2p_swarm *offer, size_t rank, bool again);
/** The `confirm` callback of p2p_invitation_config. It shows the settings again. */
p2p_status offer_review_confirm(offer_review *self, const p2p_swarm *swarm, size_t rank, bool again);

#endif
