/*
 * A convergence check sums three things over the nodes: their gradients at a common point, the "evidence" for an
 * error bound (core/problem/bound.h), and finite differences at nearby "probes", which scale the residual or measure
 * the curvature. A repeated gradient at the point measures the noise.
 *
 * A node computes its terms (check_sums.h) by reverse communication, because an application-driven loop supplies one
 * gradient at a time: `need` names the next gradient, and p2pi_check_sums_take consumes it.
 */
#include "core/judge/numerics/check_sums.h"

#include "core/judge/numerics/stopping_rules.h"
#include "core/judge/numerics/walker.h"
#include "core/preconditioner/jacobian/jacobian_probes.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <p2popt/unstable/method_details.h>
#include <string.h>

static bool
is_vi(const p2pi_check_sums *self)
{
    return (self->problem->flags & P2P_PROBLEM_VI) != 0;
}

/*
 * No scales are needed if another criterion decides: the Newton step, that of a coupled problem, or an error bound.
 */
size_t
p2pi_check_sums_scales(const p2pi_check_sums *self, const p2pi_evidence *evidence)
{
    if (p2pi_check_sums_prefer_curvature(self) || p2p_local_table(self->problem) != NULL)
        return 0;
    return p2pi_evidence_has_bound(self->problem, evidence) ? 0 : p2pi_residual_scales(self->problem);
}

/*
 * Returns the largest residual that may end the run. The tolerance of a built-in minimisation has the units of f, so
 * it must not loosen the residual. Test: test_a_loose_tolerance_does_not_loosen_the_residual_of_a_wide_table.
 */
static double
largest_allowed_residual(const p2pi_check_sums *self)
{
    return p2pi_problem_is_built_in(self->problem) && !is_vi(self) ? p2pi_residual_goal(self->problem) : INFINITY;
}

double
p2pi_check_sums_goal(const p2pi_check_sums *self, double tolerance)
{
    return fmin(largest_allowed_residual(self), p2pi_tolerance_or(tolerance, p2pi_residual_goal(self->problem)));
}

bool
p2pi_check_sums_are_finite(const p2pi_check_sums *self)
{
    return isfinite(self->evidence->rounding);
}

void
p2pi_check_sums_begin(p2pi_check_sums *self, const p2pi_precond *precond)
{
    p2p_vec_zero(self->sum);
    *self->evidence = (p2pi_evidence){ .radius = INFINITY };
    memset(self->blocks, 0, p2pi_residual_blocks(self->problem) * sizeof *self->blocks);
    for (size_t k = 0, count = p2pi_check_sums_scales(self, self->evidence); k < count; k++)
        self->scales[k] = P2PI_NO_SCALE;
    self->vi = NULL;
    self->jacobian = NULL;
    self->walker = NULL;
    self->is_newton = false;
    self->trial.probes_left = 0;
    self->given_value = NAN;
    self->need = P2PI_NEEDS_POINT;
    self->measures = precond != NULL;
    if (self->measures)
        p2pi_curvature_probes_begin(self->probes, precond, p2p_view_of(self->point), p2p_view_of(self->own));
}

/* Get the point at which self->need wants a gradient. It is valid until self->work changes. */
p2p_status
p2pi_check_sums_point(p2pi_check_sums *self, p2p_view *out)
{
    const bool is_probe = self->need == P2PI_NEEDS_PROBE || self->need == P2PI_NEEDS_SCALES;

    *out = p2p_view_of(self->need == P2PI_NEEDS_POINT || self->need == P2PI_NEEDS_REPEAT ? self->point : self->work);
    if (self->trial.probes_left > 0) {
        *out = p2p_view_of(self->work);
        return p2pi_noise_trial_point(&self->trial, self->problem, self->work);
    }
    if (self->need == P2PI_NEEDS_WALK)
        *out = p2p_view_of(self->walker->point);
    if (self->need == P2PI_NEEDS_VI)
        return p2pi_row_norm_probes_point(self->vi, p2p_view_of(self->point), self->work);
    if (self->need == P2PI_NEEDS_CURVATURE)
        p2pi_curvature_probes_point(self->probes, self->work);
    if (self->need == P2PI_NEEDS_JACOBIAN)
        p2pi_jacobian_probes_point(self->jacobian, self->work);
    if (!is_probe)
        return P2P_OK;
    return p2pi_residual_probe(self->problem, p2p_view_of(self->point), self->need == P2PI_NEEDS_SCALES, self->work);
}

/*
 * Returns true if the root may need the residual, and hence this node's probe. Global strong convexity, or the
 * duality gap of a lasso, always yields an error bound instead.
 */
static bool
needs_probe(const p2pi_check_sums *self, const p2pi_evidence *own)
{
    if ((self->problem->flags & P2P_PROBLEM_CONSENSUS) || p2pi_evidence_has_gap(self->problem, own))
        return false;
    return is_vi(self) || own->convexity == 0 || isfinite(own->radius);
}

/* Returns the next need, after all points of the walk test that the problem's own objective can answer. */
static p2pi_check_need
continue_walk(p2pi_check_sums *self)
{
    self->given_value = NAN;
    p2pi_walker_call(self->walker);
    return p2pi_walker_next(self->walker) ? P2PI_NEEDS_WALK : P2PI_NEEDS_NOTHING;
}

/*
 * Add the gradient at the point itself, and choose the next probe. A non-finite gradient is replaced by 0 and shows
 * in the evidence; the node still evaluates its probes, to stay in step with the others.
 */
static p2p_status
add_own_gradient(p2pi_check_sums *self, p2p_view g, p2p_view iterate, p2pi_check_need *next)
{
    p2pi_evidence own;

    P2P_TRY(p2pi_evidence_of(self->problem, p2p_view_of(self->point), iterate, g, &own));
    if (self->ignores_mu)
        own.convexity = 0;
    /* An application-driven loop may supply its loss, which excludes the regulariser psi. */
    if (isnan(own.value) && !isnan(self->given_value)) {
        double psi;

        P2P_TRY(p2p_problem_regulariser(self->problem, p2p_view_of(self->point), &psi));
        own.value = self->given_value + own.weight * psi;
    }
    if (isfinite(own.rounding))
        p2p_vec_copy(self->own, g);
    else
        p2p_vec_zero(self->own);
    p2pi_evidence_add(self->problem, self->evidence, &own, p2p_view_of(self->sum));
    p2p_vec_axpy(self->sum, 1, p2p_view_of(self->own));
    self->needs_scales = !self->measures && p2pi_check_sums_scales(self, &own) > 0;
    if (self->walker != NULL) {
        p2pi_walker_begin(self->walker, own.value);
        *next = continue_walk(self);
    } else if (self->is_newton)
        *next = self->jacobian != NULL ? P2PI_NEEDS_JACOBIAN : P2PI_NEEDS_NOTHING;
    else if (needs_probe(self, &own))
        *next = self->vi != NULL ? P2PI_NEEDS_VI : P2PI_NEEDS_PROBE;
    return P2P_OK;
}

/* The noise may change as x approaches the solution, so a node that has found some measures it in every check. */
static bool
needs_repeat(const p2pi_check_sums *self)
{
    return self->must_repeat || (p2pi_noise_level(&self->problem->noise) > 0 && !self->is_newton);
}

static void
advance_trial(p2pi_check_sums *self, p2p_view g)
{
    if (self->trial.probes_left > 0) {
        p2pi_noise_trial_take(&self->trial, g);
        return;
    }
    self->trial.noise = &self->problem->noise;
    self->trial.x = p2p_view_of(self->point);
    self->trial.g = p2p_view_of(self->own);
    p2pi_noise_trial_begin(&self->trial, g);
}

/*
 * Compare a repeated gradient with the first one. A non-finite gradient was replaced by 0, and cannot be compared.
 * Returns the next need.
 */
static p2pi_check_need
measure_noise(p2pi_check_sums *self, p2p_view g)
{
    if (self->trial.probes_left == 0 && !p2pi_check_sums_are_finite(self)) {
        self->must_repeat = self->trial.is_stochastic = false;
        return P2PI_NEEDS_NOTHING;
    }
    if (self->must_repeat)
        advance_trial(self, g);
    else
        p2pi_noise_track(&self->problem->noise, p2p_view_of(self->own), g);
    if (self->trial.probes_left > 0)
        return P2PI_NEEDS_REPEAT;
    self->must_repeat = false;
    self->is_random = self->trial.is_stochastic;
    self->evidence->noise += p2pi_noise_error(&self->problem->noise);
    return P2PI_NEEDS_NOTHING;
}

/* Accumulate the gradient g that self->need requested, and decide which gradient is needed next. */
p2p_status
p2pi_check_sums_take(p2pi_check_sums *self, p2p_view g, p2p_view iterate)
{
    p2pi_check_need next = P2PI_NEEDS_NOTHING;

    if (self->need == P2PI_NEEDS_CURVATURE) {
        if (!p2pi_curvature_probes_take(self->probes, g))
            self->need = P2PI_NEEDS_NOTHING;
        return P2P_OK;
    }
    if (self->need == P2PI_NEEDS_POINT)
        P2P_TRY(add_own_gradient(self, g, iterate, &next));
    else if (self->need == P2PI_NEEDS_WALK) {
        p2pi_walker_take(self->walker, self->given_value, g);
        next = continue_walk(self);
    } else if (self->need == P2PI_NEEDS_VI)
        next = p2pi_row_norm_probes_take(self->vi, p2p_view_of(self->own), g) ? P2PI_NEEDS_VI : P2PI_NEEDS_NOTHING;
    else if (self->need == P2PI_NEEDS_JACOBIAN)
        next = p2pi_jacobian_probes_take(self->jacobian, p2p_view_of(self->own), g) ? self->need : P2PI_NEEDS_NOTHING;
    else if (self->need == P2PI_NEEDS_PROBE) {
        p2pi_residual_add(self->problem, p2p_view_of(self->own), g, self->blocks);
        next = self->needs_scales ? P2PI_NEEDS_SCALES : P2PI_NEEDS_NOTHING;
    } else if (self->need == P2PI_NEEDS_SCALES)
        p2pi_residual_raise(p2p_view_of(self->own), g, self->scales);
    else
        next = measure_noise(self, g);
    if (next == P2PI_NEEDS_NOTHING && self->need != P2PI_NEEDS_REPEAT && needs_repeat(self))
        next = P2PI_NEEDS_REPEAT;
    if (next == P2PI_NEEDS_NOTHING && self->measures && !self->is_random)
        next = P2PI_NEEDS_CURVATURE;
    self->need = next;
    return P2P_OK;
}

/*
 * Returns |g| / (L |x|) in the centred variables, or 0 without them. A column near 1e6 makes the intercept and its
 * curvature so large that the residual in x overlooks all other weights. Test: test_a_huge_mean_excuses_no_error.
 */
static double
centred_residual(p2pi_check_sums *self)
{
    const p2pi_scales *centres = p2pi_problem_centres(self->problem);
    double length;

    if (centres == NULL || (self->problem->flags & P2P_PROBLEM_PROX))
        return 0;
    p2p_vec_copy(self->work, p2p_view_of(self->point));
    p2pi_scales_centre(centres, self->work);
    length = p2p_vec_norm2(p2p_view_of(self->work)) * self->evidence->smoothness / self->evidence->weight;
    p2p_vec_copy(self->work, p2p_view_of(self->sum));
    p2pi_scales_centre_gradient(centres, self->work);
    return length > 0 ? p2p_vec_norm2(p2p_view_of(self->work)) / length : 0;
}

/* Compute the residual, and the duality gap of a game on a bounded domain. self->sum must hold the mean gradient. */
p2p_status
p2pi_check_sums_residual(p2pi_check_sums *self, p2pi_residual *r, p2pi_findings *found)
{
    const p2p_view x = p2p_view_of(self->point), g = p2p_view_of(self->sum);
    const bool has_scales = !self->measures && p2pi_check_sums_scales(self, self->evidence) > 0;
    const p2pi_entry_scale *scales = has_scales ? self->scales : NULL;

    P2P_TRY(p2pi_residual_at(self->problem, x, g, self->blocks, scales, self->evidence->weight, self->work, r));
    /* fmax would replace an unknown residual with the centred one. */
    if (!isnan(r->of_blocks.value))
        r->of_blocks.value = fmax(r->of_blocks.value, centred_residual(self));
    *found = (p2pi_findings){ .measure_value = r->of_blocks.value,
                              .goal = p2pi_residual_goal(self->problem),
                              .duality_gap = NAN,
                              .measure = P2P_MEASURE_RESIDUAL,
                              .block = (uint32_t)r->of_blocks.block };
    if (is_vi(self) && self->problem->domain.bounded)
        P2P_TRY(p2p_problem_duality_gap(self->problem, x, g, &found->duality_gap));
    return P2P_OK;
}
