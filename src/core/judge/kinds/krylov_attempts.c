/* Delays the verdict of a variational inequality without a Jacobian, and schedules its attempts (krylov_attempts.h). */
#include "core/judge/kinds/krylov_attempts.h"

#include "core/preconditioner/newton/newton_krylov.h"

#include <math.h>
#include <stdlib.h>

/* ---- constants, chosen empirically */

/* An attempt usually takes so many steps, each with a product for every entry up to this number. */
enum { USUAL_STEPS = 3, USUAL_PRODUCTS_MAX = 64 };
/* It may take so many times as long as that, or as the run before it. */
enum { USUAL_DURATIONS_MAX = 4, HOPS_PER_HOP_SPENT = 3 };
/* The residual of a block is typically this factor below the backward error of its worst entry. */
enum { BLOCK_MARGIN = 4 };
/* An inconclusive result replaces the iterates only if it has divided the residual by this. */
enum { GAIN_MIN = 4 };
/* If the measure is so many times its goal, noise is not what will be left once the goal is met. */
enum { NOISE_OVER_GOAL_MAX = 16 };

struct p2pi_krylov_attempts {
    p2pi_newton_krylov *attempt; /* NULL between attempts */
    p2pi_krylov_outcome outcome; /* of the one whose result this check evaluates; otherwise its gain is 0 */
    double due_at, ends_at;      /* the hops before which the next attempt must not begin, and this one must end */
    double span_share;           /* at the latest verdict */
    bool is_due;                 /* at the next check */
    bool allows_verdict;         /* a cycle has begun at a conclusive result */
    bool stretches;              /* the next attempt does, as every other one */
    bool has_warned;
};

p2pi_krylov_attempts *
p2pi_krylov_attempts_new(p2pi_arena *arena)
{
    return p2pi_arena_take(arena, sizeof(p2pi_krylov_attempts));
}

void
p2pi_krylov_release(p2pi_judge *self)
{
    free(self->krylov->attempt);
    self->krylov->attempt = NULL;
}

void
p2pi_krylov_start_over(p2pi_judge *self)
{
    self->krylov->allows_verdict = self->krylov->stretches = false;
    self->krylov->due_at = 0;
}

/* ---- the verdict */

static double
usual_points(const p2pi_judge *self)
{
    return USUAL_STEPS * fmin((double)self->dim, USUAL_PRODUCTS_MAX);
}

/* A point travels down the tree, and its sums travel up. */
static double
hops_of_point(const p2pi_judge *self)
{
    return 2 * fmax((double)self->facts.tree_depth, 1);
}

/* Returns the hops that cost as much as an attempt, in time or in traffic. */
static double
price_of_attempt(const p2pi_judge *self)
{
    return usual_points(self) * fmax(hops_of_point(self), p2pi_check_hops_of_traffic(self, 0));
}

/*
 * Unlike the residual, the backward error tests each entry, and has already discounted an offset. If the operators of the
 * nodes cancel, their sum can be too coarse to show any noise. Test: test_the_jacobian_may_vanish_at_the_solution.
 */
static double
trusted_error(p2pi_judge *self, const p2pi_assessment *a)
{
    const double usual = p2pi_attempt_trusted_error(self, a->goal);

    if (p2pi_set_is_preconditionable(self->problem))
        return usual;
    return fmax(usual / BLOCK_MARGIN * p2pi_check_span_share(self, usual),
                p2pi_residual_rounding(self->problem, a->found.block, self->sums.blocks, self->s->evidence.weight));
}

static void
warn_if_hopeless(p2pi_judge *self)
{
    if (self->krylov->has_warned || !p2pi_check_makes_no_progress(self))
        return;
    p2pi_check_log(
        self, P2P_LOG_WARNING,
        "the residual meets the tolerance, but may hide a large error along a very flat direction, so the run "
        "continues: rescale or regularise the operator, or set second-order to no to skip the test");
    self->krylov->has_warned = true;
}

/* Steps without a line search need a good start, unless there is no other hope. Newton attempts have precedence. */
static bool
may_attempt(const p2pi_judge *self, const p2pi_assessment *a)
{
    const bool is_close = a->found.measure_value <= sqrt(p2pi_residual_goal(self->problem));

    if ((double)self->facts.hops < self->krylov->due_at)
        return false;
    if (p2pi_terms_allow_jacobian(self))
        return p2pi_meets_goal(a);
    return p2pi_meets_goal(a) || is_close || p2pi_check_has_stalled(&self->s->history);
}

/* Tests: test_a_flat_direction_is_solved_without_a_jacobian, test_noise_is_no_flat_direction. */
p2pi_verdict_wait
p2pi_krylov_schedule_verdict(p2pi_judge *self, const p2pi_assessment *a)
{
    p2pi_krylov_attempts *krylov = self->krylov;

    krylov->is_due = false;
    krylov->allows_verdict &= a->found.measure_value <= NOISE_OVER_GOAL_MAX * a->goal;
    if (!p2pi_check_may_use(self, P2PI_SECOND_ORDER) || krylov->allows_verdict || p2pi_check_was_accepted(self))
        return P2PI_NO_WAIT;
    const double trusted = trusted_error(self, a);

    if (p2pi_meets_goal(a) && a->measure_value <= trusted)
        return P2PI_NO_WAIT;
    krylov->span_share = p2pi_check_span_share(self, a->goal);
    krylov->is_due = may_attempt(self, a) &&
                     !p2pi_attempt_rounds_are_cheaper(self, a->found.measure_value / trusted, price_of_attempt(self));
    if (!p2pi_meets_goal(a))
        return P2PI_NO_WAIT;
    warn_if_hopeless(self);
    return krylov->is_due ? P2PI_WAITS_FOR_ATTEMPT : P2PI_WAITS_FOR_ROUNDS;
}

/* ---- an attempt */

static void
postpone_next(const p2pi_judge *self)
{
    self->krylov->due_at = 2 * (double)self->facts.hops - self->history_start;
}

/* Without memory, the rounds must do. */
void
p2pi_krylov_begin_if_due(p2pi_judge *self)
{
    p2pi_krylov_attempts *krylov = self->krylov;
    const double now = (double)self->facts.hops;
    const bool is_due = krylov->is_due && !self->s->request.is_auxiliary && p2pi_attempt_has_time(self);

    p2pi_krylov_release(self);
    krylov->outcome.gain = 0;
    krylov->is_due = false;
    if (!is_due)
        return;
    postpone_next(self);
    krylov->ends_at = now + fmax(USUAL_DURATIONS_MAX * usual_points(self) * hops_of_point(self),
                                 HOPS_PER_HOP_SPENT * (now - self->history_start));
    const double size = p2pi_vi_restarts_size(self->vi, p2p_view_of(self->sum)) * sqrt((double)self->dim);
    const p2pi_krylov_demand demand = { .size = size,
                                        .span = krylov->span_share * size,
                                        .stretches = krylov->stretches };

    krylov->attempt = p2pi_newton_krylov_new(self->problem, &self->precond, demand, self->work);
    krylov->stretches = !krylov->stretches;
    if (krylov->attempt == NULL)
        return;
    p2pi_check_log(self, P2P_LOG_DEBUG, "beginning a Krylov attempt");
    self->s->request.measures = false;
    self->s->request.is_auxiliary = true;
}

static bool
may_continue(const p2pi_judge *self)
{
    return self->facts.contributors == self->facts.tree_size && p2pi_check_sums_are_finite(&self->sums) &&
           p2pi_attempt_has_time(self) && (double)self->facts.hops < self->krylov->ends_at;
}

bool
p2pi_krylov_conclude(p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_krylov_attempts *krylov = self->krylov;

    if (krylov->attempt == NULL)
        return false;
    p2p_vec_scale(self->sum, 1 / self->s->evidence.weight);
    j->has_next_point =
        may_continue(self) && p2pi_newton_krylov_advance(krylov->attempt, p2p_view_of(self->point), self->sum);
    if (j->has_next_point)
        return true;
    const p2pi_krylov_outcome outcome = p2pi_newton_krylov_result(krylov->attempt, self->sum);

    p2pi_check_log(self, P2P_LOG_DEBUG, "%s Krylov attempt has divided the residual by %.3g",
                   outcome.is_conclusive ? "a conclusive" : "an inconclusive", outcome.gain);
    p2pi_krylov_release(self);
    postpone_next(self);
    if (!outcome.is_conclusive && outcome.gain < GAIN_MIN)
        return true;
    krylov->outcome = outcome;
    self->s->request.measures = j->has_next_point = true;
    self->s->request.is_auxiliary = false;
    return true;
}

void
p2pi_krylov_note_restart(p2pi_judge *self)
{
    p2pi_krylov_attempts *krylov = self->krylov;

    if (krylov->outcome.gain == 0)
        return;
    p2pi_attempt_report_restart(self, "operators", 1 / krylov->outcome.gain);
    krylov->allows_verdict = krylov->outcome.is_conclusive;
    krylov->outcome.gain = 0;
}
