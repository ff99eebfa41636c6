/*
 * State and functions shared by the files of the provider for built-in problems (core/node/provider/provider.h).
 *
 * Most nodes can create their problem immediately, but sites with local files must first pool their column statistics
 * through COLUMNS messages. The provider also enforces the site's limits.
 */
#ifndef P2PI_TABLE_PROVIDER_H
#define P2PI_TABLE_PROVIDER_H

#include "core/node/provider/provider.h"
#include "tables/data/reloaded_rows.h"
#include "tables/privacy/sent_log.h"
#include "tables/privacy/site_limits.h"
#include "tables/provider/column_statistics.h"
#include "tables/provider/level_exchange.h"

/** The pooled columns with a list of added levels (tables/data/added_levels.h). */
typedef struct {
    p2pi_arena *arena; /* NULL: there is no such version */
    p2pi_profile *profile;
    p2pi_span list;
    uint32_t digest;
} p2pi_column_version;

typedef struct {
    p2pi_provider *provider;
    const p2pi_node_state *node;
    p2p_problem *own_problem;
    struct { /* NULL unless the site holds out some of its local rows */
        p2p_data *kept, *held_out;
        p2p_problem *validation;
    } split;
    p2pi_scan *scan;                           /* instead of the problem and its data, until the columns are pooled */
    p2pi_column_statistics *column_statistics; /* NULL unless the sites pool their columns */
    const p2p_data *tested;                    /* the rows of this scan as read by a dry run, or NULL */
    p2pi_scan *used_scan;                      /* kept for p2pi_provider_renew once the rows are read, or NULL */
    p2pi_span last_columns;                    /* of the previous fit, for the test of a reload during a start-up */
    bool is_dry_run;
    p2pi_column_precond precond;
    p2pi_differences *logged; /* NULL until the columns are pooled */
    struct {                  /* an error that ends the node later, so that the other sites learn its reason */
        p2p_status status;
        const char *message;
    } refusal;
    double started, refused_at;
    p2pi_rows_digest digest;
    bool has_digest;
    struct {                     /* site_policy.c */
        p2pi_site_limits limits; /* zeroed if the application has supplied the problem */
        bool guards_shared_file; /* the file counts as private, although the settings say that all nodes have it */
        p2pi_sent_log *sent;     /* NULL: none */
        const char *agreed;      /* the reason of the consent; NULL: the run needs none */
    } site;
    struct {                              /* table_notes.c */
        const p2pi_earlier_rows *earlier; /* the file before this start; NULL: not known */
        p2pi_span rows;                   /* the same for the present file, encoded */
        p2pi_span levels;                 /* the added levels of the saved model */
        uint8_t *bytes;                   /* the last result of p2pi_table_notes */
    } notes;
    struct {                           /* column_versions.c, column_growth.c */
        p2pi_level_exchange *exchange; /* NULL: the columns cannot grow */
        p2pi_column_version used, of_model, next;
        uint64_t stamp;     /* of the exchange, when `next` was prepared */
        p2p_text reference; /* the data option */
    } growth;
} p2pi_tables;

/* ---- loading.c */

/** Give the node its problem. If the columns must be pooled first, set scan or refusal instead. */
p2p_status p2pi_loading_begin(p2pi_tables *self, const p2p_node_config *config);
/** Returns true if the configuration allows the aggregator to use the column preconditioner. */
bool p2pi_loading_wants_precond(const p2pi_node_state *node);
/** Create the swarm's problem for these rows. */
p2p_status p2pi_loading_open_problem(const p2pi_node_state *node, const p2p_data *rows, p2p_problem **out);
/** Give the node the problem of provider->data, and destroy it again. */
p2p_status p2pi_loading_make_problem(p2pi_tables *self);
void p2pi_loading_close_problem(p2pi_tables *self);
/** Operations of the provider. */
void p2pi_loading_start(p2pi_provider *provider);
p2p_status p2pi_loading_advance(p2pi_provider *provider, bool is_greeted);
p2p_status p2pi_loading_recall(p2pi_provider *provider, p2pi_span columns);
p2p_status p2pi_loading_dry_run(p2pi_provider *provider);

/* ---- column_versions.c */

/** Once the columns are pooled, declare the levels of the scan, and get the columns to use. P2P_EREFUSED, P2P_ENOMEM. */
p2p_status p2pi_column_versions_begin(p2pi_tables *self, const p2pi_profile **columns);
void p2pi_column_versions_free(p2pi_tables *self);
/** Replace the version in use by `next`. */
void p2pi_column_versions_advance(p2pi_tables *self);
/** `list` must outlive the version. NULL stands for the lists of the present members. P2P_EREFUSED, P2P_ENOMEM. */
p2p_status p2pi_column_version_make(const p2pi_tables *self, p2pi_column_version *out, const p2pi_span *list);
void p2pi_column_version_clear(p2pi_column_version *self);

/* ---- column_growth.c */

/** Operations of the provider. */
bool p2pi_column_growth_review(p2pi_provider *provider);
p2p_status p2pi_column_growth_regrow(p2pi_provider *provider);
p2p_status p2pi_column_growth_carry(p2pi_provider *provider, p2p_view saved, p2p_vec x);
bool p2pi_column_growth_differs(const p2pi_provider *provider, size_t i);

/* ---- table_notes.c */

/** Remember the scanned rows as the reference for the next reload. P2P_ENOMEM. */
p2p_status p2pi_table_notes_take_rows(p2pi_tables *self);
/** Operations of the provider. */
p2p_status p2pi_table_notes(p2pi_provider *provider, p2pi_span *out);
p2p_status p2pi_table_notes_restore(p2pi_provider *provider, p2pi_span notes);

/* ---- site_policy.c */

/** Decide whether the node's data need protection, and read the limits. P2P_EPARSE, P2P_EINVAL. */
p2p_status p2pi_site_policy_open(p2pi_tables *self, const p2p_node_config *config);
/** After an error in the data: unless the operator has consented, the withdrawal names only the lack of consent. */
void p2pi_site_policy_withhold_cause(const p2pi_tables *self, const p2p_node_config *config);
/**
 * Check the scan against the limits. A breach is an error of a node that can withdraw. Other nodes log it.
 *
 * @param breach set to its status in that case. The last error then has the reason, which the other sites may read.
 */
p2p_status p2pi_site_policy_table(p2pi_tables *self, const p2p_node_config *config, p2p_status *breach);
/** Set what the withdrawal tells the other sites. The setup of the provider must have an excuse. */
void p2pi_site_policy_excuse(const p2pi_tables *self, p2pi_cause cause, const char *column);
/** Log what the operator has agreed to. */
void p2pi_site_policy_report(const p2pi_tables *self);
/** Operations of the provider: check the consent and open the sent log, and append the totals to that log. */
p2p_status p2pi_site_policy_begin(p2pi_provider *provider, const p2p_node_config *config);
void p2pi_site_policy_end(p2pi_provider *provider);

#endif
