/* A dry run: the engines of all nodes solve a surrogate on one thread, without a network. */
#ifndef P2PI_DRY_RUN_H
#define P2PI_DRY_RUN_H

#include "core/engine/engine.h"
#include "core/search/surrogate.h"

/**
 * Measure the speed of a method: p2pi_surrogate_time of its error, per round. Gradient descent with a small step size
 * has the speed step L. The run ends early if it has converged or diverged.
 *
 * @param config all members but rank and problem. Its pool is not NULL.
 * @param strict a warning in a round counts as a failure. The safeguard of a method warns if it hides an instability.
 * @param budget decreases by 1 for each gradient and for each vector that is sent or received.
 * @param speed  -INFINITY if a round has failed, or the budget has run out.
 * @return P2P_OK; P2P_ENOMEM.
 */
p2p_status p2pi_dry_run(const p2pi_engine_config *config, p2pi_surrogate *surrogate, uint32_t rounds, bool strict,
                        double *budget, double *speed);

#endif
