/* Facts about nodes and their problems, for reports. */
#ifndef P2POPT_NODE_DETAILS_H
#define P2POPT_NODE_DETAILS_H

#include <p2popt/health.h>
#include <p2popt/monitor.h>
#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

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

/** Notify the neighbours that the node does not start, as p2p_node_new does after an error. The last error is kept. */
P2P_API void p2p_node_withdraw(const p2p_node_config *config, p2p_status status);

/** Returns 1 if the node belongs to a service whose checks give its models, as far as it knows yet. */
P2P_API int p2p_node_publishes(const p2p_node *self);
/**
 * Read the data for a node that will replace this one, and test them against the columns and the step size of the swarm.
 * The running node does not change. Errors of p2p_node_new. P2P_EREFUSED: the data do not fit the swarm.
 *
 * @param rows set to the tested rows, or to NULL if the columns are not pooled yet. The next node that gets them in
 *             config.shards does not read its file. The caller destroys them after that node.
 */
P2P_API p2p_status p2p_node_check_successor(p2p_node *self, const p2p_node_config *config, p2p_data **rows);

/** Returns 1 if an own loop is asked for the gradient at the point of a check. It may then add its value to the check. */
P2P_API int p2p_node_wants_value(const p2p_node *self);
/** Give this value, before the gradient. */
P2P_API void p2p_node_give_value(p2p_node *self, double value);
/** Returns the mean of these values at the result. NaN: the run has not met its tolerance, or a node has given none. */
P2P_API double p2p_node_mean_value(const p2p_node *self);

/** Returns 1 if the share of a site is below a tenth of its weight. text is then set to a warning, cut at cap. */
P2P_API int p2p_share_warning(const p2p_site_share *site, char *text, size_t cap);

/** Returns the name of a state: "connecting", "live", "absent", "refused", "gone". */
P2P_API const char *p2p_neighbour_state_name(p2p_neighbour_state state);

/** Return self for one more owner, in the same thread. Each owner calls p2p_problem_destroy, and the last one frees it. */
P2P_API p2p_problem *p2p_problem_share(p2p_problem *self);
/** One line on how a classifier reads the labels, such as its positive class. "": it takes them as they are. */
P2P_API const char *p2p_problem_notice(const p2p_problem *self);
/**
 * Returns the scales s if the method of the swarm works on x_k / s_k, or else NULL. They belong to the problem.
 *
 * @param smoothness with scales, set to L in these variables.
 */
P2P_API const double *p2p_problem_scales(p2p_problem *self, const p2p_swarm *swarm, double *smoothness);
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
/** Returns 1 if the node has begun its round without any of its neighbours, because they have left. */
P2P_API int p2p_node_is_alone(p2p_node *self);

/** Returns 1 if the objective, the accuracy and the validation figures of a report are those of a last check. */
P2P_API int p2p_report_has_scores(const p2p_report *report);

/** Returns the outcome of a result with all sites whose figure has met the tolerance. */
P2P_API p2p_outcome p2p_outcome_at_tolerance(p2p_measure measure);
/** Returns "bound", "residual", "error" or "gradient", or NULL for no measure. */
P2P_API const char *p2p_measure_name(p2p_measure measure);

/** With seats: returns 1 if the result includes the member with this rank. */
P2P_API int p2p_verdict_has_member(const p2p_verdict *self, size_t rank);
/** Add a site that the result lacks, after all lower ranks. The outcome becomes partial, unless it is "not converged". */
P2P_API void p2p_verdict_add_missing(p2p_verdict *self, uint32_t rank);

#ifdef __cplusplus
}
#endif
#endif
