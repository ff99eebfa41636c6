/*
 * With weights=samples, f_i includes the weight n m_i / N. These weights have the mean 1 only over all N rows. If the
 * nodes in reach have the mean weight c, their objective is mean(f_i) / c + psi. The method finds its minimiser if it
 * multiplies the common regulariser psi by c. Its step sizes stay valid, because the f_i do not change.
 *
 * With the key tolerate, the weights w_i of p2p_swarm_weights replace those of the problem. If the aggregator takes
 * weights, it gets them, and the gradients have none. Otherwise the gradient of a node includes n w_i.
 */
#ifndef P2PI_WEIGHTS_H
#define P2PI_WEIGHTS_H

#include "node/protocol/components.h"

/** Set given.weights for the problem of the node. Errors of p2p_swarm_weights. */
p2p_status p2pi_weights_find(p2pi_machine *self);

/** Log the weights of the key tolerate. Warn if the node has other rows than the description states. */
void p2pi_weights_report(const p2pi_machine *self);

/** Compute c for the node state and the engine. It is 1 if the rows of a node in reach are not known. */
void p2pi_weights_update(p2pi_machine *self);

#endif
