/*
 * Gossip for applications that keep their own optimiser, such as Adam or SGD with momentum.
 *
 * Simply averaging Adam's updates converges to a point where the updates cancel, rather than the gradients, and on
 * heterogeneous (non-IID) data this can be far from the optimum. The application therefore adds a correction, the
 * node's dual vector, to each gradient before passing it to the optimiser. The dual vectors of all nodes sum to zero.
 * p2popt-neural-networks(7) shows the training loop.
 */
#ifndef P2POPT_OWN_OPTIMISER_H
#define P2POPT_OWN_OPTIMISER_H

#include <p2popt/vector.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * The buffers that an application's optimiser shares with its node. Pass them in the `optimiser` member of
 * p2p_own_loop. The node copies the struct and borrows the arrays, which the application may access only from
 * P2P_EVENT_GRADIENT until it submits a layer.
 *
 * Only the method acold uses these buffers. Other methods combine the uncorrected updates and leave them unchanged.
 */
typedef struct {
    size_t size; /* sizeof(p2p_optimiser) */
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
    double *rates;
    /**
     * The bias-corrected second moments, by whose square roots the optimiser divides its steps, shaped like x. The
     * node mixes them with those of its neighbours. Leave `data` NULL for an optimiser without them, such as SGD.
     */
    p2p_vec squares;
    /**
     * An optional flag that the node sets with each P2P_EVENT_GRADIENT: 1 if this round will read and modify
     * `squares`, and 0 otherwise. An application that stores the moments elsewhere needs to copy them only if it is
     * 1.
     */
    int *uses_squares;
} p2p_optimiser;

#ifdef __cplusplus
}
#endif
#endif
