/*
 * The two optimisers of DiLoCo and its variants.
 *
 * The inner optimiser takes tau steps in each round on a local model y. Its state is never sent. The outer optimiser
 * updates x, and treats x - y as its gradient.
 *
 * The application may take the inner steps itself (P2P_PROBLEM_PSEUDO_GRADIENT). Its gradient is then already x - y,
 * so the defaults become one step of sgd with step size 1.
 */
#ifndef P2PI_TWO_LEVELS_H
#define P2PI_TWO_LEVELS_H

#include "core/method/parallel/optimiser.h"

typedef struct {
    int64_t tau;
    double outer_step;
    p2p_text inner, outer;
} p2pi_two_levels_options;

typedef struct {
    size_t tau;
    p2pi_optimiser inner, outer;
    p2p_vec y; /* scratch; no data: x - y is a multiple of the gradient */
} p2pi_two_levels;

/**
 * Replace the automatic options and the automatic step size, start both optimisers, and set the passes to tau.
 *
 * @param compressor of x - y; NULL: that of the swarm.
 */
p2p_status p2pi_two_levels_start(p2pi_two_levels *self, p2p_method_context *m, p2pi_two_levels_options *options,
                                 const char *compressor);
/** Choose the minibatch of the inner step of this pass. */
void p2pi_two_levels_draw(const p2pi_two_levels *self, p2p_method_context *m);

/* ---- for methods in which each round begins with y = x */

p2p_view p2pi_two_levels_point(const p2pi_two_levels *self, p2p_method_context *m);
/** Take the inner step of this pass, with this step size. The last pass sets m->g = x - y. */
void p2pi_two_levels_step(p2pi_two_levels *self, p2p_method_context *m, double step);

static inline bool
p2pi_two_levels_is_last(const p2pi_two_levels *self, const p2p_method_context *m)
{
    return m->pass + 1 == self->tau;
}

/* Rows for a struct `type` whose member `options` is a p2pi_two_levels_options. */
#define P2PI_LEVELS_OPTIONS(type, outer_, outer_step_)                                                               \
    P2PI_LR("auto"), P2PI_INT("tau", "auto", "1", "1e6", "number of inner steps per round", type, options.tau),      \
        P2PI_TEXT("inner", "auto", "optimiser of the local steps, such as (adamw:wd=0.1)", type, options.inner),     \
        P2PI_TEXT("outer", outer_, "outer optimiser, such as (nesterov:beta=0.8)", type, options.outer),             \
        P2PI_POSITIVE("outer-step", outer_step_, "step size of the outer optimiser", type, options.outer_step),      \
        P2PI_OPTIONS_SCHEDULE

#endif
