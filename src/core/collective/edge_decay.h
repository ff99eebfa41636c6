/*
 * Decays the influence of silent edges when gradients are noisy. An edge is silent while it is down or while its
 * neighbour is being skipped as a straggler.
 *
 * The dual vector of a silent edge represents a stale gradient from the other side. Where f has little curvature, as
 * in a neural network, this constant force makes the model drift. An edge to a straggler also pulls the node towards
 * that neighbour's stale model.
 *
 * Each edge therefore has a trust factor between 0 and 1, which decays in silent rounds and recovers much faster once
 * exchanges resume. It scales the pull towards a straggler, and the dual vector becomes d_i = sum_j trust_ij d_ij.
 * The d_ij themselves are unchanged, so d_ij = -d_ji still holds and a short fault costs little. With exact gradients
 * the factor stays 1, and it starts at 1 when a node resumes.
 *
 * Tests: tests/unit/node/check_sgd_faults.c.
 */
#ifndef P2PI_EDGE_DECAY_H
#define P2PI_EDGE_DECAY_H

#include "core/collective/group.h"

/** Before a round with noisy gradients. Returns true if the trust in an edge has changed. */
bool p2pi_edge_decay_round(p2pi_group *group);
/** Returns the trust in the edge to a neighbour. */
double p2pi_trust(const p2pi_group *group, size_t neighbour);
/** Returns true if the trust in some edge is below 1. */
bool p2pi_has_faded(const p2pi_group *group);

#endif
