/* The gradients that a method asks for. They come from the problem, or layer by layer from the driver. */
#ifndef P2PI_GRADIENTS_H
#define P2PI_GRADIENTS_H

#include "engine/parts.h"
#include "engine/stages.h"

typedef struct {
    p2p_problem *problem;
    p2p_batch batch;
    size_t *samples; /* of a minibatch */
    p2p_vec g;
    p2p_vec joined; /* with several parts: their points, or the memory of p2pi_gradients_lend */
    uint8_t *final; /* for each layer; NULL: the problem computes the gradients */
    size_t pending; /* the layers from this one on are final */
    int timed;
    int unchecked;            /* the method finds entries of g that are not finite */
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
/**
 * Returns 1 if the part can send: the gradient is final in it and in all later layers. A part that reads its vector in
 * later hops cannot use temporary memory, and waits for all layers. Its first message is only a norm or a support.
 */
int p2pi_gradients_cover(const p2pi_gradients *self, const p2pi_part *part);

/* ---- with the trait `subtracts` (engine.h), g holds the point minus the gradient */

/** Give these parts their gradients in temporary memory, which all calls share, or only scratch if they are stepped. */
void p2pi_gradients_lend(const p2pi_gradients *self, p2pi_part *const *parts, size_t count);
/** Let these parts use g again. */
void p2pi_gradients_reclaim(const p2pi_gradients *self, const p2pi_parts *all, p2pi_part *const *parts, size_t count);
/** Compute the gradient in g, for all parts that have not used it yet. */
void p2pi_gradients_subtract(const p2pi_parts *parts);

#endif
