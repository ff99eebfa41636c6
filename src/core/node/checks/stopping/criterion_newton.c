/*
 * On an ill-conditioned problem, a point with a small residual can be far from the solution. Test:
 * test_a_small_residual_is_no_success.
 *
 * If a check has measured the curvature, the figure is the length of a Newton step (core/preconditioner/newton_step.h).
 */
#include "core/node/checks/stopping/criteria.h"

#include <math.h>

/*
 * The tolerance of a table has the units of f, so it must not loosen the Newton step.
 * Test: test_a_tolerance_in_large_units_does_not_loosen_the_residual_of_a_flat_problem.
 */
static double
newton_tolerance(const p2pi_optimality *self)
{
    const double tolerance = self->node->values->tolerance;

    return p2pi_problem_is_built_in(self->problem) && tolerance >= p2pi_residual_goal(self->problem) ? NAN
                                                                                                     : tolerance;
}

/*
 * Turn the estimate into the figure. Without a usable Hessian, the figure is the scaled residual. newton_step.c has
 * already decided whether the point is solved. If it is not, the goal is NaN, and a figure below the tolerance is
 * withheld, because it would end the run.
 * Test: test_a_tolerance_in_large_units_does_not_loosen_the_residual_of_a_flat_problem.
 */
static void
use_estimate(const p2pi_optimality *self, p2pi_assessment *a)
{
    const p2pi_newton_result *e = &a->estimate;
    const bool is_solved = e->kind == P2PI_IS_MINIMUM || e->kind == P2PI_IS_STATIONARY;

    a->found = (p2pi_findings){ e->error, p2pi_newton_goal(self->problem), NAN, .measure = P2P_MEASURE_NEWTON };
    if (e->kind == P2PI_IS_STATIONARY || e->kind == P2PI_IS_IMPRECISE || !self->precond.head->asks_hessian) {
        a->found.measure_value = e->residual;
        a->found.goal = p2pi_residual_goal(self->problem);
        a->found.measure = P2P_MEASURE_GRADIENT;
    }
    if (e->kind == P2PI_IS_IMPRECISE)
        a->found.has_stalled = P2P_STALLED_BY_ROUNDING;
    if (isnan(a->found.measure_value))
        a->found.measure = P2P_MEASURE_NONE;
    a->measure_value = a->found.measure_value;
    a->goal = is_solved ? p2pi_check_tolerance_or(self, a->measure_value) : NAN;
    if (!is_solved && a->measure_value <= self->node->values->tolerance) /* it is not yet trusted */
        a->measure_value = NAN;
}

/*
 * If a table separates its classes, an entry grows without limit. The Newton step then shrinks for ever, but the error
 * stays. Only a method with epochs follows that entry until rounding stops it. For the others, the error is therefore the
 * measure of progress, and its stall ends the run. Test: tests/cli/cases/run-newton-ends.
 */
static bool
tracks_error(const p2pi_optimality *self)
{
    return !(self->flags & P2PI_CHECKS_CYCLES) && p2pi_problem_is_built_in(self->problem);
}

/* A bound that does not hold yet counts until the root doubts it (criterion_bound.c). */
static bool
relies_on_bound(const p2pi_optimality *self, const p2pi_assessment *a)
{
    if (self->s->is_close)
        return a->found.measure == P2P_MEASURE_BOUND;
    return p2pi_evidence_has_bound(self->problem, &self->s->evidence);
}

/*
 * Returns true at a minimum whose bound cannot fall further. With columns in very different units, a duality gap stops
 * far above the error, so it may also miss a given tolerance. Test: test_a_1_norm_accepts_columns_in_any_units.
 */
static bool
replaces_bound(const p2pi_optimality *self, const p2pi_newton_result *e)
{
    if (e->kind != P2PI_IS_MINIMUM)
        return false;
    if (p2pi_evidence_has_gap(self->problem, &self->s->evidence))
        return self->s->history.since > 0;
    return e->is_at_noise && isnan(self->node->values->tolerance);
}

/*
 * A bound decides, unless rounding keeps it above the tolerance. After a saddle, the figures rise. That would
 * look like a stall and loosen the verdict, so the history begins again.
 * Tests: test_floats_within_a_program_with_constants_converge, test_the_way_down_from_a_saddle_is_no_stall.
 */
p2p_status
p2pi_assess_newton(p2pi_optimality *self, p2pi_assessment *a)
{
    const bool has_bound = relies_on_bound(self, a);
    const double tolerance = has_bound ? NAN : newton_tolerance(self);
    const p2pi_check_history *history = &self->s->history;
    const p2pi_demand demand = { tolerance, a->found.measure_value, p2pi_check_has_stalled(history),
                                 has_bound || tracks_error(self) ? 0 : history->least };
    const p2pi_newton_result *e = &a->estimate;

    if (!has_bound)
        a->found = (p2pi_findings){ 0 };
    if (!p2pi_check_has_curvature(self))
        return P2P_OK;
    P2P_TRY(p2pi_check_estimate(self, demand, &a->estimate));
    if (has_bound) {
        if (replaces_bound(self, e))
            use_estimate(self, a);
        return P2P_OK;
    }
    use_estimate(self, a);
    const double goal = isnan(tolerance) ? a->found.goal : tolerance;
    const double progress = tracks_error(self) && isfinite(e->error) ? e->error : e->progress;

    if (e->kind == P2PI_IS_SADDLE && (self->flags & P2PI_CHECKS_CYCLES)) /* the figures will rise */
        self->s->history = (p2pi_check_history){ 0 };
    else if (a->found.measure != P2P_MEASURE_NONE)
        p2pi_check_note_progress(self, progress, progress * goal / a->found.measure_value);
    return P2P_OK;
}
