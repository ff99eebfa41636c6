/*
 * The way from the table of a site to its problem. The protocol includes no other header of this folder.
 *
 * Most nodes have their problem at once. Sites with their own files first pool their columns, by COLUMNS messages. The
 * component also applies the limits of its site.
 */
#ifndef P2PI_TABLES_H
#define P2PI_TABLES_H

#include "node/core/outbox.h"
#include "node/membership/absences.h"
#include "node/membership/fingerprint.h"
#include "node/state/checkpoints.h"

typedef struct p2pi_tables p2pi_tables;

typedef struct {
    int is_site;        /* as in p2pi_machine_setup */
    const char *attack; /* name of the attack in a test with Byzantine nodes, or NULL */
    int flips_labels;   /* this node attacks by wrong labels */
    size_t *dim;        /* gets the dimension of the problem */
} p2pi_tables_setup;

/** Read the data unless config->problem is set. The caller frees *out after an error too. */
p2p_status p2pi_tables_new(p2pi_tables **out, const p2pi_node_state *node, p2pi_outbox *outbox,
                           const p2p_node_config *config, p2pi_tables_setup setup);
void p2pi_tables_free(p2pi_tables *self);
/** As p2pi_machine_guard. */
p2p_status p2pi_tables_guard(p2pi_tables *self, const p2p_node_config *config);

/** The results so far. Only this component writes them. */
typedef struct {
    p2p_problem *problem;    /* NULL until the columns are pooled */
    p2p_problem *validation; /* NULL: none */
    p2p_data *data;          /* NULL: the node has read none */
    p2pi_data_marks marks;
    size_t longest;    /* bytes of a COLUMNS packet; 0: the sites do not pool */
    struct {           /* of the key tolerate (weights.c) */
        double *of;    /* each node; NULL: the key is 0 */
        int by_rule;   /* the aggregator applies them */
        double factor; /* of the gradients of the problem */
    } weights;
    p2pi_cause cause; /* of an error whose message must stay at the site */
} p2pi_loaded;

/** The result has the same address until the component is freed. */
const p2pi_loaded *p2pi_tables_loaded(const p2pi_tables *self);

/* ---- the run */

/** The node starts. Log the interpretation of the table, the consent and the weights. */
void p2pi_tables_start(p2pi_tables *self);
/** Continue the pooling, and make the problem when the result is known. is_greeted: the handshakes are complete. */
p2p_status p2pi_tables_advance(p2pi_tables *self, int is_greeted);
/** Process a COLUMNS. P2PI_EXPELLED: the neighbour has another result than this node. */
p2pi_change p2pi_tables_take(p2pi_tables *self, const p2pi_node_message *message);
/**
 * Returns the factor of the common regulariser if these nodes are absent (weights.c).
 *
 * @param mean_weight set to the mean weight of the f_i in reach, if the problem weighs its samples.
 */
double p2pi_tables_weigh(const p2pi_tables *self, const p2pi_absences *absences, double *mean_weight);
/** The rounds have ended with the solution x. Log a warning if the fit may not exist. */
void p2pi_tables_check_fit(const p2pi_tables *self, p2p_view x, const p2p_verdict *verdict);
/** The node has ended. Append the totals of its messages to the sent log. */
void p2pi_tables_end(p2pi_tables *self);

/* ---- checkpoints, which may be NULL in the first two functions */

/** Use the pooled sums of the newest checkpoint instead of new ones. P2P_EPROTO, P2P_ENOMEM. */
p2p_status p2pi_tables_resume(p2pi_tables *self, const p2pi_checkpoints *checkpoints);
/** As p2pi_checkpoints_bind, with the digest of the rows. The problem must exist. */
p2p_status p2pi_tables_bind(p2pi_tables *self, p2pi_checkpoints *checkpoints);
/** Add the pooled sums to the arrays of a save (round 0), or let the load of a round skip them. */
void p2pi_tables_list(p2pi_tables *self, p2pi_checkpoints *checkpoints, uint32_t round);

#endif
