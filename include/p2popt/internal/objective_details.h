/* Weighting and exclusion of the sites in an objective, and further statistics for reports. */
#ifndef P2POPT_OBJECTIVE_DETAILS_H
#define P2POPT_OBJECTIVE_DETAILS_H

#include <p2popt/internal/objective.h>
#include <p2popt/internal/verdict_record.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Adapt the objective to a swarm. A linear or softmax model takes the bounds in the method's option `prox`. If
 * `max-byzantine` is nonzero, replace the node weights by those of p2p_swarm_weights, which discards the reference
 * solution. If the aggregator can use a column preconditioner, also compute it and attach it to the shards.
 *
 * @return P2P_OK; P2P_ENOMEM; P2P_EINVAL or P2P_EPARSE for an unsuitable `prox`; an error of p2p_swarm_weights.
 */
P2P_API p2p_status p2p_objective_weigh(p2p_objective *self, const p2p_swarm *swarm);

/** Return whether the method applies a `prox` that is not part of f, and so has another minimiser. */
P2P_API int p2p_objective_omits_prox(const p2p_objective *self);

/**
 * Check a result against the solution of the pooled problem, and update its verdict. This has no effect unless the run
 * has failed only for lack of a check, and `gap` is known. See "Pooled optimum" in p2popt-verdict(7).
 *
 * @param gap the measure of p2p_objective_gap_kind at the result, or NaN.
 */
P2P_API void p2p_objective_check(p2p_objective *self, double gap, p2p_verdict_record *verdict);

/**
 * Remove the f_i of a failed or Byzantine node from the mean, and discard the reference solution. The call has no
 * effect if the rank is out of range or already excluded.
 */
P2P_API void p2p_objective_exclude(p2p_objective *self, size_t rank);

/** Return a node's shard, owned by self, or NULL if the objective has no data or the rank is out of range. */
P2P_API const p2p_data *p2p_objective_shard(const p2p_objective *self, size_t rank);

/**
 * Return the fraction of the included nodes' rows that x classifies correctly, or NaN if the problem is not a
 * classifier.
 */
P2P_API double p2p_objective_accuracy(p2p_objective *self, const double *x);

/** Compute the loss and accuracy of x on the held-out validation rows. Each is set to NaN if it is not available. */
P2P_API void p2p_objective_validate(p2p_objective *self, const double *x, double *value, double *accuracy);

/** Rough CPU times in seconds. They are derived from operation counts, so they are the same on every machine. */
typedef struct {
    double gradient; /* one gradient of f */
    double solver;   /* one call of p2p_objective_solve */
} p2p_objective_cost;

/** Estimate the work for the nodes that are not excluded. */
P2P_API p2p_objective_cost p2p_objective_cost_of(const p2p_objective *self);

/**
 * Return f*, the value at the reference solution, or NaN if none is set or the problem is a variational inequality.
 */
P2P_API double p2p_objective_optimum(const p2p_objective *self);

/** Return the measure that the objective currently uses for the distance from the solution. */
P2P_API p2p_gap_kind p2p_objective_gap_kind(const p2p_objective *self);

#ifdef __cplusplus
}
#endif
#endif
