/*
 * Finds the floor of a valley, and follows its slope (valley_search.h). All lengths are |. / t|, so that the usual
 * curvature is about 1. The *span* is the size of x without an offset.
 */
#include "core/preconditioner/optimality/valley_search.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/probe_direction.h"
#include "core/preconditioner/optimality/slope_samples.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- constants, chosen empirically */

/* H u is measured again once |H u| / |u| has fallen to this share. */
static const double REMEASURED_SHARE = 0.03;
/* It is also measured again if a step changes u'H u by less than this share. Seed 570883 needs the slow steps. */
static const double STUCK_SHARE = 1e-4;
/* u lies on the floor once a measurement leaves this share of the curvature of the one before. */
static const double FLOOR_SHARE = 0.8;
/* The probes of the way back begin at the measured point, and have this share of its displacement. */
static const double PROBE_SHARE = 0.125;
/* In floats, |H u|^2 must also fall to this share of the epsilon, or it would pass for the curvature of the valley. */
static const double FLOOR_ERROR = 0.01;
/* While |H u| is this many times too large, the way back survives so many measurements without progress. */
enum { ROUGH_MARGIN = 8, SETBACKS_MAX = 2 };
/* The run has come along the valley if its move has this share of the span in that direction. */
static const double TRAVEL_SHARE = 0.25;
/* The slope is averaged over points within this share of the span. */
static const double CLOUD_SHARE = 1e-3;
/* A slope counts above this multiple of its noise. */
enum { NOISE_MARGIN = 3 };
/* A slope without a minimum needs more, because it ends the run. Test: test_a_solved_problem_gets_no_expensive_hessian. */
enum { RAY_MARGIN = 10 };
/* Each stride is this many times as long as the previous one, up to so many spans. */
enum { GROWTH = 8, SPANS_MAX = 16 };
/* Rounding errors of f, as a multiple of the machine epsilon. */
enum { VALUE_ROUNDINGS = 16 };

enum { VECTORS = 9 };

struct p2pi_valley_search {
    const p2pi_step_space *space;
    p2pi_valley_demand demand;
    enum { DISPLACING, RETURNING, SAMPLING, STRIDING } stage;
    double epsilon, size, span;
    double length;   /* of a measured displacement */
    double kept;     /* the share of the displacement that u had when it was last measured */
    double least;    /* the curvature along `floor` */
    double residual; /* and |H floor| */
    double lowest;   /* the least curvature of u since then */
    unsigned setbacks;
    p2pi_slope_samples here;     /* at x */
    p2pi_slope_samples entrance; /* at the place on the floor that is nearest to x_0 */
    p2pi_slope_samples *sampled; /* one of the two */
    double slope, error, noise;  /* the mean at x, its standard error, and the noise of one sample */
    double stride;
    double reached, reached_slope; /* the longest stride with a clear slope */
    bool has_faded;                /* some stride has had less than half of the slope at x */
    p2pi_valley_finding finding;
    double *g;              /* at x */
    double *u, *product;    /* the displacement, and H u */
    double *base, *at_base; /* x + u when it was last measured, and the gradient there */
    double *direction;      /* of the next probe */
    double *move, *change;  /* from x or the base to the probe, and of the gradient */
    double *floor;          /* the flattest u so far, of length 1 */
    double memory[];
};

static double
length_of(const p2pi_valley_search *self, const double *v)
{
    return p2pi_step_distance(self->space, v, NULL);
}

static void
begin_displacement(p2pi_valley_search *self, double length)
{
    self->length = length;
    self->kept = 1;
    self->least = self->lowest = self->residual = INFINITY;
    p2pi_step_at_random(self->space, self->demand.start, self->demand.number, self->direction);
    for (size_t k = 0; self->demand.flat != NULL && k < self->space->dim; k++)
        self->direction[k] = self->direction[k] != 0 ? self->demand.flat[k] : 0;
    self->demand.flat = NULL; /* it is only borrowed for the first displacement */
}

p2p_status
p2pi_valley_search_new(const p2pi_step_space *space, p2pi_valley_demand demand, p2pi_valley_search **out)
{
    const size_t dim = space->dim;
    p2pi_valley_search *self = calloc(1, sizeof *self + VECTORS * dim * sizeof(double));

    *out = NULL;
    if (self == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory to test a stationary point of %zu parameters", dim);
    *self = (p2pi_valley_search){ .space = space, .demand = demand };
    double **const vectors[VECTORS] = { &self->g,      &self->u,     &self->product, &self->direction, &self->move,
                                        &self->change, &self->floor, &self->base,    &self->at_base };

    for (size_t i = 0; i < VECTORS; i++)
        *vectors[i] = self->memory + i * dim;
    if (demand.start.dim > 0)
        p2p_vec_convert(vec(dim, self->u), demand.start);
    self->epsilon = p2p_dtype_epsilon(space->problem->type);
    self->size = length_of(self, space->precond.origin);
    self->span = fmax(p2pi_step_distance(space, space->precond.origin, self->u), sqrt(self->epsilon) * self->size);
    /* Between the rounding errors of x, which an offset enlarges (seed 634989), and the change of the Hessian. */
    begin_displacement(self, sqrt(sqrt(self->epsilon * fmax(self->size / self->span, 1))) * self->span);
    p2pi_step_gradient(space, view(dim, space->precond.gradient), self->g);
    if (isnormal(self->length / length_of(self, self->direction)))
        *out = self;
    else
        free(self);
    return P2P_OK;
}

void
p2pi_valley_search_probe(p2pi_valley_search *self, p2p_vec out)
{
    const double *x = self->space->precond.origin;

    if (self->stage >= SAMPLING) {
        const double step = self->stage == SAMPLING ? p2pi_slope_samples_place(self->sampled) : self->stride;

        p2pi_step_place(self->space, x, step, self->floor, out, self->move);
        return;
    }
    const double share = self->length / length_of(self, self->direction);

    if (self->stage == RETURNING) {
        p2pi_step_place(self->space, self->base, PROBE_SHARE * share, self->direction, out, self->move);
        return;
    }
    p2pi_step_place(self->space, x, share, self->direction, out, self->move);
    p2p_vec_convert(vec(self->space->dim, self->base), p2p_view_of(out));
}

/* ---- the floor */

static double
allowed_step(const p2pi_valley_search *self)
{
    return self->demand.allowed * self->span;
}

/* The error along the floor is at most the residual and its noise, divided by the curvature. */
static bool
is_flat(const p2pi_valley_search *self, double curvature)
{
    return curvature * allowed_step(self) <= p2pi_step_slope(self->space, self->g) + self->epsilon * self->size;
}

bool
p2pi_valley_search_is_suspect(const p2pi_valley_search *self)
{
    return is_flat(self, self->lowest);
}

static bool
is_single(const p2pi_valley_search *self)
{
    return self->space->problem->type == P2P_F32;
}

/* Returns the place on the floor that is nearest to x_0, by the polarisation identity. Overwrites u. */
static double
place_of_start(p2pi_valley_search *self)
{
    const size_t dim = self->space->dim;
    const p2p_vec back = vec(dim, self->u);

    p2p_vec_zero(back);
    if (self->demand.start.dim > 0)
        p2p_vec_convert(back, self->demand.start);
    p2p_vec_axpy(back, -1, view(dim, self->space->precond.origin));
    p2p_vec_scale(back, 1 / self->span);
    const double length = length_of(self, self->u), gap = p2pi_step_distance(self->space, self->u, self->floor);

    return self->span * (length * length + 1 - gap * gap) / 2;
}

static p2pi_step_state
end_return(p2pi_valley_search *self)
{
    self->stage = SAMPLING;
    self->here = self->entrance = (p2pi_slope_samples){ .radius = CLOUD_SHARE * self->span };
    self->entrance.centre = place_of_start(self);
    self->sampled = &self->here;
    return is_flat(self, self->least) ? P2PI_STEP_NEEDS_PROBE : P2PI_STEP_IS_SHORT;
}

static void
set_floor(p2pi_valley_search *self, const double *v)
{
    const size_t dim = self->space->dim;

    p2p_vec_combine(vec(dim, self->floor), 1 / length_of(self, v), view(dim, v), 0, view(dim, v));
}

/* Make the move the displacement. */
static void
begin_return(p2pi_valley_search *self)
{
    const size_t dim = self->space->dim;

    memcpy(self->at_base, self->change, dim * sizeof *self->u);
    memcpy(self->u, self->move, dim * sizeof *self->u);
    p2p_vec_sub(vec(dim, self->product), view(dim, self->change), view(dim, self->g));
}

/* One step of conjugate gradients. Returns false if the curvature along the move is not positive. */
static bool
minimise_along_move(p2pi_valley_search *self)
{
    const size_t dim = self->space->dim;

    p2p_vec_axpy(vec(dim, self->change), -1, view(dim, self->at_base));
    const double bend = dot(dim, self->move, self->change);

    if (!(bend > 0))
        return false;
    const double share = -dot(dim, self->product, self->move) / bend;

    p2p_vec_axpy(vec(dim, self->u), share, view(dim, self->move));
    p2p_vec_axpy(vec(dim, self->product), share, view(dim, self->change));
    p2pi_step_descent(self->space, self->product, self->direction);
    p2p_vec_axpy(vec(dim, self->direction), -dot(dim, self->direction, self->change) / bend, view(dim, self->move));
    return true;
}

static p2pi_step_state
measure(p2pi_valley_search *self, const double *displacement)
{
    memcpy(self->direction, displacement, self->space->dim * sizeof *self->u);
    self->stage = DISPLACING;
    return P2PI_STEP_NEEDS_PROBE;
}

/* Returns true if u may still become flatter. A kink can raise the curvature on the way (seed 632679). */
static bool
is_descending(const p2pi_valley_search *self, double curvature, double residual)
{
    if (curvature > self->epsilon)
        return curvature < FLOOR_SHARE * self->least || !is_flat(self, curvature);
    return is_single(self) && residual * residual > FLOOR_ERROR * self->epsilon &&
           residual < FLOOR_SHARE * self->residual;
}

/* Returns true if neither noise nor its curvature explains the residual of a floor in floats. Test: seed 761003. */
static bool
is_rough(const p2pi_valley_search *self)
{
    const double explained = self->epsilon * self->size / self->length + fabs(self->least);

    return is_single(self) && self->residual > ROUGH_MARGIN * explained;
}

/*
 * Returns false if u lies on the floor. That is the move as it was intended, because rounding an x with an offset adds
 * far more curvature than a valley has (seed 592051). Steps that have followed only noise leave the previous floor.
 */
static bool
note_measurement(p2pi_valley_search *self, double curvature, double residual)
{
    const bool descends = is_descending(self, curvature, residual);

    if (descends || residual < self->residual) {
        set_floor(self, self->direction);
        self->least = curvature;
        self->residual = residual;
    }
    p2pi_step_descent(self->space, self->product, self->direction);
    return descends || (is_rough(self) && self->setbacks++ < SETBACKS_MAX);
}

/*
 * Returns true if the displacement has been too long for one Hessian, and begins again with the shortest that
 * rounding allows. Far along a valley, a small share of x can saturate a loss. Test: seed 681253.
 */
static bool
try_shorten(p2pi_valley_search *self, double curvature)
{
    const double shortest = self->size * sqrt(self->epsilon / FLOOR_ERROR);

    if (curvature < FLOOR_SHARE * self->least || is_flat(self, curvature) || self->length <= GROWTH * shortest)
        return false;
    begin_displacement(self, shortest);
    return true;
}

/*
 * The errors of the probes add up in H u, while u shrinks. Before they could explain its curvature, u is therefore
 * lengthened and measured again, which also follows the kinks of a Hessian (seed 570897) and restarts conjugate
 * gradients that noise has stopped (seed 583331).
 */
static p2pi_step_state
take_probe(p2pi_valley_search *self, bool hurries)
{
    const size_t dim = self->space->dim;
    const bool is_measured = self->stage == DISPLACING;
    const double before = dot(dim, self->u, self->product);

    if (is_measured)
        begin_return(self);
    else if (!minimise_along_move(self)) /* the move is itself flat, or leads off a saddle point */
        return measure(self, self->move);
    const double bend = dot(dim, self->u, self->product);
    const bool is_stuck = !is_measured && fabs(before - bend) < STUCK_SHARE * fabs(bend);
    const double length = length_of(self, self->u), kept = self->kept * length / self->length;
    const double curvature = bend / (length * length);
    const double residual = p2pi_step_slope(self->space, self->product) / length;

    if (is_measured && !hurries && try_shorten(self, curvature))
        return P2PI_STEP_NEEDS_PROBE;
    const bool is_floor = is_measured && !note_measurement(self, curvature, residual);
    /* Only a changing Hessian lets u grow again and again. Test: seed 781479. */
    const bool is_over = is_floor || hurries || !(fmin(kept, 1 / kept) > p2pi_least_component(dim));

    self->stage = RETURNING;
    self->lowest = is_measured ? self->least : fmin(self->lowest, curvature);
    if (!is_over && (residual <= REMEASURED_SHARE * self->residual || is_stuck)) {
        self->kept = kept;
        return measure(self, self->u);
    }
    if (!is_over && isnormal(length_of(self, self->direction)))
        return P2PI_STEP_NEEDS_PROBE;
    if (!is_measured && curvature < self->least) {
        self->least = curvature;
        set_floor(self, self->u);
    }
    return end_return(self);
}

/* ---- the slope */

/* Returns the error of a slope that comes from rounding a vector of this length. */
static double
least_noise(const p2pi_valley_search *self, double length)
{
    return self->epsilon * length / sqrt((double)self->space->dim) / NOISE_MARGIN;
}

/*
 * Samples that agree exactly still have the errors of x. Rounded data tilt a level valley by half as much, however many
 * samples there are. In doubles, that is the likely cause of so faint a slope, but floats hide real ones.
 * Test: test_a_chain_that_can_move_as_a_whole_is_only_stationary.
 */
static double
noise_of(const p2pi_valley_search *self, const p2pi_slope_samples *samples)
{
    return fmax(p2pi_slope_samples_scatter(samples), least_noise(self, self->span));
}

/* Rounding also holds x off an imperfect floor, which adds the same slope to all samples. Test: seed 781893. */
static double
error_of(const p2pi_valley_search *self, const p2pi_slope_samples *samples)
{
    const double bias = self->residual * least_noise(self, self->size);

    return fmax(noise_of(self, samples) / (is_single(self) ? sqrt(samples->count) : 2), bias);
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

/*
 * Returns the uncertainty that the place of the minimum may have. The tolerance of a built-in problem refers to f.
 * After a warm start, the span is no measure: x may not have moved at all (seed 592453), and otherwise the noise shows
 * whether the callback computes with all of x or subtracts an offset (seed 650189).
 */
static double
allowed_blur(const p2pi_valley_search *self)
{
    const double rounded = p2pi_slope_samples_scatter(&self->here) / least_noise(self, 1);

    if (self->demand.gain_min > 0 || self->span <= sqrt(self->epsilon) * self->size)
        return INFINITY;
    return self->demand.allowed * fmax(fmin(rounded, self->size), self->span);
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
        isfinite(allowed_blur(self)) && fabs(self->entrance.centre) > TRAVEL_SHARE * self->span;
    const double z = significance(self);

    if (!is_single(self) || fabs(self->slope) >= NOISE_MARGIN * self->noise)
        return NULL;
    if (has_travelled && self->entrance.count < self->here.count && z < NOISE_MARGIN)
        return &self->entrance;
    if (p2pi_slope_samples_are_full(&self->here))
        return NULL;
    if (z >= NOISE_MARGIN)
        return blur(self, secant_curvature(self)) > allowed_blur(self) / 2 ? &self->here : NULL;
    const bool leans = fabs(self->slope) > self->error && self->error > self->least * allowed_step(self) / 2;

    return leans || z > 1 ? &self->here : NULL;
}

static p2pi_step_state
settle_at(p2pi_valley_search *self, double stride, p2pi_step_state state)
{
    const p2p_vec point = vec(self->space->dim, self->u);

    if (!(stride > allowed_step(self) && -self->reached_slope * stride > self->demand.gain_min))
        return P2PI_STEP_IS_SHORT;
    p2pi_step_place(self->space, self->space->precond.origin, stride, self->floor, point, self->move);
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
    return pow(p2pi_step_slope(self->space, self->change), 2) / place;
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
        p2p_vec_scale(vec(self->space->dim, self->floor), -1);
    self->slope = self->reached_slope = -fabs(self->slope);
    if (significance(self) >= NOISE_MARGIN && -self->slope < NOISE_MARGIN * self->error)
        return locate_minimum(self);
    self->stage = STRIDING;
    self->stride = allowed_step(self);
    return P2PI_STEP_NEEDS_PROBE;
}

/* Finite differences have a biased slope, which the objective does not confirm. */
static bool
is_contradicted(const p2pi_valley_search *self, double slope, double value)
{
    const double rounding = VALUE_ROUNDINGS * self->epsilon * fabs(self->demand.value);

    return slope < 0 && value - self->demand.value > fmax(self->slope, slope) * self->stride / 2 + rounding;
}

/*
 * Returns true if f has fallen as the slope predicts, but not yet by enough to count. Nearly equal columns can put the
 * minimum thousands of spans away. Test: seed 621264.
 */
static bool
promises_gain(const p2pi_valley_search *self, double slope, double value)
{
    const double fall = self->demand.value - value;

    return slope < self->slope / 2 && fall > -self->slope * self->stride / 2 && fall < self->demand.gain_min;
}

/*
 * A slope that fades without changing its sign belongs to an infimum, as with separable data, and is no error. One that
 * is lost in the noise at x may still appear beside a saddle point. If f has clearly fallen, the slope may only have
 * faded because the straight line has left the floor (seed 583127).
 */
static p2pi_step_state
take_stride(p2pi_valley_search *self, double slope, double value)
{
    const double margin = NOISE_MARGIN * self->noise * (1 + self->stride / self->size);
    const bool has_slope = self->reached_slope < -NOISE_MARGIN * self->error;
    const bool is_last = self->stride >= SPANS_MAX * self->span && !promises_gain(self, slope, value);

    if (is_contradicted(self, slope, value) || !(has_slope || slope < -margin))
        return P2PI_STEP_IS_SHORT;
    /* In floats, the margin grows as fast as a faint curvature raises the slope. Test: seed 590609. */
    const double last_margin = NOISE_MARGIN * self->noise + slope_of_sides(self, self->stride);

    if (slope > (is_last && is_single(self) ? last_margin : margin)) {
        const double curvature = (slope - self->reached_slope) / (self->stride - self->reached);

        self->finding.is_blurred = blur(self, curvature) > allowed_blur(self);
        return settle_at(self, self->reached - self->reached_slope / curvature, P2PI_STEP_IS_LONG);
    }
    self->has_faded |= slope > self->slope / 2 + margin;
    if (is_last) {
        const bool persists = !self->has_faded && self->reached_slope < -RAY_MARGIN * self->noise;
        const bool has_fallen = self->demand.gain_min > 0 && self->demand.value - value > self->demand.gain_min;

        if (!persists && !has_fallen)
            return P2PI_STEP_IS_SHORT;
        return settle_at(self, self->stride, persists ? P2PI_STEP_IS_ENDLESS : P2PI_STEP_IS_LONG);
    }
    if (slope < -margin) {
        self->reached = self->stride;
        self->reached_slope = slope;
    }
    self->stride *= GROWTH;
    return P2PI_STEP_NEEDS_PROBE;
}

/* A point outside the domain of f ends the search. */
p2pi_step_state
p2pi_valley_search_take(p2pi_valley_search *self, p2p_view g, double value, bool hurries)
{
    const size_t dim = self->space->dim;

    if (p2p_vec_first_nonfinite(g) < dim)
        return P2PI_STEP_IS_SHORT;
    p2pi_step_gradient(self->space, g, self->change);
    if (self->stage < SAMPLING)
        return take_probe(self, hurries);
    const double slope = dot(dim, self->floor, self->change);

    return self->stage == SAMPLING ? take_sample(self, slope, hurries) : take_stride(self, slope, value);
}

p2pi_valley_finding
p2pi_valley_search_finding(const p2pi_valley_search *self)
{
    return self->finding;
}
