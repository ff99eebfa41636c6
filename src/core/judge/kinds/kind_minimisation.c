/*
 * Convergence checks for minimisation. A local gradient says nothing about the optimality of the sum, so the check
 * adds up all gradients at the mean iterate. If f increased during a restart cycle, the root backtracks instead of
 * assessing the point. A variational inequality without restart cycles uses the same check, with its operator in
 * place of the gradient. The points of an attempt may precede that of the check (newton_attempts.h, descent_attempts.h), and those of two tests may follow it (stationary_points.h, walk_search.h).
 */
#include "core/judge/kinds/check_kinds.h"
#include "core/judge/kinds/descent_attempts.h"
#include "core/judge/kinds/exact_zeros.h"
#include "core/judge/kinds/newton_attempts.h"
#include "core/judge/kinds/stationary_points.h"
#include "core/judge/kinds/walk_search.h"

static void
note_round(p2pi_judge *self, const p2pi_round_outcome *round)
{
    p2pi_check_watch_iterate(self, round);
    p2pi_check_record_gain(self, round->x);
    p2pi_check_remember_iterate(self, round->x);
    p2pi_best_note_round(self);
}

static bool
copy_iterate(p2pi_judge *self, const p2pi_round_outcome *round)
{
    p2pi_check_choose_bits(self, round->x);
    p2p_vec_copy(self->sum, round->x);
    return true;
}

/* Take the mean and zero the entries that appear to converge to 0, unless x_0 or a resumed solution replaces it. */
static p2p_status
choose_point(p2pi_judge *self)
{
    p2pi_stationarity_release(self);
    p2pi_walk_abandon(self);
    self->stationarity.has_failed = self->is_witness = false;
    self->s->request.measures = p2pi_check_wants_curvature(self);
    if (p2pi_check_take_mean(self)) {
        p2pi_descent_replace_mean(self);
        P2P_TRY(p2pi_check_try_zeros(self));
        p2pi_attempt_begin_if_due(self);
        p2pi_descent_begin_leg(self);
    }
    self->s->request.order = self->s->request.measures && !p2pi_check_seems_fast(self) ? p2pi_check_order_sketch(self)
                                                                                       : (p2pi_sketch_order){ 0 };
    self->s->request.is_interim =
        self->s->request.measures && !p2pi_check_may_give_up(self) && p2pi_check_may_be_interim(self);
    return P2P_OK;
}

static p2p_status
evaluate(p2pi_judge *self, bool has_copy, bool *counts)
{
    (void)has_copy, (void)counts; /* the measure is valid at any point */
    if (!self->facts.is_root) {   /* it may have been the root */
        p2pi_stationarity_release(self);
        p2pi_descent_release(self);
        p2pi_walk_abandon(self);
    }
    p2pi_check_sums_begin(&self->sums, self->s->request.measures ? &self->precond : NULL);
    self->sums.ignores_mu = self->s->is_mu_refuted != 0;
    P2P_TRY(p2pi_check_begin_sketch(self));
    p2pi_attempt_begin_terms(self);
    p2pi_best_note_point(self);
    return p2pi_check_begin_walk(self);
}

/* An interim check has found something that its probes cannot decide, so evaluate the point again with all of them. */
static void
repeat_in_full(p2pi_judge *self, p2pi_judgement *j)
{
    self->s->request.is_interim = false;
    p2p_vec_copy(self->sum, p2p_view_of(self->point));
    j->has_next_point = true;
}

static p2p_status
conclude_auxiliary(p2pi_judge *self, p2pi_judgement *j)
{
    if (self->stationarity.test != NULL)
        return p2pi_stationarity_conclude(self, j);
    if (p2pi_walk_owns_point(self))
        p2pi_walk_conclude(self, j);
    else if (self->s->request.is_trip)
        p2pi_descent_conclude(self, j);
    else
        p2pi_attempt_conclude(self, j);
    return P2P_OK;
}

/*
 * Root only. Derive the result of the check, or its next point, from the complete sums. A point with a non-finite
 * gradient or a higher f yields no result. The root then evaluates a point closer to the start of the cycle if it can
 * backtrack, and otherwise schedules the next check.
 */
static p2p_status
conclude(p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_assessment a = P2PI_NO_ASSESSMENT;

    if (self->s->request.is_auxiliary)
        return conclude_auxiliary(self, j);
    self->noise = p2pi_evidence_noise(self->problem, &self->s->evidence);
    const bool is_rejected =
        !p2pi_check_sums_are_finite(&self->sums) || p2pi_check_rises(self) || p2pi_walk_rejects_point(self);

    if (is_rejected && self->s->request.is_interim) {
        repeat_in_full(self, j);
        return P2P_OK;
    }
    if (is_rejected) {
        j->has_next_point = p2pi_check_reject_point(self);
        p2pi_check_discard(self, j);
        if (j->has_next_point)
            p2pi_check_backtrack(self);
        else if (p2pi_descent_is_planned(self))
            j->delay = 0;
        return P2P_OK;
    }
    p2p_vec_scale(self->sum, 1 / self->s->evidence.weight);
    const bool was_refuted = self->s->is_mu_refuted != 0;

    if (p2pi_check_refute_mu(self)) { /* the next check gathers the sums for another criterion */
        if (!was_refuted)
            p2pi_check_start_over(self);
        j->delay = 0;
        return P2P_OK;
    }
    self->newton_point.is_set = false;
    if (!self->meets_tolerance)
        self->newton_point.error = NAN;
    if (self->s->backtracks == 0 && self->s->request.measures && p2pi_check_has_curvature(self))
        p2pi_attempt_note_restart(self);
    P2P_TRY(p2pi_assess_gradient(self, &a));
    if (self->s->request.is_interim && a.found.measure == P2P_MEASURE_NONE) {
        repeat_in_full(self, j);
        return P2P_OK;
    }
    if (p2pi_meets_goal(&a)) /* a planned leg would later return to its older point */
        p2pi_descent_release(self);
    P2P_TRY(p2pi_zeros_restore(self, &a, j));
    if (j->has_next_point)
        p2pi_stationarity_release(self);
    else
        P2P_TRY(p2pi_stationarity_begin(self, &a, j));
    if (j->has_next_point)
        return P2P_OK;
    P2P_TRY(p2pi_walk_decide(self, &a, j));
    if (j->has_next_point)
        return P2P_OK;
    p2pi_best_review_result(self, &j->result);
    p2pi_descent_plan(self, &a, j);
    if (p2pi_attempt_follows_hand_over(self))
        j->delay = 0;
    return P2P_OK;
}

static void
start_over(p2pi_judge *self)
{
    p2pi_attempt_forget_outcome(self);
    p2pi_descent_start_over(self);
    p2pi_stationarity_start_over(self);
    p2pi_walk_start_over(self);
}

/*
 * The measure is valid at any point, whoever has chosen it. The points of an attempt or a test are useless without its
 * state, and the probes must be those that this root would have requested.
 */
static bool
inherit_point(p2pi_judge *self)
{
    const p2pi_point_request *request = &self->s->request;

    self->s->backtracks = 0;
    self->stationarity.has_failed = self->is_witness = false;
    return !request->is_auxiliary && !request->rests && request->measures == p2pi_check_wants_curvature(self);
}

const p2pi_check_kind p2pi_check_of_minimisation = {
    .note_round = note_round,
    .copy_iterate = copy_iterate,
    .choose_point = choose_point,
    .evaluate = evaluate,
    .compute = p2pi_check_compute_gradients,
    .conclude = conclude,
    .delay = p2pi_check_delay_after,
    .is_hopeless = p2pi_check_makes_no_progress,
    .start_over = start_over,
    .inherit_point = inherit_point,
    .can_hurry = true,
};
