/*
 * Sites train a small network with noisy gradients, under random faults. A result with the status 0 must be better than
 * the initial point on the pooled data, and all nodes with this status must have the same model.
 */
#ifndef SGD_SCENARIO_H
#define SGD_SCENARIO_H

#include <p2popt/node.h>

/** The scenario is a function of its seed. A failure has a message. */
p2p_status sgd_scenario(uint64_t seed, int verbose);

#endif
