/* Combines the endings of all nodes into the result of a call or command that runs a whole swarm. */
#ifndef P2PI_SWARM_VERDICT_H
#define P2PI_SWARM_VERDICT_H

#include <p2popt/internal/verdict_record.h>

/**
 * Choose the node whose verdict and model stand for a whole swarm. With `max-byzantine`, this is the first node that
 * has not converged, if there is one, and otherwise the first node. Nodes that a successful certificate excludes are
 * passed over, unless it is only a loss ratio.
 *
 * @param verdicts the final verdict of each node, or NULL for a node without a result.
 * @return a rank, or `nodes` if no node has a result.
 */
size_t p2pi_verdict_choose(const p2p_verdict_record *const *verdicts, size_t nodes);

/** Returns true if a run with `max-byzantine` has ended without agreeing on a model, so that any may be poisoned. */
bool p2pi_verdict_lacks_common_model(const p2p_verdict_record *verdict);
/**
 * Choose the model with the smallest median distance to all models. If most are honest, then it is no further from an
 * honest model than the honest ones are from each other.
 *
 * @param models the final model of each node, or NULL for a node without a result.
 * @param distances scratch for `nodes` numbers.
 * @return a rank, or `nodes` if no node has a result.
 */
size_t p2pi_central_model(const double *const *models, size_t nodes, size_t dim, double *distances);

#endif
