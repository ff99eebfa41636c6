/*
 * Stopping criterion for coupled problems. There is no common x whose gradient could be tested, so the measure is the
 * norm of the residuals of all nodes and of the budgets (core/problem/local_evidence.h).
 */
#include "core/judge/stopping/criteria.h"
#include "core/problem/local_evidence.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>

/* Relative to the use, as for a numerical solver with its default tolerances. Chosen empirically. */
static const double SOLVER_ERROR = 1e-8;
/* As in a minimisation. Further digits come slowly, because the penalties have then stopped adapting. */
static const double TRUSTED_RESIDUAL = 1e-9;
/* Noise makes the residual vary by this factor. Chosen empirically. */
enum { NOISE_RANGE = 10 };

/*
 * Infeasible budgets end the run with an error. If nodes are absent, their shares may restore feasibility when they
 * return, so the check only warns, once.
 * Test: test_a_budget_that_needs_an_absent_node_gives_only_a_warning.
 */
static p2p_status
check_budgets(p2pi_judge *self)
{
    const p2p_status st = p2pi_local_feasibility(self->problem, self->point.data, &self->s->evidence, self->sum.data);

    if (st == P2P_OK || self->facts.contributors == self->nodes)
        return st;
    if (!self->local.has_warned)
        p2pi_check_log(self, P2P_LOG_WARNING, "with only %zu nodes reachable, %s", (size_t)self->facts.contributors,
                       p2p_last_error());
    self->local.has_warned = true;
    return P2P_OK;
}

/* `error` is as in p2pi_budget_floors. */
static p2pi_bound
bound_with(const p2pi_judge *self, double error)
{
    p2pi_budget_floors least = self->local.least;
    const p2p_coupled_definition *f = p2p_local_table(self->problem);

    least.error = error;
    return p2pi_local_bound(&self->s->evidence,
                            least.use > 0 ? p2pi_budget_sums_residual(self->local.budgets, f, least) : 0);
}

/*
 * Returns the residual that ends a run with the tolerance auto. The error can exceed it by the condition number, so
 * `goal` suffices only at the noise of the solvers, where the residual hardly falls and no node moves on. That noise can
 * have grown beyond the goal during the wait.
 * Tests: test_a_flat_cost_hides_no_error, test_the_errors_of_a_solver_are_no_flat_cost.
 */
static double
automatic_goal(const p2pi_judge *self, double goal)
{
    const p2pi_check_history *history = &self->s->history;

    if (p2pi_check_was_accepted(self))
        return goal;
    if (self->s->evidence.moving > 0 || !(history->goal_ratio[1] > 0))
        return TRUSTED_RESIDUAL;
    if (p2pi_check_has_stalled(history))
        return NOISE_RANGE * goal;
    return history->goal_ratio[1] < NOISE_RANGE * history->goal_ratio[0] ? goal : TRUSTED_RESIDUAL;
}

/*
 * A budget that is used up at the price 0 has neither a change nor a slack, so only rounding limits its test. If more
 * rounds have proved useless, the solver is taken to be less accurate than that.
 * Test: test_a_budget_that_needs_no_price_tolerates_an_inaccurate_solver.
 */
p2p_status
p2pi_assess_local(p2pi_judge *self, p2pi_assessment *a)
{
    p2pi_bound b = bound_with(self, p2pi_least_span(1));
    const double goal = p2pi_check_tolerance_or(self, b.goal);

    p2pi_check_note_progress(self, b.error, p2pi_check_tolerance_or(self, TRUSTED_RESIDUAL));
    if (b.error > goal && p2pi_check_makes_no_progress(self))
        b = bound_with(self, SOLVER_ERROR);
    b.goal = automatic_goal(self, b.goal);
    a->measure_value = b.error;
    a->goal = p2pi_check_tolerance_or(self, b.goal);
    a->found = (p2pi_findings){ .measure_value = b.error,
                                .goal = b.goal,
                                .duality_gap = NAN,
                                .measure = isnan(b.error) ? P2P_MEASURE_NONE : P2P_MEASURE_RESIDUAL };
    return check_budgets(self);
}
