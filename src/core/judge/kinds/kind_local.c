/*
 * Convergence checks for coupled problems, which sum residuals instead of gradients (core/problem/local_evidence.h).
 * Each node's solution is the copy of its per-node variables, so all copies must come from the same round.
 */
#include "core/judge/kinds/check_kinds.h"
#include "core/judge/stopping/criteria.h"
#include "core/problem/local_evidence.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>

/*
 * Track the largest residual since the copy. It reveals an edge that is restored during the check and joins two
 * components with different prices.
 * Test: a_residual_after_the_copy_counts_for_local_variables.
 */
static void
note_round(p2pi_judge *self, const p2pi_round_outcome *round)
{
    p2pi_check_watch_iterate(self, round);
    self->local.residual = fmax(self->local.residual, round->of_own.bound);
    self->local.path += p2p_vec_distance(round->own, p2p_view_of(self->local.last));
    p2p_vec_copy(self->local.last, round->own);
}

/* Under noise, x goes back and forth between two copies, whereas a force moves it on, however faint it is. */
static bool
moves_on(const p2pi_judge *self, p2p_view x)
{
    const double move = p2p_vec_distance(x, p2p_view_of(self->local.x));

    return move > fmax(self->local.path / 2, P2PI_ROUNDING_STEP * p2p_vec_norm2(x));
}

static bool
copy_iterate(p2pi_judge *self, const p2pi_round_outcome *round)
{
    const p2p_view units = round->of_own.budget_units;

    self->local.is_moving = moves_on(self, round->own);
    self->local.path = 0;
    p2p_vec_copy(self->sum, round->x);
    p2p_vec_copy(self->local.x, round->own);
    self->local.residual = round->of_own.bound;
    self->local.least = (p2pi_budget_floors){ .use = round->of_own.negligible_use,
                                              .price = round->of_own.negligible_price,
                                              .units = self->local.units };
    for (size_t k = 0; k < self->local.prices.dim; k++)
        self->local.units[k] = k < units.dim ? p2p_vec_get(units, k) : 1;
    if (round->of_own.prices.dim == self->local.prices.dim && self->local.prices.dim > 0)
        p2p_vec_copy(self->local.prices, round->of_own.prices);
    p2pi_budget_sums_set(self->local.budgets, p2p_local_table(self->problem), round->own.data, round->x.data,
                         self->local.prices.data);
    return true;
}

/*
 * Compute this node's contribution from its copy of the per-node variables. A node without a timely copy does not
 * count itself, so the root finds the sum incomplete and discards it.
 */
static p2p_status
evaluate(p2pi_judge *self, bool has_copy, bool *counts)
{
    if (has_copy) {
        self->s->evidence = p2pi_local_evidence(self->problem, self->point.data, self->local.x.data,
                                                self->local.residual, self->local.work, self->sum);
        self->s->evidence.moving = self->local.is_moving;
        p2pi_local_find_changes(self->problem, self->point.data, self->local.x.data, self->local.least,
                                self->local.work, self->local.budgets);
        return P2P_OK;
    }
    *counts = false;
    self->s->evidence = (p2pi_evidence){ 0 };
    p2p_vec_zero(self->sum);
    return P2P_OK;
}

static p2p_status
conclude(p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_assessment a = P2PI_NO_ASSESSMENT;

    if (self->facts.contributors != self->facts.tree_size) {
        p2pi_check_discard(self, j);
        return P2P_OK;
    }
    P2P_TRY(p2pi_assess_local(self, &a));
    p2pi_check_decide(self, &a, j);
    return P2P_OK;
}

const p2pi_check_kind p2pi_check_of_local_variables = {
    .note_round = note_round,
    .copy_iterate = copy_iterate,
    .choose_point = p2pi_check_project_mean,
    .evaluate = evaluate,
    .conclude = conclude,
    .delay = p2pi_check_delay_after,
    .is_hopeless = p2pi_check_makes_no_progress,
    .needs_all_copies = true,
    .can_hurry = true,
};
