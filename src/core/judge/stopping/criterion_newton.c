/*
 * Stopping criterion that estimates the error by the length of a Newton step
 * (core/preconditioner/curvature/precond_builder.h). On an ill-conditioned problem, a point with a small residual can
 * still be far from the solution, so this criterion is preferred to the residual whenever the curvature has been
 * measured.
 * Test: test_a_small_residual_is_no_success.
 */
#include "core/judge/stopping/criteria.h"

#include <math.h>

/*
 * Returns the tolerance for the error estimate of the Newton step. A tolerance in units of f must not loosen the test
 * of the residual, so a loose one is replaced by NaN (auto).
 * Test: test_a_tolerance_in_large_units_does_not_loosen_the_residual_of_a_flat_problem.
 */
static double
newton_tolerance(const p2pi_judge *self)
{
    const double tolerance = self->values->tolerance;

    return p2pi_check_limits_excess(self) && tolerance >= p2pi_residual_goal(self->problem) ? NAN : tolerance;
}

/*
 * Make the estimate the optimality measure, or the scaled residual if there is no usable Hessian. precond_builder.c has
 * already decided whether the point is a solution. If it is not, the goal is NaN, and a value below the tolerance is
 * withheld because it would end the run.
 * Test: test_a_tolerance_in_large_units_does_not_loosen_the_residual_of_a_flat_problem.
 */
static void
use_estimate(const p2pi_judge *self, p2pi_assessment *a)
{
    const p2pi_newton_result *e = &a->estimate;
    const bool is_solved = e->kind == P2PI_IS_MINIMUM || e->kind == P2PI_IS_STATIONARY;
    const bool has_estimate = e->kind == P2PI_IS_MINIMUM || self->precond.head->asks_hessian;

    a->found = (p2pi_findings){ .measure_value = e->error,
                                .goal = p2pi_newton_goal(self->problem),
                                .duality_gap = NAN,
                                .measure = P2P_MEASURE_ERROR_IN_X };
    if (e->kind == P2PI_IS_STATIONARY || e->kind == P2PI_IS_IMPRECISE || !has_estimate) {
        a->found.measure_value = e->residual;
        a->found.goal = p2pi_residual_goal(self->problem);
        a->found.measure = P2P_MEASURE_GRADIENT_NORM;
    } else if (p2pi_check_limits_excess(self) && !isnan(e->error)) {
        a->found.measure_value = e->excess;
        a->found.measure = P2P_MEASURE_SUBOPTIMALITY_ESTIMATE;
    }
    if (e->kind == P2PI_IS_IMPRECISE || e->kind == P2PI_IS_AT_FLOOR)
        a->found.stall = P2P_STALLED_BY_ROUNDING;
    if (isnan(a->found.measure_value))
        a->found.measure = P2P_MEASURE_NONE;
    a->measure_value = a->found.measure_value;
    a->goal = is_solved ? p2pi_check_tolerance_or(self, a->measure_value) : NAN;
    if (!is_solved && a->measure_value <= self->values->tolerance) /* it is not yet trusted */
        a->measure_value = NAN;
}

/*
 * Returns true if progress is measured by the estimated error. On separable data an entry grows without bound, so the
 * Newton step keeps shrinking while the error does not. Only a method with restart cycles follows that entry until
 * rounding stops it; the others end when the error stalls.
 * Test: tests/cli/cases/run-newton-ends.
 */
static bool
tracks_error(const p2pi_judge *self)
{
    return !(self->flags & P2PI_CHECKS_CYCLES) && p2pi_problem_is_built_in(self->problem);
}

/*
 * Returns true if the bound decides. One that is not yet valid does so until the root gives up on it (doubt_bound).
 */
static bool
relies_on_bound(const p2pi_judge *self, const p2pi_assessment *a)
{
    if (self->s->is_close)
        return a->found.measure == P2P_MEASURE_SUBOPTIMALITY_BOUND;
    return p2pi_evidence_has_bound(self->problem, &self->s->evidence);
}

/*
 * Returns true at a minimum whose bound cannot fall further. With columns in very different units, a duality gap
 * stops far above the error, so it may also miss a given tolerance. Test: test_a_1_norm_accepts_columns_in_any_units.
 */
static bool
replaces_bound(const p2pi_judge *self, const p2pi_newton_result *e)
{
    if (e->kind != P2PI_IS_MINIMUM)
        return false;
    if (p2pi_evidence_has_gap(self->problem, &self->s->evidence))
        return self->s->history.since > 0;
    return e->is_at_noise;
}

/* Returns the factor by which the Newton step or the residual must still shrink. f - f* falls as their square. */
static double
distance_to_goal(const p2pi_assessment *a, p2pi_demand demand)
{
    if (a->found.measure == P2P_MEASURE_SUBOPTIMALITY_ESTIMATE)
        return fmax(a->estimate.error / a->found.goal, sqrt(a->estimate.excess / demand.excess));
    return a->found.measure_value / (isnan(demand.tolerance) ? a->found.goal : demand.tolerance);
}

/*
 * Record the progress with a rescaled goal, so that the schedule sees the ratio of the measure to its goal. An offset
 * or a near start tightens that goal (criterion_gradient.c), unless the remaining error may yet widen the spans. The
 * tighter goal stops at the level of rounding, as the verdict does, because the iterate cannot slow down any further.
 *
 * Up to the first Hessian, the iterate may only have left a near start and returned, or crept along a flat direction
 * of a large problem. That speed says nothing about the error, so the first one of the new cycle replaces it.
 * Tests: test_a_near_start_costs_no_more, test_a_near_start_does_not_sit_out_the_cycle_of_its_matrix.
 */
static void
note_progress(p2pi_judge *self, const p2pi_assessment *a, double progress, double distance)
{
    const double widened = a->estimate.progress / P2PI_NARROW_SPAN;
    const bool may_be_narrow = widened < 1 && a->found.measure != P2P_MEASURE_SUBOPTIMALITY_ESTIMATE;
    const double share = may_be_narrow ? fmax(p2pi_check_span_share(self, a->found.goal), widened) : 1;
    const bool is_first_hessian = self->precond.head->asks_hessian && self->s->history.at[0] == 0;
    const double goal = progress / distance;

    p2pi_check_note_progress(self, progress, share < 1 ? fmax(share * goal, P2PI_ROUNDING_STEP) : goal);
    if (is_first_hessian && (share < 1 || !p2pi_check_always_uses_matrix(self))) {
        self->s->history.motion.checked = NAN;
        self->s->history.motion.at = 0;
    }
}

/*
 * An error bound takes precedence unless rounding keeps it above the tolerance. The measure rises while the run
 * leaves a saddle, which would look like a stall and loosen the verdict, so the history is then cleared.
 * Tests: test_single_precision_with_given_constants_converges, test_the_way_down_from_a_saddle_is_no_stall.
 */
p2p_status
p2pi_assess_newton(p2pi_judge *self, p2pi_assessment *a)
{
    const bool has_bound = relies_on_bound(self, a);
    const double tolerance = has_bound ? NAN : newton_tolerance(self);
    const p2pi_check_history *history = &self->s->history;
    const p2pi_demand demand = {
        .tolerance = tolerance,
        .residual = a->found.measure_value,
        .has_stalled = p2pi_check_has_stalled(history),
        .stalled_at = has_bound || tracks_error(self) ? 0 : history->least, /* 0: the history has another quantity */
        .excess = p2pi_check_limits_excess(self) ? self->values->tolerance : 0,
    };
    const p2pi_newton_result *e = &a->estimate;

    if (!has_bound)
        a->found = (p2pi_findings){ 0 };
    /* The curvature is unusable unless all nodes measured it with the same preconditioner. */
    if (!p2pi_check_has_curvature(self))
        return P2P_OK;
    P2P_TRY(p2pi_check_estimate_and_renew(self, demand, &a->estimate));
    if (has_bound) {
        if (replaces_bound(self, e))
            use_estimate(self, a);
        return P2P_OK;
    }
    use_estimate(self, a);
    const double progress = tracks_error(self) && isfinite(e->error) ? e->error : e->progress;

    if (e->kind == P2PI_IS_SADDLE && (self->flags & P2PI_CHECKS_CYCLES)) /* the measure will rise */
        self->s->history = (p2pi_check_history){ 0 };
    else if (a->found.measure != P2P_MEASURE_NONE)
        note_progress(self, a, progress, distance_to_goal(a, demand));
    return P2P_OK;
}
