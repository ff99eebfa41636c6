#include "tables/study/study_fit.h"

#include "core/base/fail.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/text.h"
#include "tables/statistics/triangular.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { NOISY_POINTS_MAX = 25, EXACT_POINTS_MAX = 100, REFUSALS_MAX = 6 };

/* Noise can explain a step of this many standard errors. */
static const double short_step = 0.1;
/* The sums of a node hold numbers up to 1e88. */
static const double largest_entry = 1e80;

static void give_up(p2pi_study_fit *self, const char *format, ...) P2P_PRINTF(2, 3);

static void
give_up(p2pi_study_fit *self, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    p2pi_text_vappend(self->failure, sizeof self->failure, format, args);
    va_end(args);
    self->stage = P2PI_FIT_FAILED;
}

p2p_status
p2pi_study_fit_begin(p2pi_study_fit *self, p2pi_arena *arena)
{
    const p2pi_regression_family family = self->design->family;
    const size_t n = self->design->terms;
    double **const vectors[] = { &self->x,
                                 &self->variances,
                                 &self->step,
                                 &self->robust_variances,
                                 &self->earlier_variances,
                                 &self->earlier_pivots,
                                 &self->first_pivots,
                                 &self->least,
                                 &self->work };
    double **const triangles[] = { &self->hessian, &self->factor, &self->root };

    for (size_t i = 0; i < sizeof vectors / sizeof *vectors; i++)
        *vectors[i] = p2pi_arena_array(arena, n, sizeof(double));
    for (size_t i = 0; i < sizeof triangles / sizeof *triangles; i++)
        *triangles[i] = p2pi_arena_array(arena, p2pi_triangle(n), sizeof(double));
    self->inverse = p2pi_arena_array(arena, self->is_robust ? n * n : 0, sizeof(double));
    self->states = p2pi_arena_array(arena, n, sizeof *self->states);
    self->rank = n;
    self->loss = INFINITY;
    P2P_TRY(p2pi_arena_status(arena));
    if (!(self->rows > (double)n))
        give_up(self, "it has %.0f rows: expected more than its %zu coefficients", self->rows, n);
    else if ((family == P2PI_COX || family == P2PI_LOGISTIC) && !(self->events > 0))
        give_up(self, "no row has the event");
    else if (family == P2PI_LOGISTIC && !(self->events < self->rows))
        give_up(self, "all rows have the event");
    else if (family == P2PI_LOGISTIC)
        self->x[0] = log(self->events / (self->rows - self->events));
    return P2P_OK;
}

double
p2pi_study_fit_dispersion(const p2pi_study_fit *self)
{
    return self->design->family == P2PI_LINEAR ? 2 * self->loss / (self->rows - (double)self->rank) : 1;
}

/* ---- the share */

size_t
p2pi_study_fit_count(const p2pi_study_fit *self)
{
    if (self->stage == P2PI_FIT_STEPS)
        return p2pi_share_count(self->design->terms);
    return self->stage == P2PI_FIT_SANDWICH ? self->design->terms : 0;
}

static p2p_status
fill_exactly(const p2pi_study_fit *self, double *share)
{
    double *work = calloc(p2pi_design_work(self->design), sizeof *work);

    if (work == NULL)
        return p2pi_fail_memory("study", p2pi_design_work(self->design) * sizeof *work);
    if (self->stage == P2PI_FIT_STEPS)
        p2pi_design_share(self->design, self->x, work, share);
    else
        p2pi_design_variances(self->design, self->x, self->inverse, work, share);
    free(work);
    return P2P_OK;
}

p2p_status
p2pi_study_fit_fill(const p2pi_study_fit *self, const p2pi_disclosure_filter *filter, double *share)
{
    if (filter->share == NULL)
        P2P_TRY(fill_exactly(self, share));
    else if (self->stage == P2PI_FIT_STEPS)
        P2P_TRY(filter->share(filter->user, self->design, self->x, share));
    else
        P2P_TRY(filter->variances(filter->user, self->design, self->x, self->inverse, share));
    for (size_t i = 0; i < p2pi_study_fit_count(self); i++)
        if (!(fabs(share[i]) < largest_entry))
            return p2p_fail(P2P_EREFUSED, "the sums of %s overflow at a point", self->design->name);
    return P2P_OK;
}

/* ---- the curvature */

/* out = H^-1 v. */
static void
solve(const p2pi_study_fit *self, const double *v, double *out)
{
    p2pi_triangle_transposed_times(self->design->terms, self->root, v, self->work);
    p2pi_triangle_times(self->design->terms, self->root, self->work, out);
}

/* Returns true if the earlier terms leave no curvature to term k. */
static bool
is_flat(const p2pi_study_fit *self, size_t k)
{
    return !(p2pi_triangle_diagonal(self->factor, k) > sqrt(self->least[k]));
}

/* Set `root` and `variances` for the Hessian in `factor`. An infinite pivot removes a dependent term from both. */
static void
invert(p2pi_study_fit *self)
{
    const size_t n = self->design->terms;
    const bool is_first_point = !isfinite(self->loss);

    if (self->design->family == P2PI_COX) /* its intercept has no derivatives */
        self->factor[0] = 1;
    for (size_t k = 0; k < n; k++) {
        double *pivot = self->factor + p2pi_triangle(k) + k;

        self->least[k] = fmax(self->least[k], fmax(P2PI_DEPENDENCE * *pivot, 1 / largest_entry));
        p2pi_triangle_factor_column(k, self->factor, self->least[k]);
        if (is_first_point)
            self->first_pivots[k] = *pivot;
        if (is_first_point && is_flat(self, k)) {
            self->states[k] = P2PI_TERM_DEPENDENT;
            self->rank--;
        }
        if (self->states[k] == P2PI_TERM_DEPENDENT)
            *pivot = INFINITY;
    }
    p2pi_triangle_identity(n, self->root);
    p2pi_triangle_divide(n, self->root, self->factor);
    p2pi_triangle_row_squares(n, self->root, self->variances);
}

/* Returns true if the variance of term k has changed by a fifth since the last point. */
static bool
drifts(const p2pi_study_fit *self, size_t k)
{
    const double now = self->variances[k], earlier = self->earlier_variances[k];

    return fmax(now, earlier) > 1.2 * fmin(now, earlier);
}

/*
 * Column k of `root` is a direction. If it is flat, each term that has a part of its variance from it is infinite.
 * The steps end in a flat direction, so its rows can keep a trace of curvature in other directions, which count too.
 */
static void
mark_flat_directions(p2pi_study_fit *self)
{
    const double trace = 1e-3;
    bool is_separated = false;

    for (size_t k = 0; k < self->design->terms; k++)
        is_separated |= is_flat(self, k);
    for (size_t k = 0; k < self->design->terms && is_separated; k++) {
        const double *direction = self->root + p2pi_triangle(k);

        if (!is_flat(self, k) && p2pi_triangle_diagonal(self->factor, k) > trace * self->first_pivots[k])
            continue;
        for (size_t i = 0; i <= k; i++)
            if (direction[i] * direction[i] > 0.01 * self->variances[i])
                self->states[i] = P2PI_TERM_INFINITE;
    }
}

/* ---- Newton steps */

/*
 * Noise is a fraction of a standard error, so it would throw a term far away if its curvature fades. A short step may
 * therefore change the curvature only by the factor e, to judge from the last step.
 */
static double
limit_step(const p2pi_study_fit *self, size_t k, double step)
{
    const double pivot = p2pi_triangle_diagonal(self->factor, k);
    double change;

    if (!(fabs(step) * pivot < short_step))
        return step;
    if (is_flat(self, k))
        return 0;
    if (self->is_exact || self->step[k] == 0)
        return step;
    change = 2 * log(pivot / self->earlier_pivots[k]);
    return copysign(fmin(fabs(step), fabs(self->step[k] / change)), step);
}

/* A level with 1 + r times the expected events gets the Newton step r, but needs about log(1 + r). */
static void
shorten_first_step(const p2pi_study_fit *self, double *components)
{
    for (size_t k = 0; k < self->design->terms; k++) {
        const double length = fabs(components[k]) / p2pi_triangle_diagonal(self->factor, k), harmless = 2;

        if (self->design->is_indicator[k] && length > harmless)
            components[k] *= fmax(log1p(length), harmless) / length;
    }
}

/* Set `step` and `decrement` by back substitution, so that the earlier terms adapt to a limited step. */
static void
find_step(p2pi_study_fit *self, const double *gradient, bool is_first_point)
{
    const bool is_linear = self->design->family == P2PI_LINEAR;
    const size_t n = self->design->terms;
    double *rest = self->work;

    p2pi_triangle_transposed_times(n, self->root, gradient, rest);
    self->decrement = dot(n, rest, rest) / p2pi_study_fit_dispersion(self);
    if (is_first_point && !is_linear)
        shorten_first_step(self, rest);
    for (size_t k = n; k-- > 0;) {
        const double *column = self->factor + p2pi_triangle(k);
        const double step = -rest[k] / column[k];

        self->step[k] = is_linear ? step : limit_step(self, k, step);
        self->earlier_pivots[k] = column[k];
        for (size_t i = 0; i < k; i++)
            rest[i] += column[i] * self->step[k];
    }
}

static void
move(p2pi_study_fit *self, double factor)
{
    for (size_t k = 0; k < self->design->terms; k++)
        self->x[k] += factor * self->step[k];
}

static void
halve_step(p2pi_study_fit *self)
{
    for (size_t k = 0; k < self->design->terms; k++)
        self->step[k] /= 2;
    move(self, -1);
    self->near = 0;
}

/* A Newton step from a rate that is far too low overflows. Returns true if the intercept has moved instead. */
static bool
match_total_count(p2pi_study_fit *self, double excess, double expected)
{
    const double ratio = 1 - excess / expected, noise = 0.05;

    if (self->design->family != P2PI_POISSON || isfinite(self->loss) || (ratio > 0.5 && ratio < 2))
        return false;
    self->x[0] += log(fmax(ratio, noise));
    return true;
}

/* The Hessians of the last two points differ mostly by their noise, so their mean is better than each. */
static void
conclude(p2pi_study_fit *self, const double *hessian)
{
    const size_t n = self->design->terms;

    mark_flat_directions(self);
    if (!self->is_exact) {
        for (size_t i = 0; i < p2pi_triangle(n); i++)
            self->factor[i] = (hessian[i] + self->hessian[i]) / 2;
        invert(self);
    }
    self->loss -= self->decrement * p2pi_study_fit_dispersion(self) / 2;
    for (size_t k = 0; k < n; k++)
        self->variances[k] *= p2pi_study_fit_dispersion(self);
    for (size_t k = 0; k < n && self->is_robust; k++) {
        self->inverse[k * n + k] = self->states[k] == P2PI_TERM_ESTIMATED;
        solve(self, self->inverse + k * n, self->inverse + k * n);
    }
    self->stage = self->is_robust ? P2PI_FIT_SANDWICH : P2PI_FIT_DONE;
}

static bool
is_at_best_precision(const p2pi_study_fit *self, double earlier_decrement)
{
    return !self->is_exact || self->decrement < 1e-20 || self->decrement > earlier_decrement / 4;
}

/*
 * The noise alone gives a decrement of about 0.0002 for each term. Short steps do not prove that a minimum exists: if
 * an estimate tends to infinity, the steps become short too, but its variance changes by the factor e in each one.
 * Exact sums follow it until its direction is flat. Noise hides the gradient long before that, so a term is infinite
 * if it drifts in one of three further steps.
 */
static void
test_convergence(p2pi_study_fit *self, double earlier_decrement, const double *hessian)
{
    enum { SETTLED = 2, WATCHED = SETTLED + 3 };
    bool is_steady = true;

    self->near = self->decrement < 0.004 + 0.0004 * (double)self->design->terms ? self->near + 1 : 0;
    for (size_t k = 0; k < self->design->terms; k++) {
        if (!self->is_exact && self->near > SETTLED && drifts(self, k))
            self->states[k] = P2PI_TERM_INFINITE;
        is_steady &= !drifts(self, k) && self->states[k] != P2PI_TERM_INFINITE;
    }
    const bool has_converged = is_steady && self->near >= SETTLED && is_at_best_precision(self, earlier_decrement);
    if (has_converged || (!self->is_exact && self->near == WATCHED))
        conclude(self, hessian);
}

/* A single event that the scores do not predict costs at least log 2. */
static bool
separates_completely(const p2pi_study_fit *self, double loss)
{
    return self->events > 0 && loss < 0.5;
}

/* Returns true if the residuals are only rounding errors. */
static bool
fits_perfectly(const p2pi_study_fit *self, double loss)
{
    return self->design->family == P2PI_LINEAR && loss < 1e-24 * self->first_loss;
}

static void
conclude_without_errors(p2pi_study_fit *self)
{
    for (size_t k = 0; k < self->design->terms; k++)
        self->variances[k] = self->robust_variances[k] = NAN;
    self->loss = 0;
    self->is_perfect = true;
    self->stage = P2PI_FIT_DONE;
}

static void
accept(p2pi_study_fit *self, double loss, const double *gradient, const double *hessian)
{
    const size_t n = self->design->terms, bytes = p2pi_triangle(n) * sizeof *hessian;
    const double earlier_decrement = self->decrement;
    const bool is_first_point = !isfinite(self->loss);

    memcpy(self->earlier_variances, self->variances, n * sizeof *self->variances);
    memcpy(self->factor, hessian, bytes);
    invert(self);
    self->loss = loss;
    find_step(self, gradient, is_first_point);
    move(self, 1);
    test_convergence(self, earlier_decrement, hessian);
    memcpy(self->hessian, hessian, bytes);
}

static void
use_derivatives(p2pi_study_fit *self, const double *sums)
{
    const double *gradient = sums + 1, *hessian = gradient + self->design->terms;

    if (self->points == 0)
        self->first_loss = sums[0];
    if (self->points == 0 && self->design->family != P2PI_COX && !(hessian[0] > 0))
        give_up(self, "the outcomes within each site are equal: leave the term site out");
    else if (separates_completely(self, sums[0]))
        give_up(self, "the terms separate the outcomes completely: leave out those that reveal the outcome");
    else if (fits_perfectly(self, sums[0]))
        conclude_without_errors(self);
    else if (sums[0] > self->loss + p2pi_study_fit_dispersion(self))
        halve_step(self);
    else if (!match_total_count(self, gradient[0], hessian[0]))
        accept(self, sums[0], gradient, hessian);
    if (self->stage == P2PI_FIT_STEPS && ++self->points == (self->is_exact ? EXACT_POINTS_MAX : NOISY_POINTS_MAX))
        give_up(self, "it did not converge after %u points: the terms may predict the outcome exactly", self->points);
}

void
p2pi_study_fit_use(p2pi_study_fit *self, const double *sums)
{
    if (self->stage == P2PI_FIT_STEPS) {
        use_derivatives(self, sums);
        return;
    }
    memcpy(self->robust_variances, sums, self->design->terms * sizeof *sums);
    self->stage = P2PI_FIT_DONE;
}

void
p2pi_study_fit_refuse(p2pi_study_fit *self, bool is_at_limit)
{
    if (is_at_limit)
        give_up(self, "a site has reached its limit of sums, which its operator can raise");
    else if (self->stage == P2PI_FIT_SANDWICH)
        give_up(self, "a site refused to release its robust errors and logged the reason");
    else if (!isfinite(self->loss) || (++self->refusals == REFUSALS_MAX && !self->is_exact))
        give_up(self, "a site refused to evaluate its points and logged the reason");
    else if (self->refusals == EXACT_POINTS_MAX)
        give_up(self, "its sums overflow");
    else
        halve_step(self);
}
