/* Tests of gradients and losses. p2p_problem_grad is split for callers that can avoid a separate validation pass. */
#ifndef P2PI_EVALUATION_H
#define P2PI_EVALUATION_H

#include <p2popt/problem.h>
#include <stdbool.h>

p2p_status p2pi_problem_unchecked_grad(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
/** Errors of p2p_problem_grad if the gradient at x is not finite. They name the layer and the index. */
p2p_status p2pi_problem_check_grad(const p2p_problem *self, p2p_view x, p2p_view g);

/**
 * The final sanity test of an approximate result: returns true if its loss exceeds that of the initial point by more
 * than noise explains. If the initial loss is unknown (NaN), only an infinite loss is worse.
 */
bool p2pi_loss_has_risen(double start_value, double value);

#endif
