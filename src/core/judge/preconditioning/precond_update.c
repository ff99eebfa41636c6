/*
 * The root's policy for measuring the curvature, replacing the preconditioner (core/preconditioner/precond.h) and
 * backtracking. A small gradient does not imply a small error, and badly scaled variables slow the method down. The
 * curvature addresses both, but a Hessian is expensive and every new preconditioner restarts the method, so the root
 * must decide when they pay off. PROTOCOL.md: "Preconditioner updates".
 *
 * With restart cycles, every check measures the curvature, except that a large built-in problem waits until progress
 * is slow, and that an *interim* check of a fast cycle reuses the scales. Without restart cycles, the checks measure it
 * only after the cheaper residual has met the tolerance.
 *
 * Throughout this file, `next` is the candidate preconditioner built by the current check.
 */
#include "core/compress/coding/difference_code.h"
#include "core/judge/preconditioning/check_precond.h"
#include "core/preconditioner/factor_code.h"
#include "core/preconditioner/optimality/backtracking.h"
#include "core/preconditioner/optimality/scaled_residual.h"

#include <math.h>

/* Minimum rounds of a run with sketches, on the data sets of BENCH=large. */
enum { CYCLES_PRICE = 150 };
/* Extra bits that keep the rounding error of a preconditioner's gradient at a quarter of the target residual. */
enum { GRADIENT_SPARE_BITS = 2 };
/* The verdict may require more than that target. This minimum lets a restart cycle gain almost four digits. */
enum { GRADIENT_BITS_MIN = 12 };

/* ---- constants, chosen empirically */

/* Fraction of the move from the origin that a backtracking step keeps, except the last. */
static const double BACKTRACK_SHARE = 0.25;
/* The step limit is divided by this after a cycle that needed backtracking. */
enum { LIMIT_SHRINK = 4 };
/* It is multiplied by this after any other cycle. */
enum { LIMIT_GROWTH = 2 };
/* The step limit stays above 1 / (LIMIT_RANGE P2P_STEP_LIMIT_MAX). */
enum { LIMIT_RANGE = 64 };
/* A large built-in problem is first checked after at most CYCLES_PRICE / FIRST_DELAY_DIVISOR hops. */
static const double FIRST_DELAY_DIVISOR = 3.0;
/* A cycle with a matrix lasts at least this many hops, plus one per entry up to P2PI_CHEAP_MATRIX_DIM_MAX. */
enum { SHORTEST_CYCLE = 16 };
/* Maximum growth factor of the cycle length once the matrix is confirmed. */
enum { CYCLE_GROWTH = 2 };
/* Maximum number of back-to-back checks without progress, spent on confirming a matrix. */
enum { REFINING_CHECKS = 3 };
/* Rounding errors alone can raise the residual of a Newton point by this factor. */
enum { RESIDUAL_GROWTH_MAX = 16 };
/* However loose the tolerance, the Newton step at a stationary point is at most this share of x. */
static const double STEP_SHARE_MAX = 0.5;
/* After a stationarity test has found no minimum on its line, later ones must resolve this share of that slope. */
static const double RAY_SHARE = 0.5;
/* A check may end the run if the predicted residual is within this factor of its goal. */
enum { PREDICTION_MARGIN = 10 };
/* The first rounds pull the nodes towards their own optima, so an x_0 with a smaller residual is the better point. */
static const double GOOD_START = 0.01;
/* L-BFGS is faster than the rounds, so its steps count more as evidence of a low curvature. */
enum { EXTRA_HOPS_PER_STEP = 3 };
/* The least curvature of its pairs is divided by this, because a step mixes a flat direction with others. */
enum { CURVATURE_MARGIN = 10 };

/* Returns true if the root has computed the point by an attempt or a test. */
static bool
is_ahead_of_iterates(const p2pi_judge *self)
{
    return self->newton_point.is_set || self->stationarity.has_failed || self->is_after_leg || self->is_witness;
}

static bool
has_cycles(const p2pi_judge *self)
{
    return (self->flags & P2PI_CHECKS_CYCLES) != 0;
}

/* Returns true if the curvature should be measured at the next point. */
bool
p2pi_check_wants_curvature(const p2pi_judge *self)
{
    const bool is_due = p2pi_check_begins_with_cycle(self) || self->s->is_slow || self->s->is_close;

    return self->sums.probes != NULL && (is_due || p2pi_precond_exists(&self->precond));
}

/*
 * Returns true if the check is expected neither to end the run nor to start a cycle, and so needs few probes. A fast
 * cycle continues whatever its scales are, and only a verdict needs the precision and the noise. A bound or a ray
 * could end it at any residual. This saves a sixth of the gradients on easy/20000x8/hot of BENCH=calls. Test: test_a_fast_run_omits_probes_except_in_its_last_check.
 */
bool
p2pi_check_may_be_interim(const p2pi_judge *self)
{
    const p2pi_check_progress *s = self->s;
    const double digits = p2pi_check_expected_rate(self) * ((double)self->facts.copied - s->history.fit.at);
    /* The speed at the first check predates all cycles, and overstates the error of a near start. */
    const double gain = s->history.at[1] > 0 ? pow(10, digits) : P2PI_GOOD_GAIN;
    const double goal = p2pi_check_tolerance_or(self, p2pi_residual_goal(self->problem));
    const bool has_bound = self->problem->convexity > 0;

    if (has_bound || s->descent.evidence != P2PI_NO_RAY)
        return false;
    if (s->request.is_trial || s->request.is_auxiliary)
        return false;
    return p2pi_check_seems_fast(self) && fmin(s->history.goal_ratio[0], 1 / goal) > PREDICTION_MARGIN * gain;
}

/*
 * Returns the maximum delay before the first check, in hops. With P2PI_CHECKS_DELAY_CYCLES, only a check can discover
 * that the run needs restart cycles, so the first must come early.
 */
double
p2pi_check_first_delay_max(const p2pi_judge *self)
{
    return self->flags & P2PI_CHECKS_DELAY_CYCLES ? CYCLES_PRICE / FIRST_DELAY_DIVISOR : INFINITY;
}

/*
 * After a missed goal, end P2PI_CHECKS_DELAY_CYCLES if progress is slow. A large built-in problem is already well
 * scaled, and is often solved before a sketch could pay off. Cycles therefore start only if the run would need more
 * than CYCLES_PRICE further hops at its average rate so far, assuming that the relative measure began near 1, or if
 * it has stalled, which that average would hide for long.
 * Tests: tests/cli/cases/run-correlated-columns, seed 597603 of transformed_problems.py.
 */
bool
p2pi_check_enable_cycles_if_slow(p2pi_judge *self, const p2pi_findings *found)
{
    const double digits = -log(p2pi_residual_goal(self->problem));
    const double missing = log(found->measure_value / found->goal);
    const double spent = (double)self->facts.copied - self->history_start;

    if (!(self->flags & P2PI_CHECKS_DELAY_CYCLES) || p2pi_check_wants_curvature(self))
        return false;
    self->s->is_slow =
        p2pi_check_has_stalled(&self->s->history) || spent * missing > CYCLES_PRICE * fmax(digits - missing, 0);
    return self->s->is_slow;
}

bool
p2pi_check_has_curvature(const p2pi_judge *self)
{
    const p2pi_curvature_head *head = &p2pi_curvature_probes_sums(self->sums.probes)->head;

    return self->facts.contributors == self->facts.tree_size && !(head->flags & P2PI_OTHER_PRECOND) &&
           head->cycle == self->precond.head->cycle;
}

/* ---- the next preconditioner */

/*
 * Returns true if a stationary point may still miss its goal, because x is mostly an offset (criterion_gradient.c) or
 * the residual has levelled off above what the bound requires. The current preconditioner's gradient was rounded for
 * the usual goal (round_gradient), so only a new cycle can get closer.
 * Test: test_a_minimisation_discounts_the_offset.
 */
static bool
needs_more_digits(p2pi_judge *self, const p2pi_newton_result *e)
{
    if (p2pi_check_needs_bound(self))
        return e->residual <= p2pi_residual_goal(self->problem) && e->residual > self->s->history.residual / 2;
    if (e->kind != P2PI_IS_STATIONARY || self->meets_tolerance)
        return false;
    return p2pi_check_span_share(self, p2pi_residual_goal(self->problem)) < 1;
}

/*
 * Returns true if the cycle has solved the problem or is converging fast. Progress is judged by residuals alone,
 * because a bound has different units and may require far more digits than stationarity.
 * Test: test_a_slowly_converging_data_set_gets_restart_cycles.
 */
static bool
does_well(const p2pi_judge *self, const p2pi_newton_result *e)
{
    if ((e->kind == P2PI_IS_STATIONARY || e->kind == P2PI_IS_MINIMUM) && !p2pi_check_needs_bound(self))
        return true;
    return e->residual < fmin(self->s->history.residual, 1) / P2PI_GOOD_GAIN;
}

/*
 * Returns true if even a fast cycle must end: for a better point from the root, a Hessian, backtracking, an iterate
 * at the trust radius, a gradient that was rounded too coarsely, or a tree repair.
 */
static bool
must_renew(p2pi_judge *self, const p2pi_precond *next, const p2pi_newton_result *e)
{
    if (is_ahead_of_iterates(self))
        return true;
    if (next->head->asks_hessian || self->s->backtracks > 0 || e->is_at_radius || needs_more_digits(self, e))
        return true;
    /* Absent sites count only via the gradient correction. */
    return self->facts.is_repairing && !self->meets_tolerance;
}

/*
 * Returns true if this check should start a new restart cycle. A restart discards the method's momentum, so it needs
 * a reason. A user-defined problem uses any sketch for which it has paid. Otherwise a cycle that does well continues.
 * If it does not, a user-defined problem restarts when the preconditioner no longer fits (precond_staleness.c); other
 * problems restart when the round count has doubled, unless they are keeping their sketch. A trial point is only a
 * guess, and starts a cycle only to escape a saddle.
 * Tests: test_a_run_leaves_a_saddle_as_soon_as_a_trial_point_shows_it, a_restart_cycle_ends_early_at_its_radius.
 */
static bool
should_renew(p2pi_judge *self, const p2pi_precond *next, const p2pi_newton_result *e, p2pi_fit fit)
{
    if (self->s->request.is_trial)
        return e->kind == P2PI_IS_SADDLE;
    if (must_renew(self, next, e))
        return true;
    if (p2pi_check_tracks_staleness(self) && self->s->request.order.rank > 0 && e->kind == P2PI_UNSOLVED)
        return true;
    if (does_well(self, e))
        return false;
    if (p2pi_check_tracks_staleness(self) && p2pi_precond_exists(&self->precond))
        return fit.is_stale || fit.is_flat || self->s->request.order.rank > 0;
    const bool keeps_sketch = self->precond.head->sketch_bytes > 0 && self->s->request.order.rank == 0;

    return !keeps_sketch && p2pi_check_cycle_is_over(self);
}

/*
 * Returns the maximum step size for the next cycle, in preconditioned variables with curvature near 1. If the local
 * functions are non-convex, long steps can make the nodes oscillate and f increase, so the limit shrinks after
 * backtracking and recovers otherwise.
 * Test: test_shorter_steps_hold_nodes_together_whose_functions_are_not_convex.
 */
static double
step_limit(const p2pi_judge *self)
{
    const double last = p2pi_precond_exists(&self->precond) ? self->precond.head->step_limit : P2P_STEP_LIMIT_MAX;

    return fmin(fmax(self->s->backtracks > 0 ? last / LIMIT_SHRINK : LIMIT_GROWTH * last,
                     1.0 / (LIMIT_RANGE * P2P_STEP_LIMIT_MAX)),
                P2P_STEP_LIMIT_MAX);
}

/* Returns true in the first check of a run that starts near its solution. Test: test_a_near_start_costs_no_more. */
static bool
is_good_start(const p2pi_judge *self, double residual)
{
    return p2pi_check_tracks_staleness(self) && !p2pi_precond_exists(&self->precond) && residual < GOOD_START;
}

/*
 * Predicts the residual at which the run will end. A bound falls as its square, and may require far more digits. So
 * does a good start, which looks like an offset (core/problem/spans.h).
 */
static double
final_residual(const p2pi_judge *self, double residual)
{
    const double usual = p2pi_residual_goal(self->problem);

    if (p2pi_check_needs_bound(self))
        return fmin(usual, residual / sqrt(self->s->history.goal_ratio[0]));
    return is_good_start(self, residual) ? usual * p2pi_least_span(usual) : usual;
}

/*
 * Root only. Round the gradient in `next`, keeping enough bits for its cycle to reach this scaled residual. A restart
 * cycle converges to a point whose gradient equals this rounding error (core/preconditioner/variables/coordinates.h).
 * With a prox the gradient does not tend to 0, so a relative error would never vanish, and nothing is rounded.
 * Test: the_gradient_of_a_preconditioner_is_exact_with_a_set.
 */
static void
round_gradient(const p2pi_judge *self, const p2pi_precond *next, double residual)
{
    /* `residual` is relative to head->size, so this is the target length of the scaled gradient. */
    const double goal = residual * next->head->size;
    double length = 0;

    if (!p2pi_check_may_round(self, next) || self->problem->domain.active || self->problem->user.prox != NULL)
        return;
    for (size_t k = 0; k < next->dim; k++)
        length = hypot(length, p2pi_scale_value(next->scales[k]) * next->gradient[k]);
    const double needed = fmax(ceil(log2(length / goal)) + GRADIENT_SPARE_BITS, GRADIENT_BITS_MIN);
    const unsigned bits = (unsigned)fmin(needed, P2PI_DIFFERENCE_BITS_MAX);

    for (size_t k = 0; k < next->dim; k++)
        next->gradient[k] = p2pi_difference_round(next->gradient[k], (p2pi_difference_reference){ 0 }, k, bits);
}

/* Finish and publish `next`. `residual` is the residual at its origin, or NaN if unknown. */
static void
renew(p2pi_judge *self, const p2pi_precond *next, double residual)
{
    next->head->step_limit = step_limit(self);
    round_gradient(self, next, final_residual(self, residual));
    p2pi_check_publish_precond(self, next);
}

/*
 * Returns true if the preconditioner stretches a direction so much that a small residual can hide a large error.
 * Test: test_a_stretched_direction_solves_a_regression_with_a_year.
 */
static bool
hides_error(const p2pi_judge *self)
{
    const p2pi_hessian_sketch *u = self->flat != NULL ? &self->flat->map->u : NULL;

    return u != NULL && u->head->count > 0 && u->values[0] > P2PI_HIDING_STRETCH;
}

/*
 * Returns true if the checks should measure the full Hessian. A small problem always uses a full matrix. A
 * medium-sized one does so only if diagonal scaling is insufficient: the run is slow, rounding keeps the residual
 * above the tolerance, or the residual may hide the error or cannot answer a tolerance for f - f*. A better verdict
 * alone does not justify an expensive matrix, unless the problem is so hard that it would have had one but for a
 * Newton restart, and the run has already cost as much. Tests: test_rounding_brings_a_matrix,
 * test_three_flat_directions_are_stretched, test_a_solved_problem_gets_no_expensive_hessian.
 */
static bool
needs_matrix(const p2pi_judge *self, p2pi_demand demand, const p2pi_newton_result *e)
{
    const double goal = isnan(demand.tolerance) ? p2pi_residual_goal(self->problem) : demand.tolerance;
    const bool is_cheap = p2pi_check_may_use(self, P2PI_HESSIAN_FOR_VERDICT);

    if (p2pi_check_matrix_is_postponed(self))
        return false;
    if (p2pi_check_always_uses_matrix(self))
        return true;
    if (!p2pi_check_may_use(self, P2PI_HESSIAN_FOR_SPEED) || self->s->request.is_trial)
        return false;
    if (e->kind == P2PI_IS_STATIONARY && !is_cheap && !p2pi_check_has_earned_matrix(self))
        return false;
    if (self->stationarity.has_valley && is_cheap && self->type == P2P_F64) /* floats would not resolve it */
        return true;
    if (e->kind != P2PI_UNSOLVED && self->s->attempts.has_restart)
        return e->kind != P2PI_IS_MINIMUM;
    if (e->kind == P2PI_IS_STATIONARY)
        return is_cheap && (e->is_flat || (self->s->is_close && demand.excess > 0));
    if (e->kind == P2PI_IS_IMPRECISE)
        return is_cheap || p2pi_check_has_earned_matrix(self);
    return p2pi_check_matrix_pays_off(self, e->residual, goal);
}

/*
 * Make later checks measure the Hessian, and postpone the verdict until then. The history is cleared because the new
 * measure is not comparable with the earlier residuals.
 */
static void
ask_for_hessian(p2pi_judge *self, const p2pi_precond *next, p2pi_newton_result *e)
{
    next->head->asks_hessian = true;
    if (next->dim > P2PI_CHEAP_MATRIX_DIM_MAX)
        p2pi_check_log(self, P2P_LOG_NOTICE, "convergence is slow, so the nodes now measure the dense Hessian");
    e->kind = P2PI_UNSOLVED;
    self->s->history = (p2pi_check_history){ 0 };
}

/*
 * Track the smallest residual, where 0 means none yet. A trial point has speculatively zeroed entries, so its
 * residual does not reflect the method's progress.
 */
static void
note_residual(p2pi_judge *self, double residual)
{
    p2pi_check_history *history = &self->s->history;

    if (!self->s->request.is_trial && (history->residual == 0 || residual < history->residual))
        history->residual = residual;
}

/*
 * Complete a preconditioner that has no matrix. Long probes cure a collapsed step size but otherwise cost rounds, so
 * they stay on only while they find steeper entries. A short cycle cannot afford to lose the progress made since the
 * check, so the nodes keep their iterates unless f has recently increased, a site has missed rounds, or the origin is
 * the better point. Long probes measure the scales over the length of a typical move instead of locally. Without them, quartic/300x5/raw/second-order=no of the battery is not solved.
 */
static void
complete_precond(p2pi_judge *self, const p2pi_precond *next, p2pi_fit fit, bool keeps_long_probes, double residual)
{
    const bool prefers_origin = is_ahead_of_iterates(self) || is_good_start(self, residual);

    if (!self->s->is_saturated) /* a sketch would have the wrong scales */
        p2pi_check_attach_sketch(self, next, fit.is_stale);
    if (!p2pi_check_tracks_staleness(self))
        return;
    next->head->asks_long_probes =
        (fit.has_collapsed || keeps_long_probes) && p2pi_sketch_kind_of(next) != P2PI_PLAIN_UNITS;
    next->head->continues = step_limit(self) == P2P_STEP_LIMIT_MAX && !self->facts.is_repairing && !prefers_origin;
}

/*
 * A Newton attempt ends at the level of rounding, where the automatic tolerance settles for half as many digits, as it
 * does with a dense Hessian. Its estimate cannot answer a tolerance for f - f*. The point must still be stationary,
 * because the data may have changed since.
 *
 * In continuous mode, later checks reuse the estimate while the residual stays at that level, because each of them
 * would otherwise need a dense Hessian. Test: an_idle_swarm_keeps_the_estimate_of_its_newton_restart.
 */
static void
use_error_of_attempt(p2pi_judge *self, p2pi_demand demand, p2pi_newton_result *e)
{
    const double allowed = isnan(demand.tolerance) ? sqrt(p2pi_newton_goal(self->problem)) : demand.tolerance;

    if (self->newton_point.is_set)
        self->newton_point.residual = fmax(e->residual, p2p_dtype_epsilon(self->problem->type));
    const double growth = fmax(e->residual / self->newton_point.residual, 1);
    const double error = growth * self->newton_point.error;

    if (e->kind != P2PI_IS_STATIONARY || demand.excess > 0 || growth > RESIDUAL_GROWTH_MAX || !(error <= allowed))
        return;
    e->kind = P2PI_IS_MINIMUM;
    e->error = error;
}

/* The sites find collinear columns in the matrix of the last cycle, which the first check after a hand-over precedes. */
static bool
sites_lack_matrix(const p2pi_judge *self, const p2pi_precond *next)
{
    const bool is_first_matrix = next->head->has_matrix && !self->precond.head->has_matrix;

    return is_first_matrix && self->facts.has_handed_over && p2pi_problem_is_built_in(self->problem);
}

/*
 * Decide whether to publish `next`, and downgrade the estimate `e` if it cannot be trusted. Scales shrunk by long
 * probes (P2PI_BLURRED) make any gradient look small, so a verdict based on them is withheld and the next cycle
 * measures without such probes. No matrix is requested while the preconditioner is stale, because it would soon be
 * stale too.
 */
static void
choose_precond(p2pi_judge *self, p2pi_demand demand, const p2pi_precond *next, p2pi_newton_result *e)
{
    const bool is_blurred = (p2pi_curvature_probes_sums(self->sums.probes)->head.flags & P2PI_BLURRED) != 0;
    const bool is_tested = !next->head->has_matrix && e->kind == P2PI_IS_MINIMUM;
    const bool is_withheld =
        e->kind != P2PI_UNSOLVED && ((is_blurred && !is_tested) || sites_lack_matrix(self, next));
    p2pi_fit fit = p2pi_check_fit(self, next, e);

    if (!next->head->has_matrix && !is_tested)
        e->is_flat = hides_error(self);
    if (is_withheld) {
        e->kind = P2PI_UNSOLVED;
        fit.has_collapsed = false;
    }
    /*
     * A Newton attempt would hold up the next preconditioner, so it waits. Rounds that keep overshooting may never
     * find a good one, however, and would postpone it for ever, as would the legs of a descent attempt, after which the scales always look stale. Test: test_overshooting_rounds_get_an_attempt.
     */
    if (fit.is_stale && self->s->backtracks == 0 && !self->is_after_leg)
        p2pi_check_postpone_attempt(self);
    if (!next->head->asks_hessian && (!fit.is_stale || self->newton_point.is_set) && needs_matrix(self, demand, e))
        ask_for_hessian(self, next, e);
    const bool is_renewed = should_renew(self, next, e, fit) || (is_withheld && !self->s->request.is_trial);

    p2pi_check_plan_fit(self, fit, e->residual, is_renewed);
    if (is_good_start(self, e->residual)) /* the rounds so far are discarded, and would make the cycle look slow */
        self->s->history.fit.at = (double)self->facts.hops;
    note_residual(self, e->residual);
    if (self->is_sketching)
        self->s->sketched_at = self->facts.round;
    if (!is_renewed)
        return;
    if (!next->head->asks_hessian)
        complete_precond(self, next, fit, is_blurred && !is_withheld, e->residual);
    if (next->head->has_matrix) /* only now, because the stopping criterion uses the unrounded factor */
        p2pi_factor_round(next->dim, next->factor);
    /* This is worth the memory only if there may be many optima, or none. An underflow can fake a minimum. */
    if (e->kind == P2PI_IS_STATIONARY || (e->kind == P2PI_IS_MINIMUM && p2pi_problem_is_built_in(self->problem)))
        p2pi_check_save_matrix(self);
    renew(self, next, e->residual);
}

/* Returns the entries of v as doubles. Only floats are copied, which fails if the workspace is out of memory. */
static double *
doubles_in(p2pi_arena *workspace, p2p_vec v)
{
    if (v.type == P2P_F64)
        return v.data;
    const p2p_vec copy = { p2pi_arena_array(workspace, v.dim, sizeof(double)), v.dim, P2P_F64 };

    if (copy.data != NULL)
        p2p_vec_convert(copy, p2p_view_of(v));
    return copy.data;
}

/* ---- doubts about a stationary point */

/*
 * Returns true if an entry has moved away from 0 and towards no bound. Near a solution of 0, any step is long relative
 * to x, which alone is no sign of a ray. Test: test_a_solution_at_zero_does_not_appear_unbounded.
 */
static bool
has_moved_outwards(const p2pi_judge *self)
{
    const p2p_view x = p2p_view_of(self->point), start = p2p_view_of(self->start);
    uint32_t fastest;

    return p2pi_descent_ray_entries(self->problem, x, start, &fastest, 1) > 0;
}

/*
 * The norm of a matrix magnifies the noise, so a slope from before it would always seem hidden. If rounding does not
 * hide it yet, the matrix finds it again. Test: test_a_matrix_does_not_make_a_flat_valley_appear_unbounded.
 */
static void
forget_slope_in_old_norm(p2pi_judge *self, const p2pi_measurement *m, const p2pi_precond *next)
{
    double *slope = &self->s->descent.probed_slope;
    const double rounding = m->sums->head.precision * next->head->size / sqrt((double)self->dim);

    if (next->head->has_matrix && !self->precond.head->has_matrix && rounding < RAY_SHARE * *slope)
        *slope = 0;
}

/*
 * Update the evidence that f falls without bound along a ray, and reject a stationary point while there is any. The
 * residual is relative to x, and the noise grows with x, so either would come to excuse the slope of an unbounded
 * problem. The point of a failed test is skipped, because the slope vanishes at the end of a line search, and so is that of a descent attempt, whose slope is erratic. The
 * built-in problems are bounded below. Test: test_an_unbounded_problem_is_diagnosed.
 */
static void
follow_ray(p2pi_judge *self, const p2pi_measurement *m, const p2pi_precond *next, p2pi_newton_result *e)
{
    p2pi_descent_ray *ray = &self->s->descent;

    if (p2pi_problem_is_built_in(self->problem) || self->start.dim == 0)
        return;
    forget_slope_in_old_norm(self, m, next);
    if (!self->s->request.is_trial && !self->stationarity.has_failed && !self->is_after_leg && !self->is_witness)
        p2pi_descent_ray_follow(ray, m, next, p2p_view_of(self->start));
    /* The probes can resolve a curvature below the precision. Test: test_a_flat_direction_is_followed. */
    if (ray->evidence == P2PI_RAY_IS_SHOWN && e->distance > 0)
        ray->evidence = P2PI_RAY_IS_LIKELY;
    if (e->kind != P2PI_IS_STATIONARY && e->kind != P2PI_IS_IMPRECISE)
        return;
    const bool hides_slope =
        ray->probed_slope > 0 && p2pi_stationarity_noise(m, next) > RAY_SHARE * ray->probed_slope;

    if (hides_slope && has_moved_outwards(self))
        ray->evidence = P2PI_RAY_IS_SHOWN;
    if (hides_slope || ray->evidence != P2PI_NO_RAY)
        e->kind = P2PI_UNSOLVED;
}

/* By default, this is the error that a minimum may have at the noise level. It grows with a looser tolerance. */
static double
allowed_error(const p2pi_judge *self)
{
    const double usual = sqrt(p2pi_newton_goal(self->problem));
    const double tolerance = p2pi_check_limits_excess(self) ? 0 : p2pi_check_tolerance_or(self, 0);

    return fmin(usual * fmax(tolerance / p2pi_residual_goal(self->problem), 1), STEP_SHARE_MAX);
}

/*
 * Returns true if the stationarity test should wait for a later check. After a very near start, the test requires
 * more digits than the goal for the residual. A fast cycle gains them for fewer gradients than a failed test and the
 * check of its better point. Test: test_a_near_start_costs_no_more.
 */
static bool
postpones_test(const p2pi_judge *self, const p2pi_newton_result *e)
{
    if (self->stationarity.test == NULL || !p2pi_check_tracks_staleness(self) || self->s->request.is_trial)
        return false;
    const bool may_be_fast = is_good_start(self, e->residual) || p2pi_check_is_fast(self, e->residual);

    return may_be_fast && p2pi_stationarity_test_is_premature(self->stationarity.test);
}

/*
 * Set up the stationarity test if the point needs one. A stationary point must pass its test, unless the run has
 * already accepted it. The test also speeds up a method that only creeps along a possible ray, so that the run
 * reaches either a distant minimum or its diagnosis in good time.
 *
 * The better point that a failed test has found first begins a cycle, so that a run whose tests keep failing still
 * reports its progress and can give up. Test: test_a_small_gradient_far_from_the_minimum_is_no_success.
 */
static p2p_status
prepare_test(p2pi_judge *self, const p2pi_measurement *m, const p2pi_precond *next, p2pi_newton_result *e)
{
    const p2pi_descent_ray *ray = &self->s->descent;
    const bool is_on_ray = ray->evidence == P2PI_RAY_IS_POSSIBLE || ray->evidence == P2PI_RAY_IS_LIKELY;
    const bool creeps = is_on_ray && !e->is_at_radius && !next->head->has_matrix && !self->s->request.is_trial;
    const p2pi_stationarity_demand demand = {
        .start = p2p_view_of(self->start),
        .allowed = allowed_error(self),
        .hops =
            (double)self->facts.hops - self->history_start + EXTRA_HOPS_PER_STEP * (double)self->facts.first_rounds,
        .curvature = self->s->attempts.curvature,
        .earlier =
            next->head->has_matrix || self->newton_point.is_set ? 0 : self->facts.first_curvature / CURVATURE_MARGIN,
        .follows_ray = creeps,
        .residual_max = ray->probed_slope > 0 ? RAY_SHARE * ray->probed_slope : INFINITY,
    };

    if ((e->kind != P2PI_IS_STATIONARY && !creeps) || p2pi_check_was_accepted(self))
        return P2P_OK;
    if (!self->stationarity.has_failed)
        P2P_TRY(p2pi_stationarity_test_new(m, &self->precond, next, demand, &self->stationarity.test));
    if (self->stationarity.has_failed || postpones_test(self, e))
        e->kind = P2PI_UNSOLVED;
    return P2P_OK;
}

/* ---- the estimate of a check */

/*
 * Let a fast cycle continue. Otherwise withdraw the estimate, so that the point is evaluated again with all probes, and
 * with a sketch if the cycle has proved slow. Test: test_a_fast_run_pays_for_no_sketch.
 */
static void
conclude_interim(p2pi_judge *self, const p2pi_precond *next, p2pi_newton_result *e)
{
    const double goal = p2pi_check_tolerance_or(self, p2pi_residual_goal(self->problem));

    if (e->residual > goal * p2pi_check_span_share(self, fmin(goal, p2pi_residual_goal(self->problem))))
        e->kind = P2PI_UNSOLVED;
    const bool is_slow = !p2pi_check_is_fast(self, e->residual) && !does_well(self, e);

    if (is_slow)
        self->s->request.order = p2pi_check_order_sketch(self);
    if (is_slow || e->kind != P2PI_UNSOLVED || must_renew(self, next, e)) {
        *e = (p2pi_newton_result){ .error = NAN, .residual = NAN };
        return;
    }
    p2pi_check_plan_fit(self, (p2pi_fit){ 0 }, e->residual, false);
    note_residual(self, e->residual);
}

/*
 * A saturated entry has a gradient but almost no curvature, and its huge scale makes every cycle overshoot. An entry in
 * large units can look the same, so the scales are limited only after an overshoot, and while the scaled step is longer than x.
 * The verdict has used the measured scales, and a ray needs them. Test: test_the_rounds_solve_a_saturated_problem.
 */
static p2p_status
limit_saturated_scales(p2pi_judge *self, p2pi_arena *workspace, const p2pi_measurement *m, const p2pi_precond *next,
                       const p2pi_newton_result *e)
{
    const bool is_suspect = self->s->is_saturated || self->s->backtracks > 0;
    const bool is_far = e->kind == P2PI_UNSOLVED && e->residual > 1 && self->s->descent.evidence == P2PI_NO_RAY;

    if (self->s->request.is_trial)
        return P2P_OK;
    self->s->is_saturated = false;
    if (!is_suspect || !is_far || !p2pi_check_tracks_staleness(self))
        return P2P_OK;
    double *work = p2pi_arena_array(workspace, 3 * next->dim, sizeof *work);

    P2P_TRY(p2pi_arena_status(workspace));
    self->s->is_saturated = p2pi_limit_saturated_scales(m, next, work);
    return P2P_OK;
}

static p2p_status
estimate_in(p2pi_judge *self, p2pi_arena *workspace, p2pi_demand demand, p2pi_newton_result *out)
{
    const size_t dim = self->dim;
    const bool has_hessian = p2pi_curvature_has_hessian(p2pi_curvature_probes_sums(self->sums.probes));
    const size_t of_sketch = has_hessian ? 0 : p2pi_sketch_bytes_max(dim);
    void *memory = p2pi_arena_take(workspace, p2pi_precond_bytes(dim, has_hessian) + of_sketch);
    const p2pi_measurement m = { .problem = self->problem,
                                 .sums = p2pi_curvature_probes_sums(self->sums.probes),
                                 .weight = self->s->evidence.weight,
                                 .x = doubles_in(workspace, self->point),
                                 .g = doubles_in(workspace, self->sum) };

    P2P_TRY(p2pi_arena_status(workspace));
    const p2pi_precond next = p2pi_precond_in(memory, dim, has_hessian);

    P2P_TRY(p2pi_precond_build(&m, &self->precond, demand, &next, out));
    if (self->s->request.is_interim && !has_hessian) {
        conclude_interim(self, &next, out);
        return P2P_OK;
    }
    if (!has_hessian && !isnan(self->newton_point.error))
        use_error_of_attempt(self, demand, out);
    follow_ray(self, &m, &next, out);
    P2P_TRY(prepare_test(self, &m, &next, out));
    P2P_TRY(limit_saturated_scales(self, workspace, &m, &next, out));
    if (!has_hessian)
        p2pi_sketch_units_learn(&self->s->units, &m, &self->precond);
    choose_precond(self, demand, &next, out);
    return P2P_OK;
}

/*
 * Estimate the error from the mean gradient in self->sum, and publish a new preconditioner if needed. The workspace
 * is an arena, because the heap would keep the memory after it is freed.
 */
p2p_status
p2pi_check_estimate_and_renew(p2pi_judge *self, p2pi_demand demand, p2pi_newton_result *out)
{
    p2pi_arena *workspace;

    P2P_TRY(p2pi_arena_new(&workspace));
    const p2p_status st = estimate_in(self, workspace, demand, out);

    p2pi_arena_destroy(&workspace);
    if (st != P2P_ENOMEM || !self->precond.head->asks_hessian)
        return st;
    *out = (p2pi_newton_result){ .error = NAN, .residual = NAN };
    p2pi_check_drop_matrix(self);
    return P2P_OK;
}

/*
 * Returns true if the estimated error already meets the tolerance, as it does after a warm start, but no second
 * Hessian has confirmed the curvature. More rounds would gain nothing, unless the history shows that an offset or a
 * near start has tightened the goal. Tests: test_a_warm_start_costs_less, test_a_near_start_costs_no_more.
 */
static bool
lacks_only_confirmation(const p2pi_judge *self, const p2pi_newton_result *e)
{
    const double usual = p2pi_newton_goal(self->problem), goal = p2pi_check_tolerance_or(self, usual);
    const bool is_met = p2pi_check_limits_excess(self) ? e->error <= usual && e->excess <= goal : e->error <= goal;
    const bool has_all_digits = self->s->history.goal_ratio[0] <= 1 || e->is_at_noise;

    return !e->is_confirmed && is_met && has_all_digits && !p2pi_check_needs_bound(self);
}

/*
 * At the noise level, more rounds gain nothing. An ill-conditioned matrix may then need several refinements, or a
 * stationary point several tests, and a long cycle after each would use up the rounds.
 * Test: test_a_large_matrix_is_confirmed_without_idle_cycles.
 */
static bool
idles_at_noise(const p2pi_judge *self, const p2pi_newton_result *e)
{
    const bool awaits_check =
        self->stationarity.has_failed || (!e->is_confirmed && !p2pi_check_always_uses_matrix(self));

    return e->is_at_noise && awaits_check && !p2pi_check_needs_bound(self);
}

/*
 * Rounds hardly move along a direction in which the matrix is far too steep, and only another Hessian can help. The
 * cycles of a small problem are short anyway. Test: seed 622047 of transformed_problems.py.
 */
static bool
idles_with_matrix(const p2pi_judge *self, const p2pi_newton_result *e)
{
    return e->is_unresolved && self->dim > SHORTEST_CYCLE;
}

/*
 * Returns the hops until the next check when checks measure the curvature. A matrix is unreliable until two checks
 * agree on it, so cycles stay short until then and may double in length afterwards. Without cycles, a few checks run
 * back to back, since they only refine the matrix. A check that made progress is also followed immediately if its
 * error estimate is missing or merely unconfirmed.
 */
double
p2pi_check_delay_with_matrix(const p2pi_judge *self, const p2pi_newton_result *e, double usual)
{
    const double shortest = SHORTEST_CYCLE + fmin((double)self->dim, P2PI_CHEAP_MATRIX_DIM_MAX);
    const double last = self->s->history.at[0] - self->s->history.at[1];

    /* Without a matrix, only the limit from precond_staleness.c applies, if it has set one. */
    if (!p2pi_check_always_uses_matrix(self) && !self->precond.head->asks_hessian)
        return self->s->history.fit.delay > 0 ? fmin(usual, self->s->history.fit.delay) : usual;
    if ((isnan(e->error) || lacks_only_confirmation(self, e)) && self->s->history.since == 0)
        return 0;
    if ((idles_at_noise(self, e) || idles_with_matrix(self, e)) && self->s->history.since < REFINING_CHECKS)
        return 0;
    if (has_cycles(self))
        return e->is_confirmed && !e->is_at_radius ? fmax(fmin(usual, CYCLE_GROWTH * last), shortest) : shortest;
    return !e->is_confirmed && self->s->history.since < REFINING_CHECKS ? 0 : usual;
}

/* ---- backtracking */

/*
 * Returns true if the point is the outcome of a restart cycle. A resumed solution is not, having already passed the
 * descent test.
 * Test: a_resumed_solution_does_not_backtrack.
 */
static bool
ends_cycle(const p2pi_judge *self)
{
    return p2pi_judge_precond(self) != NULL && !self->facts.repeats;
}

bool
p2pi_check_rises(p2pi_judge *self)
{
    if (self->is_after_leg || self->is_witness) /* f has fallen, though not necessarily along a straight line */
        return false;
    if (!ends_cycle(self) || self->s->backtracks == P2PI_BACKTRACKS_MAX || !p2pi_check_has_curvature(self))
        return false;
    return !p2pi_descends(self->problem, &self->precond, &p2pi_curvature_probes_sums(self->sums.probes)->head,
                          p2p_view_of(self->point), p2p_view_of(self->sum), self->s->evidence.weight, &self->range);
}

/*
 * Handle a point at which f rose or a gradient is not finite. A node's gradient may be non-finite even at the origin,
 * in which case every check would backtrack in vain. After the last step the root therefore starts a new cycle, in
 * which that node fails with an error. Test: test_a_run_fails_if_its_origin_has_lost_its_gradient.
 */
bool
p2pi_check_reject_point(p2pi_judge *self)
{
    /* Do not backtrack from a trial point, which may be bad only because of its speculatively zeroed entries. */
    if (!ends_cycle(self) || self->s->request.is_trial)
        return false;
    if (self->s->backtracks < P2PI_BACKTRACKS_MAX)
        return true;
    renew(self, &self->precond, NAN);
    return false;
}

/*
 * Set self->sum to a point closer to the preconditioner's origin or, in the last step, to the origin itself. The
 * preconditioner is accurate only near its origin, so a cycle can overshoot. The root then shortens the move, as in a
 * backtracking line search. Test: test_the_check_shortens_a_move_that_overshoots.
 */
void
p2pi_check_backtrack(p2pi_judge *self)
{
    const double share = self->s->backtracks + 1 < P2PI_BACKTRACKS_MAX ? BACKTRACK_SHARE : 0;

    for (size_t k = 0; k < self->dim; k++) {
        const double c_k = self->precond.origin[k];

        p2p_vec_set(self->sum, k, c_k + share * (p2p_vec_get(p2p_view_of(self->point), k) - c_k));
    }
    p2pi_limits_fix_rounding(self->problem, self->sum);
    self->s->backtracks++;
}
