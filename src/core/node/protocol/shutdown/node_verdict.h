/*
 * Determines the termination status of a run (p2popt-verdict(7)), since the last iterate alone does not tell the user
 * whether the problem was solved. This module combines the evidence of the convergence checks, a method's own error
 * bound, the final check, and the plateau and drift tests.
 */
#ifndef P2PI_VERDICT_H
#define P2PI_VERDICT_H

#include "core/node/protocol/components.h"

/** Call when the rounds begin. A robust run records its initial point and loss for later comparison. */
void p2pi_verdict_start(p2pi_machine *self);
/** Update the drift and plateau tests after a round. A plateau lowers the round limit, unless a node is awaited. */
void p2pi_verdict_round(p2pi_machine *self, bool awaits_return);
/** Compare the result with its baselines and log any warnings. Call after self->end.reason is set. */
void p2pi_verdict_finish(p2pi_machine *self);
/** If the run has not converged, warn of the size limits that may be to blame. */
void p2pi_verdict_log_limits(const p2pi_machine *self);

/** Returns the current findings of the checks or of the method's own bound. Call between rounds. */
p2pi_verdict p2pi_verdict_of(const p2pi_machine *self);
/**
 * Convert the result of p2pi_checker_interim, while the run continues. `missing` receives the excluded ranks, and
 * needs space for all nodes.
 */
p2p_verdict_record p2pi_verdict_of_check(const p2pi_machine *self, const p2pi_verdict *checked, uint32_t *missing);

#endif
