/*
 * Suggests alternatives when a method is rejected. Error messages never hard-code a suggestion, because that method
 * might be unsuitable too.
 */
#ifndef P2PI_ADVICE_H
#define P2PI_ADVICE_H

#include "core/swarm/configuration.h"

#include <p2popt/unstable/method.h>

/** Returns true if a node would start with these values on this graph. */
typedef bool p2pi_accepts_fn(void *user, const p2pi_configuration *values, const p2pi_layout *layout);

/**
 * Append to the last error up to three catalogue methods that the node accepts in place of the rejected one.
 * Unspecified settings take each method's defaults, as they would for the user.
 */
void p2pi_advise(const p2p_swarm *swarm, const p2p_method *refused, const p2p_problem *problem,
                 p2pi_accepts_fn *accepts, void *user);

/** The beginning of each log line, verdict or error about a wrong gradient; see p2p_problem_gradient_warning. */
#define P2PI_WRONG_GRADIENT "the gradient does not agree with the objective"

#endif
