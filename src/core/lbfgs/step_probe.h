/*
 * Guards the steps on a user's function, whose terms may saturate. A step that is far too long in one entry can cross
 * a hill and land on a plateau or in another valley. The gradients at its two ends then look like those of a good
 * step, and even the objective may have fallen.
 *
 * The first step is therefore as short as the curvature at x_0 demands, which each node measures along its gradient.
 * Later, a node probes the beginning of a step if that moves an important entry further than it has ever moved. It
 * rejects the step unless the probe predicts the gradient at its end. Steps shrink as a run converges, so few of them
 * cost this gradient. Test: tests/campaigns/curve_fits.py.
 */
#ifndef P2PI_STEP_PROBE_H
#define P2PI_STEP_PROBE_H

#include "core/lbfgs/shared_model.h"

typedef struct {
    p2p_vec reach;     /* the longest accepted move of each entry */
    p2p_vec steepness; /* a lower bound on the diagonal of this node's Hessian, at some point so far */
} p2pi_step_probe;

void p2pi_step_probe_init(p2pi_step_probe *self, p2pi_lbfgs_memory *memory);
/** Learn from an accepted step s, which has changed this node's gradient by y. */
void p2pi_step_probe_learn(p2pi_step_probe *self, p2p_vec s, p2p_vec y);
/** Returns the share of the model's step s at which to probe, or 0 if it needs no probe. */
double p2pi_step_probe_share(const p2pi_step_probe *self, const p2pi_shared_model *model, p2p_vec s);
/** Returns true if a step that has changed the gradient by y must be rejected. Overwrites what the probe `predicted`. */
bool p2pi_step_probe_objects(const p2pi_shared_model *model, p2p_vec predicted, p2p_vec y);

/** Get the probe for the first step, from the gradient g at the model's x. */
void p2pi_first_probe_point(const p2pi_shared_model *model, p2p_vec g, p2p_vec out);
/** Returns the curvature of x / t from the move s to that probe and the change y of g, or 0 if they do not show it. */
double p2pi_first_probe_curvature(const p2pi_shared_model *model, p2p_vec g, p2p_vec s, p2p_vec y);

#endif
