/* Application-driven loops, in which the caller computes the gradients and may keep its own optimiser. */
#ifndef P2POPT_LOOP_H
#define P2POPT_LOOP_H

#include <p2popt/layer.h>
#include <p2popt/vector.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * An application may keep its own optimiser, such as Adam or SGD with momentum. Simply averaging Adam's updates
 * converges to a point where the updates cancel, rather than the gradients, and on heterogeneous (non-IID) data this
 * can be far from the optimum. The application therefore adds a correction, the node's dual vector, to each gradient
 * before passing it to the optimiser. The dual vectors of all nodes sum to zero. p2popt-neural-networks(7) shows the
 * training loop.
 */

/**
 * The buffers that an application's optimiser shares with its node. Pass them in the `optimiser` member of
 * p2p_loop_config. The node copies the struct and borrows the arrays, which the application may access only from
 * P2P_EVENT_GRADIENT until it submits a layer.
 *
 * Only the method acold uses these buffers. Other methods combine the uncorrected updates and leave them unchanged.
 */
typedef struct {
    size_t size; /* sizeof(p2p_optimiser_buffers) */
    /**
     * The correction to add to each gradient, with the same dimension and type as x. It is initially zero, and the
     * node updates it with each P2P_EVENT_GRADIENT.
     */
    p2p_vec dual;
    /**
     * The effective learning rate of each layer in this round, which the application sets and the node resets to 0
     * with each P2P_EVENT_GRADIENT. It is the total distance that this round's steps would move x for a constant
     * gradient of magnitude 1. For H steps of Adam with learning rate r, that is r (H + beta1 / (1 - beta1)), where
     * the second term accounts for the remaining momentum. Leave it at 0 for a layer that was not trained.
     */
    double *learning_rates;
    /**
     * The bias-corrected second moments, by whose square roots the optimiser divides its steps, shaped like x. The
     * node mixes them with those of its neighbours. Leave `data` NULL for an optimiser without them, such as SGD.
     */
    p2p_vec second_moments;
    /**
     * An optional flag that the node sets with each P2P_EVENT_GRADIENT: 1 if this round will read and modify
     * `second_moments`, and 0 otherwise. An application that stores the moments elsewhere needs to copy them only if
     * it is 1.
     */
    int *uses_second_moments;
} p2p_optimiser_buffers;

/**
 * The buffers of an application-driven loop, in which the caller computes the gradients. This style of interface is
 * also known as reverse communication; see p2p_node_next. The node copies this struct and the layers, but borrows x
 * and g until it is destroyed. Methods that need Hessians or individual samples are not supported.
 *
 * If the run has a tolerance, as it does by default, the node also requests gradients for its convergence checks; see
 * p2popt-verdict(7). It ends as soon as a check passes, so set `tolerance` to 0 if you need all `rounds`, for example
 * because the objective changes over time.
 */
typedef struct {
    size_t size; /* sizeof(p2p_loop_config) */
    /**
     * The parameters, from which p2p_node_new reads the initial point. Only p2p_node_next and p2p_node_step write to
     * x. They store the evaluation point with each P2P_EVENT_GRADIENT. With the first P2P_EVENT_END they store the
     * result, unless the run failed or the node left with a partly submitted gradient. The application may modify x
     * at any time.
     */
    p2p_vec x;
    /**
     * The gradient, with the same dimension and type as x. The application may access a layer of g only from
     * P2P_EVENT_GRADIENT until it submits that layer. At all other times, the node uses g as workspace.
     *
     * If g.data is NULL, the application's optimiser updates x in place, and the node uses the evaluation point minus
     * the updated x as the gradient.
     */
    p2p_vec g;
    const p2p_layer *layers; /* `layer_count` consecutive blocks that cover x */
    size_t layer_count;      /* 0: x is a single layer */
    /** The gradient's Lipschitz constant L_i and the strong convexity mu, or 0 if unknown; see p2popt-methods(7). */
    double smoothness, strong_convexity;
    p2p_problem_kind kind; /* in a variational inequality, g is the monotone operator */
    /**
     * If 1, the data from p2p_node_set_app_state are part of the initial state, so all nodes start with one node's
     * copy.
     */
    int common_app_state;
    /**
     * The feasible set or regulariser as in p2p_problem_definition, or NULL. The initial point is projected onto the
     * set.
     */
    const char *set;
    /**
     * Bounds on each entry of x as in p2p_problem_definition, or NULL. They are copied, and also apply to the initial
     * point.
     */
    const double *lower, *upper;
    /**
     * For in-place updates: buffers through which the node corrects the optimiser's gradients, or NULL for no
     * correction. Setting this member makes acold the default method.
     */
    const p2p_optimiser_buffers *optimiser;
} p2p_loop_config;

#ifdef __cplusplus
}
#endif
#endif
