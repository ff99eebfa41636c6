/*
 * Chooses the restart point, scales, step limit and candidate solution of a variational inequality (VI) with the
 * operator F and the prox P (vi_restarts.h). A restart cycle moves from the origin c to the next origin x, after
 * which the scales t are updated:
 *
 *     m   = (x - c) / t
 *     X_k = PROBE_SHARE t_k hypot(m_k, FLOOR rms(m))   the "reach": how far the probes move entry k
 *     t_k <- t_k^(1 - PULL) sqrt(X_k / G_k)^PULL       G: the resulting change of F (row_norm_probes.h)
 */
#include "core/preconditioner/vi/vi_restarts.h"

#include "core/base/numeric/double_vectors.h"
#include "core/preconditioner/vi/program_scales.h"

#include <float.h>
#include <math.h>
#include <p2popt/unstable/method.h>

/* ---- constants, chosen empirically */

/* Every entry is treated as having moved by at least this fraction of the RMS displacement. */
static const double FLOOR = 0.3;
/* Fraction of the way that a scale moves towards its target, on a logarithmic axis. */
static const double PULL = 0.35;
/* Number of undamped scaling passes at x_0. */
enum { FIRST_PASSES = 4 };
/* A Jacobian that was measured with poor scales may lack entries, so several are fitted in turn. */
enum { FITS_MAX = 4 };
/* An entry has outgrown the initial scales if it has moved this many times as far as their longest step. */
static const double OUTGROWN = 1e4;
/* Probe length, as a fraction of the displacement in the last cycle. */
static const double PROBE_SHARE = 0.01;
/* Largest entry of a probe when there is no displacement, as a fraction of rms(x), or of 1 if x is 0. */
static const double FIRST_PROBE_SHARE = 1e-3;
/* While these probes find F constant, they grow by 2^LONGER_BITS, up to 2^LONGEST_BITS. */
enum { LONGER_BITS = 4, LONGEST_BITS = 32 };
/* A change of F_k within this many rounding errors counts as none. */
enum { FLAT_ROUNDINGS = 1024 };
/* They also grow if the first step would be FAR_STEP times as long as they are, until that ratio is NEAR_STEP. */
static const double FAR_STEP = 1e8, NEAR_STEP = 1e3;
/* A cycle has failed if the projected step has grown by this factor. */
static const double WORSE = 1.5;
/* Factor applied to the step limit after a failed cycle. */
static const double LIMIT_SHRINK = 0.5;
/* Factor applied to the step limit after any other cycle. */
static const double LIMIT_GROWTH = 1.1;
/* Ratio of the largest step limit to the smallest one. */
static const double LIMIT_RANGE = 256.0;
/* The steps have died out if the last one is this factor below their mean, and within this factor of rounding. */
static const double STOPPED = 16;
/* Displacement that rounding alone can explain, in rounding errors of x. */
enum { MOVE_ROUNDINGS = 16 };
/* Minimum displacement assumed for an entry, in rounding errors of that entry. */
enum { ENTRY_ROUNDINGS = 64 };
/* For the verdict, an entry within this many RMS displacements of 0 or a bound is snapped to it. */
enum { SNAP = 10 };
/* Cap on the snapping distance, as a fraction of the length of `largest` without its offset. */
static const double SNAP_SHARE_MAX = 1e-3;
/* That distance is at least this many rounding errors of x. */
enum { SNAP_ROUNDINGS_MIN = 2 };
/* Neighbouring magnitudes in x have a gap between them if their ratio takes this share of the digits of the type. */
static const double GAP_DIGITS_SHARE = 0.2;
/* Error of a small entry of a decaying solution, in rounding errors of the whole. An equation sums several snaps. */
enum { TAIL_ROUNDINGS = 8 * MOVE_ROUNDINGS };
/* After the projection, a smaller entry counts as 0. */
static const double UNUSED_BELOW = 1e-100;

/* The square of a larger entry overflows, so rescale() stops increasing an entry's scale at this magnitude. */
double
p2pi_huge_entry(p2p_dtype type)
{
    return sqrt(type == P2P_F32 ? (double)FLT_MAX : DBL_MAX);
}

size_t
p2pi_vi_restarts_bytes(size_t dim)
{
    return sizeof(p2pi_vi_progress) + 6 * dim * sizeof(double) + p2pi_row_norm_sums_bytes(dim);
}

p2pi_vi_restarts *
p2pi_vi_restarts_new(p2p_problem *problem, const p2pi_precond *precond, void *state, p2pi_arena *arena)
{
    const size_t dim = problem->dim;
    p2pi_vi_restarts *self = p2pi_arena_take(arena, sizeof *self);
    double *scratch = p2pi_arena_array(arena, 3 * dim, sizeof *scratch);

    if (self == NULL || scratch == NULL)
        return NULL;
    *self = (p2pi_vi_restarts){ .precond = precond, .s = state };
    self->total = (void *)(self->s + 1);
    self->last = self->total + dim;
    self->largest = self->last + dim;
    self->first.x = self->largest + dim;
    self->first.f = self->first.x + dim;
    self->first.t = self->first.f + dim;
    self->probes = (p2pi_row_norm_probes){ .problem = problem,
                                           .sums = (void *)(self->first.t + dim),
                                           .reach = scratch,
                                           .steps = scratch + dim,
                                           .y = scratch + 2 * dim };
    return self;
}

/* ---- lengths. Each is a root mean square in the variables x / t */

static double
scale_at(const p2pi_vi_restarts *self, size_t k)
{
    return p2pi_scale_value(self->precond->scales[k]);
}

static double
rms(p2p_view v)
{
    return p2p_vec_norm2(v) / sqrt((double)v.dim);
}

/* Returns rms(v / t), leaving v / t in the scratch vector y. v may be y itself. */
static double
scaled_rms(const p2pi_vi_restarts *self, const double *v)
{
    for (size_t k = 0; k < self->precond->dim; k++)
        self->probes.y[k] = v[k] / scale_at(self, k);
    return rms(view(self->precond->dim, self->probes.y));
}

/*
 * Returns x_k, or 0 if it is on a bound. The scale of such an entry is arbitrary, so it must not contribute to a
 * length. Test: an_entry_on_its_bound_does_not_lengthen_the_probes_of_a_game.
 */
static double
free_entry(const p2pi_vi_restarts *self, p2p_view x, size_t k)
{
    const double x_k = p2p_vec_get(x, k);

    return p2pi_is_at_limit(p2pi_limits_of(self->probes.problem, k), x_k) ? 0 : x_k;
}

static double
free_size(const p2pi_vi_restarts *self, p2p_view x)
{
    for (size_t k = 0; k < x.dim; k++)
        self->probes.y[k] = free_entry(self, x, k);
    return scaled_rms(self, self->probes.y);
}

double
p2pi_vi_restarts_size(const p2pi_vi_restarts *self, p2p_view x)
{
    return fmax(free_size(self, x), scaled_rms(self, self->last));
}

/* Returns the length of a move that rounding alone can cause. */
static double
rounding_at(const p2pi_vi_restarts *self, p2p_view x, p2p_dtype type)
{
    return MOVE_ROUNDINGS * p2p_dtype_epsilon(type) * free_size(self, x);
}

/* Returns rms(m) and leaves m = (x - c) / t in the scratch vector y. Before the first cycle, m is 0. */
double
p2pi_vi_restarts_distance(const p2pi_vi_restarts *self, p2p_view x)
{
    for (size_t k = 0; k < x.dim; k++)
        self->probes.y[k] = p2pi_precond_exists(self->precond) ? p2p_vec_get(x, k) - self->precond->origin[k] : 0;
    return scaled_rms(self, self->probes.y);
}

/* *length = rms((P(x - t^2 f) - x) / t). It is 0 at a solution, so review_step_limit compares points by it. */
static p2p_status
projected_step(const p2pi_vi_restarts *self, p2p_view x, p2p_view f, p2p_vec work, double *length)
{
    const p2pi_row_norm_probes *p = &self->probes;

    for (size_t k = 0; k < x.dim; k++) {
        p->steps[k] = pow(scale_at(self, k), 2);
        p->y[k] = p2p_vec_get(x, k) - p->steps[k] * p2p_vec_get(f, k);
    }
    P2P_TRY(p2pi_prox_with_steps(p->problem, p->steps, p->y, work));
    for (size_t k = 0; k < x.dim; k++)
        p->y[k] -= p2p_vec_get(x, k);
    *length = scaled_rms(self, p->y);
    return P2P_OK;
}

/* ---- the restart point */

/*
 * Add an iterate to the average of the cycle. The round in which a new preconditioner arrives belongs to the old
 * cycle, so it only resets the average.
 */
void
p2pi_vi_restarts_note(const p2pi_vi_restarts *self, p2p_view x)
{
    const p2pi_precond *precond = self->precond;
    double *step = self->probes.y;

    if (self->s->cycle == precond->head->cycle) {
        self->s->rounds++;
        for (size_t k = 0; k < x.dim; k++) {
            const double move = p2p_vec_get(x, k) - precond->origin[k];

            step[k] = move - self->last[k];
            self->last[k] = move;
            self->total[k] += move;
        }
        self->s->last_step = scaled_rms(self, step);
        return;
    }
    self->s->cycle = precond->head->cycle;
    self->s->rounds = 0;
    for (size_t k = 0; k < x.dim; k++) {
        self->total[k] = 0;
        self->last[k] = 0;
        self->largest[k] = fmax(self->largest[k], fabs(precond->origin[k]));
    }
}

/*
 * Returns true if the steps have died out in this cycle, which the convergence checks take as a sign of noise. Noise
 * in F looks like a steep slope and shrinks the measured step size, whereas a problem that is merely slow keeps
 * moving.
 */
static bool
has_stopped(const p2pi_vi_restarts *self, p2p_view x, double mean_step)
{
    return self->s->last_step <= fmin(mean_step / STOPPED, STOPPED * rounding_at(self, x, x.type));
}

/*
 * The average lies near the centre of circling iterates, but lags far behind iterates that approach the solution
 * directly, so the point with the smaller residual is chosen. A step equals the residual times the step size, and for
 * an affine F the average step is the step at the average. The comparison thus needs no evaluation of F. Test:
 * test_a_restart_keeps_the_progress_of_the_easiest_game.
 */
void
p2pi_vi_restarts_choose(const p2pi_vi_restarts *self, p2p_vec x)
{
    const uint32_t rounds = self->s->rounds;
    const double move = scaled_rms(self, self->last);

    self->s->has_stopped = rounds > 0 && has_stopped(self, p2p_view_of(x), move / rounds);
    if (rounds == 0 || self->s->last_step <= move / rounds)
        return;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(x, k, self->precond->origin[k] + self->total[k] / rounds);
}

/* ---- the scales */

/*
 * The prox of a ball and a user-defined prox accept only one step size for all their entries, so replace those
 * entries of v by their root mean square.
 */
static void
equalise_coupled_entries(const p2p_problem *problem, double *v)
{
    if (problem->user.prox != NULL)
        p2p_vec_fill(vec(problem->dim, v), rms(view(problem->dim, v)));
    for (size_t i = 0; i < problem->domain.count; i++) {
        const p2pi_domain_part *part = &problem->domain.parts[i];

        if (!p2pi_prox_is_preconditionable(&part->prox))
            p2p_vec_fill(vec(part->dim, v + part->offset), rms(view(part->dim, v + part->offset)));
    }
}

/*
 * Like p2pi_vi_restarts_distance, but every entry is treated as having moved by a few rounding errors. Otherwise the
 * scale of an entry that rounding has frozen would shrink for ever, and x would lose accuracy.
 * Test: test_a_service_keeps_its_digits_and_follows_a_change.
 */
static double
move_with_rounding(const p2pi_vi_restarts *self, p2p_view x)
{
    double *m = self->probes.y;

    if (p2pi_vi_restarts_distance(self, x) == 0)
        return 0;
    for (size_t k = 0; k < x.dim; k++)
        m[k] = hypot(m[k], ENTRY_ROUNDINGS * p2p_dtype_epsilon(x.type) * free_entry(self, x, k) / scale_at(self, k));
    return rms(view(x.dim, m));
}

/*
 * Set X, the length by which the probes move each entry. Only the ratios of X matter, so the probes
 * grow if rounding would hide them. Test: the_probes_of_a_game_at_rest_stay_above_rounding.
 */
static void
set_reach(const p2pi_vi_restarts *self, p2p_view x)
{
    const p2p_vec reach = vec(x.dim, self->probes.reach);
    const double shortest = sqrt(p2pi_gradient_precision(self->probes.problem)) * free_size(self, x);
    const double first = ldexp(FIRST_PROBE_SHARE, self->precond->head->probe_doublings);
    const double move = move_with_rounding(self, x);

    for (size_t k = 0; k < x.dim; k++)
        self->probes.reach[k] = scale_at(self, k) * (move > 0 ? hypot(self->probes.y[k] / move, FLOOR) : 1);
    if (move > 0)
        p2p_vec_scale(reach, fmax(PROBE_SHARE * move, shortest));
    else
        p2p_vec_scale(reach, first * (rms(x) > 0 ? rms(x) : 1) / p2p_vec_norminf(p2p_view_of(reach)));
    equalise_coupled_entries(self->probes.problem, self->probes.reach);
}

void
p2pi_vi_restarts_probe(p2pi_vi_restarts *self, p2p_view x, p2p_random draw)
{
    p2pi_row_norm_probes_begin(&self->probes, self->precond->head->cycle, draw);
    set_reach(self, x);
}

/*
 * Move each scale towards sqrt(X_k / G_k). X is recomputed because it is not checkpointed. If the VI has no solution,
 * an entry and its scale drive each other to overflow, so the scale of a huge entry may only decrease. Test:
 * test_a_service_without_a_solution_does_not_overflow.
 */
static void
rescale(const p2pi_vi_restarts *self, p2p_view x, double pull)
{
    const double huge = p2pi_huge_entry(x.type);
    double *changes = self->probes.sums->of;

    set_reach(self, x);
    equalise_coupled_entries(self->probes.problem, changes);
    for (size_t k = 0; k < x.dim; k++) {
        const double t = scale_at(self, k);
        const double target = changes[k] > 0 ? sqrt(self->probes.reach[k] / changes[k]) : 0;

        if (isnormal(target) && (target < t || fabs(p2p_vec_get(x, k)) < huge))
            self->precond->scales[k] = p2pi_scale_of(t * pow(target / t, pull));
    }
}

/*
 * Reduce the step limit if the cycle made the projected step clearly longer; otherwise let it recover slowly. Test:
 * test_the_steps_shrink_if_single_operators_are_not_monotone.
 */
static p2p_status
review_step_limit(const p2pi_vi_restarts *self, p2p_view x, p2p_view f, p2p_vec work)
{
    const p2pi_precond *precond = self->precond;
    const double noise = rounding_at(self, x, x.type);
    double before, now;

    P2P_TRY(projected_step(self, view(x.dim, precond->origin), view(x.dim, precond->gradient), work, &before));
    P2P_TRY(projected_step(self, x, f, work, &now));
    precond->head->step_limit *= now > WORSE * before + noise ? LIMIT_SHRINK : LIMIT_GROWTH;
    precond->head->step_limit =
        p2pi_clip(precond->head->step_limit, P2P_STEP_LIMIT_MAX / LIMIT_RANGE, P2P_STEP_LIMIT_MAX);
    return P2P_OK;
}

/*
 * Returns true if the probes saw only rounding errors, as with a Huber loss whose residuals are all large. Scales
 * from these would make the first step about 1 / epsilon times as long as the probes.
 * Test: test_an_operator_that_is_flat_at_the_start_is_solved.
 */
static bool
looks_constant(const p2pi_vi_restarts *self, p2p_view f)
{
    return p2p_vec_norm2(view(f.dim, self->probes.sums->of)) <
           FLAT_ROUNDINGS * p2p_dtype_epsilon(f.type) * p2p_vec_norm2(f);
}

/* Counts the entries whose first step would exceed their probes by this factor, with no bound to stop it. */
static size_t
count_long_steps(const p2pi_vi_restarts *self, p2p_view f, double factor)
{
    size_t count = 0;

    for (size_t k = 0; k < f.dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self->probes.problem, k);
        const double f_k = p2p_vec_get(f, k);
        const bool is_unbounded = isinf(f_k > 0 ? limits.lower : limits.upper);

        count += is_unbounded && fabs(f_k) - limits.l1 > factor * self->probes.sums->of[k];
    }
    return count;
}

/*
 * Returns true if one entry of F is constant, or all are nearly so. A single nearly constant entry may just have
 * other units, and long probes could then make the others overflow. After an ordinary first pass, the probes of some
 * entries are too short to tell. Test: test_an_operator_may_be_partly_or_nearly_flat_at_the_start.
 */
static bool
may_overshoot(const p2pi_vi_restarts *self, p2p_view f)
{
    const bool has_grown = self->precond->head->probe_doublings > 0;

    if (!p2pi_set_is_preconditionable(self->probes.problem) || (self->s->passes < FIRST_PASSES && !has_grown))
        return false;
    return count_long_steps(self, f, 1 / (FLAT_ROUNDINGS * p2p_dtype_epsilon(f.type))) > 0 ||
           count_long_steps(self, f, has_grown ? NEAR_STEP : FAR_STEP) == f.dim;
}

/*
 * Returns true if the lengthened probes have ended far up a slope such as that of exp(x). Their scales would be so
 * small that x could not move, so the next pass returns to short probes. Test: test_a_steep_exponential_is_solved.
 */
static bool
probes_hit_steep_slope(const p2pi_vi_restarts *self, p2p_view f)
{
    return self->precond->head->probe_doublings > 0 &&
           p2p_vec_norminf(view(f.dim, self->probes.sums->of)) > FAR_STEP * p2p_vec_norminf(f);
}

/* The Jacobian of a simplex refers to a pivot entry, and the total already fixes the unit of its entries. */
static void
remember_start(const p2pi_vi_restarts *self, p2p_view x, p2p_view f)
{
    p2pi_simplex simplex;

    self->s->fits = p2pi_next_simplex(self->probes.problem, &(size_t){ 0 }, &simplex) ? 0 : FITS_MAX;
    p2p_vec_convert(vec(x.dim, self->first.x), x);
    p2p_vec_convert(vec(x.dim, self->first.f), f);
    for (size_t k = 0; k < x.dim; k++)
        self->first.t[k] = scale_at(self, k);
}

/* Returns true if an entry of x has outgrown the initial scales, although it cannot diverge. */
static bool
heads_for_distant_bound(const p2pi_vi_restarts *self, const double *x)
{
    double move = 0, step = 0;

    for (size_t k = 0; k < self->precond->dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self->probes.problem, k);

        step = fmax(step, fabs(self->first.f[k]) * self->first.t[k]);
        if (isfinite(limits.upper - limits.lower))
            move = fmax(move, fabs(x[k] - self->first.x[k]) / self->first.t[k]);
    }
    return move > OUTGROWN * step;
}

/*
 * If the bounds dwarf all right-hand sides, the data do not show whether the former stand for infinity or the latter
 * are rounding noise. The last fit is therefore reserved for an attempt that fails on its way to the bounds.
 * Test: test_the_bounds_give_the_unit_if_all_right_hand_sides_are_noise.
 */
bool
p2pi_vi_restarts_refit(const p2pi_vi_restarts *self, const p2pi_jacobian_sums *sums, double weight,
                       const double *failed_at)
{
    const bool is_last = failed_at != NULL;
    const p2pi_program program = { self->probes.problem, sums, weight, self->first.x, self->first.f, is_last };
    const uint32_t reserved = is_last ? 0 : 1;

    if (self->s->fits <= reserved || sums->is_void || (is_last && !heads_for_distant_bound(self, failed_at)))
        return false;
    self->s->starts_over = p2pi_program_rescale(&program, self->first.t);
    self->s->fits = self->s->starts_over && !is_last ? self->s->fits - 1 : reserved;
    return self->s->starts_over;
}

/*
 * Forget the cycles so far. In poor scales, multipliers can grow many orders of magnitude too large. Those that are not
 * unique would stay there, and hide the costs in their rounding errors.
 */
static void
start_over(const p2pi_vi_restarts *self)
{
    self->s->starts_over = false;
    self->precond->head->step_limit = P2P_STEP_LIMIT_MAX;
    for (size_t k = 0; k < self->precond->dim; k++) {
        self->precond->scales[k] = p2pi_scale_of(self->first.t[k]);
        self->precond->origin[k] = self->first.x[k];
        self->largest[k] = 0;
    }
}

/*
 * Replace the preconditioner by the one with the origin x, where f = F(x). The first FIRST_PASSES calls set the
 * scales to their targets outright. Later ones damp the update, and skip it if x has not moved. The origin is
 * replaced last, because the steps before measure the move from the old one.
 */
p2p_status
p2pi_vi_restarts_renew(p2pi_vi_restarts *self, p2p_view x, p2p_view f, p2p_vec work)
{
    const p2pi_precond *precond = self->precond;
    const bool is_first = self->s->passes > 0;

    if (!p2pi_precond_exists(precond)) {
        self->s->passes = FIRST_PASSES;
        precond->head->step_limit = P2P_STEP_LIMIT_MAX;
    } else
        P2P_TRY(review_step_limit(self, x, f, work));
    if (self->s->starts_over)
        start_over(self);
    else if (self->s->passes > 0 && probes_hit_steep_slope(self, f)) {
        self->s->passes--;
        precond->head->probe_doublings = 0;
    } else if (self->s->passes > 0 && precond->head->probe_doublings < LONGEST_BITS &&
               (looks_constant(self, f) || may_overshoot(self, f)))
        precond->head->probe_doublings += LONGER_BITS;
    else if (self->s->passes > 0) {
        self->s->passes--;
        rescale(self, x, 1);
    } else if (p2pi_vi_restarts_distance(self, x) > 0)
        rescale(self, x, PULL);
    if (is_first && self->s->passes == 0)
        remember_start(self, x, f);
    if (self->s->passes == 0)
        precond->head->probe_doublings = 0;
    self->move = p2pi_vi_restarts_distance(self, x);
    p2p_vec_convert(vec(x.dim, precond->origin), x);
    p2p_vec_convert(vec(x.dim, precond->gradient), f);
    return P2P_OK;
}

/* ---- the point for the verdict */

/*
 * Returns the distance within which rounding errors may keep an entry from 0. If x is mostly an offset, the usual
 * margin would erase leading digits of the other entries. Test: seed 700499 of tests/campaigns/transformed_problems.py.
 */
static double
snapping_noise(const p2pi_vi_restarts *self, p2p_view start, p2p_dtype type)
{
    const p2p_view c = view(self->precond->dim, self->precond->origin);
    const double usual = rounding_at(self, c, type);

    if (start.dim == 0)
        return usual;
    return p2pi_clip(SNAP_SHARE_MAX * p2pi_vi_restarts_distance(self, start),
                     usual * SNAP_ROUNDINGS_MIN / MOVE_ROUNDINGS, usual);
}

/*
 * Returns the size of `largest` without the offset that it shares with x_0.
 * Test: seed 950091 of tests/campaigns/transformed_problems.py.
 */
static double
largest_span(const p2pi_vi_restarts *self, p2p_view start)
{
    for (size_t k = 0; k < self->precond->dim; k++) {
        const double x_0 = start.dim > 0 ? p2p_vec_get(start, k) : 0;
        const double travelled = fmax(self->largest[k] - fabs(x_0), fabs(self->precond->origin[k] - x_0));

        self->probes.y[k] = fmin(self->largest[k], travelled);
    }
    return scaled_rms(self, self->probes.y);
}

/*
 * An entry that converges to 0 or to a bound never reaches it, so its relative error stays large unless it is snapped
 * there. A wrong guess merely fails the convergence check. However, F may be undefined at 0, and the run may return
 * this point, so the long moves of the first cycles must not snap large entries: the distance is capped at a small
 * fraction of the size of x. That cap is still 0 after a first cycle from x = 0, so it does not apply to rounding
 * errors. Tests: test_a_game_reaches_a_solution_with_an_entry_at_0, test_zeros_in_a_newton_point_cost_no_rounds,
 * test_traces_in_unused_strategies_do_not_delay_a_game, a_long_move_does_not_set_large_entries_to_0.
 */
p2p_status
p2pi_vi_restarts_snap(const p2pi_vi_restarts *self, p2p_view start, p2p_vec out)
{
    const p2pi_row_norm_probes *p = &self->probes;
    const double *c = self->precond->origin;
    const double noise = snapping_noise(self, start, out.type);
    const double near = noise + fmin(SNAP * self->move, SNAP_SHARE_MAX * largest_span(self, start));

    for (size_t k = 0; k < out.dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(p->problem, k);
        const double slack = p2pi_limits_slack(limits, c[k]);

        p->y[k] = c[k];
        if (fmin(slack, fabs(c[k])) <= near * scale_at(self, k))
            p->y[k] = fabs(c[k]) < slack ? 0 : p2pi_limits_snap(limits, c[k], slack);
        /* The projection works in the variables x / reach, so a snapped entry, whose reach is 0, stays in place. */
        p->reach[k] = fmin(p2pi_limits_slack(limits, p->y[k]), fabs(p->y[k]));
    }
    P2P_TRY(p2pi_row_norm_probes_project(p, out));
    for (size_t k = 0; k < out.dim; k++) /* the projection leaves traces in the unused entries of a simplex */
        if (fabs(p->y[k]) < UNUSED_BELOW)
            p2p_vec_set(out, k, p2pi_limits_snap(p2pi_limits_of(p->problem, k), 0, 0));
    return P2P_OK;
}

static double
free_magnitude(const p2pi_vi_restarts *self, p2p_view x, size_t k)
{
    return fabs(free_entry(self, x, k)) / scale_at(self, k);
}

/*
 * Returns the size of the part of x whose magnitudes fall to its rounding error without a gap. This is all of a
 * solution that decays smoothly to 0, and nothing of one whose entries all stand clear of rounding. An entry
 * with an offset fills a gap with its distance from x_0.
 */
static double
decaying_size(const p2pi_vi_restarts *self, p2p_view x, p2p_view start)
{
    const double gap = pow(p2p_dtype_epsilon(x.type), -GAP_DIGITS_SHARE);
    double top = rounding_at(self, x, x.type), below;

    do {
        below = top;
        for (size_t k = 0; k < x.dim; k++) {
            const double move = start.dim > 0 ? fabs(p2p_vec_get(x, k) - p2p_vec_get(start, k)) : INFINITY;
            const double whole = free_magnitude(self, x, k);
            const double magnitude = whole <= gap * below ? whole : move / scale_at(self, k);

            if (magnitude <= gap * below)
                top = fmax(top, magnitude);
        }
    } while (top > below);
    for (size_t k = 0; k < x.dim; k++)
        self->probes.y[k] = free_magnitude(self, x, k) <= top ? free_entry(self, x, k) : 0;
    return scaled_rms(self, self->probes.y);
}

/*
 * A small entry is known only up to the rounding errors of the larger ones, so no change relative to its own
 * magnitude may explain the residual of its equations. This happens where the snap cuts off a decaying solution, and
 * if all variables of an equation are 0 but its right-hand side is 0.1 + 0.2 - 0.3. Such an entry therefore gets the
 * reach at which these errors meet the goal. Arioli, Demmel and Duff (SIAM J. Matrix Anal. Appl. 10, 1989) treat
 * sparse systems similarly.
 *
 * A huge entry, such as a redundant multiplier, would then excuse any residual, so little counts across a gap in the
 * magnitudes: the reach is at most about the size of the decaying part of x, and otherwise a zero counts for no more
 * than the smallest free entry. Tests: test_a_solution_may_decay_to_zero, test_huge_multipliers_excuse_no_residual,
 * test_a_right_hand_side_may_be_zero_up_to_rounding, seed 700241 of tests/campaigns/transformed_problems.py.
 */
void
p2pi_vi_restarts_reach_zeros(const p2pi_vi_restarts *self, p2p_view x, p2p_view start, double goal)
{
    if (!p2pi_precond_exists(self->precond))
        return;
    const double share = TAIL_ROUNDINGS * p2p_dtype_epsilon(x.type) / goal;
    const double of_tail = fmin(share * free_size(self, x), fmax(share, 1) * decaying_size(self, x, start));
    double of_zero = fmin(rounding_at(self, x, x.type) / goal, free_size(self, x));

    for (size_t k = 0; k < x.dim; k++)
        if (free_entry(self, x, k) != 0)
            of_zero = fmin(of_zero, free_magnitude(self, x, k));
    for (size_t k = 0; k < x.dim; k++) {
        const double x_k = p2p_vec_get(x, k), least = fmax(of_tail, x_k == 0 ? of_zero : 0) * scale_at(self, k);

        if (fabs(x_k) < least)
            self->probes.reach[k] = least;
    }
}
