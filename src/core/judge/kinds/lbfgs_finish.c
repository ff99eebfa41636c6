/* The L-BFGS steps with all rows after SGD (lbfgs_finish.h). Tests: python/tests/test_sgd_finish.py. */
#include "core/judge/kinds/lbfgs_finish.h"

#include "core/base/numeric/double_vectors.h"
#include "core/preconditioner/newton/lbfgs_pairs.h"
#include "core/problem/bound.h"
#include "core/problem/limits.h"

#include <math.h>

/* ---- constants, chosen empirically */

/* The first steps only remove the noise of SGD, and need this long to find a flat direction. */
enum { TRIAL_STEPS = 16 };
/* Progress is measured over so many steps. */
enum { WINDOW = 8 };
enum { PAIRS = 8 };
/* A point gives no pair if the loss rises by this multiple of that of a constant prediction. */
enum { RISE_MAX = 8 };
/* Shares of unit_of: a gain that is worth keeping, a steep one of two windows, and a negligible one. */
static const double KEPT_GAIN = 0.1, STEEP_GAIN = 0.03, IDLE_GAIN = 2e-3;
/* The least curvature that is expected without a penalty, in the scaled variables, where a column has about 1. */
static const double FLATTEST = 1e-12;
/* The steep directions are nearly solved once the possible gain has fallen to this share of the first. */
static const double SOLVED_SHARE = 1e-4;
/* That unit is at least this share of the lead over a constant prediction. */
static const double UNIT_MIN = 0.01;
/* With a penalty, separable classes excuse at most this share of the lead (gain_by_chance). */
static const double OVERFITTED_GAIN = 0.5;

/* The vectors of doubles are in the scaled and centred variables (scales.h). */
struct p2pi_lbfgs_finish {
    p2p_vec first, x;          /* the model of SGD, and the best point */
    p2p_vec g, move, change;   /* the mean gradient at x, and the latest pair */
    p2p_vec is_free;           /* 0 for an entry that a limit holds, otherwise 1 */
    double first_value, value; /* f at these points */
    double constant, weight;   /* f of a constant prediction, and the weight of the sites that were scored */
    double rows;               /* of all sites, for a classifier; otherwise 0 */
    double earlier[P2PI_FINISH_SUMS_MAX]; /* `value` before each step */
    double first_possible, possible;      /* possible_gain before the first step, and at x */
    double scale, step;                   /* the initial matrix, and the share of the quasi-Newton step */
    unsigned steps, reselected;           /* so far, and until the last one that has changed which entries are 0 */
    bool has_gradient, has_solved_steep, is_untrained;
    p2pi_pairs_head head;
    p2pi_lbfgs_pairs pairs;
};

p2pi_lbfgs_finish *
p2pi_lbfgs_finish_new(const p2pi_judge *self)
{
    const p2p_problem *problem = self->problem;

    if (!p2pi_problem_is_built_in(problem) || (problem->flags & P2P_PROBLEM_NONCONVEX) || self->values->batch == 0)
        return NULL;
    if (self->samples.moments != NULL || !p2pi_is_separable_minimisation(problem))
        return NULL;
    return p2pi_arena_take(self->arena, sizeof(p2pi_lbfgs_finish));
}

static p2p_status
allocate(const p2pi_judge *self)
{
    p2pi_lbfgs_finish *f = self->lbfgs_finish;
    const p2p_vec block = vec(self->dim, p2pi_arena_array(self->arena, self->dim, (4 + 2 * PAIRS) * sizeof(double)));

    if (block.data == NULL || !p2pi_check_allocate_vector(self, &f->first) ||
        !p2pi_check_allocate_vector(self, &f->x))
        return p2pi_arena_status(self->arena);
    f->g = block;
    f->move = p2pi_nth(block, 1);
    f->change = p2pi_nth(block, 2);
    f->is_free = p2pi_nth(block, 3);
    f->pairs = (p2pi_lbfgs_pairs){ &f->head, p2pi_nth(block, 4), p2pi_nth(block, 4 + PAIRS), PAIRS };
    f->scale = f->step = 1;
    return P2P_OK;
}

/* A model without an intercept has no constant prediction. The loss of x = 0 at this site serves as well for a scale. */
static double
baseline_of(const p2pi_judge *self, const p2pi_scores *scores)
{
    const double constant = p2pi_scores_mean(scores, P2PI_SCORE_CONSTANT_VALUE);

    if (!isnan(constant))
        return constant;
    p2p_vec_zero(self->work);
    p2pi_domain_apply(&self->problem->domain, 0, self->work);
    return p2pi_own_value(self->problem, p2p_view_of(self->work)) / self->problem->weight;
}

p2p_status
p2pi_lbfgs_finish_begin(p2pi_judge *self, const p2pi_scores *scores)
{
    p2pi_lbfgs_finish *f = self->lbfgs_finish;

    if (f->g.data == NULL)
        P2P_TRY(allocate(self));
    p2p_vec_copy(f->first, p2p_view_of(self->point));
    f->first_value = p2pi_scores_mean(scores, P2PI_SCORE_VALUE);
    f->constant = baseline_of(self, scores);
    f->weight = scores->of[P2PI_SCORE_VALUE].weight;
    f->rows = scores->of[P2PI_SCORE_ACCURACY].weight;
    f->has_gradient = f->is_untrained = false;
    p2p_vec_copy(self->sum, p2p_view_of(f->steps > 0 ? f->x : f->first));
    self->s->request.is_auxiliary = true;
    return P2P_OK;
}

bool
p2pi_lbfgs_finish_is_untrained(const p2pi_lbfgs_finish *self)
{
    return self->is_untrained;
}

/* ---- the steps */

static bool
has_same_zeros(p2p_view a, p2p_view b)
{
    for (size_t k = 0; k < a.dim; k++)
        if ((p2p_vec_get(a, k) == 0) != (p2p_vec_get(b, k) == 0))
            return false;
    return true;
}

/* Accept or reject the evaluated point. A rejected one still tells the curvature. */
static void
take_point(const p2pi_judge *self)
{
    p2pi_lbfgs_finish *f = self->lbfgs_finish;
    const p2pi_scales *scales = p2pi_problem_best_scales(self->problem);
    const double value = self->s->evidence.value / f->weight;
    double *change = f->change.data;

    p2pi_assign(f->change, self->sum);
    p2pi_scales_centre_gradient(scales, f->change);
    for (size_t k = 0; k < self->dim; k++)
        change[k] *= p2pi_scales_factor(scales, k) / f->weight;
    if (!f->has_gradient)
        p2p_vec_zero(f->g);
    p2pi_add(f->change, -1, f->g);
    if (f->has_gradient) {
        f->earlier[f->steps++] = f->value;
        /* Far beyond the minimum of an exponential loss, the curvature would stall all further steps. */
        if (value - f->value < RISE_MAX * fabs(f->constant) && p2pi_pairs_add(&f->pairs, f->move, f->change))
            f->scale = p2pi_inner(f->move, f->change) / p2pi_inner(f->change, f->change);
        if (!(value <= f->value)) {
            f->step /= 4;
            return;
        }
    }
    f->has_gradient = true;
    f->step = 1;
    f->value = value;
    p2pi_add(f->g, 1, f->change);
    if (f->steps > 0 && !has_same_zeros(p2p_view_of(f->x), p2p_view_of(self->point)))
        f->reselected = f->steps;
    p2p_vec_copy(f->x, p2p_view_of(self->point));
}

/* Returns the limits of the orthant in which entry k moves downhill. `l1` has the sign of that orthant. */
static p2pi_limits
orthant_of(const p2pi_judge *self, size_t k)
{
    const p2pi_lbfgs_finish *f = self->lbfgs_finish;
    const p2pi_limits limits = p2pi_limits_of(self->problem, k);
    const double x_k = p2p_vec_get(p2p_view_of(f->x), k);

    if (limits.l1 == 0)
        return limits;
    if (x_k > 0 || (x_k == 0 && p2p_vec_get(p2p_view_of(f->g), k) < 0))
        return (p2pi_limits){ fmax(limits.lower, 0), limits.upper, limits.l1 };
    return (p2pi_limits){ limits.lower, fmin(limits.upper, 0), -limits.l1 };
}

/* Make f->move the direction of steepest descent. */
static void
find_slope(const p2pi_judge *self)
{
    const p2pi_lbfgs_finish *f = self->lbfgs_finish;
    const p2pi_scales *scales = p2pi_problem_best_scales(self->problem);

    for (size_t k = 0; k < self->dim; k++) {
        const p2pi_limits orthant = orthant_of(self, k);
        const double x_k = p2p_vec_get(p2p_view_of(f->x), k);
        const double slope = p2p_vec_get(p2p_view_of(f->g), k) + orthant.l1 * p2pi_scales_factor(scales, k);
        const bool is_held = slope > 0 ? x_k <= orthant.lower : x_k >= orthant.upper;

        p2p_vec_set(f->is_free, k, !is_held);
        p2p_vec_set(f->move, k, is_held ? 0 : -slope);
    }
}

static void
apply_initial_matrix(const void *context, p2p_vec v)
{
    p2p_vec_scale(v, ((const p2pi_lbfgs_finish *)context)->scale);
}

/* Turn the slope into a step, and make self->sum its end. Returns false if that is not finite. */
static bool
take_step(const p2pi_judge *self)
{
    p2pi_lbfgs_finish *f = self->lbfgs_finish;
    const p2pi_scales *scales = p2pi_problem_best_scales(self->problem);
    double *move = f->move.data;

    p2pi_pairs_apply(&f->pairs, f->is_free.data, apply_initial_matrix, f, f->move);
    if (!p2pi_is_moderate(f->move))
        return false;
    for (size_t k = 0; k < self->dim; k++) {
        const p2pi_limits orthant = orthant_of(self, k);
        const double x_k = p2p_vec_get(p2p_view_of(f->x), k), factor = p2pi_scales_factor(scales, k);
        const double change = p2pi_clip(x_k + f->step * factor * move[k], orthant.lower, orthant.upper) - x_k;

        move[k] = change / factor;
        p2p_vec_set(self->sum, k, change);
    }
    p2pi_scales_uncentre(scales, self->sum);
    p2p_vec_axpy(self->sum, 1, p2p_view_of(f->x));
    p2pi_limits_fix_rounding(self->problem, self->sum);
    return p2p_vec_first_nonfinite(p2p_view_of(self->sum)) == self->dim;
}

/* ---- the decisions */

static double
lead_of(const p2pi_lbfgs_finish *f)
{
    return fmax(f->constant, f->first_value) - f->value;
}

static bool
has_residuals(const p2pi_judge *self)
{
    return self->problem->labels.loss == P2PI_SQUARES || self->problem->labels.loss == P2PI_HUBER;
}

/* One strong predictor gives a regression so large a lead that it would hide all other gains. */
static double
unit_of(const p2pi_judge *self)
{
    const p2pi_lbfgs_finish *f = self->lbfgs_finish;

    return has_residuals(self) ? p2pi_clip(f->first_value, UNIT_MIN * lead_of(f), lead_of(f)) : lead_of(f);
}

static double
recent_gain(const p2pi_lbfgs_finish *f, unsigned steps)
{
    return f->earlier[f->steps - steps] - f->value;
}

/* Further steps would only make the model too confident. */
static bool
separates_classes(const p2pi_lbfgs_finish *f)
{
    return f->rows > 0 && f->value < P2PI_FITTED_CLASSES * f->constant;
}

/*
 * Returns the gain that the steps would lose again on new rows, by Akaike's criterion for small samples or, for
 * residuals, by generalised cross-validation. A penalty prevents most of that loss, unless the classes are separable.
 * Tests: test_many_independent_columns_keep_the_model_of_sgd, test_the_steps_with_all_rows_do_not_fit_noise.
 */
static double
gain_by_chance(const p2pi_judge *self)
{
    const p2pi_lbfgs_finish *f = self->lbfgs_finish;
    const double dim = (double)self->dim, rows = f->rows > 0 ? f->rows : (double)self->problem->shards.total;

    if (self->problem->has_penalty || rows == 0)
        return separates_classes(f) ? fmin(dim / rows, OVERFITTED_GAIN * lead_of(f)) : 0;
    if (rows <= dim)
        return INFINITY;
    return has_residuals(self) ? f->first_value * (1 - pow(1 - dim / rows, 2)) : dim / (rows - dim);
}

/*
 * The proximal steps leave many small coefficients on correlated columns. Removing them gains little, but selecting
 * columns is the purpose of a 1-norm. Test: test_a_large_lasso_selects_among_correlated_columns.
 */
static bool
has_reselected(const p2pi_judge *self)
{
    return self->finish != NULL && self->lbfgs_finish->reselected > 0;
}

/* Returns what the steps must still gain before they are kept. */
static double
lacking_gain(const p2pi_judge *self)
{
    const p2pi_lbfgs_finish *f = self->lbfgs_finish;

    return fmax(KEPT_GAIN * unit_of(self), gain_by_chance(self)) - (f->first_value - f->value);
}

static bool
keeps_steps(const p2pi_judge *self)
{
    return lacking_gain(self) < 0 || (has_reselected(self) && !separates_classes(self->lbfgs_finish));
}

/* Returns the most that the slope in f->move can gain. */
static double
possible_gain(const p2pi_judge *self)
{
    const p2pi_scales *scales = p2pi_problem_best_scales(self->problem);
    const double *slope = self->lbfgs_finish->move.data;
    const double flattest = fmax(FLATTEST, p2p_dtype_epsilon(self->problem->type));
    double gain = 0;

    for (size_t k = 0; k < self->dim; k++) {
        const double factor = p2pi_scales_factor(scales, k);

        gain += slope[k] * slope[k] / (2 * fmax(flattest, self->problem->intercept.penalty * factor * factor));
    }
    return gain;
}

/*
 * After the trial, steps that have gained too little go on only if they gather speed, or have enough of it. The slope
 * along the difference of two nearly identical columns is tiny, and gains nothing until all steeper ones have vanished.
 * Steps that have come that far therefore go on until the slope excludes a gain. Test: test_a_flat_direction_is_found.
 */
static bool
has_hope(const p2pi_judge *self)
{
    const p2pi_lbfgs_finish *f = self->lbfgs_finish;
    const double gain = f->first_value - f->value, lacking = KEPT_GAIN * unit_of(self) - gain;
    const double windows = (double)(P2PI_FINISH_SUMS_MAX - f->steps) / WINDOW;

    if (separates_classes(f))
        return false;
    if (has_reselected(self) && f->steps < f->reselected + WINDOW)
        return true;
    if (!(f->possible > fmax(lacking_gain(self), IDLE_GAIN * unit_of(self))))
        return false;
    return f->steps < TRIAL_STEPS || f->has_solved_steep ||
           recent_gain(f, WINDOW) > fmin(lacking / windows, gain / 2);
}

/* Returns true if the loss still falls so steeply that as many steps again would be worth keeping. */
static bool
is_unfinished(const p2pi_judge *self)
{
    const p2pi_lbfgs_finish *f = self->lbfgs_finish;
    const double fall = recent_gain(f, 2 * WINDOW);

    return !separates_classes(f) && fall > STEEP_GAIN * unit_of(self) &&
           fall * f->steps / (2 * WINDOW) > lacking_gain(self);
}

/* The losses of other sites do not compare with the scores, so the steps then end. */
void
p2pi_lbfgs_finish_conclude(p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_lbfgs_finish *f = self->lbfgs_finish;

    j->has_next_point = true;
    if (fabs(self->s->evidence.weight - f->weight) <= 1e-9 * f->weight) {
        take_point(self);
        find_slope(self);
        f->possible = possible_gain(self);
        f->first_possible = f->steps > 0 ? f->first_possible : f->possible;
        f->has_solved_steep |= f->possible < SOLVED_SHARE * f->first_possible;
        if (f->steps >= P2PI_FINISH_SUMS_MAX)
            f->is_untrained = is_unfinished(self);
        else if (has_hope(self) && take_step(self))
            return;
    }
    p2p_vec_copy(self->sum, p2p_view_of(f->has_gradient && keeps_steps(self) ? f->x : f->first));
    self->s->request.is_auxiliary = false;
}
