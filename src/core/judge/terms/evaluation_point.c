/*
 * Derives the evaluation point from the sum of the iterates, for several kinds of check (check_kind.h). The plain
 * mean is not always suitable: rounding can make it infeasible, and an entry that converges to 0 never attains a
 * small relative error.
 *
 * A prox serves as the projection onto the feasible set if its step is too short for a regulariser to have an
 * effect. The steps 0 and FLT_MIN both have this purpose.
 */
#include "core/judge/terms/evaluation_point.h"

#include <float.h>
#include <math.h>
#include <p2popt/internal/problem_details.h>

/*
 * With restart cycles, the first check evaluates x_0. No descent test covers the rounds before the first
 * preconditioner, so their iterates could be much worse than x_0.
 * Test: test_a_start_at_the_solution_ends_at_once.
 */
p2p_status
p2pi_judge_start(p2pi_judge *self, p2p_view x)
{
    if (self == NULL)
        return P2P_OK;
    if (self->start.dim > 0)
        p2p_vec_copy(self->start, x);
    if (!p2pi_check_begins_with_cycle(self))
        return P2P_OK;
    p2p_vec_copy(self->point, x);
    self->s->has_start = true;
    return p2p_problem_prox(self->problem, 0, self->point);
}

/* Track the speed of the root's iterate for the schedule, averaged over at least one round trip across the graph. */
void
p2pi_check_watch_iterate(p2pi_judge *self, const p2pi_round_outcome *round)
{
    const double hops = (double)self->facts.hops - self->history_start;

    if (self->facts.is_root)
        p2pi_check_watch(&self->s->history, round->x, hops, 2 * (double)self->facts.diameter + 2);
}

/* self->point replaces the mean if it holds a resumed solution (`repeats`), or x_0 before the first preconditioner. */
bool
p2pi_judge_uses_mean(const p2pi_judge *self, const p2pi_check_facts *facts)
{
    return !facts->repeats && (!self->s->has_start || p2pi_precond_exists(&self->precond));
}

/* The mean is rounded for delta coding as a sum of one term. */
bool
p2pi_check_take_mean(p2pi_judge *self)
{
    if (!p2pi_judge_uses_mean(self, &self->facts)) {
        p2p_vec_copy(self->sum, p2p_view_of(self->point));
        return false;
    }
    p2p_vec_scale(self->sum, 1 / (double)self->facts.contributors);
    p2pi_check_round_sum(self, 1);
    return true;
}

p2p_status
p2pi_check_project_mean(p2pi_judge *self)
{
    return p2pi_check_take_mean(self) ? p2p_problem_prox(self->problem, FLT_MIN, self->sum) : P2P_OK;
}

/*
 * Returns true if the next point should be 0. If x* and f* are both 0, the automatic tolerance shrinks with the bound
 * and is never met. The symptom is a bound far below the first one, but a distant initial point causes that too.
 * Evaluating the point 0 distinguishes the two cases. Test: test_a_bound_reaches_machine_precision_at_zero.
 */
bool
p2pi_check_may_tend_to_zero(const p2pi_judge *self, const p2pi_findings *found)
{
    const p2pi_check_progress *s = self->s;

    if (s->first_bound == 0 || self->meets_tolerance || (self->problem->flags & P2P_PROBLEM_CONSENSUS))
        return false;
    return p2pi_check_has_auto_tolerance(self) && found->measure == P2P_MEASURE_SUBOPTIMALITY_BOUND &&
           found->measure_value <= p2pi_bound_floor_after(self->problem, s->first_bound);
}

/*
 * Turn the mean in self->sum into a feasible point, speculatively zeroing entries that appear to converge to 0. An
 * entry that converges to 0 keeps a large relative residual and would delay termination, so the root tries a point
 * with such entries set to 0. The result at a trial point is discarded unless it meets the goal. There are three
 * candidates: the point 0; without an error bound, zeros for the blocks that have shrunk greatly; and, if the last
 * check found an unsolved entry, zeros for all entries that are negligible within their block.
 * Test: test_a_check_tries_0_for_an_entry_that_tends_to_it.
 */
p2p_status
p2pi_check_try_zeros(p2pi_judge *self)
{
    p2pi_check_progress *s = self->s;

    if (p2pi_check_may_tend_to_zero(self, &s->found)) {
        /* This keeps the next check from trying 0 again. */
        s->first_bound = 0;
        s->request.is_trial = true;
        p2p_vec_zero(self->sum);
        return p2p_problem_prox(self->problem, 0, self->sum);
    }
    if (s->found.measure != P2P_MEASURE_SUBOPTIMALITY_BOUND &&
        p2pi_residual_try_zero(self->problem, self->sum, self->largest))
        s->request.is_trial = s->request.measures; /* without curvature, the zeroed point counts as an ordinary one */
    if (s->request.measures) {
        /* Unlike a projection, this keeps the digits of small entries. */
        p2pi_limits_fix_rounding(self->problem, self->sum);
        return P2P_OK;
    }
    if (s->heard.unsolved > 0)
        s->request.is_trial = (uint32_t)p2pi_residual_drop_small(
            self->problem, self->sum, p2pi_check_sums_goal(&self->sums, self->values->tolerance));
    return p2p_problem_prox(self->problem, FLT_MIN, self->sum);
}
