/*
 * Buffers for an application-driven loop (reverse communication). Instead of being called for a gradient, the
 * application receives a point and reports the gradient later, possibly layer by layer, while a background thread may
 * be running the node.
 *
 * Whichever thread steps the node copies the requested point into `point`; only the application's thread copies it on
 * into x. If the application updates x in place rather than supplying a gradient, g aliases `point` and receives
 * point - x.
 */
#ifndef P2PI_APP_LOOP_H
#define P2PI_APP_LOOP_H

#include "core/node/protocol/machine.h"

typedef struct {
    p2p_problem *problem; /* describes the layers and constants; NULL without an application-driven loop */
    p2p_vec x, g;
    p2p_vec point;          /* x_0, then the point of the last gradient that the engine has asked for */
    bool common_app_state;  /* the kept data belong to x_0 (p2p_loop_config) */
    unsigned char *awaited; /* per layer: set when the point is handed out, cleared when the layer is reported */
    const p2p_layer *layers;
    size_t layer_count;
} p2pi_app_loop;

/** *self must be zeroed, and must be cleared even after a failure. P2P_EINVAL, P2P_ENOTSUP, P2P_ENOMEM. */
p2p_status p2pi_app_loop_init(p2pi_app_loop *self, const p2p_loop_config *given);
void p2pi_app_loop_clear(p2pi_app_loop *self);

/** Copy the point to the application's x, mark all layers as awaited, and return the point. */
p2p_view p2pi_app_loop_give_point(p2pi_app_loop *self);
/** Returns true if the application has received a point and not yet reported any layer. */
bool p2pi_app_loop_awaits_all(const p2pi_app_loop *self);
/** Returns true if the application has reported some layers of a gradient, but not all. */
bool p2pi_app_loop_is_partial(const p2pi_app_loop *self);
/** Pass a layer of the gradient to the machine. P2P_ALL_LAYERS: all awaited layers. P2P_EINVAL, P2P_ENONFINITE. */
p2p_status p2pi_app_loop_take(p2pi_app_loop *self, size_t layer, p2pi_machine *machine);

#endif
