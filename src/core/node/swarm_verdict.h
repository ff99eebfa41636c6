/* Combines the endings of all nodes into the result of a call or command that runs a whole swarm. */
#ifndef P2PI_SWARM_VERDICT_H
#define P2PI_SWARM_VERDICT_H

#include <p2popt/verdict.h>

/**
 * Choose the node whose verdict and model stand for a whole swarm. With `max-byzantine`, this is the first node that
 * has not converged, if there is one, and otherwise the first node. Nodes that a successful certificate excludes are
 * passed over, unless it is only a loss ratio.
 *
 * @param verdicts the final verdict of each node, or NULL for a node without a result.
 * @return a rank, or `nodes` if no node has a result.
 */
size_t p2pi_verdict_choose(const p2p_verdict *const *verdicts, size_t nodes);

#endif
