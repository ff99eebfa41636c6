/* Chooses the orders of a walk test, and acts on its witness (walk_search.h). */
#include "core/judge/kinds/walk_search.h"

#include "core/judge/kinds/valley_walk.h"

#include <p2popt/internal/problem_details.h>
#include <stdlib.h>

/* ---- constants, chosen empirically */

enum { RESTARTS_MAX = 3 };
/* Points above a witness that the root rejects. A wrong gradient would lead to such points for ever. */
enum { REJECTIONS_MAX = 6 };
/* A run has returned to the tested point if it is within this share of the distance of the witness. */
static const double RETURN_SHARE = 0.5;
/* Sections of one test, and of the edge of one plateau. Each divides that edge by 15. */
enum { SECTIONS_MAX = 16, EDGE_SECTIONS = 2 };
/* A direction is very flat if its curvature is below this share of that of the axes. */
static const double FLAT_CURVATURE = 1e-3;
/* Without an objective, a result may exceed the initial point only by the effect of this share of its allowed error, which an offset inflates. */
static const double START_SHARE = 0.01;
/* A repeated mean gradient may differ by this multiple of its errors, and by this share of itself. */
enum { REPETITION_MARGIN = 16 };
static const double REPETITION_SHARE = 1e-3;

typedef struct {
    p2pi_walk_course course;
    unsigned sections; /* of its edge so far */
    bool is_open;      /* no rim lies before its first step */
} walk_record;

typedef struct p2pi_walk_search {
    enum { IDLE, TESTING, APPROACHING, SURVEYING, IN_VALLEY, RETURNING_TO_POINT, RETURNING_WITNESS } state;
    p2pi_assessment waiting; /* of the tested point */
    double gradient_error;   /* by which a repetition of `gradient` may differ */
    double value;            /* the sum of f there */
    p2pi_walk_limits limits; /* for the sum of f */
    p2pi_walk_order survey;
    double valley_margin; /* without the allowance for the error of x, which an offset inflates */
    double start_margin;  /* for `loss` */
    double loss;          /* the sum of f(x) - f(x_0) */
    unsigned sections;
    size_t count;
    uint32_t focus, next_focus; /* of the current orders, and of the screen that must follow them; 0: none */
    p2pi_valley_walk valley;
    bool follows_ray;  /* the point has missed its goal, and only the valley is searched */
    bool has_valley;   /* whose first point is valley.point */
    p2p_stall failure; /* with RETURNING_WITNESS */

    unsigned restarts, rejections;
    double witness_value; /* the mean f at `witness`, plus the margin; NaN: unknown */
    uint64_t outdated;    /* the facts under which that value holds */
    double graph_changed_at;
    bool is_witness_start;

    walk_record *walks; /* NULL before the first test. The vectors follow it in memory */
    p2p_vec tested, gradient, witness;
} walk_search;

struct p2pi_walk_search *
p2pi_walk_search_new(p2pi_arena *arena)
{
    return p2pi_arena_take(arena, sizeof(walk_search));
}

void
p2pi_walk_abandon(p2pi_judge *self)
{
    self->walks->state = IDLE;
}

void
p2pi_walk_start_over(p2pi_judge *self)
{
    free(self->walks->walks);
    *self->walks = (walk_search){ .state = IDLE };
}

bool
p2pi_walk_owns_point(const p2pi_judge *self)
{
    return self->walks->state != IDLE;
}

static p2p_status
reserve(const p2pi_judge *self)
{
    const size_t count = p2pi_walk_count(P2PI_WALK_FAN, self->dim), bytes = p2pi_judge_vector_bytes(self);
    walk_search *w = self->walks;

    if (w->walks != NULL)
        return P2P_OK;
    w->walks = calloc(1, count * sizeof *w->walks + 4 * bytes);
    if (w->walks == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory to test a result of %zu parameters", self->dim);
    w->gradient = (p2p_vec){ w->walks + count, self->dim, self->type };
    w->witness = (p2p_vec){ (uint8_t *)w->gradient.data + bytes, self->dim, self->type };
    w->tested = (p2p_vec){ (uint8_t *)w->witness.data + bytes, self->dim, self->type };
    w->valley.point = (p2p_vec){ (uint8_t *)w->tested.data + bytes, self->dim, self->type };
    return P2P_OK;
}

static double
mean_value(const p2pi_judge *self)
{
    return self->s->evidence.value / self->s->evidence.weight;
}

/* ---- the next point */

static void
request(const p2pi_judge *self, p2p_vec point, p2pi_walk_order order, p2pi_judgement *j)
{
    p2p_vec_copy(self->sum, p2p_view_of(point));
    order.focus = order.stage != P2PI_NO_WALK ? self->walks->focus : 0;
    self->s->request = (p2pi_point_request){ .is_auxiliary = true, .walk = order };
    j->has_next_point = true;
}

/* The nodes can only return the point that they have evaluated last. */
static void
return_witness(p2pi_judge *self, p2p_stall failure, p2pi_judgement *j)
{
    self->walks->state = RETURNING_WITNESS;
    self->walks->failure = failure;
    request(self, self->walks->witness, (p2pi_walk_order){ 0 }, j);
}

/* The witness, whose gain exceeds the margin by `clear_gain`, gets an ordinary check, which begins a cycle there. The measure will rise, which is no stall. */
static void
restart_at_witness(p2pi_judge *self, double clear_gain, p2pi_judgement *j)
{
    walk_search *w = self->walks;

    w->witness_value = (w->value - clear_gain) / self->s->evidence.weight;
    w->outdated = self->facts.outdated;
    w->graph_changed_at = self->facts.graph_changed_at;
    if (w->restarts++ == RESTARTS_MAX || !(self->flags & P2PI_CHECKS_CYCLES) || self->sums.probes == NULL) {
        return_witness(self, P2P_STALLED_ABOVE_WITNESS, j);
        return;
    }
    p2pi_check_log(self, P2P_LOG_NOTICE, "the objective is lower at %s, so the run continues from there",
                   w->is_witness_start ? "the initial point" : "another point, although the gradient has vanished");
    request(self, w->witness, (p2pi_walk_order){ 0 }, j);
    self->s->request = (p2pi_point_request){ .measures = true };
    self->s->backtracks = 0;
    self->s->history = (p2pi_check_history){ 0 };
    if (w->follows_ray)
        self->s->descent = (p2pi_descent_ray){ 0 };
    self->is_witness = true;
    w->state = IDLE;
}

static void
fail(p2pi_judge *self, p2pi_judgement *j)
{
    j->result.findings = (p2pi_findings){ .measure_value = INFINITY,
                                          .goal = self->walks->waiting.found.goal,
                                          .duality_gap = NAN,
                                          .measure = P2P_MEASURE_GRADIENT_NORM,
                                          .stall = self->walks->failure };
    j->result.bound = INFINITY;
    j->result.value = mean_value(self);
    j->result.nodes = (uint32_t)self->facts.contributors;
    j->result.flags = P2PI_ENDS_RUN;
    j->delay = self->kind->delay(self);
    p2pi_walk_start_over(self);
}

/* Returns the deepest witness, or else a plateau whose edge is still to be searched, or else `count`. Axes come last, and so are searched first. */
static size_t
next_walk(const walk_search *w)
{
    size_t chosen = w->count;

    for (size_t k = 0; k < w->count; k++) {
        const p2pi_walk_course *c = &w->walks[k].course;

        if (c->course > P2PI_WALK_LASTS && (chosen == w->count || c->gain >= w->walks[chosen].course.gain))
            chosen = k;
    }
    return chosen;
}

/* The walks have found no witness. If they have contradicted the gradient, a narrower focus may still find one. */
static void
pass(p2pi_judge *self, p2pi_judgement *j)
{
    walk_search *w = self->walks;
    const p2pi_assessment passed = w->waiting;

    if (w->next_focus != 0) {
        w->state = TESTING;
        w->focus = w->next_focus;
        request(self, self->point, (p2pi_walk_order){ .stage = P2PI_WALK_SCREEN }, j);
        return;
    }
    p2pi_walk_start_over(self);
    p2pi_check_decide(self, &passed, j);
}

static void
enter_valley(p2pi_judge *self, p2pi_judgement *j)
{
    walk_search *w = self->walks;

    w->state = IN_VALLEY;
    p2pi_valley_walk_begin(&w->valley, self, p2p_view_of(w->tested), w->valley_margin);
    request(self, w->valley.point, (p2pi_walk_order){ .stage = P2PI_WALK_SCREEN }, j);
}

static void
continue_test(p2pi_judge *self, p2pi_judgement *j)
{
    walk_search *w = self->walks;
    const size_t k = next_walk(w);

    if (k == w->count || w->sections++ == SECTIONS_MAX) {
        if (w->has_valley && self->precond.head->has_matrix)
            enter_valley(self, j);
        else
            pass(self, j);
        return;
    }
    const p2pi_walk_course *c = &w->walks[k].course;
    const p2pi_walk_order edge = { .stage = P2PI_WALK_SECTION, .walk = (uint32_t)k, .from = c->from, .to = c->to };

    if (c->course == P2PI_WALK_FALLS && !w->walks[k].is_open) {
        w->state = APPROACHING;
        w->sections--;
        request(self, self->point, p2pi_walk_approach(edge.walk), j);
        return;
    }
    request(self, self->point, c->course == P2PI_WALK_FALLS ? p2pi_walk_confirmation(edge.walk, c->to) : edge, j);
}

/* ---- the sums */

/* Without a confirmed minimum, or with a very flat direction, the matrix may hide a valley. */
static void
find_valley(p2pi_judge *self, double size)
{
    const p2pi_walk_sums *sums = self->walker->sums;
    walk_search *w = self->walks;
    const uint32_t k = p2pi_walk_flattest(sums, self->dim);
    const bool is_suspect =
        self->s->request.walk.stage == P2PI_WALK_FAN || p2pi_walk_curvature(sums, k) < FLAT_CURVATURE * size * size;

    w->has_valley = (is_suspect || w->follows_ray) && sums->totals.slopes == 0 && self->walker->ground.shape != NULL;
    w->has_valley &= w->focus == 0;
    if (!w->has_valley)
        return;
    if (w->follows_ray)
        p2p_vec_combine(self->walker->point, 2, p2p_view_of(self->point), -1, p2p_view_of(self->start));
    else
        p2pi_walker_place(self->walker, k, 1);
    w->has_valley = p2p_problem_prox(self->problem, FLT_MIN, self->walker->point) == P2P_OK;
    p2p_vec_copy(w->valley.point, p2p_view_of(self->walker->point));
    w->has_valley &= p2p_vec_first_nonfinite(p2p_view_of(w->valley.point)) == self->dim;
}

static void
take_valley(p2pi_judge *self, p2pi_judgement *j)
{
    walk_search *w = self->walks;

    if (self->precond.head->has_matrix && p2pi_valley_walk_take(&w->valley, self))
        request(self, self->sum, (p2pi_walk_order){ .stage = P2PI_WALK_SCREEN }, j);
    else if (w->valley.best.gain > w->valley.margin &&
             (p2pi_valley_walk_has_minimum(&w->valley) || !w->follows_ray)) {
        p2p_vec_copy(w->witness, p2p_view_of(w->valley.point));
        w->is_witness_start = false;
        restart_at_witness(self, w->valley.best.gain - w->valley.margin, j);
    } else {
        if (w->follows_ray && p2pi_valley_walk_has_risen(&w->valley)) /* x is near a distant minimum */
            self->s->descent = (p2pi_descent_ray){ 0 };
        w->state = RETURNING_TO_POINT;
        request(self, w->tested, (p2pi_walk_order){ 0 }, j);
    }
}

/* A random direction is in the units of the scales, which are huge for an entry without effect. An axis covers that entry. */
static bool
should_continue(const p2pi_judge *self, size_t k)
{
    const p2pi_walk_course *c = &self->walks->walks[k].course;

    return c->course == P2PI_WALK_LASTS && (c->descends || k / 2 >= p2pi_walk_random_directions(self->dim));
}

/* Continue the walks that are still level, unless another one already has a witness. Then measure the noise of any finding. */
static void
review_walks(p2pi_judge *self, p2pi_judgement *j)
{
    walk_search *w = self->walks;
    const size_t next = next_walk(w);
    uint32_t directions = 0;
    double step = 0;

    for (size_t k = 0; k < w->count; k++)
        if (should_continue(self, k)) {
            directions |= 1U << k / 2;
            step = w->walks[k].course.from;
        }
    if (directions != 0 && (next == w->count || w->walks[next].course.course != P2PI_WALK_FALLS))
        request(self, self->point, p2pi_walk_continuation(directions, step), j);
    else if (w->loss > w->start_margin || next < w->count || w->has_valley) {
        w->state = SURVEYING;
        request(self, self->point, w->survey, j);
    } else
        pass(self, j);
}

/*
 * Without an objective, the slope at x_0 only bounds that rise from above. With the slope at x, which should vanish, the
 * trapezoid rule estimates it. Test: seed 570053 of transformed_problems.py.
 */
static double
rise_to_start(const p2pi_judge *self)
{
    const p2pi_walk_totals *totals = &self->walker->sums->totals;

    if (totals->slopes == 0 || self->problem->domain.active || self->problem->user.prox != NULL)
        return totals->start;
    const double slope = p2pi_walker_slope_to_start(self->walker, p2p_view_of(self->walks->gradient));
    const double estimate = (totals->start + self->s->evidence.weight * slope) / 2;

    return estimate < totals->start ? estimate : totals->start;
}

static void
take_fan(p2pi_judge *self, p2pi_judgement *j)
{
    const p2pi_walk_sums *sums = self->walker->sums;
    const double size = p2pi_precond_exists(&self->precond) ? self->precond.head->size : 0;
    const double tolerance = self->values->tolerance, weight = self->s->evidence.weight;
    const bool limits_excess = p2pi_check_limits_excess(self);
    walk_search *w = self->walks;

    const double relative = limits_excess ? 0 : tolerance, absolute = limits_excess ? tolerance * weight : 0;

    w->limits.margin = p2pi_walk_margin(sums, self->problem, relative, size * sqrt(weight)) + absolute;
    w->start_margin =
        sums->totals.slopes > 0
            ? p2pi_walk_margin(sums, self->problem, relative, START_SHARE * size * sqrt(weight)) + absolute
            : w->limits.margin;
    w->valley_margin = p2pi_walk_margin(sums, self->problem, relative, 0) + absolute;
    w->limits.rounding = p2pi_walk_rounding(sums, self->type);
    w->limits.level = p2pi_walk_level(sums, self->type);
    w->count = w->follows_ray ? 0 : sums->count;
    w->sections = 0;
    w->value = self->s->evidence.value;
    find_valley(self, size * sqrt(weight));
    for (uint32_t k = 0; k < w->count; k++)
        w->walks[k] = (walk_record){ .course = p2pi_walk_course_of(sums, self->s->request.walk, k, w->limits) };
    w->loss = w->follows_ray || w->focus > 0 ? 0 : -rise_to_start(self);
    w->next_focus = w->follows_ray ? 0
                                   : p2pi_walk_next_focus(sums, w->focus, self->dim,
                                                          p2pi_walk_noise(sums, self->type), w->limits.margin);
    w->survey = p2pi_walk_survey(sums);
    review_walks(self, j);
}

static void
take_ladder(p2pi_judge *self, p2pi_judgement *j)
{
    walk_search *w = self->walks;

    for (uint32_t k = 0; k < w->count; k++)
        if (should_continue(self, k)) {
            p2pi_walk_limits limits = w->limits;

            limits.slope = self->s->evidence.weight * p2pi_walker_slope(self->walker, k, p2p_view_of(w->gradient));
            w->walks[k].course = p2pi_walk_course_of(self->walker->sums, self->s->request.walk, k, limits);
        }
    review_walks(self, j);
}

/* In so narrow a basin, the first stride along a valley would leave it too. */
static void
take_approach(p2pi_judge *self, p2pi_judgement *j)
{
    walk_search *w = self->walks;
    const size_t k = next_walk(w);
    const double level = p2pi_walk_level(self->walker->sums, self->type); /* a survey takes narrow basins for noise */

    w->state = TESTING;
    w->walks[k].is_open = !p2pi_walk_has_rim(self->walker->sums, (uint32_t)k, level, w->walks[k].course.gain);
    if (!w->walks[k].is_open) {
        w->walks[k].course.course = P2PI_WALK_RISES;
        w->has_valley = false;
    }
    continue_test(self, j);
}

/*
 * A rounded objective has small dips everywhere, but the kinks of a penalty are no noise.
 * Tests: test_one_node_may_round_its_values, test_a_set_or_a_penalty_excuses_no_wrong_gradient.
 */
static void
take_survey(p2pi_judge *self, p2pi_judgement *j)
{
    p2pi_walker_omit_regulariser(self->walker, self->s->evidence.weight);
    const double roughness = p2pi_walk_roughness(self->walker->sums);
    walk_search *w = self->walks;

    w->state = TESTING;
    w->limits.margin += roughness;
    w->limits.level += roughness;
    w->valley_margin += roughness;
    w->start_margin += roughness;
    for (size_t k = 0; k < w->count; k++)
        if (w->walks[k].course.course == P2PI_WALK_FALLS && w->walks[k].course.gain <= w->limits.margin)
            w->walks[k].course.course = P2PI_WALK_RISES;
    if (!(w->loss > w->start_margin)) {
        continue_test(self, j);
        return;
    }
    p2pi_walker_place_start(self->walker);
    p2p_vec_copy(w->witness, p2p_view_of(self->walker->point));
    w->is_witness_start = true;
    restart_at_witness(self, w->loss - w->start_margin, j);
}

static void
take_section(p2pi_judge *self, p2pi_judgement *j)
{
    const p2pi_walk_order order = self->s->request.walk;
    walk_search *w = self->walks;
    walk_record *record = &w->walks[order.walk];
    const bool is_confirmation = record->course.course == P2PI_WALK_FALLS;

    if (is_confirmation && p2pi_walk_confirms(self->walker->sums, w->limits.margin)) {
        p2pi_walker_place(self->walker, order.walk, order.to);
        p2p_vec_copy(w->witness, p2p_view_of(self->walker->point));
        w->is_witness_start = false;
        restart_at_witness(self, record->course.gain - w->limits.margin, j);
        return;
    }
    record->course = p2pi_walk_course_of(self->walker->sums, order, 0, w->limits);
    if (is_confirmation || (++record->sections == EDGE_SECTIONS && record->course.course == P2PI_WALK_BREAKS))
        record->course.course = P2PI_WALK_RISES;
    continue_test(self, j);
}

/*
 * Returns true if the mean gradient is that of the tested point again. The measured noise can miss a varying order of
 * summation, so a change that rounding x would cause passes too. Test: seed 592639 of transformed_problems.py.
 */
static bool
repeats_gradient(const p2pi_judge *self)
{
    const p2p_view now = p2p_view_of(self->sum), first = p2p_view_of(self->walks->gradient);
    double scaled = 0;

    if (p2p_vec_distance(now, first) <= self->walks->gradient_error)
        return true;
    if (!p2pi_precond_exists(&self->precond))
        return false;
    for (size_t k = 0; k < self->dim; k++)
        scaled =
            hypot(scaled, p2pi_scale_value(self->precond.scales[k]) * (p2p_vec_get(now, k) - p2p_vec_get(first, k)));
    return scaled <= REPETITION_MARGIN * p2p_dtype_epsilon(self->type) * self->precond.head->size;
}

/*
 * A node may have rejoined with other data since the point was assessed, or in continuous mode its data may have
 * changed. The verdict is then dropped, and a new check begins. The same holds if the sites have walked differently.
 */
void
p2pi_walk_conclude(p2pi_judge *self, p2pi_judgement *j)
{
    walk_search *w = self->walks;

    if (!self->facts.includes_enough)
        return;
    if (w->state == RETURNING_WITNESS) {
        fail(self, j);
        return;
    }
    p2p_vec_scale(self->sum, p2pi_check_sums_are_finite(&self->sums) ? 1 / self->s->evidence.weight : NAN);
    if (w->state == IN_VALLEY) {
        take_valley(self, j);
        return;
    }
    if (!repeats_gradient(self))
        return;
    if (w->state == RETURNING_TO_POINT)
        pass(self, j);
    else if (self->walker->sums->is_void)
        return;
    else if (w->state == SURVEYING)
        take_survey(self, j);
    else if (w->state == APPROACHING)
        take_approach(self, j);
    else if (self->s->request.walk.stage == P2PI_WALK_LADDER)
        take_ladder(self, j);
    else if (self->s->request.walk.stage == P2PI_WALK_SECTION)
        take_section(self, j);
    else
        take_fan(self, j);
}

/* ---- the start */

/* A run may creep along a valley until its round limit, and would then be called unbounded. */
static bool
may_follow_ray(const p2pi_judge *self)
{
    const bool is_on_ray = self->s->descent.evidence >= P2PI_RAY_IS_LIKELY && !self->s->request.is_trial;

    return is_on_ray && self->precond.head->has_matrix && isfinite(mean_value(self)) &&
           self->walks->restarts < RESTARTS_MAX;
}

static p2pi_walk_stage
stage_of(const p2pi_judge *self, const p2pi_assessment *a)
{
    if (!self->facts.includes_enough || p2pi_check_was_accepted(self) || !p2pi_check_allows_walks(self))
        return P2PI_NO_WALK;
    if (!p2pi_meets_goal(a))
        return may_follow_ray(self) ? P2PI_WALK_SCREEN : P2PI_NO_WALK;
    if (a->found.measure == P2P_MEASURE_GRADIENT_NORM || a->found.measure == P2P_MEASURE_RESIDUAL)
        return P2PI_WALK_FAN;
    if (!isnan(mean_value(self)))
        return P2PI_WALK_SCREEN;
    /*
     * Slopes are dear, but gossip-lbfgs may have stalled at a point of inflection. Faults explain its hand-over too,
     * and a site that keeps restarting would never finish its walks.
     * Tests: test_a_run_passes_an_inflection, test_applications_that_keep_restarting_get_a_verdict.
     */
    const bool has_stalled = self->facts.has_handed_over && !self->facts.first_had_absences;

    return has_stalled && a->found.measure == P2P_MEASURE_ERROR_IN_X ? P2PI_WALK_FAN : P2PI_NO_WALK;
}

/* The objective may have changed since the witness: in continuous mode, or if a site has left or returned. */
static bool
has_current_witness(const p2pi_judge *self)
{
    const double changed_at = self->facts.graph_changed_at;
    const walk_search *w = self->walks;
    const bool has_same_graph = isnan(changed_at) || changed_at == w->graph_changed_at;

    return w->restarts > 0 && !self->values->is_continuous && w->outdated == self->facts.outdated && has_same_graph;
}

static bool
has_climbed_from_witness(const p2pi_judge *self)
{
    return has_current_witness(self) && mean_value(self) > self->walks->witness_value;
}

/* Only a wrong gradient leads from the witness straight back to the point that it has refuted. */
static bool
has_returned(const p2pi_judge *self)
{
    const walk_search *w = self->walks;
    const double distance = p2p_vec_distance(p2p_view_of(w->witness), p2p_view_of(w->tested));

    return !w->is_witness_start &&
           p2p_vec_distance(p2p_view_of(self->point), p2p_view_of(w->tested)) < RETURN_SHARE * distance;
}

/* The descent test uses only gradients, and so misses a leap onto another plateau. Test: seed 4000128 of transformed_problems.py. */
bool
p2pi_walk_rejects_point(p2pi_judge *self)
{
    if (!has_climbed_from_witness(self) || has_returned(self) || self->s->backtracks == P2PI_BACKTRACKS_MAX)
        return false;
    return self->walks->rejections++ < REJECTIONS_MAX;
}

p2p_status
p2pi_walk_decide(p2pi_judge *self, const p2pi_assessment *a, p2pi_judgement *j)
{
    const p2pi_evidence *e = &self->s->evidence;
    const p2pi_walk_stage stage = stage_of(self, a);
    walk_search *w = self->walks;

    if (stage == P2PI_NO_WALK) {
        p2pi_check_decide(self, a, j);
        return P2P_OK;
    }
    P2P_TRY(reserve(self));
    w->waiting = *a;
    w->focus = 0;
    w->follows_ray = !p2pi_meets_goal(a);
    if (!w->follows_ray && has_climbed_from_witness(self)) {
        return_witness(self, has_returned(self) ? P2P_STALLED_BY_GRADIENT : P2P_STALLED_ABOVE_WITNESS, j);
        return P2P_OK;
    }
    w->state = TESTING;
    p2p_vec_copy(w->tested, p2p_view_of(self->point));
    p2p_vec_copy(w->gradient, p2p_view_of(self->sum));
    w->gradient_error = REPETITION_MARGIN * (e->rounding / e->weight + self->noise) +
                        REPETITION_SHARE * p2p_vec_norm2(p2p_view_of(self->sum));
    request(self, self->point, (p2pi_walk_order){ .stage = stage }, j);
    return P2P_OK;
}
