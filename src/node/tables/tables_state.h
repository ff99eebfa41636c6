/* The state and the functions that the files of this folder share. */
#ifndef P2PI_TABLES_STATE_H
#define P2PI_TABLES_STATE_H

#include "node/tables/column_statistics.h"
#include "node/tables/tables.h"
#include "privacy/sent_log.h"
#include "privacy/site_limits.h"

struct p2pi_tables {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2pi_tables_setup setup;
    p2pi_loaded loaded;
    p2p_problem *own_problem;
    p2pi_scan *scan;                           /* instead of the problem and its data, until the columns are pooled */
    p2pi_column_statistics *column_statistics; /* NULL unless the sites pool their columns */
    p2pi_differences *logged;                  /* NULL until the columns are pooled */
    struct { /* an error that ends the node later, so that the other sites learn its reason */
        p2p_status status;
        const char *message;
    } refusal;
    double started, refused_at;
    p2pi_rows_digest digest;
    int has_digest;
    struct {                     /* guarding.c */
        p2pi_site_limits limits; /* all 0: the node has no own table */
        p2pi_sent_log *sent;     /* NULL: none */
        const char *agreed;      /* the reason of the consent; NULL: the run needs none */
    } site;
};

/* ---- loading.c */

/** Set loaded.problem. If the columns must be pooled first, set scan or refusal instead. */
p2p_status p2pi_loading_begin(p2pi_tables *self, const p2p_node_config *config);

/* ---- guarding.c */

/**
 * Check the scan against the limits, and log a breach.
 *
 * @param breach set to its status. The last error then has the reason, which the other sites may read.
 */
p2p_status p2pi_guarding_table(p2pi_tables *self, const p2p_node_config *config, p2p_status *breach);
/** Log what the operator has agreed to. */
void p2pi_guarding_report(const p2pi_tables *self);

/* ---- weights.c */

/** Set loaded.weights for the problem of the node. Errors of p2p_swarm_weights. */
p2p_status p2pi_weights_find(p2pi_tables *self);
/** Log the weights of the key tolerate. Warn if the node has other rows than the description states. */
void p2pi_weights_report(const p2pi_tables *self);

#endif
