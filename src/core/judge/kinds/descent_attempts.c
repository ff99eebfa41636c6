/*
 * Decides when a descent attempt begins and ends, and chooses the points of its trips (descent_attempts.h).
 *
 * L-BFGS would follow the ray of an unbounded problem until rounding errors hide its slope, and the point would then
 * look stationary. Only the rounds collect the evidence of a ray, so no attempt runs while there is any, and an attempt
 * ends once a leg has made x several times as large. Tests: python/tests/test_descent_attempts.py.
 */
#include "core/judge/kinds/descent_attempts.h"

#include "core/preconditioner/newton/quasi_newton.h"

#include <float.h>

/* ---- constants, chosen empirically */

/* An attempt begins if the rounds are predicted to need more hops than this many trips take. */
enum { PRICE = 128 };
/* A leg has as many trips as all earlier ones together, within these limits. A longer one would delay a matrix. */
enum { LEG_MIN = 32, LEG_MAX = 256 };
/* An attempt fails after more than this many checks without progress. */
enum { IDLE_LEGS = 2 };
/* A leg aims this factor below the goal, and gains at least its square. */
enum { GOAL_MARGIN = 4 };
/* Significant bits of each entry of a step. */
enum { STEP_BITS = 8 };
/* A trip must leave time for this many checks before the round limit. */
enum { SPARE_CHECKS = 3 };
/* Rounding errors that the objective may have. */
enum { VALUE_ROUNDINGS = 64 };
/* Quantisation error of the gradient of a trip, relative to an error that could cancel the slope along the step. */
static const double QUANTISATION_SHARE = 1.0 / 16;
/* Largest relative change of the gradient between a check and the first trip, which evaluate the same point. */
static const double DRIFT_MAX = 1.0 / 16;

typedef struct p2pi_descent_attempt {
    p2pi_arena *arena;              /* NULL between attempts */
    p2pi_quasi_newton *method;      /* likewise */
    uint64_t since;                 /* hop at which the checks last started over */
    uint64_t due_at;                /* hop before which no attempt begins */
    uint64_t tree;                  /* digest of the common tree, whose sites the pairs describe */
    unsigned trips, first_trip;     /* so far, and before the current leg */
    double first_value, best_value; /* f at the first and the best point of the leg; NaN: the problem has no value */
    double precision;               /* relative precision of the nodes' evaluations */
    bool is_planned;                /* the next check is a leg */
    bool is_complete;               /* the latest leg has reached its aim, or has no step left */
} p2pi_descent_attempt;

p2pi_descent_attempt *
p2pi_descent_attempt_new(p2pi_arena *arena)
{
    return p2pi_arena_take(arena, sizeof(p2pi_descent_attempt));
}

void
p2pi_descent_release(p2pi_judge *self)
{
    p2pi_descent_attempt *d = self->descent;

    p2pi_arena_destroy(&d->arena);
    *d = (p2pi_descent_attempt){ .since = d->since, .due_at = d->due_at };
    self->is_after_leg = false;
}

void
p2pi_descent_start_over(p2pi_judge *self)
{
    p2pi_descent_release(self);
    self->descent->since = self->descent->due_at = self->facts.hops;
}

bool
p2pi_descent_is_planned(const p2pi_judge *self)
{
    return self->descent->is_planned;
}

/* End the attempt, and give the rounds as many hops as the run has had. */
static void
give_up(p2pi_judge *self, const char *reason)
{
    p2pi_check_log(self, P2P_LOG_DEBUG, "the descent attempt ends after %u trips, because %s", self->descent->trips,
                   reason);
    self->descent->due_at = 2 * self->facts.hops - self->descent->since;
    p2pi_descent_release(self);
}

/* ---- the schedule */

static bool
has_time(const p2pi_judge *self)
{
    return self->facts.round + SPARE_CHECKS * self->facts.hops_max < (uint64_t)self->values->rounds;
}

/* With a dense matrix, the rounds are faster than the trips would be. */
static bool
is_possible(const p2pi_judge *self)
{
    if (self->s->descent.evidence != P2PI_NO_RAY || !p2pi_terms_allow_trips(self))
        return false;
    return p2pi_judge_precond(self) != NULL && !self->precond.head->asks_hessian && has_time(self);
}

/*
 * A trip takes twice the depth of the tree, so deep trees stay with gossip for longer. A built-in model waits for a
 * stall, because it is well preconditioned, and trips would save it few gradients for many more rounds.
 */
static bool
rounds_are_slow(const p2pi_judge *self)
{
    const p2pi_check_history *h = &self->s->history;
    const double hops_of_trip = fmax(2 * (double)self->facts.tree_depth, 1);

    if (p2pi_problem_is_built_in(self->problem))
        return p2pi_check_has_stalled(h);
    if (h->since > 0)
        return true;
    return h->goal_ratio[1] > 0 && p2pi_check_hops_to_gain(h, h->goal_ratio[0]) > PRICE * hops_of_trip;
}

/* The residual of L-BFGS falls irregularly, so one leg without progress counts only if it had no step left. */
static void
review_leg(p2pi_judge *self)
{
    const p2pi_descent_attempt *d = self->descent;

    if (p2pi_quasi_newton_progress_of(d->method).is_far)
        give_up(self, "x has grown too much");
    else if (self->s->history.since > (d->is_complete ? 0 : IDLE_LEGS))
        give_up(self, "it makes no progress");
}

/* Returns the factor by which a leg should reduce the residual. A bound falls as the square of the residual. */
static double
gain_wanted(const p2pi_judge *self)
{
    const double known = self->s->history.goal_ratio[0];
    const double ratio = isfinite(known) ? known : 1 / p2pi_residual_goal(self->problem);

    return GOAL_MARGIN * fmax(p2pi_check_needs_bound(self) ? sqrt(ratio) : ratio, GOAL_MARGIN);
}

/* An attempt begins when the rounds are slow, and continues until it fails or the goal is met. */
void
p2pi_descent_plan(p2pi_judge *self, const p2pi_assessment *a, p2pi_judgement *j)
{
    p2pi_descent_attempt *d = self->descent;
    const bool is_wanted = !p2pi_meets_goal(a) && is_possible(self);

    if (self->is_after_leg)
        review_leg(self);
    const bool is_due = self->facts.hops >= d->due_at && !self->s->request.is_trial && rounds_are_slow(self);

    if (is_wanted && is_due && d->method == NULL && p2pi_arena_new(&d->arena) == P2P_OK)
        d->method = p2pi_quasi_newton_new(self->problem, d->arena);
    if (!is_wanted || d->method == NULL) {
        p2pi_descent_release(self);
        return;
    }
    if (!self->s->request.is_trial)
        p2pi_quasi_newton_begin(d->method, &self->precond, p2p_view_of(self->point), p2p_view_of(self->sum),
                                gain_wanted(self));
    d->precision = fmax(d->precision, p2pi_curvature_probes_sums(self->sums.probes)->head.precision);
    d->tree = self->facts.tree_digest;
    d->is_planned = true;
    j->delay = 0;
}

/* A leg that was interrupted is not planned again, because the rounds have moved on since. */
void
p2pi_descent_replace_mean(p2pi_judge *self)
{
    if (!self->descent->is_planned || self->descent->tree != self->facts.tree_digest || !is_possible(self)) {
        p2pi_descent_release(self);
        return;
    }
    p2p_vec_convert(self->sum, p2pi_quasi_newton_best(self->descent->method));
    self->is_after_leg = false;
    self->s->request.rests = true;
}

/* ---- a leg */

/* Make the next point a trip, whose sums are exact, or else the ordinary check that ends the leg. */
static void
request(p2pi_judge *self, bool is_trip)
{
    self->s->request.is_trip = is_trip;
    self->s->request.spacing = 0;
    self->is_after_leg = !is_trip;
    self->s->request.measures = !is_trip;
    self->s->request.is_auxiliary = is_trip;
    self->s->request.budget = 0;
    self->s->request.precision = 0;
}

void
p2pi_descent_begin_leg(p2pi_judge *self)
{
    p2pi_descent_attempt *d = self->descent;

    if (!d->is_planned || self->s->request.is_trial || self->s->request.is_auxiliary)
        return;
    d->is_planned = false;
    d->first_trip = d->trips;
    request(self, true);
}

/*
 * Request the next step, or return false if there is none. Each node's grid adds a variance of spacing^2 / 12 to each
 * entry of the sum (trip_sums.c), so the grids shrink with the slope and cause no error floor.
 */
static bool
request_step(p2pi_judge *self)
{
    const double terms = (double)self->dim * (double)self->facts.contributors;
    double resolution;

    if (!p2pi_quasi_newton_next(self->descent->method, self->sum, &resolution))
        return false;
    self->s->request.spacing =
        p2pi_clip(QUANTISATION_SHARE * resolution * self->s->evidence.weight * sqrt(12 / terms), DBL_MIN, DBL_MAX);
    self->s->request.precision = STEP_BITS;
    p2pi_check_round_sum(self, 1);
    p2pi_quasi_newton_clip(self->descent->method, self->sum);
    return true;
}

/*
 * The trapezoid rule can miss a hill between the ends of a step, which the objective reveals if the problem has one.
 * Its rounding errors grow with its quadratic terms, which may cancel. Test: test_a_leg_must_not_raise_the_objective.
 */
static bool
has_raised_objective(const p2pi_judge *self, double size)
{
    const p2pi_descent_attempt *d = self->descent;
    const double error = VALUE_ROUNDINGS * d->precision * (fabs(d->first_value) + size * size);

    return isfinite(d->first_value) && !(d->best_value <= d->first_value + error);
}

/* Have the best point checked, and return true, unless the leg must be discarded. */
static bool
end_leg(p2pi_judge *self, bool is_complete)
{
    p2pi_descent_attempt *d = self->descent;
    const p2pi_quasi_newton_progress progress = p2pi_quasi_newton_progress_of(d->method);
    double *least_slope = &self->s->descent.probed_slope;

    if (has_raised_objective(self, progress.first_size)) {
        give_up(self, "its last leg has raised the objective");
        return false;
    }
    /* A verdict must resolve this slope, however far x grows. A matrix has another norm (precond_update.c). */
    if (progress.is_far && !self->precond.head->has_matrix)
        *least_slope = fmin(*least_slope > 0 ? *least_slope : INFINITY, progress.decrease / progress.size);
    p2pi_check_log(self, P2P_LOG_DEBUG, "a leg of the descent attempt ends after %u trips", d->trips - d->first_trip);
    if (progress.decrease > 0 && !self->s->attempts.has_lbfgs_restart)
        p2pi_check_log(self, P2P_LOG_NOTICE, "computed an L-BFGS restart point from the summed gradients");
    self->s->attempts.has_lbfgs_restart |= progress.decrease > 0;
    d->is_complete = is_complete;
    p2p_vec_convert(self->sum, p2pi_quasi_newton_best(d->method));
    request(self, false);
    if (!is_complete)
        self->s->request.order = p2pi_check_order_sketch(self);
    return true;
}

/*
 * Take the mean gradient in self->sum, and return true if the check has a next point. If the gradient at the first
 * point has changed since its check, the data are drifting or noise dominates. The pairs would then be meaningless, and
 * only the rounds can follow the solution. Test: test_drifting_data_are_left_to_the_rounds.
 */
static bool
take_trip(p2pi_judge *self)
{
    p2pi_descent_attempt *d = self->descent;
    const p2p_view x = p2p_view_of(self->point), g = p2p_view_of(self->sum);
    const double value = self->s->evidence.value / self->s->evidence.weight;
    const bool is_first = d->trips == d->first_trip;
    const bool is_last = d->trips >= d->first_trip + p2pi_clip(d->first_trip, LEG_MIN, LEG_MAX) || !has_time(self);

    d->trips++;
    if (is_first && !(p2pi_quasi_newton_drift(d->method, g) <= DRIFT_MAX)) {
        give_up(self, "the gradient at the checked point has changed");
        return false;
    }
    if (is_first)
        d->first_value = value;
    if (is_first || p2pi_quasi_newton_take(d->method, x, g))
        d->best_value = value;
    if (is_last || p2pi_quasi_newton_progress_of(d->method).is_far)
        return end_leg(self, false);
    return request_step(self) || end_leg(self, true);
}

void
p2pi_descent_conclude(p2pi_judge *self, p2pi_judgement *j)
{
    p2p_vec_scale(self->sum, p2pi_check_sums_are_finite(&self->sums) ? 1 / self->s->evidence.weight : NAN);
    /* A trip costs the gradients of one hop, and earns Newton attempts and matrices no more than that. */
    self->history_start += fmax((double)(self->facts.hops - self->facts.copied) - 1, 0);
    j->has_next_point = self->descent->method != NULL && take_trip(self);
    if (!j->has_next_point)
        p2pi_check_discard(self, j);
}
