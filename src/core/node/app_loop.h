/*
 * A program with its own training loop cannot be called for a gradient. It gets a point, and reports the gradient
 * later, perhaps layer by layer, while a background thread runs the node.
 *
 * The vectors of a program that computes its gradients itself. A point goes from the engine to `point` on any thread,
 * and from there to x on the thread of the program. If the program updates x in place, g shares the memory of `point`.
 */
#ifndef P2PI_APP_LOOP_H
#define P2PI_APP_LOOP_H

#include "core/node/protocol/machine.h"

typedef struct {
    p2p_problem *problem; /* describes the layers and the constants; NULL: the node has no own loop */
    p2p_vec x, g;
    p2p_vec point;          /* x_0, then the point of the last gradient that the engine has asked for */
    int common_kept;        /* the kept data belong to x_0 (p2p_own_loop) */
    unsigned char *awaited; /* for each layer: the program has got the point, and has not reported the layer */
    const p2p_layer *layers;
    size_t layer_count;
} p2pi_app_loop;

/** self must be zero. Clear it also after a failure. P2P_EINVAL, P2P_ENOTSUP, P2P_ENOMEM. */
p2p_status p2pi_app_loop_init(p2pi_app_loop *self, const p2p_own_loop *given);
void p2pi_app_loop_clear(p2pi_app_loop *self);

/** Give the point to the program, and return it. */
p2p_view p2pi_app_loop_give_point(p2pi_app_loop *self);
/** Returns true if the program has got a point, and has reported no layer. */
bool p2pi_app_loop_awaits_all(const p2pi_app_loop *self);
/** Returns true if the program has reported some layers of a gradient, but not all. */
bool p2pi_app_loop_is_partial(const p2pi_app_loop *self);
/** Pass a layer of the gradient to the machine. P2P_ALL_LAYERS: all awaited layers. P2P_EINVAL, P2P_EDIVERGED. */
p2p_status p2pi_app_loop_take(p2pi_app_loop *self, size_t layer, p2pi_machine *machine);

#endif
