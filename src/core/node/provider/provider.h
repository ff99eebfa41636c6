/*
 * The core must not depend on the code that reads tables, but a node needs its problem from either a table or a
 * program.
 *
 * A provider gives a node its problem. The core has the provider for programs, which only takes config->problem.
 * providers.def names the provider of the built-in problems. That one reads tables, and may exchange COLUMNS messages
 * with the other sites before it has a problem.
 */
#ifndef P2PI_PROVIDER_H
#define P2PI_PROVIDER_H

#include "core/attack/byzantine.h"
#include "core/node/common/outbox.h"
#include "core/node/membership/fingerprint.h"
#include "core/node/provider/moment_agreement.h"
#include "core/node/provider/weights.h"
#include "core/node/state/checkpoints.h"

#include <p2popt/data.h>
#include <stdbool.h>

typedef struct p2pi_provider p2pi_provider;

/** The functions below with the same names describe these operations. Each may be NULL, except `open`. */
typedef struct {
    /** Call p2pi_provider_use, now or in `advance`. */
    p2p_status (*open)(p2pi_provider *self, const p2p_node_config *config);
    void (*free)(p2pi_provider *self);
    p2p_status (*apply_policy)(p2pi_provider *self, const p2p_node_config *config);
    void (*start)(p2pi_provider *self);
    p2p_status (*advance)(p2pi_provider *self, bool is_greeted);
    p2pi_change (*take)(p2pi_provider *self, const p2pi_node_message *message);
    p2p_status (*trained_point)(p2pi_provider *self, p2p_vec x);
    void (*check_fit)(p2pi_provider *self, p2p_view x, const p2p_verdict *verdict);
    void (*end)(p2pi_provider *self);
    p2p_status (*resume)(p2pi_provider *self, const p2pi_checkpoints *checkpoints);
    p2p_status (*bind)(p2pi_provider *self, p2pi_checkpoints *checkpoints);
    void (*list)(p2pi_provider *self, p2pi_checkpoints *checkpoints, uint32_t round);
    p2pi_span (*columns)(p2pi_provider *self);
    p2p_status (*restore)(p2pi_provider *self, p2pi_span columns);
    p2p_status (*dry_run)(p2pi_provider *self);
    bool (*follow)(p2pi_provider *self);
} p2pi_provider_vt;

typedef struct {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    bool is_site;        /* as in p2pi_machine_setup */
    p2pi_role *role;     /* NULL: the run is no test with Byzantine nodes */
    bool flips_labels;   /* this node attacks by wrong labels */
    size_t *dim;         /* gets the dimension of the problem */
    p2pi_excuse *excuse; /* as in p2pi_machine_setup; valid only while the provider opens */
} p2pi_provider_setup;

/** The node reads the members from `problem` on. Only the provider writes them. */
struct p2pi_provider {
    const p2pi_provider_vt *vt;
    void *state; /* of the table vt */
    p2pi_provider_setup setup;
    p2p_problem *problem;       /* NULL until the columns are pooled */
    p2p_problem *validation;    /* NULL: none */
    uint64_t earlier_gradients; /* evaluations of a borrowed problem before this node got it */
    p2p_data *data;             /* NULL: the node has read none */
    p2pi_data_marks marks;      /* of the data, for the fingerprint that neighbours compare */
    size_t longest;             /* bytes of a COLUMNS packet; 0: there are none */
    p2pi_site_weights weights;
    p2pi_moment_agreement *agreement;          /* NULL unless the nodes may agree on a metric */
    bool wants_variables;                      /* robust_precond.h */
    const struct p2pi_column_precond *precond; /* for the aggregator; NULL: none */
    const char *precond_obstacle; /* the reason why the problem has none; NULL: it is that of a program */
    p2pi_cause cause;             /* of an error whose message must stay at the site */
};

/** The caller frees *out after an error too. */
p2p_status p2pi_provider_new(p2pi_provider **out, const p2p_node_config *config, p2pi_provider_setup setup);
/** self may be NULL. */
void p2pi_provider_free(p2pi_provider *self);
/** As p2pi_machine_apply_policy. */
p2p_status p2pi_provider_apply_policy(p2pi_provider *self, const p2p_node_config *config);

/* ---- the run */

/** The node starts. Log what the operator should know about the problem. */
void p2pi_provider_start(p2pi_provider *self);
/** Returns true if the problem or its metric needs messages of the other nodes. */
bool p2pi_provider_waits(const p2pi_provider *self);
/** Continue the work on them. is_greeted: the handshakes are complete. */
p2p_status p2pi_provider_advance(p2pi_provider *self, bool is_greeted);
/** Process a COLUMNS. P2PI_EXPELLED: the neighbour has another result than this node. */
p2pi_change p2pi_provider_take(p2pi_provider *self, const p2pi_node_message *message);
/** Set x from the trained model node->start. P2P_EINVAL: the model does not fit the problem. */
p2p_status p2pi_provider_trained_point(p2pi_provider *self, p2p_vec x);
/** The rounds have ended with the solution x. Log a warning if the fit may not exist. */
void p2pi_provider_check_fit(p2pi_provider *self, p2p_view x, const p2p_verdict *verdict);
/** The node has ended. */
void p2pi_provider_end(p2pi_provider *self);

/* ---- checkpoints, which may be NULL in the first two functions */

/** Continue with the state in the newest checkpoint. P2P_EPROTO, P2P_ENOMEM. */
p2p_status p2pi_provider_resume(p2pi_provider *self, const p2pi_checkpoints *checkpoints);
/** As p2pi_checkpoints_bind, with the digest of the rows. The problem must exist. */
p2p_status p2pi_provider_bind(p2pi_provider *self, p2pi_checkpoints *checkpoints);
/** Add the state to the arrays of a save (round 0), or let the load of a round skip it. */
void p2pi_provider_list(p2pi_provider *self, p2pi_checkpoints *checkpoints, uint32_t round);

/* ---- services */

/** Returns the pooled columns. No bytes: there are none. */
p2pi_span p2pi_provider_columns(p2pi_provider *self);
/** Before the start: use such untrusted bytes instead of pooling. P2P_EPROTO, P2P_ENOMEM. */
p2p_status p2pi_provider_restore(p2pi_provider *self, p2pi_span columns);
/** Instead of the start: find the errors of the table that need no message. */
p2p_status p2pi_provider_dry_run(p2pi_provider *self);
/** A hop was closed, and node->tree is up to date. Returns true if the rows of a site have changed. */
bool p2pi_provider_follow(p2pi_provider *self);

/* ---- for the operations */

/** Give the node this problem. P2P_EINVAL: it has another type. Errors of p2p_swarm_weights. */
p2p_status p2pi_provider_use(p2pi_provider *self, p2p_problem *problem);
/** Returns the number of gradient evaluations since the node got its problem. */
uint64_t p2pi_provider_gradients(const p2pi_provider *self);
/** The node has its problem. Log the weights of the sites, and warn of a weak protection. */
void p2pi_provider_report(p2pi_provider *self);
/** Use config->problem. P2P_EINVAL, P2P_ENOTSUP: a setting needs a table that the node reads itself. */
p2p_status p2pi_provider_use_given(p2pi_provider *self, const p2p_node_config *config);

#endif
