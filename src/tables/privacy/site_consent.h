/*
 * Other members can learn a site's rows from what it sends, so every run with more than one node needs the consent of
 * the site's operator. This module words the reasons that the operator agrees to.
 */
#ifndef P2PI_SITE_CONSENT_H
#define P2PI_SITE_CONSENT_H

#include "tables/privacy/site_limits.h"

typedef struct {
    char why[1024]; /* the reason, and what the other sites can compute. "": the run needs no consent */
} p2pi_consent;

/** Determine why a node with local data requires consent, if it does. */
void p2pi_consent_find(p2pi_consent *out, const p2pi_site *site);

/** P2P_EINVAL if the run needs a consent that the config does not give. */
p2p_status p2pi_consent_check(const p2pi_consent *self, const p2p_node_config *config);
/** Returns true if the convergence checks may send the Jacobian of this site. */
bool p2pi_site_may_send_jacobian(const p2pi_site *site);
/** Returns true if the run may end with the verified steps of SGD, which send statistics of this site's gradients. */
bool p2pi_site_may_finish_sgd(const p2pi_site *site);

#endif
