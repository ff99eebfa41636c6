/* Finds a basis of the flat directions, and minimises over their span (flat_subspace.h). */
#include "core/preconditioner/optimality/flat_subspace.h"

#include "core/base/numeric/double_vectors.h"

#include <math.h>
#include <string.h>

static_assert((int)P2PI_EXCLUDED_FLOORS_MAX <= (int)P2PI_ELLIPSOID_DIM_MAX);

/* ---- constants, chosen empirically */

/* The prox has a kink if its second difference exceeds this many rounding errors of x. */
enum { KINK_ROUNDINGS = 16 };
/* A constraint is weakly active if it lets go within this share of the span. */
static const double WEAK_SHARE = 2e-4;
/* More curved directions are not worth the probes, and would be common in floats. */
static const double CURVATURE_MAX = 1e-3;
/* The base is this many displacements from x, so that the way back does not meet the edge. */
enum { BASE_DEPTH = 4 };
/* An imperfect floor has a slope that grows with the distance from x, so the slopes begin at this share of that depth. */
static const double INSIDE_SHARE = 1.0 / 64;
/* Rounded data tilt a level valley. Floats also hide real slopes, so one that is clear is followed to this share of that. */
static const double FAINT_SHARE = 1.0 / 64;
/* A floor has up to this many times its residual in the steep directions, and so takes up part of their slope. */
enum { LEAK_FACTOR = 4 };
/* The trust region begins at so many allowed steps, and the minimum is located within this share of one. */
enum { FIRST_REACH = 8 };
static const double ACCURACY = 0.125;
/* An ellipsoid that has made this progress can only have remained long in a level direction. */
enum { PROGRESS_MAX = 16 };
/* Noise may move the minimum by this many allowed errors. */
enum { BLUR_MARGIN = 2 };
/* An incomplete basis suffices at an edge that has cancelled all but this share of the slope. */
static const double CANCELLED_SHARE = 0.1;

/* Add a multiple of the feasible point that belongs to x + share direction. */
static void
add_projection(const p2pi_valley_floor *floor, double share, const double *direction, double weight, double *sum)
{
    const p2p_vec point = vec(floor->space->dim, floor->u);

    p2pi_step_place(floor->space, floor->space->precond.origin, share, direction, point, floor->move);
    p2pi_prox_field_place(floor->demand.field, point);
    p2pi_add(vec(point.dim, sum), weight, point);
}

/*
 * Set `point` to the way from x to the base, and return true, if the prox has a kink within the allowed step in this
 * direction. The second difference leads inside, because the mean of two feasible points is feasible.
 */
static bool
find_way_inside(p2pi_flat_subspace *self, const double *direction)
{
    const p2pi_valley_floor *floor = self->floor;
    const p2p_vec way = vec(self->space->dim, self->point);
    const double share = floor->allowed_step / p2pi_step_distance(self->space, direction, NULL);

    p2p_vec_zero(way);
    for (int side = -1; side <= 1; side++)
        add_projection(floor, side * share, direction, side == 0 ? -2 : 1, self->point);
    for (size_t k = 0; k < way.dim; k++)
        self->point[k] = self->space->held[k] ? 0 : self->point[k];
    const double kink = p2pi_step_distance(self->space, self->point, NULL);

    if (!(kink > KINK_ROUNDINGS * floor->epsilon * floor->size))
        return false;
    p2p_vec_scale(way, BASE_DEPTH * floor->length / kink);
    return true;
}

/*
 * Returns true if the prox lets x follow that way from well before the samples, which a kink would scatter. A firmly
 * active constraint does not.
 */
static bool
is_released(p2pi_flat_subspace *self)
{
    const p2p_vec held_back = vec(self->space->dim, self->inside);
    const double depth = BASE_DEPTH * self->floor->length,
                 share = fmin(INSIDE_SHARE / 4, WEAK_SHARE * self->floor->span / depth);

    p2p_vec_zero(held_back);
    p2pi_add(held_back, 1 - share, vec(held_back.dim, self->point));
    add_projection(self->floor, 1, self->point, -1, self->inside);
    add_projection(self->floor, share, self->point, 1, self->inside);
    return p2pi_step_distance(self->space, self->inside, NULL) < share * depth / 2;
}

bool
p2pi_flat_subspace_prepare(p2pi_flat_subspace *self, p2pi_valley_floor *floor, const double *direction,
                           double *memory)
{
    const size_t dim = floor->space->dim;

    *self = (p2pi_flat_subspace){
        .floor = floor, .space = floor->space, .base = *floor->space, .inside = memory, .point = memory + dim
    };
    self->outwards = memory + 4 * dim;
    self->base.precond.origin = memory + 2 * dim;
    self->base.precond.gradient = memory + 3 * dim;
    const bool is_at_edge = find_way_inside(self, direction) && is_released(self);

    self->stage = is_at_edge ? P2PI_SUBSPACE_AT_BASE : P2PI_SUBSPACE_SAMPLING;
    self->samples.radius = INSIDE_SHARE * floor->length;
    if (!is_at_edge)
        p2p_vec_zero(vec(dim, self->point));
    p2pi_step_place(self->space, self->space->precond.origin, INSIDE_SHARE, self->point, vec(dim, self->inside),
                    floor->move);
    return is_at_edge;
}

static p2p_vec
push_of(const p2pi_flat_subspace *self)
{
    return vec(self->space->dim, self->floor->demand.field->push);
}

/* Set `point` to the way from x to the centre of the ellipsoid. */
static void
locate_centre(p2pi_flat_subspace *self)
{
    const size_t dim = self->space->dim;
    const double *place = self->ellipsoid.centre;

    p2p_vec_zero(vec(dim, self->point));
    for (size_t i = 0; i < self->ellipsoid.dim; i++)
        p2p_vec_axpy(vec(dim, self->point), place[i], view(dim, p2pi_valley_floor_excluded(self->floor, i)));
}

void
p2pi_flat_subspace_probe(p2pi_flat_subspace *self, p2p_vec out)
{
    p2pi_valley_floor *floor = self->floor;

    if (self->stage == P2PI_SUBSPACE_FINDING_FLOOR)
        p2pi_valley_floor_probe(floor, out);
    else if (self->stage == P2PI_SUBSPACE_SAMPLING)
        p2pi_step_place(self->space, self->inside, p2pi_slope_samples_place(&self->samples), floor->along, out,
                        floor->move);
    else
        p2pi_step_place(self->space, self->space->precond.origin, 1, self->point, out, floor->move);
    if (self->stage == P2PI_SUBSPACE_AT_BASE)
        p2p_vec_convert(vec(self->space->dim, self->base.precond.origin), p2p_view_of(out));
}

/* ---- the ellipsoid method */

static double
norm(const p2pi_flat_subspace *self, const double *place)
{
    return p2p_vec_norm2(view(self->ellipsoid.dim, place));
}

/* Set `out` to the coordinates of a gradient. */
static void
restrict_to_basis(const p2pi_flat_subspace *self, const double *g, double *out)
{
    for (size_t i = 0; i < self->ellipsoid.dim; i++)
        out[i] = dot(self->space->dim, p2pi_valley_floor_excluded(self->floor, i), g);
}

static p2pi_step_state
request_centre(p2pi_flat_subspace *self)
{
    p2pi_ellipsoid *e = &self->ellipsoid;

    while (norm(self, e->centre) > self->reach && p2pi_ellipsoid_progress(e) < PROGRESS_MAX)
        p2pi_ellipsoid_cut(e, e->centre);
    locate_centre(self);
    return P2PI_STEP_NEEDS_PROBE;
}

static p2pi_step_state
begin_region(p2pi_flat_subspace *self, double reach)
{
    self->reach = reach;
    p2pi_ellipsoid_begin(&self->ellipsoid, reach);
    return request_centre(self);
}

/*
 * Beside the edge, the field's n is mostly the residual of the steep directions, which can far exceed the slope. The pull
 * of the prox is therefore separated from the gradient, and only counts where it exceeds that of a point inside.
 */
static void
separate_pull(const p2pi_flat_subspace *self, double *pull)
{
    const size_t dim = self->space->dim;
    const p2pi_prox_field *field = self->floor->demand.field;

    p2pi_prox_field_force(field, field->shift, pull);
    p2p_vec_axpy(vec(dim, self->floor->change), -1, view(dim, pull));
}

/* Set `pull` to the coordinates of the prox's pull and of any clipping by other layers. Returns true if it counts. */
static bool
is_outside(p2pi_flat_subspace *self, double distance, double *pull)
{
    const size_t dim = self->space->dim;
    const p2pi_valley_floor *floor = self->floor;

    separate_pull(self, floor->product);
    p2p_vec_axpy(vec(dim, self->point), -1, view(dim, floor->move));
    p2pi_prox_field_force(floor->demand.field, self->point, self->point);
    p2p_vec_axpy(vec(dim, floor->product), 1, view(dim, self->point));
    restrict_to_basis(self, floor->product, pull);
    return norm(self, pull) > self->tolerance + KINK_ROUNDINGS * floor->epsilon * (floor->size + distance);
}

/* A penalty on the distance from x keeps the noise, and any level direction, from moving the minimum. */
static void
cut_at_probe(p2pi_flat_subspace *self, double value)
{
    const p2pi_valley_floor *floor = self->floor;
    p2pi_ellipsoid *e = &self->ellipsoid;
    const double distance = norm(self, e->centre);
    double cut[P2PI_ELLIPSOID_DIM_MAX], pull[P2PI_ELLIPSOID_DIM_MAX];
    const bool is_pulled = is_outside(self, distance, pull);

    restrict_to_basis(self, floor->change, cut);
    if (is_pulled) {
        memcpy(self->outwards, floor->demand.field->shift, self->space->dim * sizeof *self->outwards);
        p2p_vec_axpy(vec(e->dim, cut), 1, view(e->dim, pull));
    } else
        self->is_contradicted = distance > floor->allowed_step &&
                                p2pi_valley_floor_contradicts(floor, fmin(dot(e->dim, cut, e->centre), 0), value);
    if (isinf(self->first_slope))
        self->first_slope = norm(self, cut);
    if (distance > 0)
        p2p_vec_axpy(vec(e->dim, cut), self->noise / distance, view(e->dim, e->centre));
    p2pi_ellipsoid_cut(e, cut);
}

/* Returns true if the edge lies just beyond this point. `outwards` then has the length of a displacement. */
static bool
touches_edge(p2pi_flat_subspace *self, const double *point)
{
    const p2pi_valley_floor *floor = self->floor;
    const p2p_vec beyond = vec(self->space->dim, self->point);
    const double excess = p2pi_step_distance(self->space, self->outwards, NULL), step = floor->allowed_step / 2;

    if (!isnormal(excess))
        return false;
    p2p_vec_combine(beyond, 1, view(beyond.dim, point), step / excess, view(beyond.dim, self->outwards));
    p2pi_prox_field_place(floor->demand.field, beyond);
    p2p_vec_scale(vec(beyond.dim, self->outwards), floor->length / excess);
    return p2pi_step_distance(self->space, self->point, point) < step / 2;
}

/*
 * The noise moves the minimum by its share of the slope that leads there. At an edge, it also turns the gradient, and
 * so moves the minimum along the edge. An incomplete basis may lack that way altogether.
 */
static p2pi_step_state
conclude(p2pi_flat_subspace *self, p2pi_step_state state, p2pi_valley_finding *finding)
{
    const p2pi_valley_floor *floor = self->floor;
    const p2p_vec best = vec(self->space->dim, floor->u);

    locate_centre(self);
    p2pi_step_place(self->space, self->space->precond.origin, 1, self->point, best, floor->move);
    const double distance = norm(self, self->ellipsoid.centre);
    const double scatter = p2pi_slope_samples_scatter(&self->samples);
    const double allowed_blur = BLUR_MARGIN * p2pi_valley_floor_allowed_blur(floor, scatter);
    const double blur = scatter * sqrt(floor->excluded) / self->first_slope;
    const bool is_held = touches_edge(self, floor->u);
    const bool is_lost = is_held && !self->is_complete && floor->steepness > CANCELLED_SHARE * self->first_slope;

    if (is_lost || distance <= floor->allowed_step || self->first_slope * distance <= floor->demand.gain_min ||
        self->is_contradicted) {
        finding->is_blurred = is_lost || (is_held && blur > BLUR_MARGIN * floor->demand.allowed);
        return P2PI_STEP_IS_SHORT;
    }
    *finding = (p2pi_valley_finding){ .point = p2p_view_of(best),
                                      .outwards = is_held ? self->outwards : NULL,
                                      .slope = self->first_slope,
                                      .is_blurred = blur * distance > allowed_blur };
    return state;
}

static p2pi_step_state
review_cut(p2pi_flat_subspace *self, p2pi_valley_finding *finding)
{
    const p2pi_valley_floor *floor = self->floor;

    if (self->first_slope <= P2PI_NOISE_MARGIN * self->noise)
        return P2PI_STEP_IS_SHORT;
    const double distance = norm(self, self->ellipsoid.centre), radius = p2pi_ellipsoid_radius(&self->ellipsoid);

    if (distance - radius > self->reach / 2) {
        if (self->reach >= P2PI_VALLEY_SPANS_MAX * floor->span)
            return conclude(self, P2PI_STEP_IS_ENDLESS, finding);
        return begin_region(self, P2PI_VALLEY_GROWTH * self->reach);
    }
    if (radius < ACCURACY * floor->allowed_step || p2pi_ellipsoid_progress(&self->ellipsoid) >= PROGRESS_MAX)
        return conclude(self, P2PI_STEP_IS_LONG, finding);
    return request_centre(self);
}

/* ---- the basis */

static p2pi_step_state
begin_cuts(p2pi_flat_subspace *self, bool is_complete)
{
    const size_t dim = self->space->dim;
    const p2pi_valley_floor *floor = self->floor;

    self->stage = P2PI_SUBSPACE_CUTTING;
    self->is_complete = is_complete;
    self->first_slope = INFINITY;
    p2p_vec_zero(push_of(self));
    self->ellipsoid.dim = floor->excluded;
    self->noise *= sqrt(floor->excluded);
    p2p_vec_sub(vec(dim, self->point), view(dim, self->inside), view(dim, self->space->precond.origin));
    p2pi_prox_field_force(floor->demand.field, self->point, self->point);
    restrict_to_basis(self, self->point, self->ellipsoid.centre);
    return begin_region(self, FIRST_REACH * floor->allowed_step);
}

static p2pi_step_state
add_to_basis(p2pi_flat_subspace *self)
{
    if (self->floor->excluded == P2PI_EXCLUDED_FLOORS_MAX)
        return self->floor->demand.is_optional ? P2PI_STEP_IS_SHORT : begin_cuts(self, false);
    if (!p2pi_valley_floor_exclude(self->floor))
        return begin_cuts(self, true);
    self->stage = P2PI_SUBSPACE_FINDING_FLOOR;
    return P2PI_STEP_NEEDS_PROBE;
}

/* The first floor mixes all flat directions, so it has a slope if any of them has. */
static p2pi_step_state
take_sample(p2pi_flat_subspace *self)
{
    const p2pi_valley_floor *floor = self->floor;

    separate_pull(self, self->point);
    self->tolerance = fmax(self->tolerance, 2 * p2pi_step_slope(self->space, self->point));
    if (!p2pi_slope_samples_add(&self->samples, dot(self->space->dim, floor->along, floor->change)))
        return P2PI_STEP_NEEDS_PROBE;
    const double leak = LEAK_FACTOR * floor->residual * floor->steepness;
    const double scatter = fmax(p2pi_slope_samples_scatter(&self->samples), leak);
    const double tilt = p2pi_valley_floor_least_noise(floor, floor->span);

    if (fabs(p2pi_slope_samples_mean(&self->samples)) <= P2PI_NOISE_MARGIN * fmax(scatter, tilt))
        return P2PI_STEP_IS_SHORT;
    self->noise = fmax(scatter, floor->is_single ? FAINT_SHARE * tilt : tilt);
    p2p_vec_scale(push_of(self), 1 / INSIDE_SHARE);
    return add_to_basis(self);
}

/* The step from the base would lead back to the edge, so a push tilts f until the base is stationary. */
static p2pi_step_state
take_base(p2pi_flat_subspace *self)
{
    const size_t dim = self->space->dim;
    const p2pi_prox_field *field = self->floor->demand.field;

    p2p_vec_sub(push_of(self), view(dim, self->base.precond.origin), view(dim, field->before));
    p2p_vec_axpy(push_of(self), 1, view(dim, field->normal));
    p2pi_prox_field_force(field, field->shift, self->base.precond.gradient);
    p2pi_valley_floor_move(self->floor, &self->base);
    self->stage = P2PI_SUBSPACE_FINDING_FLOOR;
    return P2PI_STEP_NEEDS_PROBE;
}

/* Off a curved floor, the curvature can be negative, which is no flat direction. */
bool
p2pi_flat_subspace_admits(const p2pi_valley_floor *floor)
{
    return fabs(floor->least) <= CURVATURE_MAX && p2pi_valley_floor_is_flat(floor, fabs(floor->least));
}

static p2pi_step_state
take_floor(p2pi_flat_subspace *self)
{
    const p2pi_valley_floor *floor = self->floor;

    if (!p2pi_flat_subspace_admits(floor))
        return floor->excluded > 0 ? begin_cuts(self, true) : P2PI_STEP_IS_SHORT;
    if (floor->excluded > 0)
        return add_to_basis(self);
    self->stage = P2PI_SUBSPACE_SAMPLING;
    p2p_vec_scale(push_of(self), INSIDE_SHARE); /* it cancels the slope that an imperfect floor has there */
    return P2PI_STEP_NEEDS_PROBE;
}

p2pi_step_state
p2pi_flat_subspace_take(p2pi_flat_subspace *self, double value, bool hurries, p2pi_valley_finding *finding)
{
    switch (self->stage) {
    case P2PI_SUBSPACE_AT_BASE:
        return take_base(self);
    case P2PI_SUBSPACE_FINDING_FLOOR:
        return p2pi_valley_floor_take(self->floor, hurries) ? take_floor(self) : P2PI_STEP_NEEDS_PROBE;
    case P2PI_SUBSPACE_SAMPLING:
        return take_sample(self);
    default:
        cut_at_probe(self, value);
        return review_cut(self, finding);
    }
}

p2pi_step_state
p2pi_flat_subspace_retreat(p2pi_flat_subspace *self, p2pi_valley_finding *finding)
{
    if (self->stage != P2PI_SUBSPACE_CUTTING)
        return P2PI_STEP_IS_SHORT;
    p2pi_ellipsoid_cut(&self->ellipsoid, self->ellipsoid.centre);
    return review_cut(self, finding);
}
