/* Facts about nodes and their problems, for reports. */
#ifndef P2POPT_NODE_DETAILS_H
#define P2POPT_NODE_DETAILS_H

#include <p2popt/averager.h>
#include <p2popt/health.h>
#include <p2popt/unstable/aggregator_details.h>
#include <p2popt/unstable/filter.h>
#include <p2popt/unstable/monitor.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The settings of a node for tests and for the tool: the member `details` of p2p_node_config. Zeros mean none. */
typedef struct p2p_node_details {
    const char *byzantine; /* attack for a test, see --byzantine in p2popt-run(1) */
    const p2p_filter
        *filter; /* sees and changes the vectors that the node sends; copied. The node then has 1 thread */
    /**
     * The result of p2p_data_split for the data and the shard rule of the swarm; borrowed until the node is destroyed.
     * The node uses the entry of its rank instead of reading the file. If the array or this entry is NULL, or with the
     * rule own, it reads the file.
     */
    const p2p_data *const *shards;
} p2p_node_details;

/** The figures of a report for the tool: its member `details`. */
typedef struct p2p_report_details {
    /**
     * How the robust aggregator of this node has used its own vectors and those of its neighbours, in ascending order
     * of rank. None: it has combined no vectors, as at a worker of a star, or the aggregator is the mean.
     */
    const p2p_site_share *shares;
    size_t share_count;
    /** The parts of the totals of the report that come from a checkpoint. This process has not sent them. */
    uint64_t saved_bytes_out, saved_bytes_in, saved_bits, saved_vectors;
    double saved_bits_nominal;
    /** 1: the rounds had begun before this process, so the totals may lack those of earlier processes of this node. */
    int is_incomplete;
} p2p_report_details;

/**
 * Find the Byzantine nodes of a test: "ATTACK[:OPTIONS]@NODES", such as "sign-flip:scale=5@3,5-7".
 *
 * A Byzantine node follows the protocol, but an attack of p2popt-aggregators(7) changes its vectors, data or bytes. Its
 * failure is not a failure of the run. In p2p_swarm_run, attacks see the current vectors of the honest nodes. A single
 * node uses the earlier vectors of its neighbours. For p2p_node_new, a text without "@NODES" means that node.
 *
 * @param is_byzantine set to 1 for Byzantine nodes, else to 0; space for nodes entries.
 * @return P2P_OK; P2P_EPARSE (unknown attack or option, no nodes); P2P_EINVAL (no such node; half of them or more);
 *         P2P_ENOMEM.
 */
P2P_API p2p_status p2p_byzantine_nodes(const char *text, size_t nodes, unsigned char *is_byzantine);

/**
 * The rows that the node has read, or NULL. They belong to the node.
 *
 * With shard=own, the rows and the dimension exist only after the sites have agreed on their columns. The schema then
 * describes all sites. Its site_rows change when a site joins, so read them only while the node does not step.
 */
P2P_API const p2p_data *p2p_node_data(const p2p_node *self);

/** Returns the Hessian of f as the checks have last measured it, dim x dim, or NULL. The caller frees it. */
P2P_API double *p2p_node_hessian(const p2p_node *self);

/** Notify the neighbours that the node does not start, as p2p_node_new does after an error. The last error is kept. */
P2P_API void p2p_node_withdraw(const p2p_node_config *config, p2p_status status);

/** Returns 1 if the node belongs to a service whose checks give its models, as far as it knows yet. */
P2P_API int p2p_node_publishes(const p2p_node *self);
/**
 * Read the data for a node that will replace this one, and test them against the columns and the step size of the swarm.
 * The running node does not change. Errors of p2p_node_new. P2P_EREFUSED: the data do not fit the swarm.
 *
 * @param rows set to the tested rows, or to NULL if the columns are not pooled yet. The next node that gets them in
 *             its details does not read its file. The caller destroys them after that node.
 */
P2P_API p2p_status p2p_node_check_successor(p2p_node *self, const p2p_node_config *config, p2p_data **rows);

/** The end of the notice about a slow site or link, if straggler-timeout would help. */
#define P2P_PATIENCE_ADVICE "with straggler-timeout=auto, the rounds continue without late neighbours"

/** Returns 1 if an own loop is asked for the gradient at the point of a check. It may then add its value to the check. */
P2P_API int p2p_node_wants_value(const p2p_node *self);
/** Let the last check of SGD ask an own loop for values and gradients too. Call this before the first p2p_node_next. */
P2P_API void p2p_node_offer_answers(p2p_node *self);
/** Give the wanted value, before the gradient. A value that is not finite counts as infinite. */
P2P_API void p2p_node_give_value(p2p_node *self, double value);

/** Returns 1 if the share of a site is below a tenth of its weight. text is then set to a warning, cut at cap. */
P2P_API int p2p_share_warning(const p2p_site_share *site, char *text, size_t cap);

/** Returns the name of a state: "connecting", "live", "absent", "refused", "gone". */
P2P_API const char *p2p_neighbour_state_name(p2p_neighbour_state state);

/** Return self for one more owner, in the same thread. Each owner calls p2p_problem_destroy, and the last one frees it. */
P2P_API p2p_problem *p2p_problem_share(p2p_problem *self);
/** One line on how a classifier reads the labels, such as its positive class. "": it takes them as they are. */
P2P_API const char *p2p_problem_notice(const p2p_problem *self);
/** Returns 1 if the method of the swarm works in scaled or centred variables. *smoothness is then set to L in them. */
P2P_API int p2p_problem_scaled_smoothness(p2p_problem *self, const p2p_swarm *swarm, double *smoothness);
/**
 * Returns 1 if a setting turns off preconditioning or automatic step sizes in a method of the COLD family. *out is then
 * a clause that says what is off and names the setting; otherwise it is empty.
 *
 * @param problem     of any node, or NULL if it is not known, which gives 0.
 * @param is_attacked 1 if the run simulates Byzantine nodes.
 */
P2P_API int p2p_swarm_solver_notice(const p2p_swarm *swarm, const p2p_problem *problem, int is_attacked,
                                    p2p_text *out);
/** The same for the swarm and the problem of a node. */
P2P_API int p2p_node_solver_notice(const p2p_node *self, p2p_text *out);
/** Turn a gradient into the one for these variables. It stays if the method has none. */
P2P_API void p2p_problem_scale_gradient(const p2p_problem *self, const p2p_swarm *swarm, p2p_vec g);
/** Returns 1 for a game whose matrix comes from a data set. */
P2P_API int p2p_problem_is_matrix(const p2p_problem *self);
/** Returns the name that the header of such a matrix gives to entry k of x, or NULL. */
P2P_API const char *p2p_problem_entry_name(const p2p_problem *self, size_t k);

/**
 * Returns 1 if p2p_monitor_result includes the final iterate of the node.
 *
 * @param absence set to the absence of the node in the reports of the result. `reachable` is 0 if there is none.
 */
P2P_API int p2p_monitor_has_result(const p2p_monitor *self, size_t rank, p2p_absence *absence);
/** Returns 1 if the result does not include the data of the site. A node that the monitor ignores is not missing. */
P2P_API int p2p_monitor_lacks(const p2p_monitor *self, size_t rank);

/** Returns 1 if the run has ended, and the result of the node does not include the site. */
P2P_API int p2p_node_lacks(const p2p_node *self, size_t rank);
/**
 * Returns 1 if the node knows that the site is out of reach, or has lost the edge to it within the grace. Any thread may
 * call this.
 */
P2P_API int p2p_node_misses(p2p_node *self, size_t rank);

/** The state of a site, as another node knows it. */
typedef enum {
    P2P_SITE_UNKNOWN, /* there is no news of it */
    P2P_SITE_RUNNING,
    P2P_SITE_WAITING, /* its round has waited for long */
    P2P_SITE_ALONE,   /* none of its edges is up */
    P2P_SITE_ENDED,
    P2P_SITE_ABSENT /* a neighbour has lost it, and it has given no sign since */
} p2p_site_state;

/** The last news of a site. */
typedef struct {
    p2p_site_state state;
    uint32_t round;   /* 0: unknown */
    uint32_t awaited; /* rank of the node for which it waits now, or most of the time; its own rank: none */
    double age;       /* of the news, in seconds; NaN: there is none */
} p2p_site;

/** Let the node ask all sites for their state, at its next tick. A robust swarm does not reply. Any thread may call this. */
P2P_API void p2p_node_survey(p2p_node *self);
/** Copy the news of each rank of the swarm. Returns 0 instead if no survey has begun in the last seconds. */
P2P_API int p2p_node_sites(p2p_node *self, p2p_site *sites);
/** Returns the rank of the site that holds up the start, or the rounds now or most of the time. SIZE_MAX: none does. */
P2P_API size_t p2p_node_pace(p2p_node *self);
/** As p2p_swarm_ask, and the node then begins a survey. */
P2P_API p2p_status p2p_swarm_survey(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint,
                                    double seconds, char **text);
/** Returns 1 if the node has begun its round without any of its neighbours, because they have left. */
P2P_API int p2p_node_is_alone(p2p_node *self);

/** Returns 1 if the objective, the accuracy and the validation figures of a report are those of a last check. */
P2P_API int p2p_report_has_scores(const p2p_report *report);

/** Returns the verdict of a run about which nothing is known. */
P2P_API p2p_verdict p2p_verdict_none(void);
/** Returns the outcome of a result with all sites whose figure has met the tolerance. */
P2P_API p2p_outcome p2p_outcome_at_tolerance(p2p_measure measure);
/** Returns "bound", "residual", "error" or "gradient", or NULL for no measure. */
P2P_API const char *p2p_measure_name(p2p_measure measure);

/** Returns the name of a proof in JSON and in Python, such as "given". NULL for P2P_PROOF_NONE. */
P2P_API const char *p2p_proof_name(p2p_proof proof);

/** Returns 1 if the posts of a robust run have decided the outcome. */
P2P_API int p2p_verdict_has_posts(const p2p_verdict *self);

/** Returns 1 if the figure of a robust run covers the site with this rank. */
P2P_API int p2p_verdict_covers(const p2p_verdict *self, size_t rank);

/** With seats: returns 1 if the result includes the member with this rank. */
P2P_API int p2p_verdict_has_member(const p2p_verdict *self, size_t rank);
/** Add a site that the result lacks, after all lower ranks. The outcome becomes partial, unless it is "not converged". */
P2P_API void p2p_verdict_add_missing(p2p_verdict *self, uint32_t rank);

/**
 * Find the errors that a node would report before its first round, without a socket.
 *
 * If the data file is not on this machine, or is only that of one site, the function finds the errors that do not
 * depend on the other data.
 * @return as p2p_node_new; P2P_ENOTSUP if config->own is set.
 */
P2P_API p2p_status p2p_node_check(const p2p_node_config *config);

/**
 * Leave the swarm at once, without callback and checkpoint, and close the sockets. The solution, the health and the
 * state remain available. A node with an own loop continues alone if all its neighbours have left. A worker of a star
 * instead waits for its root, as after a failure.
 *
 * @param seconds maximum time for messages that are still queued, from 0 to 86400. The node waits for more than a
 * minute only while the pieces of a long message leave. P2P_LEAVE_TO_REJOIN ends that wait.
 * @return P2P_OK, also after the end of the run; P2P_EINVAL.
 */
P2P_API p2p_status p2p_node_disconnect(p2p_node *self, double seconds);

/**
 * Own loop: let the centre of a star serve the other nodes after the end of its own data. Call this function after
 * P2P_EVENT_GRADIENT. The program then reports gradients of zeros, or leaves x unchanged, until the run ends.
 *
 * Each gather and all-reduce treats the vectors of this node like those of a failed worker, unless the aggregator is
 * robust. Gossip still mixes its model. The node ends with P2P_END_LEFT when all neighbours have left or failed. It
 * does no round without them.
 *
 * @return P2P_OK; P2P_ENOTSUP: the node is no such centre, so it can disconnect; P2P_EINVAL: it is not in its rounds.
 */
P2P_API p2p_status p2p_node_serve(p2p_node *self);

/** Returns 1 if the method uses the optimiser of an own loop (p2popt/own_optimiser.h), else 0. */
P2P_API int p2p_node_uses_optimiser(const p2p_node *self);

/** Returns 1 if the last result of p2p_node_mean or p2p_node_wait_mean includes the values of this rank, else 0. */
P2P_API int p2p_node_mean_has(p2p_node *self, size_t rank);

/**
 * Own loop without g: report a local step that the program has applied to x. The call copies nothing and never waits.
 *
 * The next p2p_node_next sends all reported steps, and ends the round, also before its time. A program that never
 * calls this function gets P2P_EVENT_GRADIENT for each local step instead.
 *
 * @param size  of the step, such as its learning rate: 0 to 1e30. The merge divides the update by the sum of the sizes.
 * @param due   set to 1 if no further step fits into the round, else to 0.
 * @return P2P_OK; P2P_EINVAL: invalid size, the swarm has no key `round-duration`, the own loop has g, or the node does not
 *         wait for all layers of a gradient.
 */
P2P_API p2p_status p2p_node_local_step(p2p_node *self, double size, int *due);

/**
 * Request the health of a node over the network.
 *
 * @param identity key pair of any node of the swarm; NULL if security is not curve.
 * @param endpoint of the node that is asked, as the description has it.
 * @param seconds  how long to try.
 * @param text     set to the result of its on_ask, from malloc.
 * @return P2P_OK; P2P_EINVAL (no such endpoint, no identity); P2P_EREFUSED (the key is not in the description);
 *         P2P_ETIMEDOUT (no reply, or the node refuses this key); P2P_EIO; P2P_EPROTO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_ask(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint,
                                 double seconds, char **text);

/**
 * Call p2p_node_stop at a node over the network. With security curve, a node accepts this only from its own key pair.
 *
 * @param text as in p2p_swarm_ask. It may be NULL.
 * @return as p2p_swarm_ask; P2P_EREFUSED if the identity belongs to another node. A node without on_ask does not stop.
 */
P2P_API p2p_status p2p_swarm_stop(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint,
                                  double seconds, char **text);

/** The program that has started this process. */
typedef struct {
    size_t size;        /* sizeof(p2p_launcher) */
    const char *name;   /* "P2POPT_MEET", "torchrun" or "PMIx"; static. NULL: there is no launcher */
    size_t rank, nodes; /* nodes is 0 with PMIx, whose variables do not have it */
} p2p_launcher;

/**
 * Find the launcher in the environment, without any communication.
 *
 * @return P2P_OK, also without a launcher; P2P_EINVAL: its variables are incomplete or invalid.
 */
P2P_API p2p_status p2p_launcher_find(p2p_launcher *out);

/** Declare that the state of the program is wrong, between two tasks. The next settling takes that of another node. */
P2P_API void p2p_averager_renounce(p2p_averager *self);

/**
 * Copy the shares of the last health record, as in p2p_report_details. Any thread may call this function.
 *
 * @param shares space for the number of neighbours plus 1.
 * @return the number of entries that are set.
 */
P2P_API size_t p2p_node_shares(p2p_node *self, p2p_site_share *shares);

#ifdef __cplusplus
}
#endif
#endif
