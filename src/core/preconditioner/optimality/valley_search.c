/* Follows the slope along the floor of a valley (valley_search.h). Lengths are those of valley_floor.h. */
#include "core/preconditioner/optimality/valley_search.h"

#include "core/base/numeric/double_vectors.h"
#include "core/preconditioner/optimality/flat_subspace.h"
#include "core/preconditioner/optimality/slope_samples.h"

#include <math.h>
#include <stdlib.h>

/* ---- constants, chosen empirically */

/* The run has come along the valley if its move has this share of the span in that direction. */
static const double TRAVEL_SHARE = 0.25;
/* The slope is averaged over points within this share of the span. */
static const double CLOUD_SHARE = 1e-3;
/*
 * A slope without a minimum needs more than the usual margin, because it ends the run.
 * Test: test_a_solved_problem_gets_no_expensive_hessian.
 */
enum { RAY_MARGIN = 10 };

struct p2pi_valley_search {
    p2pi_valley_floor floor;
    enum { FINDING_FLOOR, SAMPLING, STRIDING, IN_SUBSPACE } stage;
    p2pi_flat_subspace subspace; /* only with a field */
    p2pi_slope_samples here;     /* at x */
    p2pi_slope_samples entrance; /* at the place on the floor that is nearest to x_0 */
    p2pi_slope_samples *sampled; /* one of the two */
    double slope, error, noise;  /* the mean at x, its standard error, and the noise of one sample */
    bool has_floor;              /* the first way back has found one */
    double stride;
    double reached, reached_slope; /* the longest stride with a clear slope */
    bool has_faded;                /* some stride has had less than half of the slope at x */
    p2pi_valley_finding finding;
    double memory[];
};

/* Returns true, and hands the search over, if there is a field and x is at its edge. */
static bool
meets_edge(p2pi_valley_search *self, const double *direction)
{
    if (self->floor.demand.field == NULL ||
        !p2pi_flat_subspace_prepare(&self->subspace, &self->floor, direction, self->memory))
        return false;
    self->stage = IN_SUBSPACE;
    return true;
}

p2p_status
p2pi_valley_search_new(const p2pi_step_space *space, p2pi_valley_demand demand, p2pi_valley_search **out)
{
    const size_t of_subspace = demand.field != NULL ? P2PI_SUBSPACE_VECTORS : 0;
    const size_t vectors =
        of_subspace + P2PI_FLOOR_VECTORS + (demand.field != NULL ? 2 * P2PI_EXCLUDED_FLOORS_MAX : 0);
    p2pi_valley_search *self = calloc(1, sizeof *self + vectors * space->dim * sizeof(double));

    *out = NULL;
    if (self == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory to test a stationary point of %zu parameters", space->dim);
    if (!p2pi_valley_floor_begin(&self->floor, space, demand, self->memory + of_subspace * space->dim)) {
        free(self);
        return P2P_OK;
    }
    meets_edge(self, self->floor.direction);
    *out = self;
    return P2P_OK;
}

void
p2pi_valley_search_probe(p2pi_valley_search *self, p2p_vec out)
{
    p2pi_valley_floor *floor = &self->floor;

    if (self->stage == FINDING_FLOOR) {
        p2pi_valley_floor_probe(floor, out);
        return;
    }
    if (self->stage == IN_SUBSPACE) {
        p2pi_flat_subspace_probe(&self->subspace, out);
        return;
    }
    const double step = self->stage == SAMPLING ? p2pi_slope_samples_place(self->sampled) : self->stride;

    p2pi_step_place(floor->space, floor->space->precond.origin, step, floor->along, out, floor->move);
}

bool
p2pi_valley_search_is_suspect(const p2pi_valley_search *self)
{
    return p2pi_valley_search_floors(self) > 1 || p2pi_valley_floor_is_flat(&self->floor, self->floor.lowest);
}

unsigned
p2pi_valley_search_floors(const p2pi_valley_search *self)
{
    return 1 + (self->stage == IN_SUBSPACE && self->has_floor) + self->floor.excluded;
}

static p2pi_step_state
begin_samples(p2pi_valley_search *self)
{
    if (!p2pi_valley_floor_is_flat(&self->floor, self->floor.least))
        return P2PI_STEP_IS_SHORT;
    self->has_floor = true;
    if (meets_edge(self, self->floor.along))
        return P2PI_STEP_NEEDS_PROBE;
    self->stage = SAMPLING;
    self->here = self->entrance = (p2pi_slope_samples){ .radius = CLOUD_SHARE * self->floor.span };
    self->entrance.centre = p2pi_valley_floor_place_of_start(&self->floor);
    self->sampled = &self->here;
    return P2PI_STEP_NEEDS_PROBE;
}

/*
 * Samples that agree exactly still have the errors of x. Rounded data tilt a level valley by half as much, however many
 * samples there are. In doubles, that is the likely cause of so faint a slope, but floats hide real ones.
 * Test: test_a_chain_that_can_move_as_a_whole_is_only_stationary.
 */
static double
noise_of(const p2pi_valley_search *self, const p2pi_slope_samples *samples)
{
    return fmax(p2pi_slope_samples_scatter(samples), p2pi_valley_floor_least_noise(&self->floor, self->floor.span));
}

/* Rounding also holds x off an imperfect floor, which adds the same slope to all samples. Test: seed 781893. */
static double
error_of(const p2pi_valley_search *self, const p2pi_slope_samples *samples)
{
    const double bias = self->floor.residual * p2pi_valley_floor_least_noise(&self->floor, self->floor.size);

    return fmax(noise_of(self, samples) / (self->floor.is_single ? sqrt(samples->count) : 2), bias);
}

/* Returns the mean curvature between the entrance and x. */
static double
secant_curvature(const p2pi_valley_search *self)
{
    const double rise = p2pi_slope_samples_mean(&self->entrance) - p2pi_slope_samples_mean(&self->here);

    return rise / self->entrance.centre;
}

/* Returns that curvature as a multiple of its standard error, or 0 without samples at the entrance. */
static double
significance(const p2pi_valley_search *self)
{
    if (self->entrance.count == 0)
        return 0;
    return secant_curvature(self) * fabs(self->entrance.centre) /
           hypot(error_of(self, &self->entrance), error_of(self, &self->here));
}

static double
allowed_blur(const p2pi_valley_search *self)
{
    return p2pi_valley_floor_allowed_blur(&self->floor, p2pi_slope_samples_scatter(&self->here));
}

/* Returns the standard error of the place of the minimum. A tilt belongs to the problem, so only the scatter counts. */
static double
blur(const p2pi_valley_search *self, double curvature)
{
    return p2pi_slope_samples_scatter(&self->here) / sqrt(self->here.count) / curvature;
}

/*
 * Returns the place that needs another batch, or NULL. Only floats need more than one, and a level valley seldom pays
 * for many, because they continue only while a mean leans to one side. Tests: seeds 590063 and 633533.
 */
static p2pi_slope_samples *
next_batch(p2pi_valley_search *self)
{
    const bool has_travelled =
        isfinite(allowed_blur(self)) && fabs(self->entrance.centre) > TRAVEL_SHARE * self->floor.span;
    const double z = significance(self);

    if (!self->floor.is_single || fabs(self->slope) >= P2PI_NOISE_MARGIN * self->noise)
        return NULL;
    if (has_travelled && self->entrance.count < self->here.count && z < P2PI_NOISE_MARGIN)
        return &self->entrance;
    if (p2pi_slope_samples_are_full(&self->here))
        return NULL;
    if (z >= P2PI_NOISE_MARGIN)
        return blur(self, secant_curvature(self)) > allowed_blur(self) / 2 ? &self->here : NULL;
    const bool leans =
        fabs(self->slope) > self->error && self->error > self->floor.least * self->floor.allowed_step / 2;

    return leans || z > 1 ? &self->here : NULL;
}

static p2pi_step_state
settle_at(p2pi_valley_search *self, double stride, p2pi_step_state state)
{
    const p2p_vec point = vec(self->floor.space->dim, self->floor.u);

    if (!(stride > self->floor.allowed_step && -self->reached_slope * stride > self->floor.demand.gain_min))
        return P2PI_STEP_IS_SHORT;
    p2pi_step_place(self->floor.space, self->floor.space->precond.origin, stride, self->floor.along, point,
                    self->floor.move);
    self->finding.point = p2p_view_of(point);
    self->finding.slope = -self->slope;
    return state;
}

/*
 * A slope that is lost in the noise would pass as level ground. If it was steeper at the entrance, however, the valley
 * has one minimum, and x passes only if it is near that. Test: seed 597749.
 */
static p2pi_step_state
locate_minimum(p2pi_valley_search *self)
{
    const double curvature = secant_curvature(self), stride = -self->slope / curvature;

    if (stride + 2 * blur(self, curvature) <= 2 * allowed_blur(self))
        return P2PI_STEP_IS_SHORT;
    self->finding.is_blurred = blur(self, curvature) > allowed_blur(self);
    return self->finding.is_blurred ? P2PI_STEP_IS_SHORT : settle_at(self, stride, P2PI_STEP_IS_LONG);
}

/*
 * Returns the slope at this place that comes only from having left the floor, as the rest of the gradient shows.
 * Tests: seeds 652174 and 741964.
 */
static double
slope_of_sides(const p2pi_valley_search *self, double place)
{
    return pow(p2pi_step_slope(self->floor.space, self->floor.change), 2) / place;
}

static p2pi_step_state
take_sample(p2pi_valley_search *self, double slope, bool hurries)
{
    if (self->sampled == &self->entrance)
        slope -= slope_of_sides(self, self->entrance.centre);
    if (!p2pi_slope_samples_add(self->sampled, slope))
        return P2PI_STEP_NEEDS_PROBE;
    self->slope = p2pi_slope_samples_mean(&self->here);
    self->noise = noise_of(self, &self->here);
    self->error = error_of(self, &self->here);
    self->sampled = next_batch(self);
    if (self->sampled != NULL && (!hurries || self->sampled->count == 0))
        return P2PI_STEP_NEEDS_PROBE;
    if (self->slope > 0)
        p2p_vec_scale(vec(self->floor.space->dim, self->floor.along), -1);
    self->slope = self->reached_slope = -fabs(self->slope);
    if (significance(self) >= P2PI_NOISE_MARGIN && -self->slope < P2PI_NOISE_MARGIN * self->error)
        return locate_minimum(self);
    self->stage = STRIDING;
    self->stride = self->floor.allowed_step;
    return P2PI_STEP_NEEDS_PROBE;
}

static bool
is_contradicted(const p2pi_valley_search *self, double slope, double value)
{
    return slope < 0 && p2pi_valley_floor_contradicts(&self->floor, fmax(self->slope, slope) * self->stride, value);
}

/*
 * Returns true if f has fallen as the slope predicts, but not yet by enough to count. Nearly equal columns can put the
 * minimum thousands of spans away. Test: seed 621264.
 */
static bool
promises_gain(const p2pi_valley_search *self, double slope, double value)
{
    const double fall = self->floor.demand.value - value;

    return slope < self->slope / 2 && fall > -self->slope * self->stride / 2 && fall < self->floor.demand.gain_min;
}

/* The strides have met an obstacle. Returns true, and hands the search over, if there is a field and a clear slope. */
static bool
enters_subspace(p2pi_valley_search *self)
{
    if (self->floor.demand.field == NULL || !p2pi_flat_subspace_admits(&self->floor) ||
        !(-self->slope > P2PI_NOISE_MARGIN * self->noise))
        return false;
    self->stage = IN_SUBSPACE;
    return true;
}

/*
 * A slope that fades without changing its sign belongs to an infimum, as with separable data, and is no error. One that
 * is lost in the noise at x may still appear beside a saddle point. If f has clearly fallen, the slope may only have
 * faded because the straight line has left the floor (seed 583127).
 */
static p2pi_step_state
take_stride(p2pi_valley_search *self, double slope, double value)
{
    const double margin = P2PI_NOISE_MARGIN * self->noise * (1 + self->stride / self->floor.size);
    const bool has_slope = self->reached_slope < -P2PI_NOISE_MARGIN * self->error;
    const bool is_last =
        self->stride >= P2PI_VALLEY_SPANS_MAX * self->floor.span && !promises_gain(self, slope, value);

    if (is_contradicted(self, slope, value) || !(has_slope || slope < -margin))
        return P2PI_STEP_IS_SHORT;
    /* In floats, the margin grows as fast as a faint curvature raises the slope. Test: seed 590609. */
    const double last_margin = P2PI_NOISE_MARGIN * self->noise + slope_of_sides(self, self->stride);

    if (slope > (is_last && self->floor.is_single ? last_margin : margin)) {
        const double curvature = (slope - self->reached_slope) / (self->stride - self->reached);

        if (enters_subspace(self))
            return P2PI_STEP_NEEDS_PROBE;
        self->finding.is_blurred = blur(self, curvature) > allowed_blur(self);
        return settle_at(self, self->reached - self->reached_slope / curvature, P2PI_STEP_IS_LONG);
    }
    self->has_faded |= slope > self->slope / 2 + margin;
    if (is_last) {
        const bool persists = !self->has_faded && self->reached_slope < -RAY_MARGIN * self->noise;
        const bool has_fallen =
            self->floor.demand.gain_min > 0 && self->floor.demand.value - value > self->floor.demand.gain_min;

        if (!persists && !has_fallen)
            return P2PI_STEP_IS_SHORT;
        return settle_at(self, self->stride, persists ? P2PI_STEP_IS_ENDLESS : P2PI_STEP_IS_LONG);
    }
    if (slope < -margin) {
        self->reached = self->stride;
        self->reached_slope = slope;
    }
    self->stride *= P2PI_VALLEY_GROWTH;
    return P2PI_STEP_NEEDS_PROBE;
}

/* The probe lies outside the domain of f. */
static p2pi_step_state
take_undefined(p2pi_valley_search *self)
{
    if (self->stage == IN_SUBSPACE)
        return p2pi_flat_subspace_retreat(&self->subspace, &self->finding);
    return self->stage == STRIDING && enters_subspace(self) ? P2PI_STEP_NEEDS_PROBE : P2PI_STEP_IS_SHORT;
}

p2pi_step_state
p2pi_valley_search_take(p2pi_valley_search *self, p2p_view g, double value, bool hurries)
{
    const size_t dim = self->floor.space->dim;

    if (p2p_vec_first_nonfinite(g) < dim)
        return take_undefined(self);
    p2pi_step_gradient(self->floor.space, g, self->floor.change);
    if (self->stage == IN_SUBSPACE)
        return p2pi_flat_subspace_take(&self->subspace, value, hurries, &self->finding);
    if (self->stage == FINDING_FLOOR)
        return p2pi_valley_floor_take(&self->floor, hurries) ? begin_samples(self) : P2PI_STEP_NEEDS_PROBE;
    const double slope = dot(dim, self->floor.along, self->floor.change);

    return self->stage == SAMPLING ? take_sample(self, slope, hurries) : take_stride(self, slope, value);
}

p2pi_valley_finding
p2pi_valley_search_finding(const p2pi_valley_search *self)
{
    p2pi_valley_finding finding = self->finding;

    finding.span = self->floor.span;
    return finding;
}
