/* Judges and chooses the steps of gossip-lbfgs (shared_model.h). The constants were chosen empirically. */
#include "core/lbfgs/shared_model.h"

#include "core/problem/limits.h"

#include <float.h>
#include <math.h>
#include <sys/param.h>

/* The next radius is GROWTH times an accepted step, or JUMP times if that was far too short, or 1 / JUMP of a wild one. */
enum { GROWTH = 4, JUMP = 10 };
/* After another rejected step, it ends this far beyond the interpolated minimum, because the new pair improves H. */
static const double OVERSHOOT = 1.5;
/* Armijo's rule: a step is accepted if the rise takes back at most this share of its gain. */
static const double RISE_SHARE_MAX = 0.95;
/* A clipped step must keep this share of its gain, and the radius this share of a rejected step. */
static const double KEPT_SHARE = 0.1;
/* Of a step that clipping spoils. More would leave no digit of it. */
enum { HALVINGS_MAX = 60 };
/* Times that further entries are pinned, and steps of conjugate gradients after each. */
enum { PIN_PASSES = 4, PIN_STEPS = 8 };
/* These steps end at this share of the first squared residual. */
static const double PIN_RESIDUAL_SHARE = 1e-12;
/* Rejections in a row may come from a coarse gradient at b, so after this number it is sent again. */
enum { REJECTIONS = 4 };
/* Below this share of the gain, s'y is taken for no curvature. */
static const double CURVATURE_SHARE_MIN = 1e-8;
/* A step of this share of the way from x_0 shows its curvature even through the noise of floats. */
static const double SECANT_SHARE_MIN = 1e-3;
/* A difference of two values counts if it exceeds so many rounding errors of the largest value. */
static const double VALUE_ROUNDINGS = 1e4;
/* For a user's function also this share of the value, which it may have computed in floats or by iteration. */
static const double USER_VALUE_SHARE = 1e-5;
/* Keeps the grid positive at an exact solution, and the squares of its errors normal. */
static const double SPACING_MIN = 1e-150;

/* The vectors of pin_work. */
enum { PINNED_STEP, TARGETS, MULTIPLIERS, DIRECTION, IMAGE, PIN_VECTORS };

void
p2pi_model_init(p2pi_shared_model *self, const p2p_problem *problem, size_t columns, size_t pairs,
                p2pi_lbfgs_memory *memory)
{
    self->problem = problem;
    self->learns_scales = !p2pi_problem_is_built_in(problem);
    self->head = p2pi_lbfgs_bytes(memory, "model", sizeof *self->head);
    self->start = p2pi_lbfgs_vectors(memory, "model.start", 1);
    self->b = p2pi_lbfgs_vectors(memory, "model.best", 1);
    self->x = p2pi_lbfgs_vectors(memory, "model.trial", 1);
    self->g = p2pi_lbfgs_vectors(memory, "model.gradient", 1);
    self->slope = p2pi_lbfgs_vectors(memory, "model.slope", 1);
    self->step = p2pi_lbfgs_vectors(memory, NULL, 1);
    self->change = p2pi_lbfgs_vectors(memory, NULL, 1);
    self->pin_work = problem->domain.active ? p2pi_lbfgs_vectors(memory, NULL, PIN_VECTORS) : vec(0, NULL);
    self->pairs.head = self->head != NULL ? &self->head->pairs : NULL;
    self->pairs.capacity = pairs;
    self->pairs.steps = p2pi_lbfgs_vectors(memory, "model.steps", pairs);
    self->pairs.changes = p2pi_lbfgs_vectors(memory, "model.changes", pairs);
    const p2pi_scales *scales = p2pi_problem_centres(problem) != NULL ? problem->centred : problem->scales;

    p2pi_inverse_init(&self->inverse, scales != NULL ? scales->factors : NULL, columns, memory);
}

void
p2pi_model_place(p2pi_shared_model *self, p2p_view x)
{
    for (size_t k = 0; k < x.dim; k++) {
        const p2pi_limits l = p2pi_limits_of(self->problem, k);

        p2pi_doubles_of(self->b)[k] = p2pi_clip(p2p_vec_get(x, k), l.lower, l.upper);
    }
    p2pi_assign(self->start, self->b);
    if (self->learns_scales)
        p2pi_inverse_take_magnitudes(&self->inverse, self->b);
}

void
p2pi_model_stay(p2pi_shared_model *self)
{
    self->head->stays = true;
    self->head->jumps = false;
    p2pi_assign(self->x, self->b);
}

void
p2pi_model_restart(p2pi_shared_model *self)
{
    *self->head = (p2pi_model_head){ .value = NAN, .error = INFINITY, .least_secant = INFINITY };
    p2pi_inverse_restart(&self->inverse);
    p2p_vec_zero(self->slope);
    p2pi_model_stay(self);
}

/* It is 1/16 for long vectors. Short ones get up to 6 more bits per entry, which cost little beside their headers. */
double
p2pi_model_precision(size_t dim)
{
    return 1.0 / (1 << (4 + (dim < 4096) + MIN(512 / dim, 5)));
}

double
p2pi_model_extent(const p2pi_shared_model *self)
{
    const double point = p2pi_inverse_step_norm(&self->inverse, self->b);

    return fmax(fmin(point, self->head->size), sqrt(p2p_dtype_epsilon(self->problem->type)) * point);
}

void
p2pi_model_apply(const p2pi_shared_model *self, p2p_vec v)
{
    const double *is_free = self->problem->domain.active ? self->inverse.is_free.data : NULL;

    p2pi_pairs_apply(&self->pairs, is_free, p2pi_inverse_apply, &self->inverse, v);
}

static double
length_of(const p2pi_shared_model *self, p2p_vec step)
{
    return p2pi_inverse_step_norm(&self->inverse, step);
}

/* ---- bounds and kinks */

/* Returns the interval of entry k on its side of the kink. `l1` has the sign of that side. */
static inline p2pi_limits
interval_of(const p2pi_shared_model *self, size_t k)
{
    const p2pi_limits l = p2pi_limits_of(self->problem, k);
    const double b = p2pi_doubles_of(self->b)[k];

    if (l.l1 == 0)
        return l;
    if (b != 0 ? b > 0 : p2pi_doubles_of(self->g)[k] < 0)
        return (p2pi_limits){ p2pi_fmax(l.lower, 0), l.upper, l.l1 };
    return (p2pi_limits){ l.lower, p2pi_fmin(l.upper, 0), -l.l1 };
}

/* Choose the entries that may move from b, and their slope. Returns true if they are others than before. */
static bool
choose_free(p2pi_shared_model *self)
{
    const double *b = self->b.data, *g = self->g.data;
    double *is_free = self->inverse.is_free.data, *slopes = self->slope.data;
    bool has_changed = false;

    for (size_t k = 0; k < self->b.dim; k++) {
        const p2pi_limits l = interval_of(self, k);
        const double slope = g[k] + l.l1;
        const bool is_held = (b[k] <= l.lower && slope >= 0) || (b[k] >= l.upper && slope <= 0);

        has_changed |= is_held == (is_free[k] != 0);
        is_free[k] = !is_held;
        slopes[k] = is_held ? 0 : slope;
    }
    return has_changed;
}

/*
 * ---- pinning. Clipping one of two correlated entries leaves the other with a long step that nothing cancels, so that
 * the radius collapses. Instead, the entries that leave their interval are pinned to its end, and the others minimise the
 * model again: s = H (m - slope), with multipliers m on the pinned entries. This is the Schur complement form of an active
 * set method. Test: test_correlated_columns_do_not_stall_a_lasso.
 */

static double *
pin_vector(const p2pi_shared_model *self, size_t which)
{
    return p2pi_doubles_of(p2pi_nth(self->pin_work, which));
}

/* Give a target to each entry that the step takes out of its interval. Returns false if there is no new one. */
static bool
pin_violators(p2pi_shared_model *self)
{
    const double *b = self->b.data, *step = pin_vector(self, PINNED_STEP);
    double *targets = pin_vector(self, TARGETS);
    bool has_new = false;

    for (size_t k = 0; k < self->b.dim; k++) {
        const p2pi_limits l = interval_of(self, k);
        const double entry = b[k] + step[k], feasible = p2pi_clip(entry, l.lower, l.upper);

        if (feasible != entry && isnan(targets[k])) {
            targets[k] = feasible - b[k];
            has_new = true;
        }
    }
    return has_new;
}

/* Set self->change to the distances from the targets, divided by t^2. Returns their squared length as a step. */
static double
measure_misses(p2pi_shared_model *self)
{
    const double *step = pin_vector(self, PINNED_STEP), *targets = pin_vector(self, TARGETS),
                 *t = self->inverse.t.data;
    double *misses = self->change.data, squares = 0;

    for (size_t k = 0; k < self->b.dim; k++) {
        const double miss = isnan(targets[k]) ? 0 : (targets[k] - step[k]) / t[k];

        misses[k] = miss / t[k];
        squares += miss * miss;
    }
    return squares;
}

/* Move the step to its targets, by preconditioned conjugate gradients for the multipliers. */
static void
reach_targets(p2pi_shared_model *self)
{
    const p2p_vec direction = p2pi_nth(self->pin_work, DIRECTION), image = p2pi_nth(self->pin_work, IMAGE);
    double squares = measure_misses(self);
    const double enough = PIN_RESIDUAL_SHARE * squares;

    p2pi_assign(direction, self->change);
    for (size_t i = 0; i < PIN_STEPS && squares > enough; i++) {
        p2pi_assign(image, direction);
        p2pi_model_apply(self, image);
        const double earlier = squares, share = squares / p2pi_inner(direction, image);

        p2pi_add(p2pi_nth(self->pin_work, MULTIPLIERS), share, direction);
        p2pi_add(p2pi_nth(self->pin_work, PINNED_STEP), share, image);
        squares = measure_misses(self);
        p2p_vec_scale(direction, squares / earlier);
        p2pi_add(direction, 1, self->change);
    }
}

/* Replace self->step by the pinned one if the model falls along it. Without a sketch, H knows no correlations. */
static void
pin_step(p2pi_shared_model *self)
{
    if (self->pin_work.data == NULL || !self->inverse.head->has_sketch)
        return;
    const p2p_vec step = p2pi_nth(self->pin_work, PINNED_STEP), multipliers = p2pi_nth(self->pin_work, MULTIPLIERS);
    const double *targets = pin_vector(self, TARGETS);

    p2pi_assign(step, self->step);
    p2p_vec_zero(multipliers);
    p2p_vec_fill(p2pi_nth(self->pin_work, TARGETS), NAN);
    for (size_t pass = 0; pass < PIN_PASSES && pin_violators(self); pass++)
        reach_targets(self);
    for (size_t k = 0; k < step.dim; k++)
        if (!isnan(targets[k]))
            p2pi_doubles_of(step)[k] =
                targets[k] * (1 + 2 * DBL_EPSILON); /* so that clipping gives the exact limit */
    const double descent = p2pi_inner(self->slope, step);

    if (descent < 0 && descent + p2pi_inner(multipliers, step) < 0) /* twice the change of the model */
        p2pi_assign(self->step, step);
}

/* ---- the last step, which is in self->step */

/* Returns the rise from the values of f, if they resolve it. Gradients alone cannot see a hill between b and x. */
static double
rise_of(const p2pi_shared_model *self, const p2pi_model_trial *trial)
{
    const p2pi_model_head *h = self->head;
    const double rounding = VALUE_ROUNDINGS * p2p_dtype_epsilon(self->problem->type) * h->largest_value;
    const double resolution = fmax(rounding, self->learns_scales ? USER_VALUE_SHARE * fabs(h->value) : 0);

    if (isinf(trial->rise) || isnan(h->value))
        return trial->rise;
    if (isnan(trial->value))
        return INFINITY;
    const double rise = trial->value - h->value - p2pi_inner(self->g, self->step);

    return fabs(rise - trial->rise) > resolution ? rise : trial->rise;
}

/* Returns true if the step had a curvature to learn. Without one, the next step is longer. */
static bool
learn_pair(p2pi_shared_model *self, p2p_vec gradient, double length)
{
    p2pi_model_head *h = self->head;

    p2p_vec_sub(self->change, p2p_view_of(gradient), p2p_view_of(self->g));
    const double sy = p2pi_inner(self->step, self->change);

    if (length > SECANT_SHARE_MIN * h->size)
        h->least_secant = fmin(h->least_secant, sy / p2pi_inner(self->step, self->step));
    if (!(sy > CURVATURE_SHARE_MIN * h->gain) || !p2pi_pairs_add(&self->pairs, self->step, self->change)) {
        self->inverse.head->gamma *= GROWTH;
        return false;
    }
    if (self->learns_scales)
        p2pi_inverse_take_pair(&self->inverse, self->step, self->change, sy);
    return true;
}

/* Adapt the radius to a step of this length and rise. Returns true if the step is accepted. */
static bool
judge_step(p2pi_model_head *h, double rise, double length)
{
    const double minimum = rise > 0 ? h->gain / (2 * rise) : INFINITY; /* of the parabola, as a share of the step */

    if (rise <= RISE_SHARE_MAX * h->gain) {
        h->radius = fmax(h->radius, (minimum > 2 ? JUMP : GROWTH) * length);
        return true;
    }
    h->radius = isinf(rise) ? length / JUMP : OVERSHOOT * fmax(minimum, KEPT_SHARE) * length;
    return false;
}

/* A sketch replaces the pairs, unless they know more directions than it does. */
static void
accept(p2pi_shared_model *self, const p2pi_model_trial *trial)
{
    p2pi_model_head *h = self->head;

    p2pi_assign(self->b, self->x);
    p2pi_assign(self->g, trial->gradient);
    h->noise = trial->noise;
    h->value = trial->value;
    h->largest_value = fmax(h->largest_value, fabs(trial->value));
    const bool is_stale = choose_free(self);

    if (trial->sketch != NULL) {
        p2pi_inverse_take_sketch(&self->inverse, trial->sketch, trial->nodes);
        if (!self->learns_scales || self->inverse.head->columns >= self->b.dim)
            h->pairs.count = 0;
    }
    if (is_stale || trial->sketch != NULL)
        p2pi_inverse_factorise(&self->inverse);
}

/* Choose gamma so that H_0 fits the newest pair. */
static void
fit_gamma(p2pi_shared_model *self)
{
    p2pi_inverse_head *inverse = self->inverse.head;
    const double *is_free = self->inverse.is_free.data;
    p2p_vec y;
    const double sy = p2pi_pairs_newest(&self->pairs, &y);

    for (size_t k = 0; k < y.dim; k++)
        p2pi_doubles_of(self->change)[k] = is_free[k] * p2pi_doubles_of(y)[k];
    const double change = p2pi_inverse_gradient_norm(&self->inverse, self->change);

    self->head->steepest = change * (change / sy);
    p2pi_inverse_apply(&self->inverse, self->change);
    const double gamma = inverse->gamma * sy / p2pi_inner(y, self->change);

    if (gamma > 0 && isnormal(gamma))
        inverse->gamma = gamma;
}

/* Let H_0 follow a new pair or diagonal. The scales cannot change under a sketch, which refers to them. */
static void
refit_initial_matrix(p2pi_shared_model *self, double length)
{
    p2pi_model_head *h = self->head;

    if (self->learns_scales && !self->inverse.head->has_sketch) {
        p2pi_inverse_rescale(&self->inverse);
        h->radius *= length > 0 ? length_of(self, self->step) / length : 1; /* it must keep its meaning */
        h->noise = 0;
    }
    if (h->pairs.count > 0)
        fit_gamma(self);
}

/* ---- the next step */

/* Set x to the feasible point for this share of the step, in the type of the problem. Returns its gain. */
static double
try_step(p2pi_shared_model *self, double share)
{
    const double *b = self->b.data, *step = self->step.data;
    double *x = self->x.data, *move = self->change.data;

    for (size_t k = 0; k < self->x.dim; k++) {
        const p2pi_limits l = interval_of(self, k);
        const double entry = p2pi_clip(b[k] + share * step[k], l.lower, l.upper);

        x[k] = self->problem->type == P2P_F32 ? (double)(float)entry : entry;
        move[k] = x[k] - b[k];
    }
    return -p2pi_inner(self->slope, self->change);
}

/* Returns true if H has no curvature yet, so that only the radius gives the step a length. */
static bool
is_blind(const p2pi_shared_model *self)
{
    const p2pi_inverse_head *inverse = self->inverse.head;

    return self->head->steepest == 0 && !inverse->has_sketch && !inverse->has_measured_scales;
}

/* Shorten the step to the radius, and backtrack along its projected path. Returns the gain of x. */
static double
project_step(p2pi_shared_model *self)
{
    const double full = -p2pi_inner(self->slope, self->step),
                 reach = self->head->radius / length_of(self, self->step);
    double share = is_blind(self) ? reach : fmin(reach, 1), gain = 0;

    for (size_t i = 0; i < HALVINGS_MAX; i++, share /= 2)
        if ((gain = try_step(self, share)) > KEPT_SHARE * share * full)
            break;
    return gain;
}

/* Returns an upper estimate of the trace of H in the scaled variables, and sets *largest to one of its norm. */
static double
trace_of(const p2pi_shared_model *self, double *largest)
{
    const p2pi_pairs_head *pairs = &self->head->pairs;
    double trace = p2pi_inverse_trace(&self->inverse);

    *largest = 0;
    for (size_t i = 0; i < MIN(pairs->count, self->pairs.capacity); i++) {
        const double length = length_of(self, p2pi_nth(self->pairs.steps, i));

        trace += length * length / pairs->curvature[i];
        *largest = fmax(*largest, length * length / pairs->curvature[i]);
    }
    return trace;
}

/*
 * The rounding errors e of the mean should have e'H e = precision^2 gain. Rounding to a grid has the variance
 * spacing^2 / 12, and the errors of the nodes are independent.
 */
static void
choose_grid(p2pi_shared_model *self, double gain, double trace, size_t nodes)
{
    p2pi_model_head *h = self->head;
    const double precision = p2pi_model_precision(self->b.dim);

    h->spacing = precision * sqrt(12 * (double)nodes * gain / trace);
    if (!(h->spacing > 0))
        h->spacing = fmax(precision * sqrt(h->noise), SPACING_MIN);
}

/* If the quantisation errors of g explain half of the gain, x stays at b for one trip, which costs no gradient. */
static void
choose_step(p2pi_shared_model *self, size_t nodes)
{
    p2pi_model_head *h = self->head;
    double largest, gain = 0;
    const double trace = trace_of(self, &largest);

    p2p_vec_sub(self->step, p2p_view_of(self->b), p2p_view_of(self->start));
    h->size = length_of(self, self->step);
    h->slope = p2pi_inverse_gradient_norm(&self->inverse, self->slope);
    p2pi_assign(self->step, self->slope);
    p2pi_model_apply(self, self->step);
    p2p_vec_scale(self->step, -1);
    const double length = length_of(self, self->step), full = -p2pi_inner(self->slope, self->step);
    const bool needs_gradient = !(full > 2 * h->noise * trace) || h->rejections % REJECTIONS == REJECTIONS - 1;

    if (!needs_gradient && isfinite(length)) {
        pin_step(self);
        gain = project_step(self);
    }
    if (gain > 0 && isinf(h->radius) && !self->inverse.head->has_sketch)
        h->radius = length;
    h->stays = h->jumps = false;
    if (!(gain > 0))
        p2pi_model_stay(self);
    h->error = INFINITY;
    if (h->pairs.count > 0 || self->inverse.head->has_sketch)
        h->error = fmax(length, largest * (h->slope + sqrt(h->noise * (double)self->b.dim)));
    h->flattest = largest * h->steepest > 0 ? 1 / (largest * h->steepest) : 0;
    h->earlier_gain = h->gain;
    h->gain = h->stays ? fmin(fmax(full, 0), h->noise * trace) : gain;
    choose_grid(self, fmin(h->gain, fmax(full, 0)), trace, nodes);
}

/* The gain is that of the way back, which the grid and the radius must suit. */
void
p2pi_model_jump(p2pi_shared_model *self, size_t nodes)
{
    p2pi_model_head *h = self->head;
    const double length = length_of(self, self->step);
    double largest;

    try_step(self, 1);
    h->stays = false;
    h->jumps = true;
    h->gain = h->steepest * length * length;
    h->radius = fmax(h->radius, GROWTH * length);
    choose_grid(self, h->gain, trace_of(self, &largest), nodes);
}

/* The first step is Newton's with a sketch, and otherwise one of gradient descent. Without a curvature it is a guess. */
static void
plan_first_step(p2pi_shared_model *self, double curvature)
{
    if (curvature > 0) {
        self->inverse.head->gamma = 1 / curvature;
        self->head->steepest = curvature;
    }
    self->head->radius = is_blind(self) ? fmax(length_of(self, self->b) / JUMP, 1) : INFINITY;
}

bool
p2pi_model_advance(p2pi_shared_model *self, const p2pi_model_trial *trial)
{
    p2pi_model_head *h = self->head;
    const bool has_curvatures = trial->curvatures.data != NULL && !isinf(trial->rise);
    bool accepts = !isinf(trial->rise), has_pair = false;

    p2p_vec_sub(self->step, p2p_view_of(self->x), p2p_view_of(self->b));
    const double length = length_of(self, self->step);

    if (!h->stays && !h->jumps) { /* the pair of a jump would undo it in one step, whatever the curvature */
        const double rise = rise_of(self, trial);

        has_pair = !isinf(rise) && learn_pair(self, trial->gradient, length);
        accepts = judge_step(h, rise, length);
    }
    h->rejections = accepts && !h->stays ? 0 : h->rejections + 1;
    if (accepts)
        accept(self, trial);
    if (has_curvatures && p2pi_inverse_take_curvatures(&self->inverse, trial->curvatures, trial->nodes))
        h->pairs.count = 0;
    if (has_pair || has_curvatures)
        refit_initial_matrix(self, length);
    if (h->trips++ == 0)
        plan_first_step(self, trial->curvature);
    choose_step(self, trial->nodes);
    return accepts;
}
