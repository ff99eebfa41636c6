/*
 * Supplies the gradients that a method requests. The engine either evaluates the problem itself, or has the driver
 * compute the gradient and report it layer by layer, so that sending can overlap with backpropagation.
 */
#ifndef P2PI_GRADIENTS_H
#define P2PI_GRADIENTS_H

#include "core/engine/parts.h"
#include "core/engine/stages.h"

typedef struct {
    p2p_problem *problem;
    p2p_batch batch;
    size_t *samples; /* indices of the current minibatch */
    p2p_vec g;
    p2p_vec joined;            /* with several parts: their evaluation points, concatenated */
    const p2pi_scales *scales; /* NULL: none */
    p2p_vec point;             /* with scales: the evaluation point in the original variables */
    /* 1 for each layer that the driver has reported; NULL: the engine evaluates the problem */
    uint8_t *final;
    size_t pending; /* all layers from this index on are final; 0: the gradient is complete */
    p2pi_gradient_guard guard;
    size_t guarded_rounds;            /* length of the run; 0: the guard is off */
    bool is_guarded;                  /* the guard applies to the current gradient, which is that of a minibatch */
    p2pi_gradient_observer *observer; /* NULL: none */
    void *observer_data;
    bool timed;
    bool unchecked;           /* testing g for finiteness is left to the parts */
    double seconds, asked_at; /* total time in gradients; time at which the pending one was requested */
} p2pi_gradients;

p2p_status p2pi_gradients_init(p2pi_gradients *self, const p2pi_engine_config *config, p2pi_arena *arena);
/**
 * Ask every part for its evaluation point, and compute the gradient there. *x is set to that point if the driver must
 * do the computation, and to P2P_NO_VECTOR otherwise.
 */
p2p_status p2pi_gradients_ask(p2pi_gradients *self, const p2pi_parts *parts, p2pi_point_fn *point, p2p_view *x);
/** See p2pi_engine_gradient. */
void p2pi_gradients_report(p2pi_gradients *self, const p2pi_parts *parts, size_t layer);
/** See p2pi_engine_may_skip. */
bool p2pi_gradients_may_skip(const p2pi_gradients *self);
/** Returns true if the part can send: the gradient is final in it and in all later layers. */
bool p2pi_gradients_cover(const p2pi_gradients *self, const p2pi_part *part);

#endif
