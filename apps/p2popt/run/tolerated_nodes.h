/* Sets the aggregator's option f for a swarm whose Byzantine nodes are known. */
#ifndef TOLERATED_NODES_H
#define TOLERATED_NODES_H

#include <p2popt/internal/all.h>

/**
 * If the aggregator names no f, set it to the maximum number of Byzantine neighbours of an honest node.
 * A notice goes to standard error. byzantine has one flag for each node.
 */
p2p_status tolerate_nodes(p2p_swarm *swarm, size_t nodes, const unsigned char *byzantine);

#endif
