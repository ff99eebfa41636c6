/*
 * Automatic step sizes need the constants L and mu, which a program often does not know.
 *
 * If the method refuses to start only because the problem gives no L or no mu, the node estimates them before the nodes
 * agree on the constants (core/search/estimator.h). An own loop computes these gradients before its first round.
 * A robust run may first change its variables, which includes an estimate (core/node/provider/robust_precond.h).
 */
#ifndef P2PI_ESTIMATION_H
#define P2PI_ESTIMATION_H

#include "core/node/protocol/components.h"

/**
 * Make the engine without calling the program, and find the constants that need an estimate. Guesses stand for them. The
 * caller discards the engine. Errors of the method.
 */
p2p_status p2pi_estimation_dry_run(p2pi_machine *self);
/** The same for random gradients. Returns false if the run cannot have them. */
bool p2pi_estimation_dry_run_noise(p2pi_machine *self);
/**
 * Call this when the problem is final. Returns false while the estimate waits for gradients of the program or for
 * other nodes, or has failed.
 */
bool p2pi_estimation_advance(p2pi_machine *self);

/** Returns true if the program must be asked for a gradient, also for the test of the noise (noise_test.h). */
bool p2pi_estimation_is_ready(const p2pi_machine *self);
/** Set run.point and run.draw. */
void p2pi_estimation_ask(p2pi_machine *self);
/** The program has computed one layer of the gradient, or P2P_ALL_LAYERS. Returns true if it was the last gradient. */
bool p2pi_estimation_gradient(p2pi_machine *self, size_t layer);

/** Replace the missing constants by their estimates. Returns the value of this node for P2PI_AGREED_UNKNOWN. */
double p2pi_estimation_fill(const p2pi_machine *self, double *smoothness, double *convexity);
/** Log a notice if the agreed constants of phase 0 include an estimate. */
void p2pi_estimation_log(const p2pi_machine *self, const double *agreed, int level);

#endif
