/*
 * Stopping criterion for coupled problems. There is no common x whose gradient could be tested, so the measure is the
 * norm of the residuals of all nodes and of the budgets (core/problem/local_evidence.h).
 */
#include "core/judge/stopping/criteria.h"
#include "core/problem/local_evidence.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>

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

static double
residual_of_budgets(const p2pi_judge *self)
{
    if (self->local.negligible_use == 0)
        return 0;
    return p2pi_budget_sums_residual(self->local.budgets, p2p_local_table(self->problem), self->local.negligible_use,
                                     self->local.negligible_price);
}

p2p_status
p2pi_assess_local(p2pi_judge *self, p2pi_assessment *a)
{
    const p2pi_bound b = p2pi_local_bound(&self->s->evidence, residual_of_budgets(self));

    a->measure_value = b.error;
    a->goal = p2pi_check_tolerance_or(self, b.goal);
    a->found = (p2pi_findings){ .measure_value = b.error,
                                .goal = b.goal,
                                .duality_gap = NAN,
                                .measure = isnan(b.error) ? P2P_MEASURE_NONE : P2P_MEASURE_RESIDUAL };
    p2pi_check_note_progress(self, a->measure_value, a->goal);
    return check_budgets(self);
}
