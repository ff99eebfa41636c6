/*
 * With noisy gradients, a silent edge stops pulling. An edge is *silent* while it is down, or late with patience.
 *
 * The dual vector of such an edge is an old gradient of the other side. Where f has little curvature, as in a network,
 * this constant force drives the model away. A late edge also ties the node to the old model of its neighbour.
 *
 * So each edge has a *trust* from 0 to 1. It falls in silent rounds, and exchanges restore it much faster. The pull of
 * a late edge is multiplied by it, and d_i = sum_j trust_ij d_ij. The vectors d_ij do not change, so they stay opposite,
 * and a short fault costs little. With exact gradients, the trust stays 1. A node that resumes begins with full trust.
 *
 * Tests: tests/unit/node/check_sgd_faults.c.
 */
#ifndef P2PI_EDGE_DECAY_H
#define P2PI_EDGE_DECAY_H

#include "core/collective/group.h"

#include <stdbool.h>

/** Before a round with noisy gradients. Returns true if the trust in an edge has changed. */
bool p2pi_edge_decay_round(p2pi_group *group);
/** Returns the trust in the edge to a neighbour. */
double p2pi_trust(const p2pi_group *group, size_t neighbour);
/** Returns true if the trust in some edge is below 1. */
bool p2pi_has_faded(const p2pi_group *group);

#endif
