/*
 * Computes the next point of a stationarity test (stationary_points.h). The probes are followed by one last point:
 * the tested one again if it has passed, and otherwise the better one, which is checked in the ordinary way and begins
 * a restart cycle.
 */
#include "core/judge/kinds/stationary_points.h"

#include "core/judge/kinds/walk_search.h"
#include "core/preconditioner/optimality/prox_field.h"
#include "core/preconditioner/optimality/valley_search.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- constants, chosen empirically */

/* A test may take this share of the hops so far, but at least PROBES_MIN probes. */
static const double HOPS_SHARE = 0.5;
enum { PROBES_MIN = 8 };
/* Further probes must leave time for this many checks before the round limit. */
enum { SPARE_CHECKS = 2 };
/*
 * The search for a valley must meet a suspect direction within so many probes, because each sends whole vectors. It may
 * then take this multiple of those hops, but at least SUSPECT_PROBES_MIN probes. Floats hide a curvature of 1e-5, which
 * is common, so they always get these.
 */
enum { VALLEY_PROBES = 40, VALLEY_HOPS = 2, SUSPECT_PROBES_MIN = 128 };
/* The relative error of x along a valley, and the fall of f in a built-in problem, that the default tolerance allows. */
static const double VALLEY_ERROR = 5e-3, VALLEY_GAIN = 1e-6;
/* A tolerance for the residual allows this multiple of its root instead, up to that error. */
static const double LOOSE_FACTOR = 10, LOOSE_ERROR_MAX = 0.3;
/* Without restart cycles, one check tests so many better points in a row, and aims at this share of its goal. */
enum { MOVES_MAX = 24 };
static const double GOAL_SHARE = 0.25;
/*
 * The Newton steps leave flatter directions to the valley search. Beside a weakly active constraint, the field has a
 * false slope of the size of the residual, which would lead far back along them.
 */
static const double FIELD_CURVATURE_MIN = 1e-5;
/* With a field, a run that has stalled below this residual gets one search for a valley. */
static const double STALL_MAX = 1e-4;
/* A slope without a minimum can be followed until it is within so many rounding errors of x. */
enum { RAY_ROUNDINGS = 16 };

struct p2pi_stationary_points {
    p2pi_assessment waiting; /* of the tested point */
    double value;            /* the mean f there, or NaN */
    double due_at;           /* hop at which the probes end */
    unsigned probes;
    bool has_passed;            /* the evaluation point is the tested one again */
    p2pi_valley_search *valley; /* follows the Newton step */
    p2pi_prox_field *field;     /* in place of the gradient, with a ball or a user-defined prox; otherwise NULL */
    unsigned moves;             /* to better points in this check, with a field */

    /* Of the run. */
    size_t valleys;       /* that have had a better point */
    bool is_blurred;      /* the latest has a minimum that noise hides */
    bool is_midway;       /* the slope of the latest had not ended */
    double span;          /* of the latest, with a field */
    bool has_tried_stall; /* with a field */
    double *outwards;     /* of the latest better point, as in p2pi_valley_finding */
    double *flat;         /* from p2pi_stationarity_note_flat, or NULL */
};

p2pi_stationary_points *
p2pi_stationary_points_new(p2pi_arena *arena)
{
    return p2pi_arena_take(arena, sizeof(p2pi_stationary_points));
}

void
p2pi_stationarity_release(p2pi_judge *self)
{
    free(self->stationarity.test);
    self->stationarity.test = NULL;
    free(self->stationary->valley);
    self->stationary->valley = NULL;
    free(self->stationary->field);
    self->stationary->field = NULL;
}

void
p2pi_stationarity_start_over(p2pi_judge *self)
{
    free(self->stationary->flat);
    self->stationary->flat = NULL;
    free(self->stationary->outwards);
    self->stationary->outwards = NULL;
    self->stationary->valleys = 0;
    self->stationary->has_tried_stall = self->stationary->is_midway = false;
    self->stationary->span = 0;
    self->stationary->is_blurred = self->stationarity.has_valley = false;
}

/* Without memory, the search begins at random. */
void
p2pi_stationarity_note_flat(p2pi_judge *self, const double *direction)
{
    p2pi_stationary_points *s = self->stationary;

    if (p2p_vec_norminf((p2p_view){ direction, self->dim, P2P_F64 }) == 0)
        return;
    if (s->flat == NULL)
        s->flat = malloc(self->dim * sizeof *s->flat);
    if (s->flat != NULL)
        memcpy(s->flat, direction, self->dim * sizeof *s->flat);
}

/* Make self->sum the next point. Unless it is checked in the ordinary way, the nodes only sum their gradients. */
static void
request(const p2pi_judge *self, bool is_ordinary, p2pi_judgement *j)
{
    self->s->request.measures = is_ordinary && self->sums.probes != NULL;
    self->s->request.is_auxiliary = !is_ordinary;
    self->s->request.budget = 0;
    self->s->request.order = (p2pi_sketch_order){ 0 };
    j->has_next_point = true;
}

static void
request_probe(const p2pi_judge *self, p2pi_judgement *j)
{
    if (self->stationary->valley != NULL)
        p2pi_valley_search_probe(self->stationary->valley, self->sum);
    else
        p2pi_stationarity_test_probe(self->stationarity.test, self->sum);
    if (self->stationary->field != NULL)
        p2pi_prox_field_place(self->stationary->field, self->sum);
    self->stationary->probes++;
    request(self, false, j);
}

/* Since the test was prepared, another rule may have withdrawn the verdict or replaced its measure. */
static bool
needs_test(const p2pi_judge *self, const p2pi_assessment *a)
{
    if (self->stationarity.test == NULL)
        return false;
    if (self->stationary->field != NULL)
        return true;
    if (a->found.measure != P2P_MEASURE_GRADIENT_NORM)
        return false;
    return p2pi_meets_goal(a) ? a->estimate.kind == P2PI_IS_STATIONARY : self->s->descent.evidence != P2PI_NO_RAY;
}

static bool
has_time(const p2pi_judge *self)
{
    return self->facts.round + SPARE_CHECKS * self->facts.hops_max < (uint64_t)self->values->rounds;
}

static void
allow_probes(const p2pi_judge *self, double share)
{
    const double now = (double)self->facts.hops;

    self->stationary->probes = 0;
    self->stationary->due_at = now + share * (now - self->history_start);
}

/* The tolerance of a built-in problem refers to f, and a loose one for the residual allows a larger error of x. */
static p2pi_valley_demand
valley_demand(const p2pi_judge *self)
{
    const double value = self->stationary->value;
    const double tolerance = p2pi_check_tolerance_or(self, 0);
    const bool limits_excess = p2pi_check_limits_excess(self);
    const double of_value = p2pi_problem_is_built_in(self->problem) ? VALLEY_GAIN * fabs(value) : 0;

    return (p2pi_valley_demand){
        .start = p2p_view_of(self->start),
        .flat = self->stationary->flat,
        .number = self->stationary->valleys,
        .allowed = p2pi_clip(limits_excess ? 0 : LOOSE_FACTOR * sqrt(tolerance), VALLEY_ERROR, LOOSE_ERROR_MAX),
        .value = value,
        .span_min = self->stationary->span,
        .is_optional = !p2pi_meets_goal(&self->stationary->waiting),
        .gain_min = fmax(of_value, limits_excess ? tolerance : 0),
        .field = self->stationary->field, /* no Newton attempt or Hessian then separates the flat directions */
    };
}

/* With a matrix and a user's objective, the walk test follows the valley instead (valley_walk.h). */
static p2p_status
begin_valley(p2pi_judge *self)
{
    const p2pi_step_space *space = p2pi_stationarity_test_space(self->stationarity.test);
    const bool is_walked =
        space->precond.head->has_matrix && p2pi_check_allows_walks(self) && !isnan(self->stationary->value);
    const bool is_due = p2pi_meets_goal(&self->stationary->waiting) || self->stationary->field != NULL;

    if (!is_due || (self->stationary->valleys == 0 && is_walked))
        return P2P_OK;
    allow_probes(self, VALLEY_HOPS);
    return p2pi_valley_search_new(space, valley_demand(self), &self->stationary->valley);
}

/* The residual is small, but says nothing about the error. */
static void
withhold_success(p2pi_assessment *a)
{
    a->goal = NAN;
    a->measure_value = a->found.measure_value = 1; /* an unknown error */
    a->found.measure = P2P_MEASURE_ERROR_IN_X;
}

/*
 * The method crawls along a valley whose slope exceeds the goal. One search may end that, but noise would not yield to
 * more, and a service could not return the result. Test: test_a_valley_in_a_ball_does_not_stall_the_run.
 */
static bool
has_stalled_close(const p2pi_judge *self, const p2pi_assessment *a)
{
    return !self->stationary->has_tried_stall && !self->values->is_continuous &&
           p2pi_check_has_stalled(&self->s->history) && a->measure_value <= STALL_MAX;
}

static bool
needs_field(const p2pi_judge *self, const p2pi_assessment *a)
{
    if (p2pi_set_is_preconditionable(self->problem) || !p2pi_check_allows_walks(self) ||
        p2pi_check_was_accepted(self))
        return false;
    const bool is_due = p2pi_meets_goal(a) || self->stationarity.has_failed || has_stalled_close(self, a);

    return a->found.measure == P2P_MEASURE_RESIDUAL && is_due && self->facts.contributors == self->facts.tree_size;
}

/* Returns true if the Newton step must stay on the edge at which a valley has ended. */
static bool
is_pressed(const p2pi_judge *self, const p2pi_assessment *a)
{
    return self->stationary->moves > 0 && self->stationary->outwards != NULL && !p2pi_meets_goal(a);
}

/*
 * With a ball or a user-defined prox, no check measures the curvature, and the method cannot restart at a better point.
 * The root therefore takes further Newton steps from there until the goal is met again. A service cannot return such a
 * point, because its later checks see the iterates.
 */
static p2p_status
prepare_field(p2pi_judge *self, p2pi_assessment *a)
{
    p2pi_stationary_points *s = self->stationary;

    s->has_tried_stall |= !self->stationarity.has_failed && !p2pi_meets_goal(a);
    s->moves = self->stationarity.has_failed ? s->moves + 1 : 0;
    s->is_midway &= s->moves > 0;
    if (s->moves > 0 && (s->moves > MOVES_MAX || self->values->is_continuous || !has_time(self))) {
        withhold_success(a);
        return P2P_OK;
    }
    P2P_TRY(p2pi_prox_field_new(self->problem, p2p_view_of(self->point), p2p_view_of(self->sum), self->sums.blocks,
                                self->s->evidence.weight, self->work, &s->field));
    if (is_pressed(self, a))
        p2pi_prox_field_press(s->field, p2p_view_of(self->sum), s->outwards);
    const p2pi_precond *plain = &s->field->precond;
    const p2pi_measurement m = {
        .problem = self->problem, .x = plain->origin, .g = plain->gradient, .is_field = true
    };
    const p2pi_scaled_residual r = p2pi_scaled_residual_of(&m, plain, s->field->before);
    const p2pi_stationarity_demand demand = {
        .start = p2p_view_of(self->start),
        .allowed = VALLEY_ERROR,
        .hops = (double)self->facts.hops,
        .residual_max = INFINITY,
        .flattest = FIELD_CURVATURE_MIN,
        .noise = r.slope * (p2pi_meets_goal(a) ? 1 : GOAL_SHARE * a->goal / a->found.measure_value),
    };

    return p2pi_stationarity_test_new(&m, plain, plain, demand, &self->stationarity.test);
}

p2p_status
p2pi_stationarity_begin(p2pi_judge *self, p2pi_assessment *a, p2pi_judgement *j)
{
    p2pi_stationary_points *s = self->stationary;

    if (needs_field(self, a))
        P2P_TRY(prepare_field(self, a));
    if (!needs_test(self, a)) {
        p2pi_stationarity_release(self);
        return P2P_OK;
    }
    /* A Newton step would not follow the slope that keeps this point from its goal. */
    const bool is_stall = s->field != NULL && (s->moves == 0 || s->is_midway) && !p2pi_meets_goal(a);
    const bool needs_step = !is_stall && p2pi_stationarity_test_needs_probe(self->stationarity.test);

    s->waiting = *a;
    s->has_passed = false;
    s->value = self->s->evidence.value / self->s->evidence.weight;
    allow_probes(self, HOPS_SHARE);
    if (!needs_step)
        P2P_TRY(begin_valley(self));
    if (needs_step || s->valley != NULL)
        request_probe(self, j);
    else
        p2pi_stationarity_release(self);
    return P2P_OK;
}

/* The first `least` probes are always allowed. Further ones must precede due_at and the round limit. */
static bool
may_probe(const p2pi_judge *self, unsigned least)
{
    return self->stationary->probes < least ||
           (has_time(self) && (double)self->facts.hops < self->stationary->due_at);
}

/* The nodes can only return the point that they have evaluated last. */
static void
return_to_tested_point(const p2pi_judge *self, p2pi_judgement *j)
{
    self->stationary->has_passed = true;
    if (self->stationary->field != NULL)
        p2pi_prox_field_return(self->stationary->field);
    p2p_vec_convert(self->sum, p2pi_stationarity_test_origin(self->stationarity.test));
    request(self, false, j);
}

static void
move_to_better_point(p2pi_judge *self, p2pi_step_state state, p2p_view point, double slope, p2pi_judgement *j)
{
    if (state == P2PI_STEP_IS_ENDLESS && self->s->descent.probed_slope == 0)
        self->s->descent.probed_slope = slope;
    p2p_vec_convert(self->sum, point);
    if (self->stationary->field != NULL)
        p2pi_prox_field_place(self->stationary->field, self->sum);
    p2pi_stationarity_release(self);
    self->stationarity.has_failed = true;
    self->s->request.is_trial = false;
    self->s->backtracks = 0;
    request(self, true, j);
}

/* Returns the mean gradient at a point of the test, or the field that replaces it. */
static p2p_view
gradient_of(const p2pi_judge *self)
{
    p2pi_prox_field *field = self->stationary->field;
    const p2p_view g = p2p_view_of(self->sum);

    return field != NULL ? p2pi_prox_field_value(field, p2p_view_of(self->point), g) : g;
}

/* With a field, no check watches for a ray, whose slope the rounding errors of a growing x come to hide. */
static bool
hides_ray(const p2pi_judge *self)
{
    const p2pi_step_space *space = p2pi_stationarity_test_space(self->stationarity.test);
    const double slope = self->s->descent.probed_slope;
    const double rounding = p2p_dtype_epsilon(self->type) * p2pi_step_distance(space, space->precond.origin, NULL);
    const bool is_faint = slope > 0 && slope < RAY_ROUNDINGS * rounding;

    return self->stationary->field != NULL && (self->stationary->is_midway || is_faint);
}

/*
 * Issue the verdict that has waited for the stationarity test, if the gradient still confirms it. A node may have
 * rejoined with other data since the point was assessed, or in continuous mode its data may have changed. The verdict
 * is then dropped, and a new check begins. Test: test_new_data_during_the_probes_give_no_verdict.
 */
static p2p_status
deliver_verdict(p2pi_judge *self, p2pi_judgement *j)
{
    const bool is_confirmed = p2pi_stationarity_test_confirms(self->stationarity.test, gradient_of(self));
    const bool is_blurred = self->stationary->is_blurred || hides_ray(self);

    p2pi_stationarity_release(self);
    if (!is_confirmed)
        return P2P_OK;
    self->s->descent.probed_slope = 0;
    if (is_blurred) {
        withhold_success(&self->stationary->waiting);
        self->stationary->waiting.found.stall = P2P_STALLED_BY_ROUNDING;
    }
    return p2pi_walk_decide(self, &self->stationary->waiting, j);
}

/*
 * A floor has only half of the digits, and so takes up that share of the residual, which a loose tolerance leaves
 * large. Such a slope is no ray. Test: test_a_loose_tolerance_makes_no_ray_of_a_level_valley.
 */
static p2pi_step_state
advance_valley(const p2pi_judge *self, double value, bool hurries)
{
    p2pi_valley_search *valley = self->stationary->valley;
    const p2pi_step_state state = p2pi_valley_search_take(valley, gradient_of(self), value, hurries);
    const double leak =
        sqrt(p2p_dtype_epsilon(self->type)) * p2pi_stationarity_test_residual(self->stationarity.test);
    const bool has_matrix = p2pi_stationarity_test_space(self->stationarity.test)->precond.head->has_matrix;

    if (state == P2PI_STEP_IS_ENDLESS && !has_matrix && p2pi_valley_search_finding(valley).slope < leak)
        return P2PI_STEP_IS_SHORT;
    return state;
}

/* Without memory, the Newton steps must do without it. */
static void
keep_outwards(const p2pi_judge *self, const double *outwards)
{
    p2pi_stationary_points *s = self->stationary;

    free(s->outwards);
    s->outwards = outwards != NULL ? malloc(self->dim * sizeof *outwards) : NULL;
    if (s->outwards != NULL)
        memcpy(s->outwards, outwards, self->dim * sizeof *outwards);
}

static void
continue_valley(p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_stationary_points *s = self->stationary;
    const double value = self->s->evidence.value / self->s->evidence.weight;
    const bool is_suspect = self->type == P2P_F32 || p2pi_valley_search_is_suspect(s->valley);
    const unsigned least = SUSPECT_PROBES_MIN * p2pi_valley_search_floors(s->valley);
    const bool hurries = is_suspect ? !may_probe(self, least) : s->probes >= VALLEY_PROBES;
    const p2pi_step_state state = advance_valley(self, value, hurries);
    const p2pi_valley_finding found = p2pi_valley_search_finding(s->valley);

    if (state == P2PI_STEP_NEEDS_PROBE && has_time(self))
        request_probe(self, j);
    else if (state == P2PI_STEP_NEEDS_PROBE) { /* the round limit leaves the small residual unconfirmed */
        s->waiting.measure_value = s->waiting.goal = NAN;
        return_to_tested_point(self, j);
    } else if (state == P2PI_STEP_IS_SHORT) {
        s->is_blurred |= found.is_blurred;
        return_to_tested_point(self, j);
    } else {
        p2pi_check_log(self, P2P_LOG_NOTICE, "the objective still falls along a very flat direction");
        s->valleys++;
        s->is_midway = state == P2PI_STEP_IS_ENDLESS;
        s->span = s->field != NULL ? found.span : 0;
        keep_outwards(self, found.outwards);
        s->is_blurred = found.is_blurred || (s->is_blurred && s->field != NULL); /* it may have other floors */
        self->stationarity.has_valley = true;
        self->s->history = (p2pi_check_history){ 0 }; /* the measure will rise, which is no stall */
        move_to_better_point(self, state, found.point, found.slope, j);
    }
}

static p2p_status
continue_step(p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_stationarity_test *test = self->stationarity.test;
    const bool is_last = !may_probe(self, PROBES_MIN);
    const p2pi_step_state state = p2pi_stationarity_test_take(test, gradient_of(self), is_last);
    const bool passes = state == P2PI_STEP_IS_SHORT && p2pi_meets_goal(&self->stationary->waiting);

    if (state == P2PI_STEP_IS_LONG && is_pressed(self, &self->stationary->waiting)) { /* against the wrong face */
        keep_outwards(self, NULL);
        move_to_better_point(self, state, p2pi_stationarity_test_origin(test), 0, j);
        return P2P_OK;
    }
    if (passes)
        P2P_TRY(begin_valley(self));
    if ((state == P2PI_STEP_NEEDS_PROBE && !is_last) || self->stationary->valley != NULL)
        request_probe(self, j);
    else if (passes)
        return_to_tested_point(self, j);
    else
        move_to_better_point(self, state, p2pi_stationarity_test_end(test), p2pi_stationarity_test_residual(test), j);
    return P2P_OK;
}

/*
 * At the root, pass the mean gradient to the test and choose the next point. Sums that lack a node of the tree are
 * ignored.
 */
p2p_status
p2pi_stationarity_conclude(p2pi_judge *self, p2pi_judgement *j)
{
    if (self->facts.contributors != self->facts.tree_size)
        return P2P_OK;
    p2p_vec_scale(self->sum, p2pi_check_sums_are_finite(&self->sums) ? 1 / self->s->evidence.weight : NAN);
    if (self->stationary->has_passed)
        return deliver_verdict(self, j);
    if (self->stationary->valley == NULL)
        return continue_step(self, j);
    continue_valley(self, j);
    return P2P_OK;
}
