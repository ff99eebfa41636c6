/* Decides when gossip-lbfgs has a result, or can do no more (lbfgs_verdict.h). */
#include "core/lbfgs/lbfgs_verdict.h"

#include "core/judge/numerics/stopping_rules.h"
#include "core/preconditioner/curvature/precond_builder.h"
#include "core/problem/limits.h"
#include "core/problem/residual.h"
#include "core/problem/spans.h"

#include <math.h>

/* ---- constants, chosen empirically with the battery and the campaigns */

/*
 * The model's estimate of its error is optimistic, and the final test judges every entry. The estimate therefore aims
 * at this share of the square root of the machine epsilon, or at TOLERANCE_SHARE of a given tolerance.
 */
static const double ERROR_SHARE = 0.01, TOLERANCE_SHARE = 1e-3;
/* So many rejected steps, while the gain has not fallen by this factor, indicate noise. */
enum { FAILURES_MAX = 10, PROGRESS_FACTOR = 4 };
/* A slope within so many rounding errors of its terms cannot fall further. */
enum { FLOOR_ROUNDINGS = 2 };
/* b may be on a ray if it has moved this many times as far as the anchor, and surely is after GROWTH_MAX times. */
enum { RAY_GROWTH = 4 };
static const double GROWTH_MAX = 1e10;
/* Scaled columns have curvatures near 1. A way of so many slopes may have followed noise along collinear ones. */
enum { DRIFT_MAX = 32 };
/* Below this curvature, a direction is very flat, and the checks would need many cycles to cover that way again. */
static const double FLAT_CURVATURE = 1e-4;
/* The sketch of a singular Hessian has a level of about 1e-9 times its steepest curvature. Floats blur it. */
static const double SINGULAR_SHARE = 1e-7;
/* A regression fits its rows exactly below this share of its largest loss. */
static const double EXACT_FIT_SHARE = 1e-3;
/*
 * After the curvature was measured, b must pass within so many trips, and within this share of the extent or, in
 * floats, about the length of a probe.
 */
enum { TESTED_TRIPS = 8 };
static const double NEAR_SHARE = 1e-5;
/* The test of a large problem beats the goals of the checks by this margin. */
enum { TEST_MARGIN = 4 };
/* -log of the residual's goal. Divided by the trips, it is a rate whose square estimates the least curvature. */
enum { TEST_NEPERS = 20 };
/* The error that this curvature implies may be this share of the square root of the goal for x. */
static const double IMPLIED_SHARE = 0.1;
/* An entry below this share of the largest would keep only half of the digits that the test demands. */
static const double LOPSIDED_SHARE = 1e-4;
/* Evidence is costly, so it begins only when the next gain is expected within this factor of the goal. */
enum { EVIDENCE_MARGIN = 100 };
/* That gain is expected to fall as the last one did, but not below this share. */
static const double FALL_MIN = 1e-3;
/* A step refutes a declared strong convexity if its curvature is below this share of it, which allows for quantisation. */
static const double MU_SHARE = 0.9;

void
p2pi_lbfgs_verdict_init(p2pi_lbfgs_verdict *self, p2p_problem *problem, p2pi_shared_model *model,
                        p2pi_final_test *test, double tolerance, p2pi_lbfgs_memory *memory)
{
    const size_t bytes = memory->dim * p2p_dtype_size(problem->type);

    *self = (p2pi_lbfgs_verdict){ .problem = problem, .model = model, .test = test, .tolerance = tolerance };
    self->progress = p2pi_lbfgs_bytes(memory, "progress", sizeof *self->progress);
    self->work = p2pi_lbfgs_vectors(memory, NULL, 1);
    p2pi_displacement_test_init(&self->displacement, model, memory);
    for (size_t i = 0; p2pi_problem_is_built_in(problem) && i < sizeof self->typed / sizeof *self->typed; i++)
        self->typed[i] = (p2p_vec){ p2pi_lbfgs_bytes(memory, NULL, bytes), memory->dim, problem->type };
}

void
p2pi_lbfgs_verdict_restart(p2pi_lbfgs_verdict *self)
{
    *self->progress = (p2pi_verdict_progress){ 0 };
    p2pi_displacement_test_abandon(&self->displacement);
    self->result = (p2pi_lbfgs_result){ .measure = P2P_MEASURE_NONE };
}

static double
epsilon_of(const p2pi_lbfgs_verdict *self)
{
    return p2p_dtype_epsilon(self->problem->type);
}

/* Returns f at b, with the 1-norm. */
static double
objective_of(const p2pi_lbfgs_verdict *self)
{
    double value = self->model->head->value;

    for (size_t k = 0; self->problem->domain.active && k < self->model->b.dim; k++)
        value += p2pi_limits_of(self->problem, k).l1 * fabs(p2pi_doubles_of(self->model->b)[k]);
    return value;
}

/* Returns the bound on f(b) - f* at which a certificate is likely to pass. */
static double
goal_of_bound(const p2pi_lbfgs_verdict *self)
{
    return p2pi_tolerance_or(self->tolerance,
                             fmax(self->problem->precision, epsilon_of(self) / 2) * fabs(objective_of(self)));
}

/* ---- the certificate */

static bool
may_certify(const p2pi_lbfgs_verdict *self)
{
    return p2pi_problem_is_built_in(self->problem) && self->tolerance != 0 && !self->progress->lacks_bound;
}

static void
certify(p2pi_lbfgs_verdict *self, p2pi_evidence e, size_t nodes)
{
    const p2p_vec x = self->typed[0], g = self->typed[1];
    p2pi_bound bound;

    self->progress->lacks_bound = !(e.weight > 0) || !p2pi_evidence_has_bound(self->problem, &e);
    if (self->progress->lacks_bound)
        return;
    p2pi_assign(x, self->model->b);
    p2p_vec_combine(self->work, (double)nodes, p2p_view_of(self->model->g), 0, p2p_view_of(self->model->g));
    p2pi_assign(g, self->work);
    for (int roundings = 0; roundings < 3; roundings++) /* of the mean, of the sum again, and of its type */
        p2pi_evidence_add(self->problem, &e, &(p2pi_evidence){ .radius = INFINITY }, p2p_view_of(g));
    p2p_vec_scale(g, 1 / e.weight);
    if (p2pi_bound_at(self->problem, p2p_view_of(x), &e, p2p_view_of(g), self->typed[2], &bound) != P2P_OK ||
        !(bound.error <= bound.limit))
        return;
    self->result = (p2pi_lbfgs_result){ .measure = P2P_MEASURE_SUBOPTIMALITY_BOUND,
                                        .optimality = bound.error,
                                        .goal = bound.goal,
                                        .value = e.value / e.weight };
    self->result.passes = bound.error <= p2pi_goal_of_bound(&bound, self->tolerance);
}

static bool
expects_certificate(const p2pi_lbfgs_verdict *self)
{
    const p2pi_model_head *h = self->model->head;

    return may_certify(self) &&
           h->gain * p2pi_clip(h->gain / h->earlier_gain, FALL_MIN, 1) <= EVIDENCE_MARGIN * goal_of_bound(self);
}

/* ---- the final test */

/* Only the checks can refute a declared convexity, and so may rely on it. */
static bool
may_test(const p2pi_lbfgs_verdict *self)
{
    return !p2pi_problem_is_built_in(self->problem) && self->tolerance != 0 && self->progress->convexity == 0;
}

/* The measures are relative to b. As in the checks, their goals shrink if b is mostly an offset. */
static double
share_without_offset(const p2pi_lbfgs_verdict *self, double goal)
{
    const p2pi_offset_test test = { .problem = self->problem,
                                    .x = self->model->b.data,
                                    .start = self->model->start.data,
                                    .work = self->work.data,
                                    .may_be_warm = true };

    return p2pi_may_have_offset(self->problem) ? p2pi_share_without_offset(test, goal) : 1;
}

/* What the sums of a trip say about the errors of t g. */
typedef struct {
    double quantisation; /* the root mean square of the lengths of the nodes' errors */
    double rounding;     /* an estimate of the length of all others */
    double nodes;
    bool is_floor; /* they explain the slope */
} gradient_errors;

static void
pass_if_below(p2pi_lbfgs_verdict *self, p2pi_lbfgs_result result, double normwise, double margin, bool is_floor)
{
    const double goal = p2pi_tolerance_or(self->tolerance, result.goal);

    result.value = objective_of(self);
    result.passes = result.optimality * margin <= goal &&
                    p2pi_meets_without_offset(normwise * margin, goal, share_without_offset(self, goal), is_floor);
    if (result.passes)
        self->result = result;
}

/*
 * Rounding errors can keep the relative error of a small entry above the goal. As in the checks, the automatic
 * tolerance then settles for half of its digits, provided that the vector as a whole has all of them.
 * Test: test_floats_need_no_hand_over_for_a_small_entry.
 */
static void
test_matrix(p2pi_lbfgs_verdict *self, gradient_errors e)
{
    const p2pi_test_measures m = p2pi_final_test_error(self->test, e.quantisation + e.rounding);
    const double goal = p2pi_newton_goal(self->problem);
    const bool settles =
        e.is_floor && isnan(self->tolerance) && m.distance <= goal * share_without_offset(self, goal);
    const p2pi_lbfgs_result result = { .measure = P2P_MEASURE_ERROR_IN_X,
                                       .optimality = m.optimality,
                                       .goal = settles ? p2pi_clip(m.optimality, goal, sqrt(goal)) : goal };

    pass_if_below(self, result, m.distance, 1, e.is_floor);
}

/*
 * As in stationarity_test.h, a large problem must also have a short Newton step for the least curvature that its
 * number of trips suggests. Floats or an offset can leave a residual that hides a curvature of 1e-5, which is common,
 * so the checks must then search for a valley (valley_search.h). Test: test_an_offset_hides_no_valley.
 */
static void
test_diagonal(p2pi_lbfgs_verdict *self, gradient_errors e)
{
    const double squares = e.quantisation * e.quantisation / e.nodes + e.rounding * e.rounding;
    const p2pi_test_measures m = p2pi_final_test_residual(self->test, squares / (double)self->model->b.dim);
    const double rate = TEST_NEPERS / (double)self->model->head->trips, goal = p2pi_newton_goal(self->problem);
    const p2pi_lbfgs_result result = { .measure = P2P_MEASURE_GRADIENT_NORM,
                                       .optimality = m.optimality,
                                       .goal = p2pi_residual_goal(self->problem) };

    self->progress->has_missed_axis = isfinite(m.distance) && m.distance > IMPLIED_SHARE * sqrt(goal);
    if (m.distance <= p2pi_tolerance_or(self->tolerance, goal) &&
        m.optimality * TEST_MARGIN <= rate * rate * IMPLIED_SHARE * sqrt(goal))
        pass_if_below(self, result, m.optimality, TEST_MARGIN, e.is_floor);
    const double needed = p2pi_tolerance_or(self->tolerance, result.goal);
    const bool is_coarse =
        self->problem->type == P2P_F32 || (e.is_floor && m.optimality > needed * share_without_offset(self, 1));

    self->progress->may_hide_valley = self->result.passes && is_coarse;
    self->result.passes &= !self->progress->may_hide_valley;
}

/* A measure is relative to x, which a ray inflates. The curvature holds only near the tested point. */
static void
apply_test(p2pi_lbfgs_verdict *self, gradient_errors e)
{
    const p2pi_verdict_progress *p = self->progress;
    const double near = fmax(NEAR_SHARE, sqrt(epsilon_of(self))) * p2pi_model_extent(self->model);

    if (!p->has_fallen || p->growth > RAY_GROWTH || p->moved > near)
        return;
    if (self->test->dim > 0)
        test_matrix(self, e);
    else
        test_diagonal(self, e);
}

/* ---- progress */

/* A start near b may be a warm start, which must not make the goal harder, or the sign of an offset (spans.h). */
static double
reference_size(const p2pi_shared_model *model)
{
    return fmin(p2pi_inverse_step_norm(&model->inverse, model->b), model->head->size / P2PI_NARROW_SPAN);
}

double
p2pi_lbfgs_verdict_aim(const p2pi_lbfgs_verdict *self)
{
    return ERROR_SHARE * sqrt(epsilon_of(self)) * reference_size(self->model);
}

/*
 * Returns the aim, or what a given tolerance allows instead. That of a bound says nothing about x. However loose it is,
 * it must not rule out a displacement test that the aim would allow. Test: test_a_loose_tolerance_hides_no_valley.
 */
static double
settled_error(const p2pi_lbfgs_verdict *self)
{
    const bool has_tolerance = may_test(self) && self->tolerance > 0;
    const double factor =
        has_tolerance ? TOLERANCE_SHARE * self->tolerance / (ERROR_SHARE * sqrt(epsilon_of(self))) : 1;
    const double aim = p2pi_lbfgs_verdict_aim(self);
    const double testable = p2pi_displacement_test_error_max(&self->displacement, reference_size(self->model));

    return fmin(factor * aim, testable >= aim ? testable : INFINITY);
}

/*
 * With the least curvature mu, f cannot fall by more than slope^2 / (2 mu). A move along collinear columns gains
 * nothing, so a greater fall proves that a long way was needed, and is no drift.
 * Test: seed 597449 of transformed_problems.py.
 */
static void
raise_usual_least(p2pi_lbfgs_verdict *self)
{
    const p2pi_model_head *h = self->model->head;
    p2pi_verdict_progress *p = self->progress;
    const double slope = h->slope + sqrt(h->noise * (double)self->model->b.dim);
    const double rounding = sqrt(epsilon_of(self)) * h->largest_value;
    const double least = objective_of(self) - slope * slope / (2 * FLAT_CURVATURE) - rounding;

    p->usual_least = p->largest_slope > 0 ? fmax(p->usual_least, least) : least;
}

/* `gradients` is the mean length of those of the nodes. */
static void
move_anchor(p2pi_lbfgs_verdict *self, double gradients)
{
    p2pi_verdict_progress *p = self->progress;
    const double slope = p2pi_length(self->model->slope);
    const double share = sqrt(fmax(p2pi_residual_goal(self->problem), self->tolerance));
    const double size = p2p_vec_distance(p2p_view_of(self->model->b), p2p_view_of(self->model->start));

    p->first_slope = p->first_slope > 0 ? p->first_slope : slope;
    p->largest_slope = fmax(p->largest_slope, self->model->head->slope);
    p->has_fallen = slope <= share * p->first_slope || self->model->head->slope <= share * gradients;
    if (p->anchor_slope == 0 || slope < p->anchor_slope / 2) {
        p->anchor_slope = slope;
        p->anchor_size = 0;
    }
    if (p->anchor_size == 0) /* steps within the rounding errors of b are no ray */
        p->anchor_size = fmax(size, sqrt(epsilon_of(self)) * p2pi_length(self->model->b));
    p->growth = size > 0 ? size / p->anchor_size : 1;
}

/*
 * Returns true if most nonzero entries of b are tiny beside the largest one of b or x_0. The norms of the model then
 * say nothing about them, and the probes of a diagonal sketch are far too long for them.
 * Test: test_a_huge_entry_hides_no_other.
 */
static bool
is_lopsided(const p2pi_shared_model *model)
{
    const double largest = fmax(p2p_vec_norminf(p2p_view_of(model->b)), p2p_vec_norminf(p2p_view_of(model->start)));
    size_t tiny = 0, others = 0;

    for (size_t k = 0; k < model->b.dim; k++) {
        const double size = fabs(p2pi_doubles_of(model->b)[k]);

        if (size > 0)
            ++*(size < LOPSIDED_SHARE * largest ? &tiny : &others);
    }
    return tiny > others;
}

/* The gain rises with a displacement, which is no sign of noise. */
static void
begin_tests(p2pi_lbfgs_verdict *self, size_t nodes)
{
    const double error = fmax(self->model->head->error, settled_error(self));
    p2pi_verdict_progress *p = self->progress;

    if (p->is_lopsided || !p2pi_final_test_prepare(self->test))
        p->is_exhausted = true;
    else if (p2pi_displacement_test_begin(&self->displacement, error, reference_size(self->model), nodes))
        p->least_gain = 0;
    else
        p->wants_test = true;
}

/* Judge a new b. The final test begins when the estimated error is small, or rounding has ended the progress. */
static void
judge_point(p2pi_lbfgs_verdict *self, const p2pi_trip_numbers *sums, double nodes)
{
    const p2pi_model_head *h = self->model->head;
    p2pi_verdict_progress *p = self->progress;
    const double point = p2pi_inverse_step_norm(&self->model->inverse, self->model->b);
    const double rounding = epsilon_of(self) * (sums->size / nodes + h->steepest * point);
    const bool is_floor = h->slope + sqrt(sums->squares) / nodes <= FLOOR_ROUNDINGS * rounding;
    const gradient_errors errors = {
        .quantisation = sqrt(sums->squares / nodes), .rounding = rounding, .nodes = nodes, .is_floor = is_floor
    };
    const bool is_noise =
        p->failures >= FAILURES_MAX && (h->gain == 0 || h->error <= sqrt(epsilon_of(self)) / ERROR_SHARE * h->size);

    if (p2pi_problem_is_built_in(self->problem))
        raise_usual_least(self);
    move_anchor(self, sums->size / nodes);
    p->settled = h->error <= settled_error(self) ? p->settled + 1 : 0;
    p->seems_zero = point + h->error <= ERROR_SHARE * sqrt(epsilon_of(self)) * h->size;
    p->is_lopsided = self->test->curvatures.dim > 0 && !p->seems_zero && is_lopsided(self->model);
    p->is_exhausted |= is_noise || (p->seems_zero && !p2pi_problem_is_built_in(self->problem));
    if (p->is_exhausted)
        return;
    if (!may_test(self))
        p->is_exhausted = is_floor || (p->lacks_bound && p->settled >= 2);
    else if (p->tested > 0)
        apply_test(self, errors);
    else if (p2pi_displacement_test_is_away(&self->displacement)) {
        p->wants_test = p2pi_displacement_test_take(&self->displacement);
        p->is_exhausted = !p->wants_test && (is_floor || p->settled > 0);
    } else if (is_floor || p->settled > 0)
        begin_tests(self, (size_t)nodes);
}

/* Only the checks can confirm a witness, and restart from it. */
static bool
passes_screen(const p2pi_lbfgs_verdict *self, const p2pi_walk_sums *walks, size_t nodes)
{
    const double size = p2pi_inverse_step_norm(&self->model->inverse, self->model->x) *
                        sqrt(fmax(self->model->head->steepest, 0) * (double)nodes);
    const p2p_dtype type = self->problem->type;
    const double quantum = p2pi_walk_quantum(walks, type);
    const p2pi_walk_limits limits = { .rounding = p2pi_walk_rounding(walks, type) + quantum,
                                      .level = p2pi_walk_level(walks, type),
                                      .margin =
                                          p2pi_walk_margin(walks, self->problem, self->tolerance, size) + quantum };

    for (uint32_t k = 0; k < walks->count; k++) {
        const p2pi_walk_course c =
            p2pi_walk_course_of(walks, (p2pi_walk_order){ .stage = P2PI_WALK_SCREEN }, k, limits);

        if (c.course == P2PI_WALK_FALLS || c.descends)
            return false;
    }
    const double noise = p2pi_walk_noise(walks, type) + quantum;

    return !(walks->totals.start < -limits.margin) &&
           p2pi_walk_next_focus(walks, 0, self->problem->dim, noise, limits.margin) == 0;
}

void
p2pi_lbfgs_verdict_before(p2pi_lbfgs_verdict *self, p2pi_trip_plan plan, const p2pi_trip_terms *sums, size_t nodes)
{
    p2pi_verdict_progress *p = self->progress;

    if (p->tested > 0) {
        p2p_vec_sub(self->work, p2p_view_of(self->model->x), p2p_view_of(self->model->b));
        p->moved += p2pi_inverse_step_norm(&self->model->inverse, self->work);
    }
    p->wants_test = false;
    if (!plan.is_test)
        return;
    if (sums->numbers->status == P2PI_HAS_TERMS && passes_screen(self, sums->walks, nodes) &&
        p2pi_final_test_conclude(self->test, sums, nodes))
        p->tested = self->model->head->trips + 1;
    else
        p->is_exhausted = true;
}

void
p2pi_lbfgs_verdict_after(p2pi_lbfgs_verdict *self, p2pi_trip_plan plan, const p2pi_trip_numbers *sums, size_t nodes,
                         bool accepts)
{
    const p2pi_model_head *h = self->model->head;
    p2pi_verdict_progress *p = self->progress;

    if (accepts) {
        p->convexity = sums->convexity / (double)nodes;
        self->result = (p2pi_lbfgs_result){ .measure = P2P_MEASURE_NONE };
        if (plan.kind == P2PI_TRIP_EVIDENCE)
            certify(self, sums->evidence, nodes);
        judge_point(self, sums, (double)nodes);
    }
    p->failures += !accepts || h->gain == 0;
    if (accepts && h->gain > 0 && (p->least_gain == 0 || h->gain < p->least_gain / PROGRESS_FACTOR)) {
        p->failures = 0;
        p->least_gain = h->gain;
    }
    p->is_exhausted |= p->tested > 0 && h->trips >= p->tested + TESTED_TRIPS;
}

bool
p2pi_lbfgs_verdict_plans(const p2pi_lbfgs_verdict *self, p2pi_trip_plan *out)
{
    const p2pi_verdict_progress *p = self->progress;

    *out = (p2pi_trip_plan){ .kind = P2PI_TRIP_PLAIN, .is_test = p->wants_test };
    if (self->result.passes)
        out->kind = P2PI_TRIP_EMPTY;
    else if (p->wants_test)
        out->kind = self->test->dim > 0 ? P2PI_TRIP_MATRIX : P2PI_TRIP_DIAGONAL;
    else if (expects_certificate(self))
        out->kind = P2PI_TRIP_EVIDENCE;
    /* The error after a displacement would pass for slow progress, and buy a measurement. */
    return out->kind != P2PI_TRIP_PLAIN || p->tested > 0 || p->is_exhausted ||
           p2pi_displacement_test_is_away(&self->displacement);
}

/* ---- the hand-over */

/* Returns true if the bound from a declared strong convexity should pass. */
static bool
meets_declared_bound(const p2pi_lbfgs_verdict *self)
{
    const double mu = self->progress->convexity;
    const double error = sqrt(self->model->head->noise * (double)self->model->b.dim);
    const bool is_resolved = self->model->head->trips > 1 && error <= self->model->head->slope;

    return mu > 0 && is_resolved &&
           TEST_MARGIN * p2pi_inner(self->model->slope, self->model->slope) / (2 * mu) <= goal_of_bound(self);
}

bool
p2pi_lbfgs_verdict_needs_checks(const p2pi_lbfgs_verdict *self)
{
    const p2pi_verdict_progress *p = self->progress;

    if (self->result.passes)
        return false;
    return p->is_exhausted || p->may_hide_valley || p->growth > GROWTH_MAX || meets_declared_bound(self);
}

/* Returns true if the sketch of the Hessian has next to no curvature outside its columns. */
static bool
is_singular(const p2pi_sketched_inverse *inverse)
{
    double steepest = 0;

    for (size_t j = 0; j < inverse->head->columns; j++)
        steepest = fmax(steepest, p2pi_inner(p2pi_nth(inverse->columns, j), p2pi_nth(inverse->columns, j)));
    return inverse->head->level < SINGULAR_SHARE * steepest;
}

/*
 * A singular sketch magnifies the errors of the gradients along collinear columns, so that an unpenalised fit drifts
 * among its optima. If the columns are collinear only because few rows are distinct, that spoils the predictions for
 * new rows, whereas gradient steps from x_0 end near the closest optimum. They would take too long to repeat a needed
 * way along nearly collinear columns. An exact fit shows neither such a way nor the lack of a bound, because it never
 * expects a certificate. Only the Hessian of least squares is the same at all points, so that its sketch describes the
 * columns. Tests: test_wide_tables.py, and seeds 681253 and 760122 of transformed_problems.py.
 */
static bool
has_drifted(const p2pi_lbfgs_verdict *self)
{
    const p2pi_model_head *h = self->model->head;
    const p2pi_verdict_progress *p = self->progress;
    const bool may_drift = self->problem->is_wide || (self->problem->is_ols && is_singular(&self->model->inverse));

    if (may_drift && objective_of(self) < EXACT_FIT_SHARE * h->largest_value)
        return true;
    return p->lacks_bound && (may_drift || h->size > DRIFT_MAX * p->largest_slope) &&
           !(objective_of(self) < p->usual_least);
}

/*
 * The checks recognise a ray, or a false convexity, only by the way from x_0. They would also pass a very flat or small entry
 * too early if it were the only one left to move.
 */
p2p_view
p2pi_lbfgs_verdict_start_of_checks(const p2pi_lbfgs_verdict *self)
{
    const p2pi_verdict_progress *p = self->progress;
    const double mu = p->convexity;
    const bool may_be_ray = p->growth > RAY_GROWTH || (p->is_exhausted && !p->has_fallen);
    const bool refutes_mu = mu > 0 && self->model->head->least_secant < MU_SHARE * mu;

    if (p2pi_problem_is_built_in(self->problem))
        return p2p_view_of(has_drifted(self) ? self->model->start : self->model->b);
    if (may_be_ray || refutes_mu || p->has_missed_axis || p->is_lopsided)
        return p2p_view_of(self->model->start);
    if (!p->seems_zero)
        return p2p_view_of(p2pi_displacement_test_is_away(&self->displacement) ? self->displacement.anchor
                                                                               : self->model->b);
    for (size_t k = 0; k < self->work.dim; k++) {
        const p2pi_limits l = p2pi_limits_of(self->problem, k);

        if (l.lower > 0 || l.upper < 0)
            return p2p_view_of(self->model->start);
    }
    p2p_vec_zero(self->work);
    return p2p_view_of(self->work);
}
