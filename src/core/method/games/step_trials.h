/*
 * The search for the first step size of a game, without messages. A node tries the step sizes 1e-30, 1e-29, ... from x,
 * until the product of the step size and the slope of F_i exceeds a limit. No trial is thus much longer than a safe step.
 */
#ifndef P2PI_STEP_TRIALS_H
#define P2PI_STEP_TRIALS_H

#include "core/method/games/block_weights.h"

typedef struct {
    double limit;    /* of the product */
    double step;     /* of the open trial; 0: there is none */
    double distance; /* from x to the last trial */
    double found;    /* the result; 0: F_i has not changed enough */
    double reach;    /* the step size that crosses the set, if F_i is constant; 0: x has not moved */
} p2pi_step_trials;

/**
 * Set `point` to the next trial, or end the search. The search begins with only `limit` set. at_x is F_i(x), and m->g
 * is F_i at the open trial.
 */
p2p_status p2pi_step_trials_next(p2pi_step_trials *self, const p2pi_weights *weights, p2p_context *m, p2p_view at_x,
                                 p2p_vec point);

#endif
