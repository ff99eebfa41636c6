/*
 * Adaptive step sizes for gossip methods. Applications rarely know the smoothness constant L, and a global bound can
 * be far above the curvature near the iterates, so each node estimates its own step size in every round k:
 *
 *     L_i = |g_i - g_i'| / |x_i - x_i'|                    ' marks the previous round
 *     step_i <- min((1 + 6 / (k + 20)) min_j step_j, 1 / L_i, cap / C_i)        j: i and its neighbours
 *
 * A reduction takes effect at once and spreads by one hop per round, while growth is limited to k^6. The nodes can
 * thus follow a curvature that falls by orders of magnitude, without much disturbance late in a run.
 *
 * L_i is the curvature along the last step, in which flat directions hide a steep one until it has become unstable.
 * The node therefore also estimates the largest curvature C_i by power iteration. Each iteration is a
 * finite-difference probe that adds a pass to the round, for the gradient at a nearby point. If the probe finds a
 * slope far above C_i, a further pass repeats the gradient at x_i. A different result means that the data have
 * changed, and the probe is discarded. Probes become rarer as the growth of the step size slows.
 *
 * A change of data between rounds looks like a huge L_i, so an L_i far above C_i is measured again by a probe at
 * x_i'. If a gradient is not finite, the node rolls back ("steps back") to its previous point and divides its step
 * size by 4.
 *
 * No global agreement is needed. The method attaches its step size to each message as a tag and weights its edges
 * accordingly (P2P_COLLECTIVE_WEIGHTED). It must apply the prox before sending, so that its fixed point is
 * independent of the step sizes.
 *
 * Source of the single-node rule: Malitsky, Mishchenko, "Adaptive gradient descent without descent", ICML 2020,
 * arXiv:1910.09529. The growth limit and the decentralised use are heuristics.
 */
#ifndef P2PI_MEASURED_STEP_H
#define P2PI_MEASURED_STEP_H

#include "core/method/first_step.h"
#include "core/problem/noise.h"

#include <p2popt/unstable/method.h>

/** The smallest step size, chosen so that its inverse fits in a tag, which is a float. */
#define P2PI_STEP_MIN 1e-30

typedef enum { P2PI_NO_PROBE, P2PI_PROBE_POWER, P2PI_PROBE_LAST_POINT } p2pi_probe_kind;

typedef struct {
    const p2p_method_options *options; /* NULL: the step size is not measured */
    double factor;                     /* multiplier of 1 / L_i, as in step=auto*0.5 */
    double cap;                        /* the largest product of the step size and C_i */
    p2pi_first_step first;
    p2pi_noise_trial noise; /* begins if that search meets two different gradients at x_0 */
    bool is_projected;      /* x_0 has been projected onto the feasible set */

    /* Checkpointed state. A step size of 0 means unknown, and the node takes no step until a neighbour has one. */
    double least, largest; /* extreme step sizes in the neighbourhood; set by p2pi_measured_step_hear */
    double rounds;         /* rounds measured by this node; the first only records x and g */
    double due;            /* value of `rounds` for the next step of the power iteration */
    double curvature;      /* C_i; 0: unknown */
    double steps_back;     /* consecutive rollbacks, including this round */
    p2p_vec x, g;          /* the last point that was measured, and its gradient */
    p2p_vec direction;     /* of the power iteration; its length is 1, or 0 at first */

    /* This round. */
    double slope;          /* L_i; 0: unknown */
    p2pi_probe_kind probe; /* the probe in progress, if any */
    double probe_slope;    /* the same as L_i, between x_i and the probe */
    p2p_vec trial;         /* scratch, which the method may use after the probe */
} p2pi_measured_step;

/**
 * Returns true if adaptive step sizes are possible; only then does the run plan withhold L. Of `setting`, it reads
 * only batch, noisy_rounds and robust.
 */
bool p2pi_step_is_measurable(const p2p_run_info *setting, const p2p_problem *problem,
                             const p2p_method_options *options);

/**
 * Prepare to measure if the step size is auto, L is unknown and the gradients are exact. Else call
 * p2p_method_auto_step with `factor` and `limit`. cap: the largest stable step size of the method in units of 1 / L,
 * with a margin.
 */
p2p_status p2pi_measured_step_start(p2pi_measured_step *self, p2p_method_context *m,
                                    const p2p_method_options *options, double factor, double limit, double cap);
/** Start for a method with its own step size rule, which uses only the initial search and the neighbours' values. */
p2p_status p2pi_measured_step_open(p2pi_measured_step *self, p2p_method_context *m,
                                   const p2p_method_options *options);

static inline bool
p2pi_step_is_measured(const p2pi_measured_step *self)
{
    return self->options != NULL;
}

/** The method's initial_point and initial callbacks, which project x_0 and search for the first step size. */
p2p_view p2pi_measured_step_point(p2pi_measured_step *self, p2p_method_context *m);
void p2pi_measured_step_initial(p2pi_measured_step *self, p2p_method_context *m);

/**
 * Call in `send_point`. Returns a probe point, or x, which must be the same in all passes. Also tells the engine to
 * accept a non-finite gradient if the node can recover from it.
 */
p2p_view p2pi_measured_step_ask(const p2pi_measured_step *self, p2p_method_context *m, p2p_view x);
/** Call first in `send`, to process this pass's gradient and decide whether another pass follows. */
void p2pi_measured_step_measure(p2pi_measured_step *self, p2p_method_context *m, p2p_view x);

/** Returns true if another pass follows. `send` and `receive` must then do nothing else. */
static inline bool
p2pi_measured_step_probes(const p2pi_measured_step *self)
{
    return self->probe != P2PI_NO_PROBE;
}

/**
 * Call in the `send` of the last pass, with m->g the gradient at x, to set m->step. A rollback also resets m->x and
 * m->g. Fails with P2P_EINVAL if the gradients are stochastic.
 */
p2p_status p2pi_measured_step_update(p2pi_measured_step *self, p2p_method_context *m, p2p_view x);
/** Reset m->x and m->g to the last point and its gradient, and return a smaller step size for the next attempt. */
double p2pi_measured_step_back(p2pi_measured_step *self, p2p_method_context *m);
/** Returns the tag gain / m->step, or 0 if the step size is unknown. */
float p2pi_step_tag(const p2p_method_context *m, double gain);
/**
 * The `send` of a round that rests (p2p_round_rests): no innovation, with tags whose first one, the gain, is 0. An edge
 * uses the smaller gain of its ends, so it is idle whether or not the neighbour rests too.
 */
p2p_status p2pi_send_at_rest(p2p_method_context *m, p2p_collective *c, const float *tags);
/** Call in `receive` to update `least` and `largest`. Tag number `tag` must hold p2pi_step_tag(m, 1). */
void p2pi_measured_step_hear(p2pi_measured_step *self, p2p_method_context *m, const p2p_collective *c, size_t tag);

#endif
