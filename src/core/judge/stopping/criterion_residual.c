/*
 * Stopping criterion based on a relative residual (core/problem/residual.h), for problems without an error bound:
 * variational inequalities, and minimisation without known strong convexity. If the checks can measure the curvature,
 * a small residual only triggers that measurement.
 *
 * The residual is computed per block (normally a layer of x) and per entry. The history is cleared when the checks
 * begin to measure the curvature, because their optimality measure then changes.
 */
#include "core/judge/stopping/criteria.h"

#include <math.h>

/*
 * Report the worst single entry if it misses the goal, so that a weakly scaled entry cannot pass unnoticed. This
 * applies only once the blocks meet the goal, because an entry that converges to 0 would otherwise mask all progress.
 * Test: test_a_weak_entry_that_is_not_solved_gives_no_success.
 */
static void
find_unsolved(const p2pi_largest_residual *r, double goal, p2pi_findings *found)
{
    if (!(found->measure_value <= goal && r->value > goal))
        return;
    found->measure_value = r->value;
    found->block = (uint32_t)r->block;
    found->unsolved = 1 + (uint64_t)r->entry;
}

/*
 * Returns true if the run has stalled with at least half the required digits. Rounding can keep the residual above
 * its goal although the error is small, so the Newton step should decide.
 * Test: test_single_precision_with_given_constants_converges.
 */
static bool
has_stalled_close(const p2pi_judge *self, const p2pi_assessment *a)
{
    return p2pi_check_sums_prefer_curvature(&self->sums) && p2pi_check_has_stalled(&self->s->history) &&
           a->measure_value <= sqrt(p2pi_residual_goal(self->problem));
}

/*
 * A small residual does not imply a small error. If the curvature can be measured, withhold the result and let later
 * checks estimate the error; otherwise report it as a gradient measure only.
 * Test: test_a_small_residual_is_no_success.
 */
static void
doubt_residual(p2pi_judge *self, p2pi_assessment *a)
{
    if (!p2pi_check_sums_prefer_curvature(&self->sums)) {
        a->found.measure = P2P_MEASURE_GRADIENT_NORM;
        return;
    }
    a->measure_value = NAN;
    a->found = (p2pi_findings){ 0 };
    self->s->is_close = true;
    self->s->history = (p2pi_check_history){ 0 };
}

/*
 * The residual may end the run only if no entry is unsolved and it is at most `loosest`, the limit that no tolerance
 * can relax. doubt_residual applies only to a minimisation without a ball or a user-defined prox
 * (p2pi_is_preconditionable_minimisation).
 */
p2p_status
p2pi_assess_residual(p2pi_judge *self, p2pi_assessment *a)
{
    const double loosest = p2pi_check_sums_goal(&self->sums, INFINITY);
    p2pi_residual r;

    P2P_TRY(p2pi_check_sums_residual(&self->sums, &r, &a->found));
    a->goal = p2pi_check_sums_goal(&self->sums, self->values->tolerance);
    find_unsolved(&r.of_entries, a->goal, &a->found);
    if (r.of_free_entries > a->found.measure_value) /* unlike fmax, this keeps an unknown residual unknown */
        a->found.measure_value = r.of_free_entries;
    if (self->s->request.measures) /* the Newton step decides */
        return P2P_OK;
    p2pi_check_note_progress(self, r.of_blocks.value, a->goal);
    if (a->found.unsolved == 0 && r.of_blocks.value <= loosest)
        a->measure_value = a->found.measure_value;
    if (p2pi_is_preconditionable_minimisation(self->problem) && (p2pi_meets_goal(a) || has_stalled_close(self, a)))
        doubt_residual(self, a);
    return P2P_OK;
}
