/* Tests of gradients and losses. p2p_problem_grad is split for callers that can avoid a separate validation pass. */
#ifndef P2PI_EVALUATION_H
#define P2PI_EVALUATION_H

#include "core/problem/prox.h"

#include <p2popt/problem.h>
#include <p2popt/unstable/spec_traits.h>

p2p_status p2pi_problem_unchecked_grad(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
/** Errors of p2p_problem_grad if the gradient at x is not finite. They name the layer and the index. */
p2p_status p2pi_problem_check_grad(const p2p_problem *self, p2p_view x, p2p_view g);

typedef struct {
    size_t *rows; /* room for `size` rows; NULL: use all samples, or let the application draw */
    size_t size;
    uint64_t seed;
    uint32_t rank, number;
    bool is_on_walk; /* x may lie outside the domain of the loss */
} p2pi_minibatch_draw;

/** Draw a minibatch with replacement, and compute its unchecked gradient. */
p2p_status p2pi_problem_drawn_grad(p2p_problem *self, p2pi_minibatch_draw draw, p2p_view x, p2p_vec g);

/** Parse the prox option of a method, which is "none" if the method has no such option. */
p2p_status p2pi_prox_of_method(const p2p_spec *method, p2pi_prox *out);
/** Set x to the model that makes the best constant prediction. Returns false if the problem has none. */
bool p2pi_problem_constant_model(const p2p_problem *self, p2p_vec x);

/**
 * The final sanity test of an approximate result: returns true if its loss exceeds that of the initial point by more
 * than noise explains. If the initial loss is unknown (NaN), only an infinite loss is worse.
 *
 * @param constant_value the loss of the best constant prediction, or NaN if there is none.
 */
bool p2pi_loss_has_risen(double start_value, double value, double constant_value);

#endif
