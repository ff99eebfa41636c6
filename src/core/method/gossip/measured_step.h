/*
 * Programs rarely know L, and a bound on it can be far above the curvature near the iterates.
 *
 * The step size of a gossip method that does not know L. Each node has its own, and measures it in each round:
 *
 *     L_i = |g_i - g_i'| / |x_i - x_i'|                    ' marks the previous round
 *     step_i <- min((1 + 6 / (k + 20)) min_j step_j, 1 / L_i, cap / C_i)        j: i and its neighbours
 *
 * A step size falls at once, and the fall spreads by one hop in each round. It grows as k^6 at most. The nodes thus follow
 * a curvature that falls by orders of magnitude, and yet disturb a late run only a little.
 *
 * L_i is the curvature along the move. Flat directions hide a steep one until it has become unstable, so the node also
 * measures the largest curvature C_i, by a power iteration. Each of its steps is a probe: the round gets two more passes,
 * with the gradients at a point nearby and at x_i again. If the two gradients at x_i differ, the data have changed, and the
 * probe is void. The probes become rare, because the step size grows ever more slowly.
 *
 * A change of the data between two rounds looks like a huge L_i. So an L_i far above C_i is replaced by a probe at x_i'.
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

/** The least step size. Its inverse travels in a tag, which is a float. */
#define P2PI_STEP_LEAST 1e-30

typedef enum { P2PI_NO_PROBE, P2PI_PROBE_POWER, P2PI_PROBE_LAST_POINT } p2pi_probe_kind;

typedef struct {
    const p2p_method_options *options; /* NULL: the step size is not measured */
    double factor;                     /* of 1 / L_i, as in step=auto*0.5 */
    double cap;                        /* the largest product of the step size and C_i */
    p2pi_first_step first;
    bool is_projected; /* x_0 is within the set */

    /* The state of the node. A step size of 0 is unknown: the node rests until a neighbour has one. */
    double least, largest; /* step sizes of this node and its neighbours */
    double rounds;         /* that this node has measured. The first one sets x and g */
    double due;            /* value of `rounds` for the next step of the power iteration */
    double curvature;      /* C_i; 0: unknown */
    double steps_back;     /* in a row, until this round */
    p2p_vec x, g;          /* the last point that was measured, and its gradient */
    p2p_vec direction;     /* of the power iteration; its length is 1, or 0 at first */

    /* This round. */
    double slope;          /* L_i; 0: unknown */
    p2pi_probe_kind probe; /* that waits for a gradient */
    double probe_slope;    /* the same as L_i, between x_i and the probe */
    p2p_vec trial;         /* scratch, which the method may use after the probe */
} p2pi_measured_step;

/** The plan of a run withholds L only if this is true. It reads only `batch` and `robust` of the setting. */
bool p2pi_step_is_measurable(const p2p_setting *setting, const p2p_problem *problem,
                             const p2p_method_options *options);

/**
 * Prepare to measure if the step size is auto, L is unknown and the gradients are exact. Else call p2p_auto_step with
 * `factor` and `limit`. cap: the largest stable step size of the method in units of 1 / L, with a margin.
 */
p2p_status p2pi_measured_step_start(p2pi_measured_step *self, p2p_context *m, const p2p_method_options *options,
                                    double factor, double limit, double cap);
/** Start a method with its own rule. Such a method uses only the first step size and the step sizes of its neighbours. */
p2p_status p2pi_measured_step_open(p2pi_measured_step *self, p2p_context *m, const p2p_method_options *options);

static inline bool
p2pi_step_is_measured(const p2pi_measured_step *self)
{
    return self->options != NULL;
}

/** The functions initial_point and initial of the method. They project x_0, and search the first step size. */
p2p_view p2pi_measured_step_point(p2pi_measured_step *self, p2p_context *m);
void p2pi_measured_step_initial(p2pi_measured_step *self, p2p_context *m);

/**
 * In `send_point`: returns x, which must be the same in all passes, or the point of a probe. The engine accepts a gradient
 * that is not finite, if the node can step back.
 */
p2p_view p2pi_measured_step_ask(const p2pi_measured_step *self, p2p_context *m, p2p_view x);
/** First in `send`: use the gradient of this pass. */
void p2pi_measured_step_measure(p2pi_measured_step *self, p2p_context *m, p2p_view x);

/** Returns true if another pass follows. `send` and `receive` must then do nothing else. */
static inline bool
p2pi_measured_step_probes(const p2pi_measured_step *self)
{
    return self->probe != P2PI_NO_PROBE;
}

/**
 * In `send` of the last pass: set m->step, with m->g the gradient at x. A step back also sets m->x and m->g.
 * P2P_EINVAL: the gradients are random.
 */
p2p_status p2pi_measured_step_update(p2pi_measured_step *self, p2p_context *m, p2p_view x);
/** Returns the tag gain / m->step, or 0 if the step size is unknown. */
float p2pi_step_tag(const p2p_context *m, double gain);
/** In `receive`: read the step sizes of the neighbours. Their tag number `tag` has the gain 1. */
void p2pi_measured_step_hear(p2pi_measured_step *self, p2p_context *m, const p2p_collective *c, size_t tag);

#endif
