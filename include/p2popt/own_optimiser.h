/*
 * Gossip for a program with its own optimiser, such as Adam or SGD with momentum.
 *
 * A mean of the updates of Adam rests where the updates cancel, and not the gradients. That point may be far from the
 * optimum if the sites differ. So the program adds a dual vector of the node to each gradient, before its optimiser
 * sees it. The dual vectors of all nodes sum to 0. "Your own optimiser" in p2popt-neural-networks(7) shows the loop.
 */
#ifndef P2POPT_OWN_OPTIMISER_H
#define P2POPT_OWN_OPTIMISER_H

#include <p2popt/vector.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * The memory that an optimiser shares with its node, for the member `optimiser` of p2p_own_loop. The node copies the
 * struct, and borrows the arrays. The program may use them from P2P_EVENT_GRADIENT until it reports a layer.
 *
 * Only the method acold uses them. Other methods combine the plain updates, and leave the arrays unchanged.
 */
typedef struct {
    size_t size; /* sizeof(p2p_optimiser) */
    /** Add it to each gradient. It has the size and type of x, and is 0 at first. The node writes it with each point. */
    p2p_vec dual;
    /**
     * One number for each layer, which the node sets to 0 with each point. The program sets it to the distance by which
     * a constant gradient of size 1 moves x because of this round. For H steps of Adam with the learning rate r, this
     * is r (H + beta1 / (1 - beta1)). The second term is the momentum that remains. 0: the layer has not been trained.
     */
    double *rates;
    /**
     * The second moments, without bias, like x. A step is divided by their roots. The node mixes them with those of
     * its neighbours. No data: the optimiser has none, as SGD.
     */
    p2p_vec squares;
    /**
     * Set with each point to 1 if this round reads and changes `squares`, and else to 0. A program that has them
     * elsewhere can thus save most copies. It may be NULL.
     */
    int *uses_squares;
} p2p_optimiser;

#ifdef __cplusplus
}
#endif
#endif
