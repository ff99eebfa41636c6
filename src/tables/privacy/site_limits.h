/* The limits of a site for its table. p2popt/unstable/privacy.h defines them, and doc/SECURITY.md has the reasons. */
#ifndef P2PI_SITE_LIMITS_H
#define P2PI_SITE_LIMITS_H

#include "tables/data/partition.h"
#include "tables/data/scan.h"
#include "tables/disclosure/disclosure_control.h"

#include <p2popt/node.h>

typedef struct {
    size_t rows, sites, level_rows;
    size_t sums;                       /* of all studies of the table */
    bool gives_rows, gives_level_rows; /* the operator has given this limit */
} p2pi_site_limits;

/** A node with an own table. It has a scan, or a study and a record, or a problem of its program. */
typedef struct {
    p2p_swarm *swarm;
    size_t rank;
    const p2pi_site_limits *limits;
    const p2pi_scan *scan; /* after p2pi_site_limits_apply, and before the second pass */
    const p2pi_study_site *study;
    const p2pi_table_record *record;
    p2pi_disclosure_risks *findings; /* of the study */
} p2pi_site;

/**
 * Read the limits of a config. P2P_EPARSE, P2P_EINVAL.
 *
 * @param is_site 0: one user owns the rows of all nodes, so the default is "none".
 */
p2p_status p2pi_site_limits_read(p2pi_site_limits *out, const p2p_node_config *config, int is_site);

/** P2P_EINVAL if the config protects an own table. Call this if the node has none. */
p2p_status p2pi_site_limits_refuse_idle(const p2p_node_config *config);

/** As p2pi_site_scan, for the table of a node. It fills `owner`. */
p2p_status p2pi_own_table_scan(p2pi_scan **out, const p2p_swarm *swarm, size_t rank, const p2pi_shard_rule *rule,
                               p2pi_table_owner *owner);

/** Give the warnings and the notices of the reader to on_log. */
void p2pi_site_report_reading(const p2p_node_config *config, const p2pi_guesses *guesses);

/** A broken limit. The other sites may read the error, but not the warning. */
typedef struct {
    p2p_error error;
    char warning[sizeof(p2p_error) + 64];
    bool has_rare_level; /* scan->guesses.culprit then has its column */
} p2pi_breach;

/** Check a table before anything leaves the site. Remove from its profile what must not leave. */
void p2pi_site_limits_apply(const p2pi_site_limits *self, const p2p_swarm *swarm, p2pi_scan *scan,
                            p2pi_breach *breach);

/** Check the limits of a study, and fill its zeroed findings. P2P_EREFUSED, P2P_EINVAL. Errors must stay at the site. */
p2p_status p2pi_site_limits_admit(const p2pi_site *site);

#endif
