/* Diagnostics, test hooks and further controls for nodes, their problems and their results. */
#ifndef P2POPT_NODE_DETAILS_H
#define P2POPT_NODE_DETAILS_H

#include <p2popt/health.h>
#include <p2popt/internal/aggregator_details.h>
#include <p2popt/internal/filter.h>
#include <p2popt/internal/monitor.h>
#include <p2popt/internal/verdict_record.h>
#include <p2popt/solve.h>
#include <p2popt/unstable/averager.h>
#include <p2popt/unstable/simulator.h>

#ifdef __cplusplus
extern "C" {
#endif

/** An error status and its message. The message is a copy, so later failures and other threads cannot overwrite it. */
typedef struct {
    p2p_status status;
    char text[508];
} p2p_error;

/** A link that was put on standby because it is slow. */
typedef struct {
    uint32_t low, high; /* the ranks of its ends */
    double round_trip;  /* in seconds, as measured before its latest standby */
    int is_on_standby;  /* 0: that standby has ended */
} p2p_slow_link;

/** Further information about a report, for the commands and the monitor. */
typedef struct p2p_report_details {
    /**
     * The influence of this node and of each neighbour in this node's robust aggregator, sorted by rank. The array is
     * empty if the aggregator is the mean or the node has aggregated nothing, like a worker in a star.
     */
    const p2p_site_share *shares;
    size_t share_count;
    /** The portion of the report's totals that was restored from a checkpoint rather than counted by this process. */
    uint64_t saved_bytes_out, saved_bytes_in, saved_bits, saved_vectors;
    double saved_bits_nominal;
    /** 1 if this process joined a run in progress, so that the totals may omit the node's earlier processes. */
    int is_incomplete;
    /** The links of the whole swarm that have been on standby since this node started, and how many still are. */
    const p2p_slow_link *slow_links;
    size_t slow_link_count, standby_count;
} p2p_report_details;

/** Like p2p_report_fn, but also receives the details, which are valid only during the call. */
typedef void p2p_detailed_report_fn(void *user, const p2p_report *report, const p2p_report_details *details);

/**
 * A copy of a report that outlives the callback. All its pointers refer to this struct or to memory that it owns, so
 * do not copy the struct itself. The vectors are not stored: they keep their dimension, but their `data` is NULL.
 * The arrays of the diagnostics are NULL too.
 */
typedef struct {
    p2p_report report;
    p2p_statistics statistics;
    p2p_reported_verdict verdict;
    void *arrays; /* the lists and the text of the report */
} p2p_stored_report;

/** Store a report in self, which is zeroed or holds an earlier one. After P2P_ENOMEM, self is unchanged. */
P2P_API p2p_status p2p_stored_report_set(p2p_stored_report *self, const p2p_report *report);
/** Free the memory of a stored report, and zero it. */
P2P_API void p2p_stored_report_clear(p2p_stored_report *self);

/** Callback that runs when the node starts iterating and after each round. */
typedef void p2p_round_fn(void *user, uint32_t round);

/**
 * Callback that reports a failure during start-up. After it returns, the node spends up to 10 s trying to notify its
 * neighbours, so use it to show the error without that delay.
 */
typedef void p2p_withdraw_fn(void *user, const char *error);

/** Callback of a robust service, in place of on_model if a fit gives no model. The reason may quote the data. */
typedef void p2p_failed_fit_fn(void *user, const char *reason);

/**
 * Callback that answers a query from p2popt-status(1). It runs on the node's thread, at most a few times per second.
 *
 * @return a string allocated with malloc, which the library frees, or NULL to send no reply.
 */
typedef char *p2p_ask_fn(void *user);

/**
 * Further settings of a node, for the commands, Python and tests. Any member may be zero, and functions that take the
 * struct copy it and accept NULL. The callbacks receive p2p_node_config.user.
 */
typedef struct {
    const char *byzantine;    /* attack to simulate; see --attack in p2popt-run(1) */
    const p2p_filter *filter; /* filter for outgoing vectors; it is copied, and restricts the node to one thread */
    /**
     * Preloaded shards, as returned by p2p_data_split for the swarm's `data` and `shard` settings, and borrowed until
     * the node is destroyed. The node uses the entry for its rank, and reads the file if the array or that entry is
     * NULL. With shard=own, it also reads the file unless the entry comes from p2p_node_check_successor.
     */
    const p2p_data *const *shards;
    /** 1: the caller has the result of this run and soon stops waiting for neighbours, as the node's log then says. */
    int has_finished;
    /** 1: the caller has restarted this node during a run, so it waits for its neighbours as long as they wait for it. */
    int is_restart;
    /** 1: the operator chose the settings, so a file that all nodes share needs no consent and has no limits. */
    int trusts_settings;
    /** For p2p_swarm_run with "sim": receives the virtual time from the first connection to the last exit. */
    double *virtual_seconds;
    p2p_detailed_report_fn *on_report; /* replaces p2p_node_config.on_report */
    /* The remaining callbacks are for a single node, so p2p_swarm_run_detailed refuses them. */
    p2p_round_fn *on_round;
    p2p_ask_fn *on_ask;           /* NULL: status queries get no reply */
    p2p_withdraw_fn *on_withdraw; /* NULL: start-up errors go to `on_log` */
    p2p_failed_fit_fn *on_failed_fit;
} p2p_node_details;

/** Like p2p_node_new, with further settings. */
P2P_API p2p_status p2p_node_new_detailed(p2p_node **out, const p2p_node_config *config,
                                         const p2p_node_details *details);

/** Like p2p_swarm_run, with further settings that apply to all nodes. */
P2P_API p2p_status p2p_swarm_run_detailed(const p2p_node_config *config, const p2p_node_details *details,
                                          const char *transport,
                                          p2p_status (*problem_of)(void *user, size_t rank, p2p_problem **out),
                                          volatile int *stop);

/** What a language binding needs from p2p_solve_in_process. */
typedef struct {
    const p2p_swarm *defaults;  /* has the settings that p2p_solve_config.settings overrides; may be NULL */
    const p2p_sim_links *links; /* NULL: messages and gradients take no virtual time */
    p2p_report_fn *on_end;      /* receives the final report of each node that has started; may be NULL */
    int *is_on_walk;            /* receives, before each callback, whether the walk test asks for it; may be NULL */
    size_t rank;                /* on success, receives the node whose x and verdict are returned */
} p2p_solve_details;

/** Like p2p_solve_in_process, with further settings and results. */
P2P_API p2p_status p2p_solve_in_process_detailed(const p2p_solve_config *problem, p2p_solve_details *details,
                                                 size_t nodes, double *x, p2p_verdict *verdict);

/**
 * Parse an attack spec "ATTACK[:OPTIONS]@NODES", such as "sign-flip:scale=5@3,5-7", and report which nodes it
 * selects.
 *
 * A simulated Byzantine node follows the protocol, while an attack from p2popt-aggregators(7) modifies its vectors,
 * data or bytes. Its failure does not fail the run. Under p2p_swarm_run, attacks see the honest nodes' current
 * vectors; a standalone node uses its neighbours' earlier vectors. p2p_node_new also accepts a spec without "@NODES",
 * which then applies to that node.
 *
 * @param is_byzantine an array of `nodes` flags, which receives 1 for each Byzantine node and 0 for the others.
 * @return P2P_OK; P2P_EPARSE if the attack or an option is unknown, or no nodes are listed; P2P_EINVAL if a rank is
 *     out of range or at least half of the nodes are selected; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_byzantine_nodes(const char *text, size_t nodes, unsigned char *is_byzantine);

/**
 * Return the data set that the node has read, which the node owns, or NULL if there is none.
 *
 * With shard=own, the data and the dimension are available only after the sites have agreed on their columns, and the
 * schema then describes all sites. Its site_rows change when a site joins, so do not read them while the node is
 * being stepped.
 */
P2P_API const p2p_data *p2p_node_data(const p2p_node *self);

/**
 * Return a copy of the dim x dim Hessian of f most recently measured by a convergence check, which the caller
 * releases with free(). Return NULL unless the run of a built-in problem has ended as stationary, or with an estimate
 * of its error in x. All nodes then have the same Hessian, if any.
 */
P2P_API double *p2p_node_hessian(const p2p_node *self);

/**
 * Tell the neighbours that this node will not start because of `status`, as p2p_node_new does after a local error.
 * Delivery is best effort. For a valid config, p2p_last_error() is preserved.
 */
P2P_API void p2p_node_withdraw(const p2p_node_config *config, const p2p_node_details *details, p2p_status status);

/**
 * Return 1 if, as far as it knows so far, the node is in continuous mode and its convergence checks publish models.
 */
P2P_API int p2p_node_publishes(const p2p_node *self);
/**
 * Read the data for a node that is to replace this one, and check that they are compatible with the swarm's columns
 * and step size. The running node is not affected.
 *
 * @param rows receives the validated data, or NULL on error or if the columns have not been pooled yet. Pass them to
 *     the new node in p2p_node_details.shards so that it does not read the file again, and destroy them after that
 *     node.
 * @return as p2p_node_new; P2P_EREFUSED if the data are incompatible with the swarm.
 */
P2P_API p2p_status p2p_node_check_successor(p2p_node *self, const p2p_node_config *config,
                                            const p2p_node_details *details, p2p_data **rows);

/** Appended to the notice about a slow site or link if a straggler timeout would help. */
#define P2P_STRAGGLER_ADVICE "with straggler-timeout=auto, the rounds continue without late neighbours"

/**
 * Return 1 if the aggregator has almost excluded a site: its share is below a tenth of its weight, and more than half
 * of its coordinates were rejected. Only in that case, write a warning to `text`, truncated to `cap` bytes.
 */
P2P_API int p2p_share_warning(const p2p_site_share *site, char *text, size_t cap);

/**
 * Return a static name: "connecting", "live", "absent", "refused", "gone", "empty" or "standby"; "unknown" for any other value.
 */
P2P_API const char *p2p_neighbour_state_name(p2p_neighbour_state state);

/**
 * Increment the reference count and return self. Release each reference with p2p_problem_destroy. The count is not
 * atomic, so all owners must be on the same thread.
 */
P2P_API p2p_problem *p2p_problem_share(p2p_problem *self);
/**
 * Return a line, owned by self, that explains how a classifier interprets the labels (for example, which class is
 * positive), or "" if they are used as they are.
 */
P2P_API const char *p2p_problem_notice(const p2p_problem *self);
/**
 * If the swarm's method works in scaled or centred variables, set *smoothness to the Lipschitz constant L of the
 * gradient in those variables and return 1. Return 0 otherwise, or if L is not available.
 */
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
/** Like p2p_swarm_solver_notice, for the node's swarm and problem. */
P2P_API int p2p_node_solver_notice(const p2p_node *self, p2p_text *out);
/** Transform the gradient g in place to the scaled or centred variables of the swarm's method, if it uses any. */
P2P_API void p2p_problem_scale_gradient(const p2p_problem *self, const p2p_swarm *swarm, p2p_vec g);
/** Return 1 for a variational inequality whose matrix is read from a data set. */
P2P_API int p2p_problem_is_matrix(const p2p_problem *self);
/** Return the name of x[k] from the header of such a matrix, owned by self, or NULL if it has none. */
P2P_API const char *p2p_problem_entry_name(const p2p_problem *self, size_t k);

/**
 * Return 1 if p2p_monitor_result includes the final iterate of node `rank`.
 *
 * @param absence receives the node's absence record from the reports that form the result. Its `reachable` member is
 *     0 if there is no such record.
 */
P2P_API int p2p_monitor_has_result(const p2p_monitor *self, size_t rank, p2p_absence *absence);
/** Return 1 if the data of site `rank` are missing from the result. Nodes that the monitor ignores always give 0. */
P2P_API int p2p_monitor_lacks(const p2p_monitor *self, size_t rank);

/**
 * Return 1 if the node knows that site `rank` is unreachable, or has lost the edge to it within the grace period.
 * This function is thread-safe.
 */
P2P_API int p2p_node_misses(p2p_node *self, size_t rank);

/** The state of a site as seen by another node. */
typedef enum {
    P2P_SITE_UNKNOWN, /* nothing has been heard from it */
    P2P_SITE_RUNNING,
    P2P_SITE_WAITING, /* it has been waiting in its current round for a long time */
    P2P_SITE_ALONE,   /* none of its edges is up */
    P2P_SITE_ENDED,
    P2P_SITE_ABSENT /* a neighbour lost contact with it, and it has not been heard from since */
} p2p_site_state;

/** The latest known status of a site. */
typedef struct {
    p2p_site_state state;
    uint32_t round;   /* 0 if unknown */
    uint32_t awaited; /* rank that it is waiting for, now or most of the time; its own rank if none */
    double age;       /* age of this information in seconds, or NaN if there is none */
} p2p_site;

/**
 * Start a survey, in which the node asks all sites for their status at its next tick. Read the replies with
 * p2p_node_sites. Nodes of a Byzantine-robust swarm do not reply. This function is thread-safe.
 */
P2P_API void p2p_node_survey(p2p_node *self);
/**
 * Copy the status of every rank to `sites`, an array of p2p_swarm_size entries, and return 1. Return 0 and leave the
 * array untouched if no survey was started in the last few seconds. This function is thread-safe.
 */
P2P_API int p2p_node_sites(p2p_node *self, p2p_site *sites);
/**
 * Return the rank of the bottleneck site, which is delaying start-up, the current round or most rounds, or SIZE_MAX
 * if there is none. This function is thread-safe.
 */
P2P_API size_t p2p_node_pace(p2p_node *self);
/** Like p2p_swarm_ask, but also make the remote node start a survey (see p2p_node_survey). */
P2P_API p2p_status p2p_swarm_survey(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint,
                                    double seconds, char **text);
/** Return 1 if the node is still running although all of its neighbours have left. */
P2P_API int p2p_node_is_alone(p2p_node *self);
/** End a running node as an error in a callback would, so that the others wait for its return. Disconnect it next. */
P2P_API void p2p_node_crash(p2p_node *self);

/** Return 1 if the report's objective, accuracy and validation scores come from a final check. */
P2P_API int p2p_report_has_scores(const p2p_report *report);

/**
 * Return 1 if the swarm's result stands although `failed` nodes have ended with `status`. This holds for up to
 * `max-byzantine` nodes that have diverged or timed out, or whose problem has failed.
 */
P2P_API int p2p_swarm_survives(const p2p_swarm *swarm, p2p_status status, size_t failed);

/**
 * Check a node's configuration for the errors that it would report before its first round, without opening a socket.
 *
 * If the data file is not on this machine, or contains the data of only one site, errors that depend on the
 * unavailable data are not detected. The swarm counts as in use afterwards, so its settings can no longer be changed.
 *
 * @return as p2p_node_new; P2P_ENOTSUP if config->loop is set.
 */
P2P_API p2p_status p2p_node_check(const p2p_node_config *config);

/**
 * Leave the swarm immediately and close the sockets, without invoking callbacks or writing a checkpoint. The node's
 * solution, health and state remain available.
 *
 * A node with an application-driven loop continues alone once all of its neighbours have left in this way, except
 * that a worker in a star waits for its root as it would after a failure.
 *
 * @param seconds the maximum time to spend flushing queued messages, from 0 to 86400. The wait exceeds a minute only
 *     while a long message is still being transmitted, and P2P_LEAVE_TO_REJOIN interrupts that wait.
 * @return P2P_OK, even if the run has already ended; P2P_EINVAL for an invalid argument.
 */
P2P_API p2p_status p2p_node_disconnect(p2p_node *self, double seconds);

/**
 * In an application-driven loop, keep the centre of a star serving the workers after its own data have run out. Call
 * this after P2P_EVENT_GRADIENT, and from then on submit zero gradients, or leave x unchanged, until the run ends.
 *
 * Unless the aggregator is robust, gathers and all-reduces then ignore this node's vectors, as they would those of a
 * failed worker. Gossip still mixes its model. Once all neighbours have left or failed, the node ends with
 * P2P_END_LEFT instead of running further rounds.
 *
 * @return P2P_OK; P2P_ENOTSUP if the node is not such a centre and can simply disconnect; P2P_EINVAL if it is not
 *     running rounds.
 */
P2P_API p2p_status p2p_node_serve(p2p_node *self);

/** Return 1 if the method uses the application's optimiser (p2popt/loop.h), otherwise 0. */
P2P_API int p2p_node_uses_optimiser(const p2p_node *self);

/**
 * Let the convergence checks know which slopes the finite differences of an application-driven loop cannot resolve.
 * Call this before the first p2p_node_next. The node borrows both arrays, which have the length of x, and which the
 * application updates with each gradient.
 *
 * errors[k] is 0 if entry k of that gradient can be trusted, and otherwise exceeds its error. No node then succeeds,
 * unless the whole objective is so curved or so steep that such an error moves the minimum by at most radii[k].
 */
P2P_API void p2p_node_watch_slope_errors(p2p_node *self, const double *errors, const double *radii);

/**
 * Declare that an application-driven loop runs all its rounds, as p2p_solve does, so that SGD pauses for an absent
 * site. Call this before the first p2p_node_next.
 */
P2P_API void p2p_node_await_sites(p2p_node *self);

/** Return 1 if node `rank` contributed to the latest result of p2p_node_mean or p2p_node_wait_mean, otherwise 0. */
P2P_API int p2p_node_mean_has(p2p_node *self, size_t rank);

/**
 * In an application-driven loop without a gradient buffer g, report a local step that the application has applied to
 * x. The call copies no vectors and does not wait for the network.
 *
 * The next p2p_node_next sends the accumulated steps and ends the round, even if its duration has not elapsed. An
 * application that never calls this function receives P2P_EVENT_GRADIENT for every local step instead.
 *
 * @param size the step size, such as the learning rate, from 0 to 1e30. When updates are merged, each is divided by
 *     the sum of its step sizes.
 * @param due receives 1 if there is no time for another step in this round, otherwise 0.
 * @return P2P_OK; P2P_EINVAL if size is out of range, `round-duration` is not set, the loop has a buffer g, or the
 *     node is not waiting for all layers of a gradient.
 */
P2P_API p2p_status p2p_node_local_step(p2p_node *self, double size, int *due);

/**
 * Query the health of a remote node, blocking until it replies or the timeout expires.
 *
 * @param identity the key pair of any node in the swarm; NULL unless `security` is curve.
 * @param endpoint the endpoint of the node to query, as written in the configuration.
 * @param seconds the timeout, at least 0.
 * @param text receives the string produced by the node's on_ask callback. The caller releases it with free().
 * @return P2P_OK; P2P_EINVAL for an unknown endpoint, a missing identity or a negative timeout; P2P_EREFUSED if the
 *     key is not in the configuration; P2P_ETIMEDOUT if there is no reply, which includes the node rejecting the key;
 *     P2P_EIO; P2P_EPROTO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_swarm_ask(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint,
                                 double seconds, char **text);

/**
 * Like p2p_swarm_ask, for a caller that will ask again within `again` seconds. If the node ends in the meantime,
 * p2p_node_run answers enquiries until that time, for at most 10 seconds, so that the caller learns how it ended.
 */
P2P_API p2p_status p2p_swarm_watch(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint,
                                   double seconds, double again, char **text);

/**
 * Invoke p2p_node_stop on a remote node. With security=curve, a node accepts the request only from its own key pair.
 * A node without an on_ask callback does not stop.
 *
 * @param text as for p2p_swarm_ask, but may be NULL.
 * @return as p2p_swarm_ask; also P2P_EREFUSED if the identity belongs to a different node.
 */
P2P_API p2p_status p2p_swarm_stop(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint,
                                  double seconds, char **text);

/** The job launcher that started this process. */
typedef struct {
    size_t size;        /* sizeof(p2p_launcher) */
    const char *name;   /* static string "P2POPT_MEET", "torchrun" or "PMIx"; NULL without a launcher */
    size_t rank, nodes; /* nodes is 0 with PMIx, whose environment variables do not give the job size */
} p2p_launcher;

/**
 * Detect the launcher from environment variables, without communicating. The caller must set out->size first.
 *
 * @return P2P_OK, even if there is no launcher; P2P_EINVAL if its variables are incomplete or invalid.
 */
P2P_API p2p_status p2p_launcher_find(p2p_launcher *out);

/**
 * Mark the application's state as invalid, so that it is replaced by another node's state the next time that the
 * averager settles. The call is ignored while a task is in progress.
 */
P2P_API void p2p_averager_renounce(p2p_averager *self);

/**
 * Copy the aggregator shares (see p2p_report_details) from the latest health record. This function is thread-safe.
 *
 * @param shares an array with one entry per neighbour, plus one for this node.
 * @return the number of entries written.
 */
P2P_API size_t p2p_node_shares(p2p_node *self, p2p_site_share *shares);

/**
 * Predict whether a run of the swarm's method on `problem` has convergence checks if `tolerance` is auto.
 * `is_attacked` is 1 for an experiment with Byzantine nodes. The method's options are not considered.
 */
P2P_API int p2p_swarm_expects_checks(const p2p_swarm *swarm, const p2p_problem *problem, int is_attacked);

#ifdef __cplusplus
}
#endif
#endif
