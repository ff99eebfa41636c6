/* p2p_problem_grad split into evaluation and validation, for callers that can avoid a separate validation pass. */
#ifndef P2PI_EVALUATION_H
#define P2PI_EVALUATION_H

#include <p2popt/problem.h>

p2p_status p2pi_problem_unchecked_grad(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
/** Errors of p2p_problem_grad if the gradient at x is not finite. They name the layer and the index. */
p2p_status p2pi_problem_check_grad(const p2p_problem *self, p2p_view x, p2p_view g);

#endif
