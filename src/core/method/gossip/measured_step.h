/*
 * The step size of a gossip method that does not know L. Each node has its own, and measures it in each round:
 *
 *     L_i = |g_i - g_i'| / |x_i - x_i'|                    ' marks the previous round
 *     step_i <- min((1 + 6 / (k + 20)) min_j step_j, 1 / L_i)        j: i and its neighbours
 *
 * A step size falls at once, and the fall spreads by one hop in each round. It grows as k^6 at most. The nodes thus follow
 * a curvature that falls by orders of magnitude, and yet disturb a late run only a little.
 *
 * If a gradient is not finite, the node steps back: it returns to its last point, and quarters its step size.
 *
 * The nodes need no agreement. The method sends its step size in a tag, and weights its edges (P2P_WEIGHTED). It must
 * apply the prox before it sends, so that its fixed point does not depend on the step sizes.
 *
 * Source of the rule for one node: Malitsky, Mishchenko, "Adaptive gradient descent without descent", ICML 2020,
 * arXiv:1910.09529. The growth and the use in a swarm have no proof.
 */
#ifndef P2PI_MEASURED_STEP_H
#define P2PI_MEASURED_STEP_H

#include "core/method/first_step.h"

#include <p2popt/method.h>
#include <stdbool.h>

typedef struct {
    const p2p_method_options *options; /* NULL: the step size is not measured */
    double factor;                     /* of 1 / L_i, as in step=auto*0.5 */
    p2pi_first_step first;
    bool is_projected; /* x_0 is within the set */

    /* The state of the node. A step size of 0 is unknown: the node rests until a neighbour has one. */
    double least, largest; /* step sizes of this node and its neighbours */
    double begun;          /* a round has set x and g */
    double steps_back;     /* in a row, until this round */
    p2p_vec x, g;          /* the last point that was measured, and its gradient */
    p2p_vec trial;         /* scratch, which the method may use in its rounds */
} p2pi_measured_step;

/**
 * Prepare to measure if the step size is auto, L is unknown and the gradients are exact. Else call p2p_auto_step with
 * `factor` and `limit`.
 */
p2p_status p2pi_measured_step_start(p2pi_measured_step *self, p2p_context *m, const p2p_method_options *options,
                                    double factor, double limit);

static inline int
p2pi_step_is_measured(const p2pi_measured_step *self)
{
    return self->options != NULL;
}

/** The functions initial_point and initial of the method. They project x_0, and search the first step size. */
p2p_view p2pi_measured_step_point(p2pi_measured_step *self, p2p_context *m);
void p2pi_measured_step_initial(p2pi_measured_step *self, p2p_context *m);

/** In `send_point`: accept a gradient that is not finite, if the node can step back. */
void p2pi_measured_step_ask(const p2pi_measured_step *self, p2p_context *m);
/**
 * In `send`: set m->step, with m->g the gradient at x. A step back also sets m->x and m->g.
 * P2P_EINVAL: the gradients are random.
 */
p2p_status p2pi_measured_step_update(p2pi_measured_step *self, p2p_context *m, p2p_view x);
/** Returns the tag gain / m->step, or 0 if the step size is unknown. */
float p2pi_step_tag(const p2p_context *m, double gain);
/** In `receive`: read the step sizes of the neighbours. Their tag number `tag` has the gain 1. */
void p2pi_measured_step_hear(p2pi_measured_step *self, p2p_context *m, const p2p_collective *c, size_t tag);

#endif
