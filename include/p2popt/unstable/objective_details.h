/* The sites of an objective, and its measures for reports. */
#ifndef P2POPT_OBJECTIVE_DETAILS_H
#define P2POPT_OBJECTIVE_DETAILS_H

#include <p2popt/unstable/objective.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Give the nodes the weights of p2p_swarm_weights, instead of those of the problem. The objective forgets its solution.
 * A swarm without the setting max-byzantine changes nothing.
 *
 * @return P2P_OK; errors of p2p_swarm_weights.
 */
P2P_API p2p_status p2p_objective_weigh(p2p_objective *self, const p2p_swarm *swarm);

/** Leave the f_i of a failed or Byzantine node out of the mean. The objective forgets its solution. */
P2P_API void p2p_objective_exclude(p2p_objective *self, size_t rank);

/** The rows of a node, owned by self. NULL: the objective has no data, or no such node. */
P2P_API const p2p_data *p2p_objective_shard(const p2p_objective *self, size_t rank);

/** The fraction of the rows of the m nodes that x classifies correctly. NaN: the problem has no classes. */
P2P_API double p2p_objective_accuracy(p2p_objective *self, const double *x);

/** The value and the accuracy on the rows that the shard rule holds out. Each is NaN if it does not exist. */
P2P_API void p2p_objective_validate(p2p_objective *self, const double *x, double *value, double *accuracy);

/** Rough CPU seconds, from counts of operations. They are the same on each machine. */
typedef struct {
    double gradient; /* of f */
    double solver;   /* of p2p_objective_solve */
} p2p_objective_cost;

/** Estimate the work for the nodes that are not excluded. */
P2P_API p2p_objective_cost p2p_objective_cost_of(const p2p_objective *self);

/** f*, the value at this solution. NaN: no solution is set, or the problem is a game. */
P2P_API double p2p_objective_optimum(const p2p_objective *self);

/** Returns the measure that the objective uses for the distance from the solution. */
P2P_API p2p_gap_kind p2p_objective_gap_kind(const p2p_objective *self);

#ifdef __cplusplus
}
#endif
#endif
