/* The directions and the points of the walks at one site (walker.h). */
#include "core/judge/numerics/walker.h"

#include "core/base/crc32.h"
#include "core/base/numeric/probe_direction.h"
#include "core/problem/limits.h"

#include <float.h>
#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <p2popt/random.h>
#include <string.h>
#include <sys/param.h>

/* ---- constants, chosen empirically */

/* Without an objective, the first steps are too short to show a witness, and would each cost a gradient. */
enum { STEPS_WITHOUT_SLOPES = 2 };
/* The points of the cloud are multiples of x, which differ by this share. */
static const double CLOUD_SPACING = 0x1p-22;
/* The step whose projection gives a tangent. */
static const double TANGENT_STEP = 0x1p-10;
/* This direction of every screen and fan is for the stuck entries, if there are any. */
enum { STUCK_DIRECTION = 1 };
/* A site ends a walk once the curvature has raised its own f by this share, so that it stays near x if it can. */
static const double REACH_SHARE = 1e-2;
/* An entry that a bound or a kink holds is less suspect by this factor. */
enum { HELD_DISCOUNT = 4096 };
/* Rounding errors of a rise, as a multiple of the machine epsilon. */
enum { SLOPE_ROUNDINGS = 16 };

/* ---- directions */

static double
scale_of(const p2pi_walk_ground *ground, size_t k)
{
    return ground->scale != NULL ? ground->scale(ground->user, k) : 1;
}

/* A user's prox does not tell where its kinks are, but they are usually at 0. */
static bool
is_held(const p2pi_walk_ground *ground, size_t k)
{
    const double x_k = p2p_vec_get(ground->x, k);

    return p2pi_is_at_limit(p2pi_limits_of(ground->problem, k), x_k) ||
           (x_k == 0 && ground->problem->user.prox != NULL);
}

/*
 * An entry is the more suspect the flatter f is along it, and the smaller it has stayed. One that is held competes only
 * with a huge scale, with which a random direction would leap over its minimum. Test: test_a_penalty_hides_no_wrong_entry.
 */
static double
suspicion_of(const p2pi_walk_ground *ground, size_t k)
{
    const double size = fabs(p2p_vec_get(ground->x, k));

    return scale_of(ground, k) / (is_held(ground, k) ? HELD_DISCOUNT * fmax(size, 1) : size);
}

/* Returns the entry of axis j: that entry, or in a large problem the most suspect of an equal share of them. */
static size_t
entry_of_axis(const p2pi_walk_ground *ground, size_t j)
{
    size_t chosen = j;

    for (size_t k = j; k < ground->x.dim; k += p2pi_walk_axes(ground->x.dim))
        if (suspicion_of(ground, k) > suspicion_of(ground, chosen))
            chosen = k;
    return chosen;
}

/* A wrong gradient may press an entry against its limit, and a symmetry may keep it on a saddle point at 0. */
static bool
is_stuck(const p2pi_walk_ground *ground, size_t k)
{
    return is_held(ground, k) || p2p_vec_get(ground->x, k) == 0;
}

static bool
has_stuck_entry(const p2pi_walk_ground *ground)
{
    for (size_t k = 0; k < ground->x.dim; k++)
        if (is_stuck(ground, k))
            return true;
    return false;
}

static bool
has_free_zero(const p2pi_walk_ground *ground)
{
    for (size_t k = 0; k < ground->x.dim; k++)
        if (p2p_vec_get(ground->x, k) == 0 && !is_held(ground, k))
            return true;
    return false;
}

/*
 * Turn a vector of the preconditioned variables into a direction as long as x, in which the flat ones then prevail. It
 * moves either the stuck entries alone, or none that a bound or a kink holds, because its slope would hide all others.
 * A focus other than 0 selects the entries instead.
 */
static void
shape_direction(const p2pi_walk_ground *ground, bool is_for_stuck, uint32_t focus, double *v)
{
    const bool has_shape = ground->shape != NULL && !is_for_stuck && focus == 0; /* it leaves out the held entries */
    double size = 0, length = 0, largest = 0;

    if (has_shape)
        ground->shape(ground->user, v);
    for (size_t k = 0; k < ground->x.dim; k++) {
        const double x_k = p2p_vec_get(ground->x, k), t_k = scale_of(ground, k);
        const bool moves = is_for_stuck ? is_stuck(ground, k) : !is_held(ground, k);

        if (!(focus > 0 ? p2pi_walk_is_in_focus(focus, k, is_stuck(ground, k)) : moves))
            v[k] = 0;
        v[k] *= has_shape ? 1 : t_k;
        size += x_k / t_k * (x_k / t_k);
        length += v[k] / t_k * (v[k] / t_k);
        largest = fmax(largest, fabs(v[k]));
    }
    if (length > 0)
        p2p_vec_scale((p2p_vec){ v, ground->x.dim, P2P_F64 }, size > 0 ? sqrt(size / length) : 1 / largest);
}

/* A prox with so short a step only projects. If it fails, the point is not finite and ends its walk. */
static void
project(p2pi_walker *self)
{
    p2p_problem *problem = self->ground.problem;

    if (p2p_vec_first_nonfinite(p2p_view_of(self->point)) < self->point.dim)
        return;
    if (p2p_problem_prox(problem, FLT_MIN, self->point) != P2P_OK)
        p2p_vec_fill(self->point, NAN);
}

/* Returns true if the set has changed this step along the direction. */
static bool
place_along(p2pi_walker *self, double step)
{
    for (size_t k = 0; k < self->point.dim; k++)
        p2p_vec_set(self->point, k, p2p_vec_get(self->ground.x, k) + step * self->direction[k]);
    const double length = p2p_vec_distance(p2p_view_of(self->point), self->ground.x);

    project(self);
    return p2p_vec_distance(p2p_view_of(self->point), self->ground.x) < (1 - CLOUD_SPACING) * length;
}

/*
 * On the edge of a ball, one walk of a direction would climb into the ball, and so hide a descent along the edge. A
 * projected step makes both of them tangents. Test: test_a_set_or_a_penalty_excuses_no_wrong_gradient.
 */
static void
follow_edge(p2pi_walker *self)
{
    if (p2pi_is_separable_minimisation(self->ground.problem))
        return;
    if (!place_along(self, TANGENT_STEP) && !place_along(self, -TANGENT_STEP))
        return;
    for (size_t k = 0; k < self->point.dim; k++)
        self->direction[k] =
            (p2p_vec_get(p2p_view_of(self->point), k) - p2p_vec_get(self->ground.x, k)) / TANGENT_STEP;
}

static void
orient(p2pi_walker *self, size_t j)
{
    const p2pi_walk_ground *ground = &self->ground;
    const size_t dim = ground->x.dim, randoms = p2pi_walk_random_directions(dim);
    double *v = self->direction;

    if (self->oriented == j + 1)
        return;
    self->oriented = j + 1;
    if (j < randoms) {
        const uint32_t focus = self->order.focus > 0 && j < P2PI_SCREENED ? p2pi_walk_half(self->order.focus, j) : 0;
        p2p_random random = p2p_random_open(j, 0, 0, P2P_STREAM_METHOD);

        p2p_random_uniform(&random, dim, v);
        for (size_t k = 0; k < dim; k++)
            v[k] = focus > 0 ? p2pi_direction_entry(k, 0) : v[k] - 0.5; /* a focus must not overlook any entry */
        shape_direction(ground, j == STUCK_DIRECTION && has_stuck_entry(ground), focus, v);
        follow_edge(self);
        return;
    }
    memset(v, 0, dim * sizeof *v);
    const size_t k = entry_of_axis(ground, j - randoms);

    v[k] = p2p_vec_get(ground->x, k) != 0 ? fabs(p2p_vec_get(ground->x, k)) : 1;
}

void
p2pi_walker_place(p2pi_walker *self, uint32_t walk, double step)
{
    orient(self, walk / 2);
    place_along(self, walk % 2 ? -step : step);
}

void
p2pi_walker_place_start(p2pi_walker *self)
{
    p2p_vec_convert(self->point, self->ground.start);
    project(self);
}

static double
slope_to_point(const p2pi_walker *self, p2p_view g)
{
    double slope = 0;

    for (size_t k = 0; k < g.dim; k++)
        slope += p2p_vec_get(g, k) * (p2p_vec_get(p2p_view_of(self->point), k) - p2p_vec_get(self->ground.x, k));
    return slope;
}

double
p2pi_walker_slope(p2pi_walker *self, uint32_t walk, p2p_view g)
{
    p2pi_walker_place(self, walk, 1);
    return slope_to_point(self, g);
}

double
p2pi_walker_slope_to_start(p2pi_walker *self, p2p_view g)
{
    p2pi_walker_place_start(self);
    return slope_to_point(self, g);
}

/* ---- the points of an order */

enum { AT_START = P2PI_CLOUD_POINTS, FIRST_STEP_INDEX };

static bool
is_section(const p2pi_walker *self)
{
    return self->order.stage == P2PI_WALK_SECTION;
}

/* The two walks of a direction take turns, so that the sum of their rises shows the curvature. */
static size_t
walk_at(const p2pi_walker *self)
{
    const size_t i = self->index - FIRST_STEP_INDEX;

    return is_section(self) ? 0 : i / (2 * P2PI_WALK_STEPS) * 2 + i % 2;
}

static size_t
step_at(const p2pi_walker *self)
{
    const size_t i = self->index - FIRST_STEP_INDEX;

    return is_section(self) ? i : i % (2 * P2PI_WALK_STEPS) / 2;
}

static bool
is_finished(const p2pi_walker *self)
{
    return self->index >=
           FIRST_STEP_INDEX + (is_section(self) ? P2PI_SECTION_STEPS : self->sums->count * P2PI_WALK_STEPS);
}

static void
shorten_walk(const p2pi_walker *self, size_t w, size_t length)
{
    self->sums->of[w].length = MIN(self->sums->of[w].length, length);
}

/* A user's prox may belong to a regulariser whose value is unknown. Only a projection leaves its results unchanged. */
static double
regulariser_at(p2pi_walker *self, p2p_view y)
{
    p2p_problem *problem = self->ground.problem;
    double psi;

    if (problem->user.prox != NULL && problem->user.regulariser == NULL) {
        p2p_vec_copy(self->other, y);
        if (p2p_problem_prox(problem, 1, self->other) != P2P_OK ||
            p2p_vec_distance(p2p_view_of(self->other), y) >
                SLOPE_ROUNDINGS * p2p_dtype_epsilon(y.type) * p2p_vec_norm2(y))
            return NAN;
    }
    return p2p_problem_regulariser(problem, y, &psi) == P2P_OK ? problem->weight * psi : NAN;
}

void
p2pi_walker_omit_regulariser(p2pi_walker *self, double weight)
{
    for (size_t j = 0; j < P2PI_SECTION_STEPS; j++) {
        p2pi_walker_place(self, self->order.walk, p2pi_walk_step(self->order, j));
        self->sums->of[0].rise[j] -=
            weight / self->ground.problem->weight * regulariser_at(self, p2p_view_of(self->point));
    }
}

/* A gradient cannot contradict itself, but without a Hessian, only a walk finds a saddle point among entries at 0. */
static bool
takes_direction(const p2pi_walker *self, size_t j)
{
    const p2pi_walk_ground *ground = &self->ground;

    if (self->order.stage == P2PI_WALK_LADDER)
        return (self->order.walk >> j & 1) != 0;
    if (self->order.stage != P2PI_WALK_SCREEN || !isnan(self->value) || ground->is_in_step)
        return true;
    return j == STUCK_DIRECTION && ground->shape == NULL && has_free_zero(ground);
}

void
p2pi_walker_begin(p2pi_walker *self, double value)
{
    const p2pi_walk_ground *ground = &self->ground;
    const bool has_value = isfinite(value);

    self->value = has_value ? value : NAN;
    self->psi = regulariser_at(self, ground->x);
    self->oriented = 0;
    self->reach = has_value ? REACH_SHARE * fabs(value) : 0;
    self->index = is_section(self) ? FIRST_STEP_INDEX : 0;
    self->has_ended[0] = self->has_ended[1] = false;
    self->sums->totals.size += has_value ? fabs(value) : 0;
    self->sums->totals.slopes += !has_value;
    p2pi_walk_sums_join_start(
        self->sums, p2pi_crc32(0, ground->start.data, ground->start.dim * p2p_dtype_size(ground->start.type)) | 1);
    if (self->order.stage != P2PI_WALK_SCREEN || takes_direction(self, STUCK_DIRECTION))
        return;
    for (size_t w = 0; w < self->sums->count; w++)
        self->sums->of[w].length = 0;
    self->index = FIRST_STEP_INDEX + self->sums->count * P2PI_WALK_STEPS;
}

static void
end_walks(p2pi_walker *self)
{
    self->has_ended[0] = self->has_ended[1] = true;
}

/*
 * The slopes of the sites cancel only in the sum, so a site ends a pair of walks by the sum of their rises, which lacks
 * the slope. If one of them has left the domain of f, the other is on its own. A step is withdrawn once the rounding
 * errors of that cancellation could pass for a descent.
 */
static void
end_walks_if_steep(p2pi_walker *self, double rise)
{
    const size_t w = walk_at(self);
    const double first = self->first_rise, rounding = SLOPE_ROUNDINGS * p2p_dtype_epsilon(self->point.type);

    self->has_ended[w % 2] |= !isfinite(rise);
    self->first_rise = rise;
    if (w % 2 == 0)
        return;
    if (!isfinite(rise + first)) {
        if (fmax(fabs(rise), fabs(first)) > self->reach / REACH_SHARE)
            end_walks(self);
        return;
    }
    if (rise + first > self->reach)
        end_walks(self);
    if (rounding * fabs(rise - first) > fmax(fabs(rise + first), self->reach * REACH_SHARE * REACH_SHARE)) {
        shorten_walk(self, w - 1, step_at(self));
        shorten_walk(self, w, step_at(self));
        end_walks(self);
    }
}

static void
add_rise(p2pi_walker *self, double rise)
{
    p2pi_walk_totals *totals = &self->sums->totals;

    if (self->index < P2PI_CLOUD_POINTS)
        totals->cloud[self->index] += rise;
    else if (self->index == AT_START) {
        totals->start += rise;
        self->reach =
            fmax(self->reach, REACH_SHARE * (isnan(self->value) ? 1 : REACH_SHARE * REACH_SHARE) * fabs(rise));
    } else {
        p2pi_walk_rises *walk = &self->sums->of[walk_at(self)];

        walk->rise[step_at(self)] += rise;
        if (!is_section(self) && !self->ground.is_in_step)
            end_walks_if_steep(self, rise);
    }
    self->index++;
}

/* Returns false if the walk of the current index has ended at this site. */
static bool
place_step(p2pi_walker *self)
{
    const size_t w = walk_at(self), j = step_at(self);

    if (j == 0)
        self->has_ended[w % 2] = false;
    if (self->has_ended[w % 2] || j >= p2pi_walk_steps(self->order.stage) || !takes_direction(self, w / 2)) {
        shorten_walk(self, w, j);
        return false;
    }
    p2pi_walker_place(self, is_section(self) ? self->order.walk : (uint32_t)w, p2pi_walk_step(self->order, j));
    return true;
}

static bool
place_next(p2pi_walker *self)
{
    if (self->index > AT_START)
        return place_step(self);
    if (self->index == AT_START) {
        p2pi_walker_place_start(self);
        return true;
    }
    p2p_vec_convert(self->point, self->ground.x);
    p2p_vec_scale(self->point, 1 - CLOUD_SPACING * (double)(self->index + 1));
    project(self);
    return true;
}

static bool
is_too_near_for_slopes(const p2pi_walker *self)
{
    if (!isnan(self->value) || is_section(self) || self->index == AT_START)
        return false;
    return self->index < AT_START || (self->order.stage != P2PI_WALK_LADDER && step_at(self) < STEPS_WITHOUT_SLOPES);
}

bool
p2pi_walker_next(p2pi_walker *self)
{
    const p2p_view y = p2p_view_of(self->point);

    while (!is_finished(self)) {
        if (!place_next(self) || p2p_vec_first_nonfinite(y) < y.dim)
            add_rise(self, NAN);
        else if (p2p_vec_distance(y, self->ground.x) == 0 || is_too_near_for_slopes(self))
            add_rise(self, 0);
        else
            return true;
    }
    return false;
}

/*
 * The first two steps of a walk separate the error of the gradient from the curvature. The opposite walk does not
 * suffice for that, because bounds let it move other entries.
 */
static void
compare_with_gradient(const p2pi_walker *self, double value)
{
    const bool is_first_order = self->order.stage == P2PI_WALK_SCREEN || self->order.stage == P2PI_WALK_FAN;

    if (!is_first_order || self->index < FIRST_STEP_INDEX || walk_at(self) >= 2 * P2PI_SCREENED || step_at(self) > 1)
        return;
    const double ratio = p2pi_walk_step(self->order, 1) / p2pi_walk_step(self->order, 0);
    const double excess = value - (self->value - self->psi) - slope_to_point(self, self->ground.gradient);
    const double share = excess / (ratio * (ratio - 1));
    const size_t w = walk_at(self);

    self->sums->totals.error[w / 2] += (w % 2 ? -1 : 1) * (step_at(self) == 0 ? ratio * ratio : -1) * share;
    self->sums->totals.bend[w / 2] += (step_at(self) == 0 ? -ratio : 1) * share;
}

void
p2pi_walker_take(p2pi_walker *self, double value, p2p_view g)
{
    const p2p_view y = p2p_view_of(self->point);
    const double psi = regulariser_at(self, y);
    const double rise = isnan(self->value) ? slope_to_point(self, g) + psi - self->psi : value + psi - self->value;

    if (!isnan(self->value))
        compare_with_gradient(self, value);
    add_rise(self, isfinite(rise) && !isnan(self->psi) ? rise : NAN);
}

void
p2pi_walker_call(p2pi_walker *self)
{
    p2p_problem *problem = self->ground.problem;
    double value;

    while (problem->user.objective != NULL && !isnan(self->value) && p2pi_walker_next(self)) {
        const bool has_value = p2p_problem_value(problem, p2p_view_of(self->point), NULL, 0, &value) == P2P_OK;

        p2pi_walker_take(self, has_value ? value : NAN, (p2p_view){ 0 });
    }
}
