/*
 * Automatic step sizes need the smoothness constant L and the strong convexity constant mu, which applications often
 * do not know. If the method cannot start without them, the node estimates them from gradients before the start-up
 * agreement (core/search/estimator.h). An application-driven loop is asked for these gradients before its first
 * round.
 *
 * A robust run may first compute a preconditioner, which includes an estimate of L
 * (core/node/provider/robust_precond.h).
 */
#ifndef P2PI_ESTIMATION_H
#define P2PI_ESTIMATION_H

#include "core/node/protocol/components.h"

/**
 * Find out which constants need estimating, by building trial engines with placeholder values and without calling the
 * application. The caller discards the engine. Returns the method's error if no trial succeeds.
 */
p2p_status p2pi_estimation_dry_run(p2pi_machine *self);
/** Build a trial engine for stochastic gradients. Returns false if the run cannot use them. */
bool p2pi_estimation_dry_run_noise(p2pi_machine *self);
/**
 * Start or continue the estimate once the problem is final. Returns true when it is complete or unnecessary, and
 * false if it has failed or is waiting for the application or for other nodes.
 */
bool p2pi_estimation_advance(p2pi_machine *self);

/**
 * Returns true if the application must be asked for a gradient, for the estimate or the noise test (noise_test.h).
 */
bool p2pi_estimation_is_ready(const p2pi_machine *self);
/** Request that gradient by setting run.point and run.draw. */
void p2pi_estimation_ask(p2pi_machine *self);
/** Accept one layer of the gradient, or P2P_ALL_LAYERS. Returns true if this completes the last gradient needed. */
bool p2pi_estimation_gradient(p2pi_machine *self, size_t layer);

/** Replace the missing constants by their estimates. Returns the value of this node for P2PI_AGREED_UNKNOWN. */
double p2pi_estimation_fill(const p2pi_machine *self, double *smoothness, double *convexity);
/** Log a notice if the agreed constants of phase 0 include an estimate. */
void p2pi_estimation_log(const p2pi_machine *self, const double *agreed, p2p_log_level level);

#endif
