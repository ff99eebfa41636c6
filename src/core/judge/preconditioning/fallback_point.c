/*
 * Chooses the point that an unconverged run returns, because no descent test covers its last iterate.
 *
 * After an L-BFGS restart, that is the best origin of a restart cycle. The
 * descent test allows for the rounding errors of f, which are huge far from 0 in single precision, and does not cover
 * the points that follow a leg within its check. A run can therefore lose all that its descent attempts have gained.
 *
 * The point of each leg begins a cycle, and every node receives the origin and its gradient with the preconditioner.
 * All nodes thus make the same choice without further messages. The choice never affects the rounds or the checks,
 * and is not checkpointed. Test: test_an_unconverged_run_keeps_the_gain_of_its_legs.
 */
#include "core/judge/preconditioning/check_precond.h"
#include "core/preconditioner/optimality/backtracking.h"

#include <math.h>

/* An iterate has settled if its linear gain changes by less than this share per round. Chosen empirically. */
static const double SETTLED_CHANGE = 0.1;

typedef struct {
    p2p_vec x, g;        /* the point and its mean gradient; no data before the first leg */
    p2pi_findings found; /* at x; without a measure if no result has referred to x */
    double bound;        /* likewise, or NaN */
    uint64_t compared;   /* `timestamp` of the latest preconditioner whose origin needs no further comparison */
    double changed_at;   /* the value of graph_changed_at for which x is valid */
    uint64_t outdated;   /* the same for `outdated` */
    bool is_set, has_gradient;
    bool is_result; /* the run has ended, and returns x */
} best_origin;

struct p2pi_fallback_point {
    best_origin best;
    p2p_vec leg_start;       /* the checked point at which the latest leg began, in doubles */
    uint64_t leg_started_at; /* the timestamp of its first trip; 0: this check has had none */
    p2p_view chosen;         /* empty: none */
};

struct p2pi_fallback_point *
p2pi_fallback_point_new(p2pi_arena *arena)
{
    return p2pi_arena_take(arena, sizeof(struct p2pi_fallback_point));
}

void
p2pi_fallback_begin_check(p2pi_judge *self)
{
    self->fallback->leg_started_at = 0;
}

/* Keep the first point of a leg, which a run returns if it is stopped before the next check. */
static void
note_leg(p2pi_judge *self)
{
    p2p_vec *start = &self->fallback->leg_start;

    if (start->data == NULL)
        *start = (p2p_vec){ p2pi_arena_try(self->arena, self->dim * sizeof(double)), self->dim, P2P_F64 };
    if (start->data == NULL)
        return;
    p2p_vec_convert(*start, p2p_view_of(self->point));
    self->fallback->leg_started_at = self->facts.timestamp;
}

/* ---- the best origin */

bool
p2pi_judge_keeps_best_point(const p2pi_judge *self)
{
    return self->fallback->best.x.data != NULL;
}

/* Accept only the origins that follow the current one. */
static void
start_afresh(p2pi_judge *self)
{
    best_origin *best = &self->fallback->best;

    best->is_set = false;
    best->compared = self->precond.head->timestamp;
    best->changed_at = self->facts.graph_changed_at;
    best->outdated = self->facts.outdated;
}

/* A node may return with other data, so the point is outdated by any change of the graph or any restored edge. */
static void
forget_if_outdated(p2pi_judge *self)
{
    const double changed_at = self->facts.graph_changed_at;

    if ((!isnan(changed_at) && changed_at != self->fallback->best.changed_at) ||
        self->facts.outdated != self->fallback->best.outdated)
        start_afresh(self);
}

/* `is_assessed`: the latest result refers to x. A point that goes on to a stationarity test gets no result. */
static void
keep(p2pi_judge *self, p2p_view x, p2p_view g, bool is_assessed)
{
    best_origin *best = &self->fallback->best;
    const p2pi_check_progress *s = self->s;

    p2p_vec_convert(best->x, x);
    if (g.data != NULL)
        p2p_vec_convert(best->g, g);
    best->is_set = true;
    best->has_gradient = g.data != NULL;
    best->found = is_assessed ? s->found : (p2pi_findings){ 0 };
    best->bound = is_assessed ? s->bound : NAN;
}

/* Allocate the two vectors when the first L-BFGS steps begin. If that fails, the run keeps no best point. */
void
p2pi_best_note_point(p2pi_judge *self)
{
    best_origin *best = &self->fallback->best;
    const bool begins_leg = self->s->request.is_trip && self->s->request.spacing == 0;
    const size_t bytes = p2pi_judge_vector_bytes(self), dim = self->dim;

    if (begins_leg)
        note_leg(self);
    if (best->x.data != NULL || self->values->is_continuous || self->sums.probes == NULL)
        return;
    if (!begins_leg && !self->s->attempts.has_lbfgs_restart)
        return;
    double *memory = p2pi_arena_try(self->arena, dim * sizeof *memory + bytes);

    if (memory == NULL)
        return;
    best->g = (p2p_vec){ memory, dim, P2P_F64 };
    best->x = (p2p_vec){ memory + dim, dim, self->type };
    start_afresh(self);
    /* The first leg begins at the last checked point, which serves until every node has the next origin. */
    if (!self->s->attempts.has_lbfgs_restart && !self->facts.lacks_start)
        keep(self, p2p_view_of(self->point), P2P_NO_VECTOR, true);
}

/*
 * Returns true if f is higher at x, which has the mean gradient g, than at the best point. The trapezoidal rule must
 * show an increase beyond the effect of rounding x. f must also be rising at x, which the gradient g alone shows.
 */
static bool
is_worse(const p2pi_judge *self, p2p_view x, p2p_view g)
{
    const best_origin *best = &self->fallback->best;
    const double rounding = p2p_dtype_epsilon(self->type) * self->precond.head->size;
    double first_slope = 0, last_slope = 0, penalty = 0;

    if (!best->is_set || !best->has_gradient)
        return false;
    for (size_t k = 0; k < x.dim; k++) {
        const double x_k = p2p_vec_get(x, k), b_k = p2p_vec_get(p2p_view_of(best->x), k);

        first_slope += p2p_vec_get(p2p_view_of(best->g), k) * (x_k - b_k);
        last_slope += p2p_vec_get(g, k) * (x_k - b_k);
        penalty += p2pi_limits_of(self->problem, k).l1 * (fabs(x_k) - fabs(b_k));
    }
    return last_slope + penalty > 0 && (first_slope + last_slope) / 2 + penalty > rounding * rounding;
}

void
p2pi_best_compare_origin(p2pi_judge *self)
{
    const p2pi_precond *precond = &self->precond;
    const p2p_view x = { precond->origin, precond->dim, P2P_F64 }, g = { precond->gradient, precond->dim, P2P_F64 };

    if (self->fallback->best.x.data == NULL || self->facts.is_ending)
        return;
    forget_if_outdated(self);
    if (precond->head->timestamp <= self->fallback->best.compared)
        return;
    self->fallback->best.compared = precond->head->timestamp;
    if (!is_worse(self, x, g))
        keep(self, x, g, self->s->found_at == precond->head->timestamp);
}

/* A stop can end the run in any round, so a new origin counts only from the round in which every node has it. */
void
p2pi_best_note_round(p2pi_judge *self)
{
    if (self->fallback->best.x.data == NULL || self->facts.is_ending)
        return;
    forget_if_outdated(self);
    if (self->facts.round > (uint64_t)self->precond.head->round + self->facts.tree_depth)
        p2pi_best_compare_origin(self);
}

/* The root announces an L-BFGS restart only after any stationarity test. Until then, the new origin reveals it. */
static bool
has_lbfgs_restart(const p2pi_judge *self)
{
    if (self->s->attempts.has_lbfgs_restart)
        return true;
    if (self->fallback->leg_started_at == 0 || self->fallback->best.compared <= self->fallback->leg_started_at)
        return false;
    for (size_t k = 0; k < self->dim; k++)
        if (p2p_vec_get(p2p_view_of(self->fallback->best.x), k) !=
            p2p_vec_get(p2p_view_of(self->fallback->leg_start), k))
            return true;
    return false;
}

/* Once a check has been outdated, restored edges are no longer announced (data_digests.c). */
static bool
has_best(const p2pi_judge *self)
{
    const bool is_current =
        self->facts.outdated == self->fallback->best.outdated && self->facts.outdated < UINT32_MAX;

    return self->fallback->best.is_set && is_current && has_lbfgs_restart(self);
}

/* The point of a ray is kept, because the verdict describes it. */
void
p2pi_best_review_result(const p2pi_judge *self, p2pi_check_result *result)
{
    if (!(result->flags & P2PI_ENDS_RUN) || (result->flags & P2PI_HAS_RAY) || !has_best(self))
        return;
    if (result->bound <= self->values->tolerance || !is_worse(self, p2p_view_of(self->point), p2p_view_of(self->sum)))
        return;
    result->findings = (p2pi_findings){ .stall = result->findings.stall };
    result->bound = result->value = NAN;
}

/* An END with a measure has delivered a point that is no worse, or even a solution. */
static bool
choose_best(p2pi_judge *self)
{
    const bool has_ended = self->facts.is_ending && self->facts.countdown == 0;

    self->fallback->best.is_result = has_best(self) && !(has_ended && self->s->heard.measure != P2P_MEASURE_NONE);
    return self->fallback->best.is_result;
}

/* A stall describes the run rather than the point. A bound is withdrawn if its strong convexity has been refuted. */
void
p2pi_best_describe(const p2pi_judge *self, bool is_ending, p2pi_checked_point *v)
{
    const best_origin *best = &self->fallback->best;
    const bool is_withdrawn = v->is_mu_refuted && best->found.measure == P2P_MEASURE_SUBOPTIMALITY_BOUND;

    if (!best->is_result)
        return;
    v->point = p2p_view_of(best->x);
    v->bound = is_withdrawn ? NAN : best->bound;
    v->found = is_withdrawn ? (p2pi_findings){ 0 } : best->found;
    v->found.stall = is_ending ? self->s->heard.stall : self->s->found.stall;
}

/* ---- the result of a run that ends between two checks */

/*
 * Add the linear gain of the iterate x to the short history that has_settled reads when the run ends. Any round may
 * be among the last, because a stop can end the run one round after its request.
 */
void
p2pi_check_record_gain(p2pi_judge *self, p2p_view x)
{
    double *gains = self->s->gains;

    for (size_t i = P2PI_WATCHED_ROUNDS - 1; i > 0; i--)
        gains[i] = gains[i - 1];
    /* An iterate at rest has not settled. */
    gains[0] =
        p2pi_judge_precond(self) && !self->s->request.rests ? p2pi_linear_gain(self->problem, &self->precond, x) : 0;
}

/*
 * Returns true if the gain has changed little in each of the last rounds. A cycle that overshoots swings to and fro,
 * whereas a good one comes to rest or advances steadily.
 */
static bool
has_settled(const p2pi_judge *self)
{
    const double *gains = self->s->gains;

    for (size_t i = 1; i < P2PI_WATCHED_ROUNDS; i++)
        if (!(fabs(gains[i] - gains[i - 1]) < SETTLED_CHANGE * gains[0]))
            return false;
    return true;
}

/*
 * Choose the point that an unconverged run returns. No descent test covers the last iterate, so the result is the
 * origin of its cycle, unless there is evidence for the iterate. Either a check has passed during this cycle, or the
 * iterate has settled and no recent cycle has overshot. The node's own term must also allow a descent. During a leg of a descent attempt, the result is the checked point at which it began. sums.own is free, because no check follows. Tests: test_an_unconverged_run_returns_no_point_that_has_overshot,
 * test_a_short_smooth_run_returns_its_iterate.
 */
void
p2pi_judge_choose_fallback(p2pi_judge *self, const p2pi_check_facts *facts, p2p_view x, double slope)
{
    const p2pi_precond *precond = &self->precond;
    const bool has_passed = self->s->found_at > precond->head->timestamp;
    const bool is_trusted = has_passed || (has_settled(self) && precond->head->step_limit == P2P_STEP_LIMIT_MAX);
    const bool is_in_leg = self->fallback->leg_started_at > precond->head->timestamp;
    const p2p_view origin = { precond->origin, precond->dim, P2P_F64 };

    self->facts = *facts;
    if (self->sums.probes == NULL) /* a variational inequality has no descent test */
        return;
    if (choose_best(self)) {
        self->fallback->chosen = p2p_view_of(self->fallback->best.x);
        return;
    }
    if (is_trusted && !is_in_leg && p2pi_may_descend(self->problem, precond, x, slope, (double)self->facts.tree_size))
        return;
    p2p_vec_convert(self->sums.own, is_in_leg ? p2p_view_of(self->fallback->leg_start) : origin);
    self->fallback->chosen = p2p_view_of(self->sums.own);
}

p2p_view
p2pi_judge_fallback(const p2pi_judge *self)
{
    return self != NULL ? self->fallback->chosen : (p2p_view){ 0 };
}
