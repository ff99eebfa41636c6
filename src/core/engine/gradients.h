/* The gradients that a method asks for. They come from the problem, or layer by layer from the driver. */
#ifndef P2PI_GRADIENTS_H
#define P2PI_GRADIENTS_H

#include "core/engine/parts.h"
#include "core/engine/stages.h"

typedef struct {
    p2p_problem *problem;
    p2p_batch batch;
    size_t *samples; /* of a minibatch */
    p2p_vec g;
    p2p_vec joined;            /* with several parts: their points */
    const p2pi_scales *scales; /* NULL: none */
    p2p_vec point;             /* with scales: x of the point z */
    uint8_t *final;            /* for each layer; NULL: the problem computes the gradients */
    size_t pending;            /* the layers from this one on are final */
    int timed;
    int unchecked;            /* the parts check their own entries of g */
    double seconds, asked_at; /* in all gradients; when the driver was asked for the pending one */
} p2pi_gradients;

p2p_status p2pi_gradients_init(p2pi_gradients *self, const p2pi_engine_config *config, p2pi_arena *arena);
/**
 * Call a point function of all parts, and compute the gradient there. If the driver must compute it, *x is the point.
 * Else *x is p2p_nothing.
 */
p2p_status p2pi_gradients_ask(p2pi_gradients *self, const p2pi_parts *parts, p2pi_point_fn *point, p2p_view *x);
/** See p2pi_engine_gradient. */
void p2pi_gradients_report(p2pi_gradients *self, size_t layer);
/** Returns true if the part can send: the gradient is final in it and in all later layers. */
bool p2pi_gradients_cover(const p2pi_gradients *self, const p2pi_part *part);

#endif
