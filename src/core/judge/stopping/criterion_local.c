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
 * The error can exceed the residual by the condition number. The tolerance auto therefore waits for `trusted`, unless
 * the residual has stopped falling and no node moves on, which shows the noise of the solvers.
 * Test: test_a_flat_cost_hides_no_error.
 */
static bool
may_hide_error(const p2pi_judge *self, double residual, double trusted)
{
    const bool is_at_noise = self->s->history.since > 0 && self->s->evidence.moving == 0;

    return residual > trusted && !is_at_noise && !p2pi_check_was_accepted(self);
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
    const double trusted = p2pi_check_tolerance_or(self, TRUSTED_RESIDUAL);

    p2pi_check_note_progress(self, b.error, trusted);
    if (b.error > goal && p2pi_check_makes_no_progress(self))
        b = bound_with(self, SOLVER_ERROR);
    a->measure_value = b.error <= goal && may_hide_error(self, b.error, trusted) ? NAN : b.error;
    a->goal = goal;
    a->found = (p2pi_findings){ .measure_value = b.error,
                                .goal = b.goal,
                                .duality_gap = NAN,
                                .measure = isnan(b.error) ? P2P_MEASURE_NONE : P2P_MEASURE_RESIDUAL };
    return check_budgets(self);
}
