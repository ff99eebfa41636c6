/*
 * Convergence checks for a variational inequality with restart cycles (core/preconditioner/vi/vi_restarts.h). Its
 * scaling is initially unknown and its iterates may orbit the solution, so the checks measure scales and restart the
 * method.
 *
 * Each check evaluates two points. The first is used to measure the scales, and becomes the origin of the next
 * preconditioner. The second yields the verdict while the new cycle is already running. PROTOCOL.md: "Convergence
 * checks". The points of an attempt may precede these two (newton_attempts.h, krylov_attempts.h).
 *
 * The verdict uses the componentwise backward error, or the residual if the problem has a ball or a user-defined
 * prox.
 *
 * ITERATES sums either the averaged or the last iterates, and GRADIENTS carries the changes of the operators at 8
 * probe points. The root sends PRECOND together with a second POINT, at which the stopping criterion is evaluated; a
 * run without a tolerance omits that point. The first check sends x_0 and a PRECOND four times. A flag in END
 * reports that successive origins move along a ray, which suggests that there is no solution, and each node then
 * identifies the growing entries from its last PRECOND.
 */
#include "core/judge/kinds/check_kinds.h"
#include "core/judge/kinds/krylov_attempts.h"

#include <float.h>
#include <math.h>
#include <p2popt/internal/problem_details.h>

/* ---- constants, chosen empirically */

/* Minimum length of a restart cycle, in hops. */
enum { HOPS_MIN = 40 };
/* Later cycles last for the elapsed hops divided by this. */
enum { CYCLE_DIVISOR = 12 };
/* No span is so short that this many rounding errors of the operator would miss the goal. */
enum { SPAN_ROUNDINGS = 16 };
/* A wide snap assumes that only this share of the digits of x has settled. */
static const double WIDE_SNAP_DIGITS = 0.75;
/* It spares half as many digits of the way from x_0, less this factor, which a decaying tail needs (seed 780741). */
enum { WAY_MARGIN = 40 };

static void
note_round(p2pi_judge *self, const p2pi_round_outcome *round)
{
    p2pi_vi_restarts_note(self->vi, round->x);
}

/* Contribute the last iterate or the cycle's average, whichever has the smaller residual. */
static bool
copy_iterate(p2pi_judge *self, const p2pi_round_outcome *round)
{
    p2p_vec_copy(self->sum, round->x);
    p2pi_vi_restarts_choose(self->vi, self->sum);
    return true;
}

/* Make the mean feasible. A prox step of size FLT_MIN projects it without letting a regulariser act. */
static p2p_status
adjust_origin(p2pi_judge *self)
{
    p2pi_limits_fix_rounding(self->problem, self->sum);
    return p2pi_set_is_preconditionable(self->problem) ? P2P_OK : p2p_problem_prox(self->problem, FLT_MIN, self->sum);
}

/*
 * Snap entries that converge to 0 or to a bound, because their relative error would never become small. At a
 * degenerate solution, rounding errors can hold such an entry just beyond the usual distance for ever, so every other
 * check without progress snaps further. If x is mostly an offset, that must leave the leading digits of the way from x_0.
 * Tests: seeds 5000953 and 760931 of tests/campaigns/transformed_problems.py.
 */
static p2p_status
adjust_point_of_verdict(p2pi_judge *self)
{
    const double share = pow(p2p_dtype_epsilon(self->point.type), WIDE_SNAP_DIGITS);

    if (fmod(self->s->history.since, 2) == 1) {
        const double size = p2pi_vi_restarts_size(self->vi, p2p_view_of(self->point));
        const double way = self->start.dim > 0 ? p2pi_vi_restarts_distance(self->vi, p2p_view_of(self->start)) : size;

        self->vi->move = fmax(self->vi->move, fmin(share * size, WAY_MARGIN * sqrt(share) * way));
    }
    return p2pi_set_is_preconditionable(self->problem)
               ? p2pi_vi_restarts_snap(self->vi, p2p_view_of(self->start), self->sum)
               : p2pi_check_try_zeros(self);
}

/* Choose the first point. A resumed solution skips the measurement and goes straight to the verdict. */
static p2p_status
choose_point(p2pi_judge *self)
{
    const bool only_tests = self->facts.repeats && !(self->flags & P2PI_CHECKS_NO_VERDICT);

    self->s->request.measures = !only_tests;
    /* x_0 or a resumed solution may replace the mean, and must not be adjusted. */
    if (!p2pi_check_take_mean(self))
        return P2P_OK;
    p2pi_attempt_begin_if_due(self);
    p2pi_krylov_begin_if_due(self);
    return only_tests ? adjust_point_of_verdict(self) : adjust_origin(self);
}

/*
 * Start the probes that scale the backward error. Each entry is perturbed by its span rather than its magnitude, so
 * that a large offset cannot loosen the verdict. A noisy operator, such as one using finite differences, may never
 * reach that precision, so a run that has stalled and stopped moving falls back on the magnitudes. An entry's span is
 * its magnitude without the offset that it shares with x_0 or other entries (core/problem/spans.h).
 * Tests: test_four_jobs_keep_their_gaps, test_finite_differences_reach_a_solution_with_equal_entries.
 */
static void
begin_sizes(p2pi_judge *self, p2p_random draw)
{
    p2pi_row_norm_probes *probes = &self->vi->probes;
    const double goal = fmin(self->values->tolerance, p2pi_residual_goal(self->problem));
    const double rounding = SPAN_ROUNDINGS * self->s->attempts.resolution;
    const p2pi_spans spans = { .problem = self->problem,
                               .x = self->point.data,
                               .start = self->start.data,
                               .sorted = probes->y,
                               .least = fmax(p2pi_least_span(goal), rounding / goal) };
    const bool is_at_noise = self->s->found.stall && self->vi->s->has_stopped;

    if (self->start.dim > 0 && self->start.type == P2P_F64 && !is_at_noise)
        p2pi_spans_of_entries(&spans, probes->reach);
    else
        for (size_t k = 0; k < self->point.dim; k++)
            probes->reach[k] = fabs(p2p_vec_get(p2p_view_of(self->point), k));
    p2pi_vi_restarts_reach_zeros(self->vi, p2p_view_of(self->point), p2p_view_of(self->start), goal);
    p2pi_row_norm_probes_begin_sizes(probes, draw);
}

/*
 * Prepare the operator calls near the point. The probe directions are seeded with the point's digest, so a run
 * resumed at its solution reproduces its measure.
 */
static void
begin_probes(p2pi_judge *self)
{
    const p2p_random draw = p2p_random_open(self->facts.point_digest, self->rank, 0, P2P_STREAM_METHOD);

    if (self->s->request.measures)
        p2pi_vi_restarts_probe(self->vi, p2p_view_of(self->point), draw);
    else
        begin_sizes(self, draw);
    self->sums.vi = &self->vi->probes;
}

static p2p_status
evaluate(p2pi_judge *self, bool has_copy, bool *counts)
{
    (void)has_copy, (void)counts;
    /* NULL disables the curvature probes, which apply only to minimisation. */
    p2pi_check_sums_begin(&self->sums, NULL);
    p2pi_attempt_begin_terms(self);
    if (!self->s->request.is_auxiliary) /* another root may have taken over */
        p2pi_krylov_release(self);
    if (!self->s->request.is_auxiliary && p2pi_check_probes_vi(self, self->s->request.measures))
        begin_probes(self);
    return P2P_OK;
}

/* Returns the hops until the next check: a fixed fraction of those since history_start, but at least HOPS_MIN. */
static double
delay(const p2pi_judge *self)
{
    return fmax(HOPS_MIN, ((double)self->facts.hops - self->history_start) / CYCLE_DIVISOR);
}

/*
 * Returns true if the run should give up for lack of progress. A linear program can spend nine tenths of its rounds
 * identifying the active bounds while the measure stagnates, so a problem with bounds is never considered hopeless.
 * Without bounds, the backward error also stagnates while x spirals slowly towards the solution, so the run continues
 * for as long as a cycle changes the leading half of the digits. Tests: "the checks do not give up on ..." in
 * tests/swarm/games.sh.
 */
static bool
is_hopeless(const p2pi_judge *self)
{
    const double size = p2pi_vi_restarts_size(self->vi, p2p_view_of(self->point));
    const bool is_moving = self->vi->move > sqrt(p2p_dtype_epsilon(self->point.type)) * size;
    const bool has_plateaus =
        p2pi_set_is_preconditionable(self->problem) && (self->problem->domain.active || is_moving);

    return !has_plateaus && p2pi_check_makes_no_progress(self);
}

/*
 * Returns true if a new preconditioner can be built: all nodes measured with the current one and got finite values.
 */
static bool
can_restart(const p2pi_judge *self)
{
    const p2pi_row_norm_sums *changes = self->vi->probes.sums;
    const bool has_one_precond = !changes->is_void && changes->cycle == self->precond.head->cycle;

    return has_one_precond && self->facts.contributors == self->facts.tree_size &&
           p2pi_check_sums_are_finite(&self->sums);
}

/*
 * Build and publish the preconditioner from the first point, which yields no result. The check continues with another
 * measuring pass at the same point if needed, and then with the point for the verdict.
 */
static p2p_status
conclude_cycle(p2pi_judge *self, p2pi_judgement *j)
{
    j->result = (p2pi_check_result){ .bound = NAN };
    if (!can_restart(self))
        return P2P_OK;
    const bool starts_over = self->vi->s->starts_over;

    /* `sum` holds the weighted sum of the nodes' operator values at `point`, and becomes their mean F(point). */
    p2p_vec_scale(self->sum, 1 / self->s->evidence.weight);
    p2pi_infeasibility_ray_follow(&self->s->ray, self->problem, &self->precond, p2p_view_of(self->point),
                                  p2p_view_of(self->sum));
    P2P_TRY(p2pi_vi_restarts_renew(self->vi, p2p_view_of(self->point), p2p_view_of(self->sum), self->work));
    p2pi_attempt_note_restart(self);
    p2pi_krylov_note_restart(self);
    p2pi_check_publish_precond(self, &self->precond);
    /* From here on, `sum` holds the next point to evaluate. */
    p2p_vec_copy(self->sum, p2p_view_of(self->point));
    /* `passes` counts the initial scaling passes that remain to be made at x_0. */
    self->s->request.measures = self->vi->s->passes > 0;
    j->has_next_point = self->s->request.measures || !(starts_over || (self->flags & P2PI_CHECKS_NO_VERDICT));
    j->delay = starts_over ? 0 : delay(self);
    return j->has_next_point && !self->s->request.measures ? adjust_point_of_verdict(self) : P2P_OK;
}

/*
 * End the run if a complete check missed its goal and the iterates diverge along a ray, which suggests that there is
 * no solution (core/preconditioner/vi/infeasibility_ray.h). A run that has just resumed continues because the ray may
 * stem from older data, and so does one in continuous mode, whose data may yet change.
 * Test: test_an_infeasible_dispatch_ends_early_and_names_its_rows.
 */
static void
end_on_ray(const p2pi_judge *self, const p2pi_assessment *a, p2pi_check_result *result)
{
    const bool has_missed = result->findings.measure != P2P_MEASURE_NONE && !p2pi_meets_goal(a);
    const bool may_change = self->facts.repeats || self->values->is_continuous;

    if (has_missed && !may_change && self->s->ray.is_shown)
        result->flags |= P2PI_ENDS_RUN | P2PI_HAS_RAY;
}

/* At the second point, assess the weighted mean of the operators. A non-finite sum yields no result. */
static p2p_status
conclude_verdict(p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_assessment a = P2PI_NO_ASSESSMENT;

    if (!p2pi_check_sums_are_finite(&self->sums)) {
        p2pi_check_discard(self, j);
        return P2P_OK;
    }
    p2p_vec_scale(self->sum, 1 / self->s->evidence.weight);
    P2P_TRY(p2pi_set_is_preconditionable(self->problem) ? p2pi_assess_backward(self, &a)
                                                        : p2pi_assess_gradient(self, &a));
    const p2pi_verdict_wait wait = p2pi_attempt_can_confirm(self) ? p2pi_attempt_schedule_verdict(self, &a)
                                                                  : p2pi_krylov_schedule_verdict(self, &a);

    if (wait != P2PI_NO_WAIT)
        a.measure_value = NAN;
    p2pi_check_decide(self, &a, j);
    if (wait == P2PI_NO_WAIT)
        end_on_ray(self, &a, &j->result);
    if (wait == P2PI_WAITS_FOR_ATTEMPT)
        j->delay = 0;
    return P2P_OK;
}

/* Judge the checked point as a step of an attempt, as the end of a restart cycle, or as a candidate result. */
static p2p_status
conclude(p2pi_judge *self, p2pi_judgement *j)
{
    if (!self->s->request.is_auxiliary)
        return self->s->request.measures ? conclude_cycle(self, j) : conclude_verdict(self, j);
    if (!p2pi_krylov_conclude(self, j))
        p2pi_attempt_conclude(self, j);
    return P2P_OK;
}

static void
start_over(p2pi_judge *self)
{
    p2pi_attempt_forget_outcome(self);
    p2pi_krylov_start_over(self);
}

const p2pi_check_kind p2pi_check_of_vi = {
    .note_round = note_round,
    .copy_iterate = copy_iterate,
    .choose_point = choose_point,
    .evaluate = evaluate,
    .compute = p2pi_check_compute_gradients,
    .conclude = conclude,
    .delay = delay,
    .is_hopeless = is_hopeless,
    .start_over = start_over,
};
