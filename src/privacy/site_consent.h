/* The runs in which other sites can learn sums of one site alone. They need the consent of its operator. */
#ifndef P2PI_SITE_CONSENT_H
#define P2PI_SITE_CONSENT_H

#include "privacy/site_record.h"

#include <p2popt/node.h>

typedef struct {
    char why[400];        /* "": the run needs no consent */
    p2pi_run_facts facts; /* of this run; only with a record */
    int has_other_rows;   /* this is the reason */
} p2pi_consent;

/**
 * Compare the description with the conditions for masks, and the table with the last run of the record. P2P_EIO.
 *
 * @param scan after p2pi_site_limits_apply. It may be NULL if the config has no record.
 */
p2p_status p2pi_consent_find(p2pi_consent *out, const p2p_node_config *config, const p2pi_scan *scan);

/** P2P_EINVAL if the run needs a consent that the config does not give. */
p2p_status p2pi_consent_check(const p2pi_consent *self, const p2p_node_config *config);

#endif
