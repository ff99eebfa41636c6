/*
 * Means of gradients, for a program that keeps its model and its optimiser to itself, as p2popt.torch.DataParallel does.
 * The node has an own loop with x and g (node.h), and the method of p2p_average_method. Attachments carry the small
 * exact values of a round, and the state of the program for a node that joins.
 */
#ifndef P2POPT_AVERAGE_H
#define P2POPT_AVERAGE_H

#include <p2popt/method.h>
#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * The table of the method "average", for p2p_method_register. It minimises nothing, so it is not built in.
 *
 * In each round, x becomes the mean of C(g) over the nodes that take part, and g becomes C(g) of this node. C is the
 * compressor of the swarm, for each layer. The method has no state, so the program can discard a round, and can correct
 * the compression errors of the other rounds. A part of g that is zero takes no bytes. The graph must be complete, and
 * C must have no memory.
 *
 * If a node fails within a round, the other nodes can get different means in this round.
 */
P2P_API const p2p_method *p2p_average_method(void);

/**
 * Own loop: send bytes of the program to a neighbour, with the gradient that the node awaits. Call this function at most
 * once for each neighbour in a round, and before layer 0 is reported. The bytes then arrive before the last part of the
 * vector, so they cost no further latency. A neighbour that does not take part in the round gets nothing.
 *
 * @param length at most as for p2p_node_keep. The bytes are copied.
 * @return P2P_OK; P2P_EINVAL: the rank is no neighbour, the length is too large, or layer 0 is not awaited;
 *         P2P_ENOTSUP: the aggregator tolerates Byzantine nodes, or the swarm has `patience`; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_attach(p2p_node *self, size_t rank, const void *bytes, size_t length);

/**
 * Copy at most `capacity` bytes that a neighbour has attached to a round. They are available from the end of this round
 * until the program reports its next gradient.
 *
 * @param round event.round of the gradient.
 * @return the full length in bytes; 0: there are none.
 */
P2P_API size_t p2p_node_attachment(p2p_node *self, size_t rank, uint32_t round, void *bytes, size_t capacity);

#ifdef __cplusplus
}
#endif
#endif
