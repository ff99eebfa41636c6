/*
 * Looks for an error that is hidden along a flat direction (a "valley") at the point x where Newton's method has
 * converged for a variational inequality (valley_test.h). F is the operator and J its Jacobian.
 *
 * Inverse iteration finds the flattest direction of J. A long predictor step follows it, and Newton corrector steps
 * return to the floor of the valley, at x + u. A line is then fitted to samples of
 *
 *     force(s) = u'F(x + s u) / |u|,   0 <= s < 1
 *
 * The attempt fails if force(0) is significant, and the zero of the line is far from x.
 */
#include "core/preconditioner/newton/valley_test.h"

#include "core/base/numeric/probe_direction.h"
#include "core/preconditioner/curvature/precond_builder.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- constants, chosen empirically */

enum { INVERSE_ITERATIONS = 3, CORRECTIONS_MAX = 32 };
/* The samples are judged after each batch. */
enum { BATCH = 8, SAMPLES_MAX = 4 * BATCH };
/* A corrector step makes progress if it leaves less than this share of the residual. */
static const double SLOW_PROGRESS = 0.9;
/* The damping falls by this factor while it holds the steps back. */
enum { DAMPING_FALL = 2 };
/* There is no valley if the corrector steps change the length of the predictor step by this factor. */
enum { LENGTH_RANGE = 10 };
/* Half the width of a confidence interval, in standard errors. */
enum { SIGNIFICANCE = 3 };
/* A force is negligible if it moves x by this share of its span against the least damping. */
static const double NEGLIGIBLE = 5e-3;
/* So is one within this many times the noise of a sample, which Newton steps or rounded data can leave. */
static const double NOISE_MARGIN = 1.5;
/* The fitted force at x counts for at most this many times the measured one. */
enum { FIT_EXCESS_MAX = 10 };

/* Lengths and forces are those of the attempt's scaled variables. */
struct p2pi_valley_test {
    p2pi_josephy_newton *attempt;
    double size; /* of x */
    double span; /* the same without an offset of up to half the digits; the length of the predictor step */
    unsigned corrections, samples;
    double forces[SAMPLES_MAX]; /* along u */
    double *f, *u;              /* F(x), and the direction */
    double x[];
};

static const p2p_problem *
problem_of(const p2pi_valley_test *self)
{
    return self->attempt->jacobian->problem;
}

static double
length_of_direction(const p2pi_valley_test *self)
{
    double length = 0;

    for (size_t k = 0; k < problem_of(self)->dim; k++)
        length = hypot(length, self->u[k] / self->attempt->t[k]);
    return length;
}

/* Set u = y - origin, and return its length. */
static double
set_direction(const p2pi_valley_test *self, const double *origin)
{
    for (size_t k = 0; k < problem_of(self)->dim; k++)
        self->u[k] = self->attempt->y[k] - origin[k];
    return length_of_direction(self);
}

/* Ask for the operator at x + share u. */
static void
request_operator(const p2pi_valley_test *self, double share)
{
    for (size_t k = 0; k < problem_of(self)->dim; k++)
        self->attempt->y[k] = self->x[k] + share * self->u[k];
    p2pi_josephy_newton_project(self->attempt);
    self->attempt->state = P2PI_WANTS_OPERATOR;
}

static void
finish(const p2pi_valley_test *self, p2pi_attempt_state state)
{
    memcpy(self->attempt->y, self->x, problem_of(self)->dim * sizeof *self->x);
    self->attempt->state = state;
}

static double
negligible_force(const p2pi_valley_test *self)
{
    return NEGLIGIBLE * self->span * p2pi_josephy_newton_least_damping(self->attempt);
}

/* Returns the share of the span that an error may have at the noise level. */
static double
allowed_error(const p2pi_valley_test *self)
{
    return fmax(sqrt(p2pi_newton_goal(problem_of(self))), cbrt(self->attempt->precision));
}

/* ---- the direction */

/* With less damping, the rounding errors of J would drive the corrector steps along the valley. */
static double
least_corrector_damping(const p2pi_josephy_newton *attempt)
{
    return fmax(pow(cbrt(attempt->precision), 2), p2pi_josephy_newton_least_damping(attempt));
}

/*
 * Set u by inverse iteration. Returns true if the slope of J along it is within the truncation error, which is about
 * the length of the probes relative to the span.
 */
static bool
find_flat_direction(const p2pi_valley_test *self)
{
    p2pi_josephy_newton *attempt = self->attempt;
    const size_t dim = problem_of(self)->dim;
    const double force = p2pi_josephy_newton_rounding(attempt) + attempt->residual;

    for (size_t k = 0; k < dim; k++)
        self->u[k] = attempt->t[k] * p2pi_direction_entry(k, 1);
    double length = length_of_direction(self);

    for (int i = 0; i < INVERSE_ITERATIONS && length > 0; i++) {
        memcpy(attempt->y, self->x, dim * sizeof *self->x);
        for (size_t k = 0; k < dim; k++)
            attempt->g[k] = self->f[k] - force * (self->u[k] / attempt->t[k] / length) / attempt->t[k];
        if (!p2pi_josephy_newton_full_step(attempt, 0))
            return false;
        length = set_direction(self, self->x);
    }
    return force * self->span < cbrt(attempt->precision) * self->size * length;
}

p2pi_valley_test *
p2pi_valley_test_new(p2pi_josephy_newton *attempt, p2p_view start)
{
    const size_t dim = attempt->jacobian->problem->dim;
    p2pi_valley_test *self = calloc(1, sizeof *self + 3 * dim * sizeof(double));

    if (self == NULL)
        return NULL;
    self->attempt = attempt;
    self->size = p2pi_josephy_newton_span(attempt, (p2p_view){ 0 });
    self->span = fmax(p2pi_josephy_newton_span(attempt, start), sqrt(attempt->precision) * self->size);
    self->f = self->x + dim;
    self->u = self->f + dim;
    memcpy(self->x, attempt->x, dim * sizeof *self->x);
    memcpy(self->f, attempt->f, dim * sizeof *self->f);
    if (attempt->residual > negligible_force(self) && find_flat_direction(self))
        request_operator(self, self->span / length_of_direction(self));
    else
        finish(self, P2PI_HAS_CONVERGED);
    attempt->damping = least_corrector_damping(attempt);
    return self;
}

const double *
p2pi_valley_test_origin(const p2pi_valley_test *self)
{
    return self->x;
}

/* ---- the force along it */

/* Returns true if x cannot move along -u, because u takes an entry off its bound. */
static bool
is_blocked(const p2pi_valley_test *self)
{
    for (size_t k = 0; k < problem_of(self)->dim; k++)
        if (self->u[k] != 0 && p2pi_is_at_limit(p2pi_limits_of(problem_of(self), k), self->x[k]))
            return true;
    return false;
}

/* Returns the s of sample i. Multiples of the golden ratio fill [0, 1) evenly, wherever the sampling stops. */
static double
sample_position(unsigned i)
{
    return fmod(i * (sqrt(5) - 1) / 2, 1);
}

typedef struct {
    double intercept, slope;
    double noise;          /* the standard deviation of a sample */
    double standard_error; /* of the intercept */
} line;

/* Ordinary least squares for force = intercept + slope s. */
static line
fit_line(const double *forces, unsigned count)
{
    double middle = 0, mean = 0, spread = 0, covariance = 0, variance = 0;

    for (unsigned i = 0; i < count; i++) {
        middle += sample_position(i) / count;
        mean += forces[i] / count;
    }
    for (unsigned i = 0; i < count; i++) {
        spread += pow(sample_position(i) - middle, 2);
        covariance += (sample_position(i) - middle) * forces[i];
    }
    const double slope = covariance / spread, intercept = mean - slope * middle;

    for (unsigned i = 0; i < count; i++)
        variance += pow(forces[i] - intercept - slope * sample_position(i), 2) / (count - 2);
    return (line){ intercept, slope, sqrt(variance), sqrt(variance * (1.0 / count + middle * middle / spread)) };
}

/*
 * The sampling continues while the confidence interval of the force contains the largest harmless one. If F is not
 * linear along u, the line has an intercept even at a solution, so the sample at x itself must show the force too.
 */
static void
judge_samples(const p2pi_valley_test *self)
{
    const line fit = fit_line(self->forces, self->samples);
    const double curvature = fabs(fit.slope) / length_of_direction(self);
    const double fitted = is_blocked(self) ? -fit.intercept : fabs(fit.intercept);
    const double force = fmin(fitted, FIT_EXCESS_MAX * copysign(1, fit.intercept) * self->forces[0]);
    const double negligible = fmax(negligible_force(self), NOISE_MARGIN * fit.noise);
    const double harmless = fmax(negligible, curvature * allowed_error(self) * self->span);
    const double margin = self->samples < SAMPLES_MAX ? SIGNIFICANCE * fit.standard_error : 0;

    if (force > harmless + margin)
        finish(self, P2PI_HAS_FAILED);
    else if (!(force > harmless - margin)) /* a force that is not finite proves nothing */
        finish(self, P2PI_HAS_CONVERGED);
}

/* Record the force for the operator value f, and request the next sample. */
static void
take_sample(p2pi_valley_test *self, const double *f)
{
    double work = 0;

    for (size_t k = 0; k < problem_of(self)->dim; k++) {
        const double l1 = p2pi_limits_of(problem_of(self), k).l1;
        const size_t pivot = self->attempt->jacobian->pivot[k];
        const double level = pivot < problem_of(self)->dim ? f[pivot] : 0; /* has no effect on a simplex */

        work += self->u[k] * (f[k] - level + copysign(l1, self->x[k] != 0 ? self->x[k] : self->u[k]));
    }
    self->forces[self->samples++] = work / length_of_direction(self);
    request_operator(self, sample_position(self->samples));
    if (self->samples % BATCH == 0)
        judge_samples(self);
}

/*
 * The corrector steps end when only rounding or the least damping keeps the residual from falling. If the errors of J
 * do, the damping rises to the error of the linear model per unit step. If the steps lead back to x, they resolve
 * the direction, so samples are needed only if the attempt itself has estimated a large error.
 * Test: seed 646643 of tests/campaigns/transformed_problems.py.
 *
 * If they end within the rounding errors of x, no direction is left to sample: all samples would repeat the rounding
 * error of F(x), which would look like a force without noise. Test: seed 1829 of tests/simulation/regressions.sh.
 */
static void
corrector_step(p2pi_valley_test *self)
{
    p2pi_josephy_newton *attempt = self->attempt;
    const double least = least_corrector_damping(attempt);
    const double before = self->corrections++ > 0 ? attempt->residual : INFINITY;
    const double step = set_direction(self, attempt->x), residual = p2pi_josephy_newton_trial_residual(attempt);
    const bool has_stalled = !(residual < SLOW_PROGRESS * before);
    const bool is_held_back = residual <= 2 * attempt->damping * step; /* by the damping, rather than errors of J */
    const bool is_on_floor =
        has_stalled && (is_held_back ? attempt->damping <= least : residual <= p2pi_josephy_newton_rounding(attempt));

    if (is_held_back)
        attempt->damping = fmax(attempt->damping / DAMPING_FALL, least);
    else if (has_stalled && !is_on_floor)
        attempt->damping = fmin(residual / step, 1);
    const double length = p2pi_josephy_newton_full_step(attempt, attempt->damping) ? set_direction(self, self->x) : 0;
    const bool is_back = length <= self->span / LENGTH_RANGE;
    const bool is_resolved = attempt->error <= allowed_error(self) || length <= p2pi_josephy_newton_rounding(attempt);

    if (length == 0 || (is_back && is_resolved) || length > LENGTH_RANGE * self->span)
        finish(self, P2PI_HAS_CONVERGED);
    else if (is_back || is_on_floor || self->corrections == CORRECTIONS_MAX)
        take_sample(self, self->f);
}

void
p2pi_valley_test_advance(p2pi_valley_test *self)
{
    if (self->samples > 0)
        take_sample(self, self->attempt->g);
    else
        corrector_step(self);
}
