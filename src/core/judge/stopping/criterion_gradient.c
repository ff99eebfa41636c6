/*
 * Combines the criteria that use the mean gradient: an error bound if one exists, otherwise a residual, followed by
 * the Newton step if the goal is not met and the check has measured the curvature.
 */
#include "core/judge/stopping/criteria.h"

#include <math.h>

/* A mean cross-entropy below this means that every row is predicted almost perfectly. */
static const double SEPARATED_LOSS = 1e-8;
/*
 * Relative sizes of a Newton step that still moves an entry of x, but no longer lowers the loss. Chosen empirically.
 */
static const double MOVING_ENTRY = 1e-2, IDLE_DECREMENT = 1e-7;

/*
 * Returns true if numerical noise prevents further progress. For a variational inequality a stall is not sufficient
 * evidence, because it can also occur far from the solution.
 *
 * An offset can inflate the measured noise, so a check without progress must confirm it, unless the Newton step is as
 * small as the rounding errors of x. Without this exception, a run that starts at the optimum would need another
 * restart cycle, because an x that has not moved looks like a pure offset. history.since counts the checks since the
 * last progress. `has_stopped` means that the steps died out during the restart cycle; a variational inequality
 * without cycles has no such evidence.
 * Tests: test_a_minimisation_discounts_the_offset, test_a_warm_start_costs_less.
 */
static bool
is_at_noise(const p2pi_judge *self, const p2pi_assessment *a)
{
    if (a->estimate.is_at_noise)
        return self->s->history.since > 0 || a->estimate.progress <= P2PI_ROUNDING_STEP;
    if (!p2pi_check_has_stalled(&self->s->history))
        return false;
    return self->vi != NULL ? self->vi->s->has_stopped : !(self->problem->flags & P2P_PROBLEM_VI);
}

/*
 * Residuals and Newton steps are relative to x, so a useless point can meet the goal if x is mostly a constant
 * offset. The measure is then taken relative to the spans (core/problem/spans.h), until the run reaches its noise
 * floor. `share` is the fraction of the size of x that is not an offset.
 * Test: test_a_minimisation_discounts_the_offset.
 */
static void
discount_offset(p2pi_judge *self, p2pi_assessment *a)
{
    const double goal = p2pi_check_tolerance_or(self, a->found.goal);
    /* A valley in a ball can lead back to a warm start, where the run could not continue to a stricter goal. */
    const bool has_moved = self->stationarity.has_failed && !p2pi_set_is_preconditionable(self->problem);
    const double share =
        fmax(p2pi_check_span_share(self, fmin(goal, a->found.goal)), has_moved ? self->stationarity.span_share : 0);

    self->stationarity.span_share = share;
    if (share == 1 || p2pi_meets_without_offset(a->measure_value, goal, share, is_at_noise(self, a)))
        return;
    a->measure_value /= share;
    a->found.measure_value = a->measure_value;
    a->goal = goal;
}

/* Report a point as stationary if this measure meets both the goal and a given tolerance. */
static void
accept_if_below(const p2pi_judge *self, double measure, double goal, p2pi_assessment *a)
{
    goal = fmin(goal, self->values->tolerance);
    if (!(measure <= goal))
        return;
    a->found = (p2pi_findings){
        .measure_value = measure, .goal = goal, .duality_gap = NAN, .measure = P2P_MEASURE_GRADIENT_NORM
    };
    a->measure_value = measure;
    a->goal = goal;
}

/*
 * Accept a classifier whose data are separable. On separable data, an unpenalised classifier has no minimiser. Its
 * gradient and curvature vanish together as x grows, so only rounding errors would end the run. If all rows are
 * separable, the loss tends to 0 and bounds the slope of each row, so it serves as the measure of stationarity. If
 * only some classes of a softmax model are, no two checks agree on the curvature, and the residual decides once two
 * checks have brought no progress. Test: test_separable_data_end_promptly.
 */
static void
accept_separation(const p2pi_judge *self, p2pi_assessment *a)
{
    const p2pi_newton_result *e = &a->estimate;
    const double goal = p2pi_residual_goal(self->problem);
    const bool is_softmax = self->problem->labels.classes != NULL;
    const bool is_idle = is_softmax && e->error > MOVING_ENTRY && e->progress <= fmax(goal, IDLE_DECREMENT);

    if (is_idle && !e->is_confirmed && self->s->history.since > 1 && (self->flags & P2PI_CHECKS_CYCLES))
        accept_if_below(self, e->residual, goal, a);
    accept_if_below(self, self->s->evidence.value / self->s->evidence.weight, SEPARATED_LOSS, a);
}

/*
 * Rounding can keep a bound above the tolerance auto, and the Newton step then ends the run. An application that has
 * declared mu still gets its certificate, provided that this has half of the digits of the goal.
 * Test: test_minimize_certifies_a_declared_convexity.
 */
static void
prefer_bound(const p2pi_judge *self, const p2pi_findings *bound, p2pi_assessment *a)
{
    const double limit = bound->goal / sqrt(p2p_dtype_epsilon(self->point.type));

    if (p2pi_problem_is_built_in(self->problem) || !p2pi_check_has_auto_tolerance(self) || !p2pi_meets_goal(a))
        return;
    if (bound->measure != P2P_MEASURE_SUBOPTIMALITY_BOUND || a->found.measure != P2P_MEASURE_ERROR_IN_X ||
        !(bound->measure_value <= limit))
        return;
    a->found = *bound;
    a->measure_value = a->goal = bound->measure_value;
}

p2p_status
p2pi_assess_gradient(p2pi_judge *self, p2pi_assessment *a)
{
    if (p2pi_evidence_has_bound(self->problem, &self->s->evidence))
        P2P_TRY(p2pi_assess_bound(self, a));
    else
        P2P_TRY(p2pi_assess_residual(self, a));
    const p2pi_findings first = a->found;

    if (self->s->request.measures && !p2pi_meets_goal(a))
        P2P_TRY(p2pi_assess_newton(self, a));
    if (p2pi_meets_goal(a) && a->found.measure != P2P_MEASURE_SUBOPTIMALITY_BOUND &&
        a->found.measure != P2P_MEASURE_SUBOPTIMALITY_ESTIMATE)
        discount_offset(self, a);
    prefer_bound(self, &first, a);
    if (self->problem->labels.loss == P2PI_CROSS_ENTROPY && !self->problem->has_penalty)
        accept_separation(self, a);
    return P2P_OK;
}
