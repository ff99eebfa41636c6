/* Computations that read the shards of all nodes, and so require a shared data file. */
#ifndef P2PI_ALL_SHARDS_H
#define P2PI_ALL_SHARDS_H

#include "core/aggregate/column_precond.h"
#include "core/attack/byzantine.h"

#include <p2popt/swarm.h>

/**
 * Compute the whitener of the column preconditioner for a shared file. Passes on errors of the file and the problem.
 */
p2p_status p2pi_all_shards_precond(const p2p_swarm *swarm, p2pi_column_precond *precond);

/**
 * Solve the problem without the Byzantine nodes, for an attack that wants role->optimum or role->push.
 *
 * They stay without data if the sites have their own files, if the problem is not convex, or if the solver fails.
 */
void p2pi_all_shards_aim(p2pi_role *role, const p2p_swarm *swarm);

#endif
