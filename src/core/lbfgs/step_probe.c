/* Decides which steps need a probe, and judges them (step_probe.h). The constants were chosen empirically. */
#include "core/lbfgs/step_probe.h"

#include "core/problem/limits.h"

#include <math.h>

/* An entry may move this many times as far as before without a probe. */
enum { REACH = 2 };
/* An entry matters if its slope or its curvature accounts for this share of the gain. Long vectors rarely have one. */
static const double EFFECT_MIN = 0.25;
/* The relative error of the prediction. Of 1,200 curve fits, 6 ended at a wrong point with 2, and one with 1. */
static const double DISAGREEMENT_MAX = 0.5;
/* A probe lies within the reach of its entries, and at most at this share of the step. */
static const double SHARE_MAX = 1.0 / 128;
/* A change of x or of the gradient within so many of its rounding errors shows no curvature. */
enum { ROUNDINGS = 100 };

/* The relative length of a short probe. It is longer than the usual square root, to allow for finite differences. */
static double
least_share(p2p_dtype type)
{
    return cbrt(p2p_dtype_epsilon(type));
}

void
p2pi_step_probe_init(p2pi_step_probe *self, p2pi_lbfgs_memory *memory)
{
    self->reach = p2pi_lbfgs_vectors(memory, "probe.reach", 1);
    self->steepness = p2pi_lbfgs_vectors(memory, "probe.steepness", 1);
}

/* If the Hessian is positive semidefinite, the Cauchy-Schwarz inequality gives y_k^2 <= H_kk s'y. */
void
p2pi_step_probe_learn(p2pi_step_probe *self, p2p_vec s, p2p_vec y)
{
    const double *step = s.data, *change = y.data, sy = fabs(p2pi_inner(s, y));
    const double weight = isnormal(sy) ? 1 / sy : 0;
    double *reach = self->reach.data, *steepness = self->steepness.data;

    for (size_t k = 0; k < s.dim; k++) {
        reach[k] = p2pi_fmax(reach[k], fabs(step[k]));
        steepness[k] = p2pi_fmax(steepness[k], change[k] * weight * change[k]);
    }
}

double
p2pi_step_probe_share(const p2pi_step_probe *self, const p2pi_shared_model *model, p2p_vec s)
{
    const double *step = s.data, *reach = self->reach.data, *steepness = self->steepness.data;
    const double *b = model->b.data, *slope = model->slope.data, gain = model->head->gain;
    const double rounding = ROUNDINGS * p2p_dtype_epsilon(model->problem->type);
    double share = INFINITY, least = least_share(model->problem->type);

    for (size_t k = 0; k < s.dim; k++) {
        const double move = fabs(step[k]), effect = fabs(slope[k]) * move + steepness[k] * move * move;

        if (move > REACH * reach[k] && effect > EFFECT_MIN * gain && SHARE_MAX * move > rounding * fabs(b[k])) {
            share = fmin(share, reach[k] / move);
            least = fmax(least, rounding * fabs(b[k]) / move);
        }
    }
    return isinf(share) ? 0 : p2pi_clip(share, least, SHARE_MAX);
}

bool
p2pi_step_probe_objects(const p2pi_shared_model *model, p2p_vec predicted, p2p_vec y)
{
    const double scale = fmax(p2pi_inverse_gradient_norm(&model->inverse, y), model->head->slope);

    p2pi_add(predicted, -1, y);
    return !(p2pi_inverse_gradient_norm(&model->inverse, predicted) <= DISAGREEMENT_MAX * scale);
}

/* ---- the first step */

/* The length of the probe follows the magnitudes of the entries that it moves most, or is absolute if they are 0. */
void
p2pi_first_probe_point(const p2pi_shared_model *model, p2p_vec g, p2p_vec out)
{
    const double *x = model->x.data, *t = model->inverse.t.data, *gradient = g.data;
    const double slope = p2pi_inverse_gradient_norm(&model->inverse, g);
    double size = 0;

    for (size_t k = 0; k < g.dim; k++)
        size += fabs(gradient[k] / slope * x[k]);
    const double length = least_share(model->problem->type) * (size > 0 ? size : 1);

    for (size_t k = 0; k < g.dim; k++) {
        const p2pi_limits l = p2pi_limits_of(model->problem, k);
        const double move = slope > 0 ? length * t[k] * (t[k] * gradient[k] / slope) : 0;

        p2pi_doubles_of(out)[k] = p2pi_clip(x[k] - move, l.lower, l.upper);
    }
}

double
p2pi_first_probe_curvature(const p2pi_shared_model *model, p2p_vec g, p2p_vec s, p2p_vec y)
{
    const double change = p2pi_inverse_gradient_norm(&model->inverse, y);
    const double rounding = p2p_dtype_epsilon(model->problem->type) * p2pi_inverse_gradient_norm(&model->inverse, g);
    const double curvature = change / p2pi_inverse_step_norm(&model->inverse, s);

    return change > ROUNDINGS * rounding && isfinite(curvature) ? curvature : 0;
}
