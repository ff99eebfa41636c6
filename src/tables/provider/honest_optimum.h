/* The solution of the problem of the honest nodes, for an attack that knows it. */
#ifndef P2PI_HONEST_OPTIMUM_H
#define P2PI_HONEST_OPTIMUM_H

#include "core/attack/byzantine.h"

#include <p2popt/swarm.h>

/**
 * Read all rows of a description, solve its problem without the Byzantine nodes, and set role->optimum.
 *
 * It stays without data if the sites have their own files, if the problem is not convex, or if the solver fails.
 */
void p2pi_role_find_optimum(p2pi_role *role, const p2p_swarm *swarm);

#endif
