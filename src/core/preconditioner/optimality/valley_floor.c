/* Displaces x, and brings it back by conjugate gradients (valley_floor.h). */
#include "core/preconditioner/optimality/valley_floor.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/probe_direction.h"

#include <math.h>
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
/* The way back cannot remove a direction with less curvature than this, even in doubles. */
static const double RESOLUTION = 1e-9;
/* Once a valley is known, a direction with this much belongs to it, because the kinks of a faint penalty add to it. */
static const double KINKED_RESOLUTION = 1e-4;
/* Beginning again must shorten the displacement by this factor. */
enum { SHORTENING_MIN = 8 };
/* Rounding errors of f, as a multiple of the machine epsilon. */
enum { VALUE_ROUNDINGS = 16 };

static double
length_of(const p2pi_valley_floor *self, const double *v)
{
    return p2pi_step_distance(self->space, v, NULL);
}

static void
begin_displacement(p2pi_valley_floor *self, double length)
{
    const size_t of_one_search = self->demand.field != NULL ? 1 + P2PI_EXCLUDED_FLOORS_MAX : 1;

    self->length = length;
    self->kept = 1;
    self->least = self->lowest = self->residual = INFINITY;
    self->is_returning = false;
    p2pi_step_at_random(self->space, self->demand.start, self->demand.number * of_one_search + self->excluded,
                        self->direction);
    for (size_t k = 0; self->demand.flat != NULL && k < self->space->dim; k++)
        self->direction[k] = self->direction[k] != 0 ? self->demand.flat[k] : 0;
    self->demand.flat = NULL; /* it is only borrowed for the first displacement */
}

bool
p2pi_valley_floor_begin(p2pi_valley_floor *self, const p2pi_step_space *space, p2pi_valley_demand demand,
                        double *memory)
{
    const size_t dim = space->dim;

    *self = (p2pi_valley_floor){ .space = space, .demand = demand };
    double **const vectors[] = { &self->g,      &self->u,     &self->product, &self->direction, &self->move,
                                 &self->change, &self->along, &self->base,    &self->at_base,   &self->earlier };

    for (size_t i = 0; i < sizeof vectors / sizeof *vectors; i++)
        *vectors[i] = memory + i * dim;
    if (demand.start.dim > 0)
        p2p_vec_convert(vec(dim, self->u), demand.start);
    self->is_single = space->problem->type == P2P_F32;
    self->epsilon = p2p_dtype_epsilon(space->problem->type);
    self->size = length_of(self, space->precond.origin);
    self->magnitude = fmax(self->size, p2pi_step_magnitude(space));
    self->span = fmax(p2pi_step_distance(space, space->precond.origin, self->u), sqrt(self->epsilon) * self->size);
    self->span = fmax(self->span, demand.span_min);
    self->allowed_step = demand.allowed * self->span;
    /*
     * Between the rounding errors of x, which an offset enlarges (seed 634989), and the change of the Hessian.
     * Test: test_the_rounding_errors_of_an_offset_hide_no_valley.
     */
    begin_displacement(self, sqrt(sqrt(self->epsilon * fmax(self->magnitude / self->span, 1))) * self->span);
    p2pi_step_gradient(space, view(dim, space->precond.gradient), self->g);
    self->steepness = p2pi_step_slope(space, self->g);
    return isnormal(self->length / length_of(self, self->direction));
}

void
p2pi_valley_floor_move(p2pi_valley_floor *self, const p2pi_step_space *space)
{
    self->space = space;
    self->setbacks = 0;
    begin_displacement(self, self->length);
    p2pi_step_gradient(space, view(space->dim, space->precond.gradient), self->g);
}

/* Every probe needs this, or the way back would end on the flattest floor again. */
static void
remove_earlier_floors(p2pi_valley_floor *self)
{
    const size_t dim = self->space->dim;

    for (unsigned i = 0; i < self->excluded; i++) {
        const double *v = p2pi_valley_floor_excluded(self, i);

        p2p_vec_axpy(vec(dim, self->direction), -dot(dim, v + dim, self->direction), view(dim, v));
    }
}

void
p2pi_valley_floor_probe(p2pi_valley_floor *self, p2p_vec out)
{
    remove_earlier_floors(self);
    const double share = self->length / length_of(self, self->direction);

    if (self->is_returning) {
        p2pi_step_place(self->space, self->base, PROBE_SHARE * share, self->direction, out, self->move);
        return;
    }
    p2pi_step_place(self->space, self->space->precond.origin, share, self->direction, out, self->move);
    p2p_vec_convert(vec(self->space->dim, self->base), p2p_view_of(out));
}

/*
 * The error along the floor is at most the residual and its noise, divided by the curvature. A direction that the way
 * back cannot remove counts too, because a flatter one may be mixed with it.
 */
bool
p2pi_valley_floor_is_flat(const p2pi_valley_floor *self, double curvature)
{
    const double resolution = self->demand.number + self->excluded > 0 ? KINKED_RESOLUTION : RESOLUTION;

    return (self->demand.field != NULL && curvature <= resolution) ||
           curvature * self->allowed_step <= self->steepness + self->epsilon * self->size;
}

double
p2pi_valley_floor_least_noise(const p2pi_valley_floor *self, double length)
{
    return self->epsilon * length / sqrt((double)self->space->dim) / P2PI_NOISE_MARGIN;
}

/*
 * The tolerance of a built-in problem refers to f. After a warm start, the span is no measure: x may not have moved at
 * all (seed 592453), and otherwise the noise shows whether the callback computes with all of x or subtracts an offset
 * (seed 650189).
 */
double
p2pi_valley_floor_allowed_blur(const p2pi_valley_floor *self, double scatter)
{
    const double rounded = scatter / p2pi_valley_floor_least_noise(self, 1);

    if (self->demand.gain_min > 0 || self->span <= sqrt(self->epsilon) * self->size)
        return INFINITY;
    return self->demand.allowed * fmax(fmin(rounded, self->size), self->span);
}

/* Finite differences have a biased slope, which the objective does not confirm. */
bool
p2pi_valley_floor_contradicts(const p2pi_valley_floor *self, double change, double value)
{
    return value - self->demand.value > change / 2 + VALUE_ROUNDINGS * self->epsilon * fabs(self->demand.value);
}

/* This uses the polarisation identity. */
double
p2pi_valley_floor_place_of_start(p2pi_valley_floor *self)
{
    const size_t dim = self->space->dim;
    const p2p_vec back = vec(dim, self->u);

    p2p_vec_zero(back);
    if (self->demand.start.dim > 0)
        p2p_vec_convert(back, self->demand.start);
    p2p_vec_axpy(back, -1, view(dim, self->space->precond.origin));
    p2p_vec_scale(back, 1 / self->span);
    const double length = length_of(self, self->u), gap = p2pi_step_distance(self->space, self->u, self->along);

    return self->span * (length * length + 1 - gap * gap) / 2;
}

static void
set_floor(p2pi_valley_floor *self, const double *v)
{
    const size_t dim = self->space->dim;

    p2p_vec_combine(vec(dim, self->along), 1 / length_of(self, v), view(dim, v), 0, view(dim, v));
}

/* Make the move the displacement. */
static void
begin_return(p2pi_valley_floor *self)
{
    const size_t dim = self->space->dim;

    memcpy(self->at_base, self->change, dim * sizeof *self->u);
    memcpy(self->u, self->move, dim * sizeof *self->u);
    p2p_vec_sub(vec(dim, self->product), view(dim, self->change), view(dim, self->g));
}

/* One step of conjugate gradients. Returns false if the curvature along the move is not positive. */
static bool
minimise_along_move(p2pi_valley_floor *self)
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

static void
measure(p2pi_valley_floor *self, const double *displacement)
{
    memcpy(self->direction, displacement, self->space->dim * sizeof *self->u);
    self->is_returning = false;
}

/* Returns true if u may still become flatter. A kink can raise the curvature on the way (seed 632679). */
static bool
is_descending(const p2pi_valley_floor *self, double curvature, double residual)
{
    if (curvature > self->epsilon)
        return curvature < FLOOR_SHARE * self->least || !p2pi_valley_floor_is_flat(self, curvature);
    return self->is_single && residual * residual > FLOOR_ERROR * self->epsilon &&
           residual < FLOOR_SHARE * self->residual;
}

/* Returns true if neither noise nor its curvature explains the residual of a floor in floats. Test: seed 761003. */
static bool
is_rough(const p2pi_valley_floor *self)
{
    const double explained = self->epsilon * self->size / self->length + fabs(self->least);

    return self->is_single && self->residual > ROUGH_MARGIN * explained;
}

/*
 * Returns false if u lies on the floor. That is the move as it was intended, because rounding an x with an offset adds
 * far more curvature than a valley has (seed 592051). Steps that have followed only noise leave the previous floor.
 */
static bool
note_measurement(p2pi_valley_floor *self, double curvature, double residual)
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
try_shorten(p2pi_valley_floor *self, double curvature)
{
    const double shortest = self->size * sqrt(self->magnitude / self->size * self->epsilon / FLOOR_ERROR);

    if (curvature < FLOOR_SHARE * self->least || p2pi_valley_floor_is_flat(self, curvature) ||
        self->length <= SHORTENING_MIN * shortest)
        return false;
    begin_displacement(self, shortest);
    return true;
}

/*
 * The errors of the probes add up in H u, while u shrinks. Before they could explain its curvature, u is therefore
 * lengthened and measured again, which also follows the kinks of a Hessian (seed 570897) and restarts conjugate
 * gradients that noise has stopped (seed 583331).
 */
bool
p2pi_valley_floor_take(p2pi_valley_floor *self, bool hurries)
{
    const size_t dim = self->space->dim;
    const bool is_measured = !self->is_returning;
    const double before = dot(dim, self->u, self->product);

    if (is_measured) {
        begin_return(self);
    } else if (!minimise_along_move(self)) { /* the move is itself flat, or leads off a saddle point */
        measure(self, self->move);
        return false;
    }
    const double bend = dot(dim, self->u, self->product);
    const bool is_stuck = !is_measured && fabs(before - bend) < STUCK_SHARE * fabs(bend);
    const double length = length_of(self, self->u), kept = self->kept * length / self->length;
    const double curvature = bend / (length * length);
    const double residual = p2pi_step_slope(self->space, self->product) / length;

    if (is_measured && !hurries && try_shorten(self, curvature))
        return false;
    const bool is_floor = is_measured && !note_measurement(self, curvature, residual);
    /* An inaccurate Hessian lets u grow for a while (seed 622974), but a saturated loss for ever (seed 781479). */
    const bool is_over = is_floor || hurries || !(kept > p2pi_least_component(dim) && kept < 1 / self->epsilon);

    self->is_returning = true;
    self->lowest = is_measured ? self->least : fmin(self->lowest, curvature);
    if (!is_over && (residual <= REMEASURED_SHARE * self->residual || is_stuck)) {
        self->kept = kept;
        measure(self, self->u);
        return false;
    }
    if (!is_over && isnormal(length_of(self, self->direction)))
        return false;
    /* If the steps have cancelled u, its rounding errors must not replace a floor, or enter a basis. */
    const bool is_cancelled = length < sqrt(self->epsilon) * self->length &&
                              (self->excluded > 0 || p2pi_valley_floor_is_flat(self, self->least));

    if (!is_measured && curvature < self->least && !is_cancelled) {
        self->least = curvature;
        set_floor(self, self->u);
    }
    return true;
}

/* ---- further floors */

const double *
p2pi_valley_floor_excluded(const p2pi_valley_floor *self, size_t i)
{
    return self->earlier + 2 * self->space->dim * i;
}

bool
p2pi_valley_floor_exclude(p2pi_valley_floor *self)
{
    const size_t dim = self->space->dim;
    double *v = self->earlier + 2 * dim * self->excluded++;

    memcpy(v, self->along, dim * sizeof *v);
    p2pi_prox_field_force(self->demand.field, v, v + dim);
    self->setbacks = 0;
    begin_displacement(self, self->length);
    const double whole = length_of(self, self->direction);

    remove_earlier_floors(self);
    return length_of(self, self->direction) > p2pi_least_component(dim) * whole;
}
