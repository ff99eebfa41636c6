/*
 * Damped Josephy-Newton steps for a variational inequality with the operator F, or a minimisation with the gradient F
 * (josephy_newton.h). A sequence of steps is an "attempt". From the base point x, with the Jacobian J, the scales t
 * and the damping mu, the trial point y = x + d solves the subproblem
 *
 *     0 in F(x) + J d + mu d / t^2 + N(y)   N: the normal cone of the feasible set
 *
 * The members f and g hold F(x) and F(y), and `first` is the point at which the attempt began. Lengths are Euclidean
 * in the variables x / t. Progress is measured by the natural residual |P(x - t^2 F(x)) - x|, where P is the prox,
 * and mu adapts as in the Levenberg-Marquardt method.
 */
#include "core/preconditioner/newton/josephy_newton.h"

#include "core/base/numeric/double_vectors.h"
#include "core/preconditioner/vi/program_scales.h"
#include "core/preconditioner/vi/vi_restarts.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- constants, chosen empirically */

/* An attempt ends after this many steps without progress, or this many that gain nothing although hardly damped. */
enum { PATIENCE = 40, IDLE_STEPS_MAX = 3 };
/* A minimisation makes progress if it halves its residual, or gets farther from its first point by this factor. */
static const double FARTHER = 1.1;
/* A residual within this many rounding errors of x has vanished. */
enum { ROUNDINGS = 4 };
/* The least damping, relative to the equilibrated Jacobian. It keeps the steps of a singular problem bounded. */
static const double DAMPING_MIN = 1e-12;
/* A minimisation that needs more is left to the rounds, whose steps are longer and whose scales keep adapting. */
static const double DAMPING_MAX = 100;
/* A rejected step multiplies the damping by this. */
static const double DAMPING_RISE = 10;
/* The factor is this if the subproblem has jammed, because the errors of the Jacobian outweigh the damping. */
static const double JAM_RISE = 1e3;
/* An accepted step divides it by a factor in this range. */
static const double SLOWEST_FALL = 4, FASTEST_FALL = 1e3;
/* The trust radius shrinks and grows by this factor, and so does the damping until the step is within it. */
static const double RADIUS_FACTOR = 3;
/* Next to a barrier, a step covers at most this fraction of the distance to each bound. */
static const double BOUNDARY_FRACTION = 0.5;
/* A barrier makes the slope at the end of a step at least this many times as steep as at its start. */
static const double BARRIER_SLOPE = 1e3;
/* The subproblem reduces its residual by this factor. */
static const double INNER_SHARE = 1e-8;
/* The Jacobian is measured again if the error of the linear model exceeds this share of the previous residual. */
static const double STALE = 0.1;
/* A converged attempt has reduced the residual, and its error relative to the distance travelled, by this factor. */
static const double GAIN = 1e-3;
/*
 * This error suffices if the residual has vanished and further steps gain nothing, as is usual in single precision.
 */
static const double ROUGH_GAIN = 0.1;
/* Near rounding level, a step that leaves at most this share of the residual still makes progress. */
static const double SLOW_PROGRESS = 0.9;
/* A drift has this cosine between its steps. */
static const double DRIFT_COSINE = 0.5;

static size_t
count_simplices(const p2p_problem *problem)
{
    p2pi_simplex simplex;
    size_t count = 0;

    for (size_t part = 0; p2pi_next_simplex(problem, &part, &simplex);)
        count++;
    return count;
}

p2pi_josephy_newton *
p2pi_josephy_newton_new(const p2pi_jacobian_probes *jacobian)
{
    enum { VECTORS = 9 };
    const size_t dim = jacobian->problem->dim;
    p2pi_josephy_newton *self = calloc(1, sizeof *self + VECTORS * dim * sizeof(double));

    if (self == NULL)
        return NULL;
    double **vectors[VECTORS] = { &self->t, &self->first, &self->x,          &self->f,        &self->y,
                                  &self->g, &self->work,  &self->prox_steps, &self->last_step };

    for (size_t i = 0; i < VECTORS; i++)
        *vectors[i] = self->vectors + i * dim;
    memcpy(self->t, jacobian->t, dim * sizeof *self->t);
    self->jacobian = jacobian;
    self->state = P2PI_WANTS_JACOBIAN;
    self->needs_scales = true;
    self->error = self->radius = INFINITY;
    self->simplices = count_simplices(jacobian->problem);
    return self;
}

void
p2pi_josephy_newton_destroy(p2pi_josephy_newton **self)
{
    if (*self != NULL)
        p2pi_affine_vi_destroy(&(*self)->subproblem);
    free(*self);
    *self = NULL;
}

/* ---- lengths */

static size_t
dim_of(const p2pi_josephy_newton *self)
{
    return self->jacobian->problem->dim;
}

static bool
is_minimisation(const p2pi_josephy_newton *self)
{
    return !(self->jacobian->problem->flags & P2P_PROBLEM_VI);
}

static double
distance(const p2pi_josephy_newton *self, const double *a, const double *b)
{
    double length = 0;

    for (size_t k = 0; k < dim_of(self); k++)
        length = hypot(length, (a[k] - b[k]) / self->t[k]);
    return length;
}

/* Returns the length of the entries of x that are not on a bound. */
static double
free_size(const p2pi_josephy_newton *self)
{
    double length = 0;

    for (size_t k = 0; k < dim_of(self); k++)
        if (!p2pi_is_at_limit(p2pi_limits_of(self->jacobian->problem, k), self->x[k]))
            length = hypot(length, self->x[k] / self->t[k]);
    return length;
}

/* Returns the residual that the rounding errors of x can cause. */
double
p2pi_josephy_newton_rounding(const p2pi_josephy_newton *self)
{
    return ROUNDINGS * self->precision * free_size(self);
}

/* Returns the relative rounding error of the Jacobian, whose probes have the relative length cbrt(precision). */
static double
jacobian_rounding(const p2pi_josephy_newton *self)
{
    return ROUNDINGS * self->precision / cbrt(self->precision);
}

/* A damping below the rounding errors of the Jacobian would let these drive x along its singular directions. */
double
p2pi_josephy_newton_least_damping(const p2pi_josephy_newton *self)
{
    const double epsilon = p2p_dtype_epsilon(self->jacobian->problem->type);

    return fmax(DAMPING_MIN, ROUNDINGS * fmax(epsilon, self->jacobian->sums.resolution));
}

double
p2pi_josephy_newton_span(const p2pi_josephy_newton *self, p2p_view start)
{
    for (size_t k = 0; k < dim_of(self); k++)
        self->work[k] = start.dim > 0 ? p2p_vec_get(start, k) : 0;
    return fmin(free_size(self), distance(self, self->x, self->work));
}

/* Returns the natural residual |P(y - t^2 g) - y| of the trial point. g may be self->work. */
static double
natural_residual(const p2pi_josephy_newton *self, const double *g)
{
    double *steps = self->prox_steps;

    for (size_t k = 0; k < dim_of(self); k++) {
        steps[k] = self->t[k] * self->t[k];
        self->work[k] = self->y[k] - steps[k] * g[k];
    }
    p2pi_limits_prox(self->jacobian->problem, steps, self->work);
    return distance(self, self->work, self->y);
}

double
p2pi_josephy_newton_trial_residual(const p2pi_josephy_newton *self)
{
    return p2pi_is_moderate(vec(dim_of(self), self->g)) ? natural_residual(self, self->g) : INFINITY;
}

/* Returns an entry of diag(t) J diag(t). */
static double
scaled_entry(const p2pi_josephy_newton *self, p2pi_nonzero e)
{
    return self->t[e.row] * e.value * self->t[e.column] / self->weight;
}

/* Ruiz's iteration. It starts from the scales of the rounds, which already balance primal and dual variables. */
static void
equilibrate(const p2pi_josephy_newton *self)
{
    p2pi_equilibrate(&self->jacobian->sums, self->weight, P2PI_ROW_SUMS, self->t, self->work);
}

/* ---- the subproblem */

/* With a 1-norm, a step stays in one orthant, where the norm is linear. `l1` then has the sign of that orthant. */
static p2pi_limits
orthant_limits(const p2pi_josephy_newton *self, size_t k)
{
    const p2pi_limits limits = p2pi_limits_of(self->jacobian->problem, k);

    if (limits.l1 == 0)
        return limits;
    if ((self->x[k] != 0 ? self->x[k] : -self->f[k]) > 0)
        return (p2pi_limits){ fmax(limits.lower, 0), limits.upper, limits.l1 };
    return (p2pi_limits){ limits.lower, fmin(limits.upper, 0), -limits.l1 };
}

/* Returns the range within which entry k of the trial point must lie. */
static p2pi_limits
step_limits(const p2pi_josephy_newton *self, size_t k)
{
    p2pi_limits limits = orthant_limits(self, k);

    if (self->is_interior) {
        limits.lower = self->x[k] + BOUNDARY_FRACTION * (limits.lower - self->x[k]);
        limits.upper = self->x[k] + BOUNDARY_FRACTION * (limits.upper - self->x[k]);
    }
    return limits;
}

/* Returns g_k with the 1-norm, and without the constant part of a simplex. */
static double
force_of(const p2pi_josephy_newton *self, const double *g, size_t k)
{
    const size_t pivot = self->jacobian->pivot[k];

    return g[k] + orthant_limits(self, k).l1 - (pivot < dim_of(self) ? g[pivot] : 0);
}

static void
set_entry(const p2pi_affine_vi *vi, int e, size_t row, double value)
{
    vi->rows[e] = (int)row;
    vi->a[e] = value;
}

static void
begin_column(const p2pi_affine_vi *vi, size_t k, double diagonal)
{
    set_entry(vi, vi->start[k], k, diagonal);
    vi->start[k + 1] = vi->start[k] + 1;
}

/*
 * Set the subproblem's matrix to diag(t) J diag(t) + mu I, bordered by the simplex constraints. The variables are d /
 * t, followed by one multiplier for each simplex.
 */
static void
fill_matrix(const p2pi_josephy_newton *self)
{
    const p2pi_jacobian_sums *sums = &self->jacobian->sums;
    const p2pi_affine_vi *vi = self->subproblem;
    p2pi_simplex simplex;

    for (size_t k = 0, e = 0; k < dim_of(self); k++) {
        begin_column(vi, k, self->damping);
        for (; e < sums->count && sums->entries[e].column == k; e++)
            if (sums->entries[e].row == k)
                vi->a[vi->start[k]] += scaled_entry(self, sums->entries[e]);
            else
                set_entry(vi, vi->start[k + 1]++, sums->entries[e].row, scaled_entry(self, sums->entries[e]));
        vi->start[k + 1] += self->jacobian->pivot[k] < dim_of(self); /* for the row of its multiplier */
    }
    for (size_t part = 0, i = dim_of(self); p2pi_next_simplex(self->jacobian->problem, &part, &simplex); i++) {
        const double norm = p2p_vec_norm2(view(simplex.end - simplex.from, self->t + simplex.from));

        begin_column(vi, i, 0);
        for (size_t k = simplex.from; k < simplex.end; k++) {
            set_entry(vi, vi->start[i + 1]++, k, self->t[k] / norm);
            set_entry(vi, vi->start[k + 1] - 1, i, -self->t[k] / norm);
        }
        vi->lower[i] = -INFINITY;
        vi->upper[i] = INFINITY;
    }
}

/* Returns false if out of memory. A Jacobian's subproblems share their pattern, which is analysed once. */
static bool
start_subproblem(p2pi_josephy_newton *self)
{
    const double tolerance = fmax(INNER_SHARE * self->residual, GAIN * DBL_EPSILON * free_size(self));
    const size_t n = dim_of(self) + self->simplices;
    const bool is_new = self->subproblem == NULL;

    if (is_new) /* each variable adds its diagonal entry, and two more in a simplex */
        self->subproblem = p2pi_affine_vi_new(n, self->jacobian->sums.count + 3 * n);
    p2pi_affine_vi *vi = self->subproblem;

    if (vi == NULL)
        return false;
    fill_matrix(self);
    for (size_t i = 0; i < dim_of(self); i++) {
        vi->f[i] = self->t[i] * force_of(self, self->f, i);
        vi->lower[i] = (step_limits(self, i).lower - self->x[i]) / self->t[i];
        vi->upper[i] = (step_limits(self, i).upper - self->x[i]) / self->t[i];
    }
    p2pi_affine_vi_start(vi, 1 / sqrt(fmin(self->damping, 1)), tolerance);
    return !is_new || p2pi_affine_vi_analyse(vi, &self->account);
}

static bool
can_afford(const p2pi_josephy_newton *self, double factorisations)
{
    return self->account.done + factorisations * self->account.next <= self->account.limit;
}

/* Returns entry k of x + d, exactly on its bound if that is active in the subproblem. */
static double
trial_entry(const p2pi_josephy_newton *self, size_t k)
{
    const p2pi_affine_vi *vi = self->subproblem;

    if (vi->solution[k] <= vi->lower[k])
        return step_limits(self, k).lower;
    if (vi->solution[k] >= vi->upper[k])
        return step_limits(self, k).upper;
    return self->x[k] + self->t[k] * vi->solution[k];
}

/* The prox steps are too short for a 1-norm to act. */
void
p2pi_josephy_newton_project(const p2pi_josephy_newton *self)
{
    for (size_t k = 0; k < dim_of(self); k++)
        self->prox_steps[k] = (double)FLT_MIN * (fabs(self->y[k]) + (double)FLT_MIN);
    p2pi_limits_prox(self->jacobian->problem, self->prox_steps, self->y);
}

/*
 * Compute the trial point y. An unsolved subproblem may miss the total of a simplex, so the point is projected. If
 * the problem has no solution, the steps grow until the attempt fails.
 * Test: test_a_service_without_a_solution_does_not_overflow.
 */
static p2pi_attempt_state
solve_subproblem(p2pi_josephy_newton *self)
{
    const p2p_problem *problem = self->jacobian->problem;

    if (!start_subproblem(self)) {
        self->account.lacks_memory = true;
        return P2PI_HAS_FAILED;
    }
    if (self->account.done == 0 && !can_afford(self, P2PI_USUAL_FACTORISATIONS))
        return P2PI_IS_TOO_COSTLY;
    const bool has_begun = p2pi_affine_vi_solve(self->subproblem, &self->account);

    if (!can_afford(self, 1)) /* the solver may have been cut short */
        return P2PI_IS_TOO_COSTLY;
    if (!has_begun)
        return P2PI_HAS_FAILED;
    for (size_t k = 0; k < problem->dim; k++) {
        self->y[k] = trial_entry(self, k);
        if (!(fabs(self->y[k]) < p2pi_huge_entry(problem->type)))
            return P2PI_HAS_FAILED;
    }
    p2pi_josephy_newton_project(self);
    return P2PI_WANTS_OPERATOR;
}

/* ---- the steps */

static void
accept_as_base(p2pi_josephy_newton *self)
{
    memcpy(self->x, self->y, dim_of(self) * sizeof *self->x);
    memcpy(self->f, self->g, dim_of(self) * sizeof *self->f);
    self->residual = natural_residual(self, self->g);
}

/* A step is at most about residual / damping long, so the first one stays within the size of x. */
static void
begin_steps(p2pi_josephy_newton *self)
{
    equilibrate(self);
    accept_as_base(self);
    memcpy(self->first, self->x, dim_of(self) * sizeof *self->x);
    self->first_residual = self->mark.residual = self->residual;
    self->first_rounding = p2pi_josephy_newton_rounding(self);
    self->needs_scales = false;
    self->damping =
        p2pi_clip(self->residual / (free_size(self) + DBL_MIN), p2pi_josephy_newton_least_damping(self), 1);
}

/* Returns d'g. */
static double
slope_along_step(const p2pi_josephy_newton *self, const double *g)
{
    double slope = 0;

    for (size_t k = 0; k < dim_of(self); k++)
        slope += (self->y[k] - self->x[k]) * force_of(self, g, k);
    return slope;
}

/*
 * A step must halve the residual, or else not overshoot, which for a gradient is the approximate Wolfe condition.
 * F + mu I must also be monotone along it, because Newton's method would otherwise head for saddle points.
 * Test: test_newton_steps_avoid_a_saddle_point.
 */
static bool
is_acceptable(const p2pi_josephy_newton *self, double step, double residual)
{
    const double before = slope_along_step(self, self->f), after = slope_along_step(self, self->g);

    if (after - before < -step * (self->damping * step + p2pi_josephy_newton_rounding(self) / GAIN))
        return false;
    return residual <= self->residual / 2 || after <= -before / 2;
}

/* Returns true if a step of a minimisation has taken an entry onto a bound, and the objective rises steeply there. */
static bool
has_hit_barrier(const p2pi_josephy_newton *self)
{
    if (!is_minimisation(self) || slope_along_step(self, self->g) < -BARRIER_SLOPE * slope_along_step(self, self->f))
        return false;
    for (size_t k = 0; k < dim_of(self); k++)
        if (self->y[k] != self->x[k] && p2pi_is_at_limit(p2pi_limits_of(self->jacobian->problem, k), self->y[k]))
            return true;
    return false;
}

/*
 * Accept a step towards a barrier. The curvature there grows by orders of magnitude, so the scales and everything that
 * was measured in them start afresh. Test: test_an_attempt_approaches_a_barrier.
 */
static void
accept_interior_step(p2pi_josephy_newton *self)
{
    accept_as_base(self);
    self->has_met_barrier = self->needs_scales = true;
    self->error = self->radius = INFINITY;
    self->mark.step = self->steps;
    self->mark.distance = 0;
    self->idle_steps = 0;
}

/* Returns the residual of y in the damped problem. It is 0 if the linear model was exact. */
static double
model_error(const p2pi_josephy_newton *self)
{
    for (size_t k = 0; k < dim_of(self); k++)
        self->work[k] = self->g[k] + self->damping * (self->y[k] - self->x[k]) / self->t[k] / self->t[k];
    return natural_residual(self, self->work);
}

/*
 * Returns true if a step that leaves this residual gains too little. Along a very flat direction, the residual is
 * tiny and falls slowly, because even the least damping exceeds the slope of F.
 */
static bool
is_idle(const p2pi_josephy_newton *self, double residual)
{
    const double before = self->residual;
    const bool is_tiny = before <= p2pi_josephy_newton_least_damping(self) * free_size(self) ||
                         before <= p2pi_josephy_newton_rounding(self);

    if (residual <= (is_tiny ? SLOW_PROGRESS * before : before / 2))
        return false;
    return self->damping <= p2pi_josephy_newton_least_damping(self) || before < GAIN * GAIN * self->first_residual ||
           before <= p2pi_josephy_newton_rounding(self);
}

/*
 * Detect a "drift": a steady move along a very flat direction. Steps stay long although the residual has vanished for
 * two reasons. If the solution is not unique, noise moves x at random. If x is still far from it along a very flat
 * direction, the steps keep their direction, and more than half of the force along a step remains after it, so that
 * the rest of the way is longer than the step. The norm of the residual cannot show this force, because the errors of
 * the Jacobian dominate it. They can also turn a later step aside, so a drift is not forgotten once the steps are
 * idle.
 * Tests: seeds 600345 and 1000057 of tests/campaigns/transformed_problems.py.
 */
static void
watch_drift(p2pi_josephy_newton *self, double step)
{
    const double previous = p2p_vec_norm2(view(dim_of(self), self->last_step));
    const bool force_remains = slope_along_step(self, self->g) < fmin(slope_along_step(self, self->f) / 2, 0);
    double product = 0;

    for (size_t k = 0; k < dim_of(self); k++) {
        const double d = (self->y[k] - self->x[k]) / self->t[k];

        product += d * self->last_step[k];
        self->last_step[k] = d;
    }
    self->is_drifting &= self->idle_steps > 0;
    self->is_drifting |= force_remains && product > DRIFT_COSINE * step * previous;
}

/*
 * Returns the `error` of a point with this residual, if `remaining` is its distance from the solution. If the
 * solution is not unique, rounding errors keep the steps long although the residual has vanished.
 */
static double
relative_error(const p2pi_josephy_newton *self, const double *point, double residual, double remaining)
{
    if (self->first_residual == 0) /* there was nothing to gain */
        return INFINITY;
    return fmin(remaining / distance(self, point, self->first), residual / self->first_residual / (GAIN * GAIN));
}

/*
 * The estimate from an accepted step is too low if the damping kept that step short. A longer one refutes it, even if
 * it is rejected, unless the residual has vanished and noise may have caused the step.
 * Test: seed 600478 of tests/campaigns/transformed_problems.py.
 */
static void
reject_trial(p2pi_josephy_newton *self, double step, double damping)
{
    if (self->residual > p2pi_josephy_newton_rounding(self))
        self->error = fmax(self->error, relative_error(self, self->x, self->residual, step));
    self->damping = damping;
    self->radius = step / RADIUS_FACTOR;
}

/*
 * Estimates the distance from y to the solution, for steps that shrink at the rate of the residual. An idle step leaves
 * mostly noise, which shows no rate. If it is part of a drift, an error of J may have kept it short, so the force that
 * remains counts as that of the flattest direction. Tests: seeds 700029 and 600191 of
 * tests/campaigns/transformed_problems.py.
 */
static double
remaining_distance(const p2pi_josephy_newton *self, double step, double residual, bool was_idle)
{
    if (!was_idle)
        return step * residual / fmax(self->residual - residual, 0);
    const double of_drift =
        self->is_drifting ? -slope_along_step(self, self->g) / step / p2pi_josephy_newton_least_damping(self) : 0;

    return fmax(step * fmin(residual / self->residual, 1), of_drift);
}

/*
 * Forget the idle steps if the residual has halved, or a minimisation has descended clearly farther. Once the
 * residual has vanished, only a drift is a descent, because noise moves x too. A minimisation also restarts its count
 * towards PATIENCE. Test: seed 1900043 of tests/campaigns/transformed_problems.py.
 */
static void
mark_progress(p2pi_josephy_newton *self)
{
    const double travelled = distance(self, self->x, self->first);
    const bool descends =
        is_minimisation(self) && (self->residual > p2pi_josephy_newton_rounding(self) || self->is_drifting);

    if (self->residual > self->mark.residual / 2 && !(descends && travelled > FARTHER * self->mark.distance))
        return;
    if (is_minimisation(self))
        self->mark.step = self->steps;
    self->mark.residual = fmin(self->mark.residual, self->residual);
    self->mark.distance = fmax(self->mark.distance, travelled);
    self->idle_steps = 0;
}

/*
 * Accept or reject y, and adapt the damping to the error of the linear model per unit step. Returns true if
 * the Jacobian is stale, which it is not if the error comes from an unsolved subproblem.
 */
static bool
judge_trial(p2pi_josephy_newton *self)
{
    const double before = self->residual, step = distance(self, self->y, self->x);
    const double now = p2pi_josephy_newton_trial_residual(self);
    const bool was_idle = is_idle(self, now), was_interior = self->is_interior;
    const bool is_accepted = !isinf(now) && is_acceptable(self, step, now);

    self->is_interior = !is_accepted && !was_interior && has_hit_barrier(self);
    if (self->is_interior)
        return false;
    if (is_accepted && was_interior) {
        accept_interior_step(self);
        return true;
    }
    self->idle_steps += was_idle;
    self->longest_step = fmax(self->longest_step, step);
    if (self->subproblem->has_jammed && now > before / 2) {
        reject_trial(self, step, fmin(JAM_RISE * self->damping, 1));
        return false;
    }
    if (!is_accepted) {
        reject_trial(self, step, DAMPING_RISE * self->damping);
        return false;
    }
    const double miss = model_error(self);

    watch_drift(self, step);
    self->curvature = step > 0 ? -slope_along_step(self, self->f) / step / step : 0;
    self->radius = fmax(self->radius, RADIUS_FACTOR * step);
    self->is_linear = miss <= jacobian_rounding(self) * step;
    self->damping = fmax(fmin(miss / step, self->damping / SLOWEST_FALL), self->damping / FASTEST_FALL);
    self->damping = fmax(self->damping, p2pi_josephy_newton_least_damping(self));
    self->error = relative_error(self, self->y, now, remaining_distance(self, step, now, was_idle));
    accept_as_base(self);
    mark_progress(self);
    return miss > STALE * before + 2 * self->subproblem->residual && now > p2pi_josephy_newton_rounding(self);
}

/*
 * Returns true if x has grown until its rounding errors could hide the residual with which the attempt began. An
 * entry with an offset that merely leaves its bound adds rounding errors too, but has not grown.
 * Tests: test_single_precision_solves_only_programs_with_a_solution, seed 800943 of
 * tests/campaigns/transformed_problems.py.
 */
static bool
has_run_away(const p2pi_josephy_newton *self)
{
    const double growth = ROUNDINGS * self->precision * distance(self, self->x, self->first);

    return fmin(p2pi_josephy_newton_rounding(self), self->first_rounding + growth) >
           ROUGH_GAIN * self->first_residual + 2 * self->first_rounding;
}

/*
 * Returns true if the attempt of a variational inequality began with a residual of exactly 0, as it can after a
 * restart at the solution. Rounding may still hide a force along a flat direction, so the attempt takes a single
 * step, whose length decides. Test: seed 642 of tests/simulation/regressions.sh.
 */
static bool
began_without_residual(const p2pi_josephy_newton *self)
{
    return !is_minimisation(self) && self->first_residual == 0;
}

/*
 * An attempt that begins at the noise floor has no distance to gain on. If even its longest step is within the noise,
 * no error was hidden. A minimisation has the stationarity test for this case.
 * Test: test_a_vi_stops_at_the_noise_of_any_node.
 */
static bool
stays_within_noise(const p2pi_josephy_newton *self)
{
    const double largest = fmax(self->longest_step, fmax(self->first_residual, self->residual));
    const bool has_tried = began_without_residual(self) || self->idle_steps >= IDLE_STEPS_MAX;

    return !is_minimisation(self) && has_tried && largest <= p2pi_josephy_newton_rounding(self);
}

/* Without a solution, the residual may fall, but the steps do not shrink. */
static bool
has_converged(const p2pi_josephy_newton *self)
{
    if (has_run_away(self))
        return false;
    if (stays_within_noise(self))
        return true;
    if (self->idle_steps >= IDLE_STEPS_MAX &&
        self->residual <= fmin(p2pi_josephy_newton_rounding(self), self->first_residual))
        return self->error <= (self->is_drifting ? GAIN : ROUGH_GAIN);
    return self->residual <= GAIN * self->first_residual + p2pi_josephy_newton_rounding(self) && self->error <= GAIN;
}

void
p2pi_josephy_newton_take(p2pi_josephy_newton *self, p2p_view point, p2p_view sum, double weight)
{
    p2p_vec_convert(vec(sum.dim, self->y), point);
    p2p_vec_convert(vec(sum.dim, self->g), sum);
    p2p_vec_scale(vec(sum.dim, self->g), 1 / weight);
    if (self->state != P2PI_WANTS_JACOBIAN)
        return;
    if (!self->is_trial)
        p2pi_affine_vi_destroy(&self->subproblem);
    self->weight = weight;
    self->precision = fmax(p2pi_gradient_precision(self->jacobian->problem), self->jacobian->sums.resolution);
}

static bool
has_all_terms(const p2pi_josephy_newton *self)
{
    return !self->jacobian->sums.is_void && p2p_vec_first_nonfinite(view(dim_of(self), self->g)) == dim_of(self);
}

bool
p2pi_josephy_newton_full_step(p2pi_josephy_newton *self, double damping)
{
    if (!has_all_terms(self))
        return false;
    accept_as_base(self);
    self->damping = fmax(damping, p2pi_josephy_newton_least_damping(self));
    self->state = solve_subproblem(self);
    return self->state == P2PI_WANTS_OPERATOR;
}

/*
 * A drift that agrees with the linear model may follow a ray. Far out on it, rounding would hide the slope by which the
 * checks recognise an unbounded problem. Test: seed 700397 of tests/campaigns/transformed_problems.py.
 */
bool
p2pi_josephy_newton_is_ahead(const p2pi_josephy_newton *self)
{
    const bool may_follow_ray = has_run_away(self) || (self->is_drifting && self->is_linear);

    if (!is_minimisation(self) || self->mark.step == 0 || may_follow_ray)
        return false;
    return self->has_met_barrier ||
           fmin(self->residual / self->first_residual, self->first_residual / self->mark.distance) < GAIN;
}

bool
p2pi_josephy_newton_has_drifted(const p2pi_josephy_newton *self, p2p_view start)
{
    const double step = p2p_vec_norm2(view(dim_of(self), self->last_step));

    return self->is_drifting && self->idle_steps > 0 && step > GAIN * p2pi_josephy_newton_span(self, start);
}

/* With a large offset in x, the residual vanishes while further steps can still gain digits. */
static bool
is_rough(const p2pi_josephy_newton *self)
{
    return self->error > cbrt(self->precision);
}

/*
 * Returns true if the step descends within the trust radius, and the damped Hessian is positive definite. Until a
 * step has been rejected, a descent direction suffices, because a negative curvature in which the gradient has no
 * share would hold up all other directions. So it does with a simplex, whose matrix is not symmetric.
 * Test: test_only_an_isolated_minimum_is_reported_as_converged.
 */
static bool
is_trusted_step(const p2pi_josephy_newton *self)
{
    if (distance(self, self->y, self->x) > self->radius || slope_along_step(self, self->f) > 0)
        return false;
    return isinf(self->radius) || self->simplices > 0 || p2pi_affine_vi_is_definite(self->subproblem);
}

/* Factorisations are cheaper than trial points, so a minimisation searches for its damping without the nodes. */
static p2pi_attempt_state
take_step(p2pi_josephy_newton *self)
{
    const bool must_descend = is_minimisation(self) && self->residual > p2pi_josephy_newton_rounding(self);
    p2pi_attempt_state state = solve_subproblem(self);

    while (state == P2PI_WANTS_OPERATOR && must_descend && self->damping < DAMPING_MAX && !is_trusted_step(self)) {
        self->damping *= RADIUS_FACTOR;
        state = solve_subproblem(self);
    }
    self->steps++;
    self->is_trial = state == P2PI_WANTS_OPERATOR;
    return state;
}

/*
 * Equilibrate again if the steps have become short, but are still above the noise. Near a singular minimum, Newton's
 * method converges linearly while the Hessian tends to 0. In the first scales, the residual would seem to vanish long
 * before the verdict accepts x, and the rounds would stall there.
 * Test: test_newton_steps_reach_a_singular_minimum.
 */
static void
follow_curvature(p2pi_josephy_newton *self)
{
    const double share = p2p_vec_norm2(view(dim_of(self), self->last_step)) / distance(self, self->x, self->first);

    if (!(share < GAIN && share > sqrt(self->precision) && self->error <= GAIN))
        return;
    self->late_hessians++;
    equilibrate(self);
    accept_as_base(self);
    self->mark.residual = self->residual;
}

/*
 * While every step of a minimisation needs a new Hessian, that is measured together with the trial point, which halves
 * the waves. If the step is then rejected, the Hessian at x must be measured again.
 */
static p2pi_attempt_state
next_request(p2pi_josephy_newton *self, bool is_stale, bool was_trial)
{
    const bool is_measured = self->state == P2PI_WANTS_JACOBIAN; /* at y */

    if (is_measured && was_trial ? distance(self, self->x, self->y) > 0 || !has_all_terms(self) : is_stale)
        return P2PI_WANTS_JACOBIAN;
    if (is_measured && is_minimisation(self))
        follow_curvature(self);
    const bool expects_change = is_measured && (was_trial ? is_stale : self->steps > 1);
    const p2pi_attempt_state state = take_step(self);

    return self->is_trial && is_minimisation(self) && expects_change ? P2PI_WANTS_JACOBIAN : state;
}

/*
 * Judge the latest evaluation, and either end the attempt or request the next one. A trial point at which an operator
 * is not finite only shortens the step, but the base point needs all its terms.
 */
static p2pi_attempt_state
next_state(p2pi_josephy_newton *self)
{
    /*
     * At least one more step follows at the level of rounding, because the verdict also needs the digits of small
     * entries, and x may still be moving along a flat direction.
     */
    const bool had_vanished = self->steps > 0 && self->residual <= p2pi_josephy_newton_rounding(self);
    const bool was_trial = self->is_trial;
    bool is_stale = false;

    self->is_trial = false;
    if (was_trial)
        is_stale = judge_trial(self);
    else if (!has_all_terms(self))
        return P2PI_HAS_FAILED;
    if (self->needs_scales && self->state == P2PI_WANTS_JACOBIAN && has_all_terms(self))
        begin_steps(self);
    if (was_trial && self->state == P2PI_WANTS_JACOBIAN) /* its pattern may have changed */
        p2pi_affine_vi_destroy(&self->subproblem);
    const bool is_gradient_step = is_minimisation(self) && self->damping > DAMPING_MAX;
    const bool is_exhausted =
        is_gradient_step || self->steps >= self->mark.step + PATIENCE || self->idle_steps >= IDLE_STEPS_MAX;
    const bool is_finished = had_vanished && has_converged(self) && !is_rough(self);
    const bool needs_no_step = began_without_residual(self) ? self->steps > 0 : !(self->residual > 0);

    if (is_finished || is_exhausted || needs_no_step)
        return has_converged(self) ? P2PI_HAS_CONVERGED : P2PI_HAS_FAILED;
    return next_request(self, is_stale, was_trial);
}

void
p2pi_josephy_newton_advance(p2pi_josephy_newton *self)
{
    self->state = next_state(self);
    if (!self->is_trial)
        memcpy(self->y, self->x, dim_of(self) * sizeof *self->y);
}
