/*
 * Detects a stale preconditioner. The curvature of a user-defined problem, such as a quartic, can change by many
 * orders of magnitude during a run, so a preconditioner kept until the round count doubles would be stale for most of
 * its cycle. If such a problem has no matrix, the root tests the fit at every check, and checks more often while it
 * is poor. PROTOCOL.md: "Preconditioner updates".
 *
 * Built-in problems keep the long cycles, because their variables are centred and their checks cost many bytes.
 */
#include "core/base/numeric/inline_math.h"
#include "core/judge/preconditioning/check_precond.h"

#include <math.h>

/* ---- constants, chosen empirically on 15 CUTEst problems; each rule also saved rounds on 14 others */

/* The preconditioner is stale if a scale has changed by more than this many octaves. */
static const double STALE_OCTAVES = 0.7;
/* A direction whose preconditioned curvature is below this justifies a new restart cycle. */
static const double FLAT_CURVATURE = 0.02;
/* The step size counts as collapsed below this fraction of the usual one. */
static const double COLLAPSE_SHARE = 0.25;
/* The usual step size is at most this. */
static const double USUAL_STEP = 0.25;
/* Factors applied to the check interval after replacing a stale preconditioner, and otherwise. */
static const double DELAY_SHRINK = 0.5, DELAY_GROWTH = 1.25;
/* The schedule aims at the goal divided by this, to avoid a near miss. */
enum { GOAL_MARGIN = 2 };

/* ---- constants, chosen empirically on well-conditioned problems */

/* A cycle is fast if it gains this many digits per hop. The run then ends before a sketch could repay its cost. */
static const double FAST_RATE = 1.0 / 15;
/* The speed of the iterate may understate that rate by this factor. */
enum { RATE_MARGIN = 2 };

bool
p2pi_check_tracks_staleness(const p2pi_judge *self)
{
    const bool has_matrix = p2pi_check_always_uses_matrix(self) || self->precond.head->asks_hessian;

    return !has_matrix && !p2pi_problem_is_built_in(self->problem) && (self->flags & P2PI_CHECKS_CYCLES);
}

void
p2pi_judge_note_step(p2pi_judge *self, double step)
{
    self->s->step = step;
}

/*
 * Returns true if the step size is far below what the preconditioner should allow. No convex term has more curvature
 * than the whole sum, so a good preconditioner permits a step size of 1 / nodes.
 */
static bool
has_collapsed(const p2pi_judge *self)
{
    const double usual = fmin(fmin(1 / (double)self->facts.tree_size, USUAL_STEP), self->precond.head->step_limit);

    return self->s->step < COLLAPSE_SHARE * usual;
}

/*
 * Root only. Returns the digits per hop that the cycle is expected to have gained since the last check. The speed of
 * the iterate falls in proportion to the residual, unless the step size collapses. It also jumps at a restart, so a
 * fast gain between the last two checks counts too.
 */
double
p2pi_check_expected_rate(const p2pi_judge *self)
{
    enum { DIGIT = 10 };
    const double last = 1 / p2pi_check_hops_to_gain(&self->s->history, DIGIT);

    if (!p2pi_check_tracks_staleness(self) || !p2pi_precond_exists(&self->precond) || has_collapsed(self))
        return 0;
    return fmax(p2pi_check_slowdown_rate(&self->s->history), last > FAST_RATE ? last : 0);
}

bool
p2pi_check_seems_fast(const p2pi_judge *self)
{
    return RATE_MARGIN * p2pi_check_expected_rate(self) > FAST_RATE;
}

/*
 * Root only. Returns true if the residual has fallen so fast that a better preconditioner could not repay its cost.
 * The gain counts from the best residual so far, and at most from 1, which is that of a useless point.
 */
bool
p2pi_check_is_fast(const p2pi_judge *self, double residual)
{
    const p2pi_check_history *history = &self->s->history;

    return log10(fmin(history->residual, 1) / residual) > FAST_RATE * ((double)self->facts.copied - history->fit.at);
}

/*
 * Returns true if the scales have changed significantly, ignoring guessed scales and entries at a bound. If the
 * preconditioner has steep directions, individual scales are noisy, so only the mean change counts.
 * Test: steep_directions_cost_few_rounds.
 */
static bool
has_other_scales(const p2pi_judge *self, const p2pi_precond *next)
{
    const p2pi_curvature_sums *sums = p2pi_curvature_probes_sums(self->sums.probes);
    double largest = 0, sum = 0, count = 0;

    for (size_t k = 0; k < next->dim; k++) {
        const double octaves = (next->scales[k] - self->precond.scales[k]) / (double)P2PI_SCALES_PER_OCTAVE;
        const bool is_guessed = sums->scales[k] > P2PI_SCALE_MAX;

        if (is_guessed || p2pi_is_at_limit(p2pi_limits_of(self->problem, k), next->origin[k]))
            continue;
        largest = p2pi_fmax(largest, fabs(octaves));
        sum += octaves;
        count++;
    }
    if (p2pi_sketch_kind_of(&self->precond) != P2PI_ONLY_FLAT)
        return fabs(sum) > STALE_OCTAVES * count;
    return largest > STALE_OCTAVES;
}

/*
 * Nothing is reported before the first preconditioner, or at a trial point, where the root has speculatively zeroed
 * entries, so that the curvature need not be that at the iterates. A cycle has overshot if the check had to backtrack
 * or the point lies at the trust radius.
 */
p2pi_fit
p2pi_check_fit(const p2pi_judge *self, const p2pi_precond *next, const p2pi_newton_result *e)
{
    const p2pi_curvature_sums *sums = p2pi_curvature_probes_sums(self->sums.probes);
    const bool has_overshot = self->s->backtracks > 0 || e->is_at_radius;
    p2pi_fit fit = { 0 };

    if (!p2pi_check_tracks_staleness(self) || !p2pi_precond_exists(&self->precond) || self->s->request.is_trial)
        return fit;
    fit.has_collapsed = has_collapsed(self);
    fit.is_stale = has_overshot || has_other_scales(self, next);
    if (self->flat != NULL)
        fit.is_flat = p2pi_flat_directions_min_curvature(self->flat, sums, self->s->evidence.weight) < FLAT_CURVATURE;
    return fit;
}

/* ---- the next check */

/*
 * Extrapolates the hops to the goal from the rate since the previous check. A bound falls as the residual squared.
 * Without a bound, the goal is tightened to discount any offset in x. Returns infinity unless the residual is
 * falling.
 */
static double
hops_left(p2pi_judge *self, double residual)
{
    const p2pi_check_history *history = &self->s->history;
    const double rate = log(history->fit.residual / residual) / ((double)self->facts.copied - history->fit.at);
    const double goal = p2pi_check_tolerance_or(self, p2pi_residual_goal(self->problem));
    const double excess = p2pi_check_needs_bound(self) ? sqrt(history->goal_ratio[0])
                                                       : residual / (goal * p2pi_check_span_share(self, goal));

    return isnormal(rate) && rate > 0 && excess > 0 ? log(GOAL_MARGIN * excess) / rate : INFINITY;
}

/*
 * Limit the delay before the next check by how well the preconditioner fits. A cycle that backtracked all the way to
 * its origin was too short to make progress, so the interval doubles. The predicted time to the goal is corrected
 * because the delay counts from the end of this check, and a restart loses about half a check.
 */
void
p2pi_check_plan_fit(p2pi_judge *self, p2pi_fit fit, double residual, bool is_renewed)
{
    p2pi_check_fit_history *last = &self->s->history.fit;
    const double shortest = (double)self->facts.hops_max;
    double delay = last->delay * (fit.is_stale && is_renewed ? DELAY_SHRINK : DELAY_GROWTH);

    if (!p2pi_check_tracks_staleness(self) || self->s->request.is_trial)
        return;
    if (self->s->backtracks == P2PI_BACKTRACKS_MAX)
        delay = 2 * fmax(last->delay, shortest);
    delay = fmin(delay, hops_left(self, residual) + (is_renewed ? shortest : -shortest) / 2);
    *last = (p2pi_check_fit_history){ (double)self->facts.copied, residual, fmax(delay, shortest) };
}
