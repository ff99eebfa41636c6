/*
 * Lets an application-driven loop supply the objective values that convergence checks need, including the final tests
 * of a stochastic run; see p2popt-sgd(7).
 */
#ifndef P2POPT_LOOP_VALUES_H
#define P2POPT_LOOP_VALUES_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Allow the final check of a stochastic run to request values and gradients from an application-driven loop. Call
 * this before the first p2p_node_next.
 */
P2P_API void p2p_node_offer_answers(p2p_node *self);
/**
 * In an application-driven loop, return 1 if the pending gradient request comes from a convergence check. The
 * application may then also supply the objective value, with p2p_node_give_value.
 */
P2P_API int p2p_node_wants_value(const p2p_node *self);
/**
 * Supply the objective value at the requested point, before submitting the gradient. A non-finite value is treated as
 * +infinity. The call has no effect unless p2p_node_wants_value returns 1.
 */
P2P_API void p2p_node_give_value(p2p_node *self, double value);

#ifdef __cplusplus
}
#endif
#endif
