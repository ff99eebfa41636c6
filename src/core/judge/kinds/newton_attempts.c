/*
 * Schedules Newton attempts, in which the root of a convergence check takes Newton steps with the summed Jacobian
 * while the rounds continue. The root offers a *budget* of operator calls for a Jacobian. An attempt that would
 * exceed it ends and names its *price*, the budget for which the next one waits. See newton_attempts.h.
 */
#include "core/judge/kinds/newton_attempts.h"

#include "core/judge/kinds/stationary_points.h"
#include "core/judge/preconditioning/check_precond.h"
#include "core/preconditioner/newton/return_test.h"
#include "core/preconditioner/newton/valley_test.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- constants, chosen empirically */

/* An attempt must leave time for this many checks before the round limit. */
enum { SPARE_CHECKS = 2 };
/* A backward error with this fraction of the available digits needs no attempt, which could resolve little more. */
static const double TRUSTED_DIGITS = 0.75;
/* It must also be this factor below the default tolerance, which in single precision has almost as many digits. */
enum { TRUSTED_MARGIN = 10 };
/* Above this dimension, a Jacobian may be unaffordable, so only a problem that has had one is tested with it. */
enum { ALWAYS_TESTED_DIM_MAX = 1024 };
/* The budget is at most this many times the hops so far, and this share of the predicted remainder. */
static const double BUDGET_PER_HOP_SPENT = 3, BUDGET_PER_HOP_LEFT = 0.5;
/* The uncompressed points of an attempt send about as much as this many hops. */
enum { BUDGET_MIN = 128 };
/* Near a regular minimum, one Hessian serves for all steps. A minimum that needs this many more is singular. */
enum { LATE_HESSIANS_MAX = 4 };
/* All Jacobians of an attempt may take this many budgets, and so may its factorisations. */
enum { BUDGETS_PER_ATTEMPT = 16 };
/*
 * A hop takes as long as this much work (newton_matrix.h), plus so much for each entry. At this rate, the root
 * never refuses a dense matrix whose probes were affordable.
 */
enum { WORK_PER_HOP = P2PI_USUAL_FACTORISATIONS / BUDGETS_PER_ATTEMPT * P2PI_MATRIX_DIM_MAX * P2PI_MATRIX_DIM_MAX };
enum { WORK_PER_ENTRY = 2048 };

/* All members but the first belong to the root. */
struct p2pi_newton_attempts {
    p2pi_jacobian_probes *jacobian; /* NULL between attempts */
    p2pi_josephy_newton *attempt;   /* likewise */
    p2pi_return_test *test;         /* NULL unless the attempt of a minimisation has converged */
    p2pi_valley_test *valley;       /* likewise for a variational inequality */
    double budget;                  /* operator calls allowed for each of its Jacobians */
    double tested_error;            /* the result of `test` */
    bool is_conclusive;             /* its result would have revealed a hidden error */
    double error;        /* of the point of this check, relative to its move; 0: none; infinite: unfinished */
    bool is_untested;    /* the round limit cut the valley test of that point short */
    bool is_demanded;    /* a verdict is waiting for the next attempt */
    bool is_decisive;    /* a verdict is waiting for the current one */
    bool allows_verdict; /* the latest attempt has converged */
    bool has_failed;     /* a decisive attempt has failed, so that the next one must wait until it is due */
    bool has_warned;     /* that a verdict is waiting close to the round limit */
};

p2pi_newton_attempts *
p2pi_newton_attempts_new(p2pi_arena *arena)
{
    return p2pi_arena_take(arena, sizeof(p2pi_newton_attempts));
}

void
p2pi_attempt_release(p2pi_judge *self)
{
    if (self->newton->jacobian != NULL && self->newton->jacobian->stage != P2PI_TESTS_PRECISION)
        self->s->attempts.resolution = self->newton->jacobian->resolution;
    free(self->newton->test);
    self->newton->test = NULL;
    free(self->newton->valley);
    self->newton->valley = NULL;
    p2pi_josephy_newton_destroy(&self->newton->attempt);
    p2pi_jacobian_probes_destroy(&self->newton->jacobian);
    self->sums.jacobian = NULL;
    if (self->sums.need == P2PI_NEEDS_JACOBIAN)
        self->sums.need = P2PI_NEEDS_NOTHING;
}

void
p2pi_attempt_forget_outcome(p2pi_judge *self)
{
    self->newton->allows_verdict = false;
    self->newton->has_failed = false;
    self->s->attempts.price = 0;
    self->s->attempts.has_drifted = false;
    self->s->attempts.curvature = self->s->attempts.has_stepped ? INFINITY : 0; /* they may have failed */
}

/* ---- the schedule */

bool
p2pi_judge_could_not_afford_newton(const p2pi_judge *self)
{
    return self != NULL && self->s->attempts.price > 0 && !self->s->attempts.has_restart;
}

/* Counts hops as rounds, which underestimates the time left if a round has several. */
static bool
has_time(const p2pi_judge *self, uint64_t delay)
{
    return self->facts.round + delay + SPARE_CHECKS * self->facts.hops_max < (uint64_t)self->values->rounds;
}

bool
p2pi_attempt_has_time(const p2pi_judge *self)
{
    return has_time(self, 0);
}

/* Returns the budget for an attempt, which grows in proportion to the hops since history_start, up to a cap. */
static double
budget_earned(const p2pi_judge *self)
{
    return fmin(BUDGET_PER_HOP_SPENT * ((double)self->facts.hops - self->history_start), P2PI_BUDGET_MAX);
}

/*
 * Returns the factor by which the rounds must still reduce the measure. A minimisation also needs a short Newton step,
 * for which its goal can be too lax in two ways. It discounts an offset in x only down to the level of rounding,
 * whereas the goal 1 discounts all of it. And an ill-conditioned problem meets a loose tolerance for its gradient long
 * before the step is short. Test: test_a_loose_tolerance_does_not_delay_the_attempt.
 */
static double
expected_gain(p2pi_judge *self)
{
    const double goal = p2pi_residual_goal(self->problem), ratio = self->s->history.goal_ratio[0];

    if (self->vi != NULL)
        return ratio;
    const double share = p2pi_check_span_share(self, 1) / p2pi_check_span_share(self, goal);
    const double tolerance = p2pi_check_needs_bound(self) ? goal : p2pi_check_tolerance_or(self, goal);

    return ratio / share * fmax(tolerance / goal, 1);
}

/*
 * Returns true if the first method has found the problem too slow. The residual then says little about the remaining
 * rounds, most of which its stationarity tests would take. Tests: seeds 592555 and 592667 of transformed_problems.py.
 */
static bool
has_proved_slow(const p2pi_judge *self)
{
    return self->facts.first_rounds > 0 && !self->facts.first_had_absences;
}

bool
p2pi_attempt_follows_hand_over(const p2pi_judge *self)
{
    const bool is_first = has_proved_slow(self) && self->s->attempts.due_at == 0 && self->s->history.at[1] == 0;

    return is_first && p2pi_terms_allow_jacobian(self) && !self->precond.head->asks_hessian &&
           budget_earned(self) >= BUDGET_MIN;
}

/*
 * Returns the operator calls that a Jacobian may now cost, or 0 if no attempt is due. A new root has no history, and
 * first completes an ordinary check, so that churn cannot starve these.
 */
static double
budget_of(p2pi_judge *self)
{
    const p2pi_check_history *history = &self->s->history;
    const bool has_verdicts = !(self->flags & P2PI_CHECKS_NO_VERDICT);
    const double spent = (double)self->facts.hops - self->history_start;

    if (self->meets_tolerance || (double)self->facts.hops < self->s->attempts.due_at)
        return 0;
    if (has_verdicts ? !(history->goal_ratio[0] > 0) : self->vi == NULL)
        return 0;
    if (p2pi_check_always_uses_matrix(self))
        return P2PI_BUDGET_MAX;
    if (has_proved_slow(self))
        return budget_earned(self);
    if (has_verdicts && !(history->goal_ratio[1] > 0)) /* a rate needs two checks */
        return 0;
    const double left = p2pi_check_hops_to_gain(history, expected_gain(self)) - (spent - history->at[0]);

    return fmin(budget_earned(self), BUDGET_PER_HOP_LEFT * left);
}

/* A verdict is worth any matrix that may be dense. A larger one must still be earned, but needs no forecast. */
static double
budget_of_test(const p2pi_judge *self)
{
    return self->dim <= ALWAYS_TESTED_DIM_MAX ? P2PI_BUDGET_MAX
                                              : fmax(budget_earned(self), P2PI_COLUMN_PRICE * P2PI_MATRIX_DIM_MAX);
}

/* Convert arithmetic work to hops, each of which costs a fixed amount plus an amount per entry. */
static double
hops_of_work(const p2pi_judge *self, double work)
{
    return work / (WORK_PER_HOP + WORK_PER_ENTRY * (double)self->dim);
}

/* Returns the arithmetic work that an attempt may spend: BUDGETS_PER_ATTEMPT budgets, converted from hops. */
static double
work_limit(const p2pi_judge *self)
{
    return BUDGETS_PER_ATTEMPT * self->newton->budget / hops_of_work(self, 1);
}

/* Returns the budget that an attempt needs if one factorisation takes this much work. */
static double
price_of_factorisation(const p2pi_judge *self, double work)
{
    return hops_of_work(self, P2PI_USUAL_FACTORISATIONS * work) / BUDGETS_PER_ATTEMPT;
}

/* The next attempt waits until the run has doubled in length, and has paid for the calls and the work of this one. */
static void
postpone_next(const p2pi_judge *self)
{
    const double cost = self->s->attempts.calls + hops_of_work(self, self->newton->attempt->account.done);

    p2pi_check_postpone_attempt(self);
    self->s->attempts.due_at = fmax(self->s->attempts.due_at, (double)self->facts.hops + cost);
}

static void
warn_of_limit(p2pi_judge *self)
{
    if (!self->newton->has_warned)
        p2pi_check_log(self, P2P_LOG_WARNING,
                       "the residual meets the tolerance, but too few rounds may remain to test for a hidden error: "
                       "raise rounds, or set second-order to no");
    self->newton->has_warned = true;
}

bool
p2pi_attempt_rounds_are_cheaper(const p2pi_judge *self, double factor, double price)
{
    const double hops = p2pi_check_hops_to_gain(&self->s->history, factor);

    return hops < price && has_time(self, (uint64_t)(hops + self->kind->delay(self)));
}

/*
 * Returns true if the backward error is relative to an x that is mostly its initial point. Only double precision has
 * the digits to discount such an offset (kind_vi.c), so in single precision the goal leaves few digits of the rest.
 * Tests: seeds 590481 and 1910037 of tests/campaigns/transformed_problems.py.
 */
static bool
includes_offset(const p2pi_judge *self)
{
    const p2p_view x = p2p_view_of(self->point);

    if (x.type == P2P_F64 || self->start.dim == 0)
        return false;
    return p2pi_vi_restarts_distance(self->vi, p2p_view_of(self->start)) <
           P2PI_NARROW_SPAN * p2pi_vi_restarts_size(self->vi, x);
}

/* goal^2 suffices for condition numbers of up to 1 / goal. */
double
p2pi_attempt_trusted_error(const p2pi_judge *self, double goal)
{
    const double near_rounding = pow(p2p_dtype_epsilon(self->type), TRUSTED_DIGITS);

    if (includes_offset(self))
        return FLT_EPSILON;
    return fmax(fmin(near_rounding, p2pi_residual_goal(self->problem) / TRUSTED_MARGIN), goal * goal);
}

bool
p2pi_attempt_can_confirm(const p2pi_judge *self)
{
    return p2pi_terms_allow_jacobian(self) && (self->dim <= ALWAYS_TESTED_DIM_MAX || self->s->attempts.has_stepped);
}

/*
 * Root only. If `a` meets its goal but could hide a large error, schedule and return what must come first. A small
 * backward error can hide a large error along a flat direction, which only an attempt removes. An easy problem should
 * not have to send a Jacobian, however, so its rounds continue for as long as they promise to be cheaper. They either
 * reach the trusted error, or the plateau that a flat direction causes.
 * Tests: test_a_flat_direction_causes_no_false_success, test_an_easy_problem_needs_no_jacobian.
 */
p2pi_verdict_wait
p2pi_attempt_schedule_verdict(p2pi_judge *self, const p2pi_assessment *a)
{
    self->newton->is_demanded = false;
    if (!p2pi_meets_goal(a) || self->newton->allows_verdict || p2pi_check_was_accepted(self))
        return P2PI_NO_WAIT;
    const double trusted = self->s->attempts.has_drifted ? 0 : p2pi_attempt_trusted_error(self, a->goal);
    const double price = self->s->attempts.has_stepped ? self->s->attempts.calls : p2pi_check_matrix_price(self);

    if (a->measure_value <= trusted)
        return P2PI_NO_WAIT;
    if (self->newton->has_failed && (double)self->facts.hops < self->s->attempts.due_at)
        return P2PI_WAITS_FOR_ROUNDS;
    self->newton->is_demanded = p2pi_check_always_uses_matrix(self) ||
                                !p2pi_attempt_rounds_are_cheaper(self, a->measure_value / trusted, price);
    if (!has_time(self, 0))
        warn_of_limit(self);
    return self->newton->is_demanded ? P2PI_WAITS_FOR_ATTEMPT : P2PI_WAITS_FOR_ROUNDS;
}

/* ---- an attempt */

/*
 * End a failed attempt. The flat directions that hide an error also make attempts fail, so the verdict keeps waiting.
 * Test: test_a_failed_attempt_allows_no_success.
 */
static void
give_up(p2pi_judge *self, const char *reason)
{
    p2pi_check_log(self, P2P_LOG_DEBUG, "giving up a Newton attempt: %s", reason);
    if (self->newton->is_decisive && !self->newton->has_failed)
        p2pi_check_log(
            self, P2P_LOG_WARNING,
            "the residual meets the tolerance, but the Newton test for a hidden error failed (%s), so the "
            "run continues: centre any data with a large offset, or set second-order to no to skip the test",
            reason);
    self->newton->has_failed |= self->newton->is_decisive;
    self->newton->allows_verdict = false;
    p2pi_attempt_release(self);
}

/* Describe the next point. The last one is checked in the ordinary way. */
static void
request(const p2pi_judge *self, p2pi_attempt_state state)
{
    self->s->request.measures = state == P2PI_HAS_CONVERGED;
    self->s->request.is_auxiliary = state != P2PI_HAS_CONVERGED;
    self->s->request.budget = state == P2PI_WANTS_JACOBIAN ? (uint32_t)self->newton->budget : 0;
}

void
p2pi_attempt_begin_if_due(p2pi_judge *self)
{
    p2pi_newton_attempts *newton = self->newton;

    p2pi_attempt_release(self);
    newton->error = 0;
    newton->is_untested = false;
    newton->is_decisive = newton->is_demanded;
    newton->is_demanded = false;
    if (!p2pi_terms_allow_jacobian(self) || !p2pi_precond_exists(&self->precond) || !has_time(self, 0))
        return;
    if (self->precond.head->asks_hessian || self->s->request.is_trial)
        return;
    const double least = price_of_factorisation(self, p2pi_newton_matrix_least_work(self->dim));

    newton->budget = newton->is_decisive ? budget_of_test(self) : budget_of(self);
    if (!newton->is_decisive && newton->budget < fmax(self->s->attempts.price, BUDGET_MIN))
        return;
    p2pi_check_postpone_attempt(self);
    if (newton->budget < least) {
        self->s->attempts.price = least;
        give_up(self, "it would cost too much without KLU");
        return;
    }
    p2pi_check_log(self, P2P_LOG_DEBUG, "beginning a Newton attempt with a budget of %.0f calls", newton->budget);
    self->s->attempts.calls = 0;
    if (self->s->attempts.curvature == 0) /* however it ends, an attempt has failed unless it converges */
        self->s->attempts.curvature = INFINITY;
    newton->jacobian = p2pi_jacobian_probes_new(self->problem, &self->precond);
    if (newton->jacobian == NULL || (newton->attempt = p2pi_josephy_newton_new(newton->jacobian)) == NULL) {
        give_up(self, "out of memory");
        return;
    }
    newton->attempt->account.limit = work_limit(self);
    request(self, P2PI_WANTS_JACOBIAN);
}

/* Returns the typical size of x / t. */
static double
size_of(const p2pi_judge *self, p2p_view x)
{
    double length = 0;

    if (self->vi != NULL)
        return p2pi_vi_restarts_size(self->vi, x);
    for (size_t k = 0; k < x.dim; k++)
        length = hypot(length, p2p_vec_get(x, k) / self->newton->jacobian->t[k]);
    return length / sqrt((double)x.dim);
}

/*
 * Prepare the local terms if the point belongs to an attempt. A node that lacks the memory or the scales sends no
 * Jacobian, which makes the sum void.
 */
void
p2pi_attempt_begin_terms(p2pi_judge *self)
{
    p2pi_attempt_progress *s = &self->s->attempts;
    p2pi_jacobian_probes **jacobian = &self->newton->jacobian;
    const p2p_view x = p2p_view_of(self->point);

    if (!self->s->request.is_auxiliary) {
        p2pi_attempt_release(self);
        return;
    }
    const bool is_of_krylov_attempt = self->vi != NULL && *jacobian == NULL;

    self->sums.is_newton = true;
    s->has_stepped |=
        self->s->request.budget == 0 && self->s->request.walk.stage == P2PI_NO_WALK && !is_of_krylov_attempt;
    if (self->s->request.budget == 0 || !p2pi_precond_exists(&self->precond))
        return;
    if (*jacobian == NULL)
        *jacobian = p2pi_jacobian_probes_new(self->problem, &self->precond);
    if (*jacobian != NULL && p2pi_jacobian_probes_begin(*jacobian, x, size_of(self, x), self->s->request.budget))
        self->sums.jacobian = *jacobian;
    else
        p2pi_attempt_release(self);
}

/* A chain of n springs would cost the search for a valley n probes. Test: seed 570883 of transformed_problems.py. */
static void
begin_return_test(p2pi_judge *self, p2pi_josephy_newton *attempt)
{
    self->newton->test = p2pi_return_test_new(attempt);
    if (self->newton->test != NULL)
        p2pi_stationarity_note_flat(self, self->newton->test->flat);
}

/*
 * Begin the test of a converged attempt. Entries that a node has left out can decide a flat direction, unless the
 * residual has vanished. A minimisation may do without its test, because its point then has no error estimate.
 */
static void
review_result(p2pi_judge *self, p2pi_josephy_newton *attempt)
{
    self->newton->is_conclusive =
        !attempt->jacobian->sums.is_truncated || attempt->residual <= p2pi_josephy_newton_rounding(attempt);
    if (self->vi == NULL)
        begin_return_test(self, attempt);
    else if (self->newton->is_decisive && !self->newton->is_conclusive)
        attempt->state = P2PI_HAS_FAILED;
    else if (self->newton->is_conclusive) {
        self->newton->valley = p2pi_valley_test_new(attempt, p2p_view_of(self->start));
        attempt->account.lacks_memory |= self->newton->valley == NULL;
    }
}

/*
 * If rounding errors in the Hessian hold up the steps, measuring it again helps only by chance. The broadcast Hessian
 * resolves flatter directions, so it takes over if it is available and needs no more calls.
 * Test: test_a_hard_problem_gets_a_matrix_above_512_parameters.
 */
static bool
prefers_broadcast_hessian(const p2pi_judge *self, const p2pi_josephy_newton *attempt)
{
    return attempt->is_linear && attempt->jacobian->sums.price >= self->dim &&
           p2pi_check_may_use(self, P2PI_HESSIAN_FOR_SPEED);
}

/*
 * Pass the check's sums to the attempt, and continue the test in progress or else the Newton iteration within its
 * budget.
 */
static void
advance(p2pi_judge *self, p2pi_josephy_newton *attempt)
{
    p2pi_newton_attempts *newton = self->newton;

    if (!p2pi_check_sums_are_finite(&self->sums))
        p2p_vec_fill(self->sum, NAN);
    if (attempt->state == P2PI_WANTS_JACOBIAN && !attempt->jacobian->sums.is_void)
        self->s->attempts.calls += (double)attempt->jacobian->sums.price;
    p2pi_josephy_newton_take(attempt, p2p_view_of(self->point), p2p_view_of(self->sum), self->s->evidence.weight);
    if (newton->test != NULL) {
        p2pi_return_test_advance(newton->test);
        return;
    }
    if (newton->valley != NULL) {
        p2pi_valley_test_advance(newton->valley);
        return;
    }
    if (attempt->mark.step > 0) { /* a minimisation that makes progress keeps earning its budget */
        newton->budget = fmax(newton->budget, budget_earned(self));
        attempt->account.limit = work_limit(self);
    }
    p2pi_josephy_newton_advance(attempt);
    if (attempt->state == P2PI_WANTS_JACOBIAN && prefers_broadcast_hessian(self, attempt))
        attempt->state = P2PI_HAS_FAILED;
    if (attempt->state == P2PI_WANTS_JACOBIAN && self->s->attempts.calls > BUDGETS_PER_ATTEMPT * newton->budget)
        attempt->state = P2PI_IS_TOO_COSTLY;
    if (attempt->state == P2PI_HAS_CONVERGED)
        review_result(self, attempt);
}

/* An attempt that has run out of its budget half-way may need any amount, so the next one gets twice as much. */
static void
end_without_result(p2pi_judge *self, const p2pi_josephy_newton *attempt)
{
    double *price = &self->s->attempts.price;

    if (attempt->jacobian->sums.is_void) {
        *price = (double)attempt->jacobian->sums.price;
        give_up(self, "a node could not afford its Jacobian");
    } else if (attempt->state == P2PI_IS_TOO_COSTLY) {
        *price = attempt->account.done > 0 ? 2 * self->newton->budget
                                           : price_of_factorisation(self, attempt->account.next);
        give_up(self, "it would cost too much");
    } else if (self->newton->valley != NULL && !attempt->account.lacks_memory) {
        self->s->attempts.has_drifted = true;
        give_up(self, "a direction is too flat for the precision");
    } else {
        self->s->attempts.has_drifted |= p2pi_josephy_newton_has_drifted(attempt, p2p_view_of(self->start));
        give_up(self, attempt->account.lacks_memory ? "out of memory" : "it did not converge");
    }
}

static void
send_point(p2pi_judge *self, p2pi_attempt_state state, const double *point, p2pi_judgement *j)
{
    request(self, state);
    p2p_vec_convert(self->sum, (p2p_view){ point, self->sum.dim, P2P_F64 });
    j->has_next_point = true;
}

/*
 * Use what an unfinished attempt has achieved. The point of an unfinished minimisation gets an ordinary check, whose
 * descent test decides whether a cycle begins there. The attempt may also have met a far lower curvature than the
 * rounds, which the stationarity test must allow for. Test: test_an_unfinished_attempt_keeps_its_progress.
 */
static void
keep_progress(p2pi_judge *self, p2pi_josephy_newton *attempt, p2pi_judgement *j)
{
    if ((float)attempt->curvature > 0)
        self->s->attempts.curvature = (float)attempt->curvature;
    if (self->newton->test != NULL || !p2pi_josephy_newton_is_ahead(attempt))
        return;
    if (self->vi == NULL && attempt->state == P2PI_HAS_FAILED && !attempt->jacobian->sums.is_void) {
        memcpy(attempt->y, attempt->x, self->dim * sizeof *attempt->y);
        begin_return_test(self, attempt); /* only for its flat direction */
    }
    self->newton->error = INFINITY;
    self->newton->tested_error = NAN;
    send_point(self, P2PI_HAS_CONVERGED, attempt->x, j);
}

/* The result of the Newton steps is still the best point, although it allows no verdict. */
static void
keep_untested_result(p2pi_judge *self, const p2pi_josephy_newton *attempt, p2pi_judgement *j)
{
    self->newton->is_untested = true;
    self->newton->is_conclusive = false;
    self->newton->error = p2pi_clip(attempt->error, p2p_dtype_epsilon(P2P_F64), 1);
    send_point(self, P2PI_HAS_CONVERGED, p2pi_valley_test_origin(self->newton->valley), j);
}

/*
 * Returns true if the Jacobian shows that the rounds began with poor scales. The attempt then gives way to a cycle from
 * x_0 with better ones, and may be repeated at once. Test: test_a_program_is_solved_in_any_units.
 */
static bool
starts_over(p2pi_judge *self, const p2pi_josephy_newton *attempt, p2pi_judgement *j)
{
    const double *failed_at = attempt->state == P2PI_HAS_FAILED ? attempt->x : NULL;

    if (self->vi == NULL ||
        !p2pi_vi_restarts_refit(self->vi, &attempt->jacobian->sums, self->s->evidence.weight, failed_at))
        return false;
    p2pi_check_log(self, P2P_LOG_DEBUG, "starting over with scales from the summed Jacobian");
    self->s->attempts.due_at = 0;
    send_point(self, P2PI_HAS_CONVERGED, self->vi->first.x, j);
    return true;
}

void
p2pi_attempt_conclude(p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_josephy_newton *attempt = self->newton->attempt; /* NULL if the run has resumed during the attempt */

    j->result = (p2pi_check_result){ .bound = NAN };
    if (attempt == NULL)
        return;
    if (self->newton->valley != NULL && !has_time(self, 0)) {
        keep_untested_result(self, attempt, j);
        return;
    }
    if (self->facts.contributors != self->facts.tree_size || !has_time(self, 0)) {
        keep_progress(self, attempt, j);
        return;
    }
    if (starts_over(self, attempt, j))
        return;
    advance(self, attempt);
    if (attempt->state == P2PI_HAS_FAILED && attempt->is_linear && starts_over(self, attempt, j))
        return;
    /* A test without memory would miss any error. Test: a_valley_test_without_memory_fails_the_attempt. */
    if (attempt->account.lacks_memory)
        attempt->state = P2PI_HAS_FAILED;
    postpone_next(self);
    if (attempt->state == P2PI_HAS_FAILED || attempt->state == P2PI_IS_TOO_COSTLY) {
        keep_progress(self, attempt, j);
        end_without_result(self, attempt);
        return;
    }
    if (attempt->state == P2PI_HAS_CONVERGED) {
        self->newton->error = p2pi_clip(attempt->error, p2p_dtype_epsilon(P2P_F64), 1);
        self->newton->tested_error = self->newton->test != NULL ? self->newton->test->error : NAN;
        self->s->attempts.curvature = 0;
        /* A dense Hessian would be singular too. Test: test_a_singular_minimum_needs_no_dense_hessian. */
        if (attempt->late_hessians >= LATE_HESSIANS_MAX)
            p2pi_check_postpone_matrix(self);
    }
    send_point(self, attempt->state, attempt->y, j);
}

void
p2pi_attempt_report_restart(p2pi_judge *self, const char *source, double error)
{
    p2pi_check_log(self, self->s->attempts.has_restart ? P2P_LOG_DEBUG : P2P_LOG_NOTICE,
                   "computed a Newton restart point from the summed %s", source);
    self->s->attempts.has_restart = true;
    /* The move determines which entries are snapped, but this point is far more accurate than it suggests. */
    if (self->vi != NULL)
        self->vi->move *= error;
}

void
p2pi_attempt_note_restart(p2pi_judge *self)
{
    if (self->newton->error == 0)
        return;
    p2pi_attempt_report_restart(self, self->vi != NULL ? "Jacobian" : "Hessian", self->newton->error);
    if (!isinf(self->newton->error))
        self->s->attempts.has_drifted = self->newton->is_untested;
    if (self->vi != NULL)
        self->newton->allows_verdict = self->newton->is_conclusive;
    else {
        self->newton_point.is_set = true;
        self->newton_point.error = self->newton->tested_error;
    }
    self->newton->error = 0;
}
