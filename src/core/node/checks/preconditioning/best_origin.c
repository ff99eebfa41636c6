/*
 * Keeps the best origin of a restart cycle, which a run returns if it ends unconverged after an L-BFGS restart. The
 * descent test allows for the rounding errors of f, which are huge far from 0 in single precision, and does not cover
 * the points that follow a leg within its check. A run can therefore lose all that its descent attempts have gained.
 *
 * The point of each leg begins a cycle, and every node receives the origin and its gradient with the preconditioner.
 * All nodes thus make the same choice without further messages. The choice never affects the rounds or the checks,
 * and is not checkpointed. Test: test_an_unconverged_run_keeps_the_gain_of_its_legs.
 */
#include "core/node/checks/preconditioning/check_precond.h"

#include <math.h>

/* Accept only the origins that follow the current one. */
static void
start_afresh(p2pi_checker *self)
{
    p2pi_best_origin *best = &self->best;

    best->is_set = false;
    best->compared = self->precond.head->timestamp;
    best->changed_at = self->node->graph.changed_at;
    best->outdated = self->outdated;
}

/* A node may return with other data, so the point is outdated by any change of the graph or any restored edge. */
static void
forget_if_outdated(p2pi_checker *self)
{
    const double changed_at = self->node->graph.changed_at;

    if ((!isnan(changed_at) && changed_at != self->best.changed_at) || self->outdated != self->best.outdated)
        start_afresh(self);
}

/* `is_assessed`: the latest result refers to x. A point that goes on to a stationarity test gets no result. */
static void
keep(p2pi_checker *self, p2p_view x, p2p_view g, bool is_assessed)
{
    p2pi_best_origin *best = &self->best;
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
p2pi_best_note_point(p2pi_checker *self)
{
    p2pi_best_origin *best = &self->best;
    const bool begins_leg = self->trip.owns_point && self->trip.spacing == 0;
    const size_t bytes = p2pi_check_vector_bytes(self), dim = self->node->dim;

    if (best->x.data != NULL || self->node->values->is_continuous || self->sums.probes == NULL)
        return;
    if (!begins_leg && !self->s->attempts.has_lbfgs_restart)
        return;
    double *memory = p2pi_arena_try(self->node->arena, dim * sizeof *memory + bytes);

    if (memory == NULL)
        return;
    best->g = (p2p_vec){ memory, dim, P2P_F64 };
    best->x = (p2p_vec){ memory + dim, dim, self->node->type };
    start_afresh(self);
    /* The first leg begins at the last checked point, which serves until every node has the next origin. */
    if (!self->s->attempts.has_lbfgs_restart && !self->lacks_start)
        keep(self, p2p_view_of(self->point), P2P_NO_VECTOR, true);
}

/*
 * Returns true if f is higher at x, which has the mean gradient g, than at the best point. The trapezoidal rule must
 * show an increase beyond the effect of rounding x. f must also be rising at x, which the gradient g alone shows.
 */
static bool
is_worse(const p2pi_checker *self, p2p_view x, p2p_view g)
{
    const p2pi_best_origin *best = &self->best;
    const double rounding = p2p_dtype_epsilon(self->node->type) * self->precond.head->size;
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
p2pi_best_compare_origin(p2pi_checker *self)
{
    const p2pi_precond *precond = &self->precond;
    const p2p_view x = { precond->origin, precond->dim, P2P_F64 }, g = { precond->gradient, precond->dim, P2P_F64 };

    if (self->best.x.data == NULL || self->s->wave == P2PI_WAVE_END)
        return;
    forget_if_outdated(self);
    if (precond->head->timestamp <= self->best.compared)
        return;
    self->best.compared = precond->head->timestamp;
    if (!is_worse(self, x, g))
        keep(self, x, g, self->s->found_at == precond->head->timestamp);
}

/* A stop can end the run in any round, so a new origin counts only from the round in which every node has it. */
void
p2pi_best_note_round(p2pi_checker *self)
{
    if (self->best.x.data == NULL || self->s->wave == P2PI_WAVE_END)
        return;
    forget_if_outdated(self);
    if (self->node->round > (uint64_t)self->precond.head->round + self->node->tree.depth)
        p2pi_best_compare_origin(self);
}

/* The root announces an L-BFGS restart only after any stationarity test. Until then, the new origin reveals it. */
static bool
has_lbfgs_restart(const p2pi_checker *self)
{
    const p2pi_trip *trip = &self->trip;

    if (self->s->attempts.has_lbfgs_restart)
        return true;
    if (trip->started_at == 0 || self->best.compared <= trip->started_at)
        return false;
    for (size_t k = 0; k < self->node->dim; k++)
        if (p2p_vec_get(p2p_view_of(self->best.x), k) != p2p_vec_get(p2p_view_of(trip->start), k))
            return true;
    return false;
}

/* Once a check has been outdated, restored edges are no longer announced (p2pi_check_doubt_best_origin). */
static bool
has_best(const p2pi_checker *self)
{
    const bool is_current = self->outdated == self->best.outdated && self->outdated < UINT32_MAX;

    return self->best.is_set && is_current && has_lbfgs_restart(self);
}

/* The point of a ray is kept, because the verdict describes it. */
void
p2pi_best_review_result(const p2pi_checker *self, p2pi_check_result *result)
{
    if (!(result->flags & P2PI_ENDS_RUN) || (result->flags & P2PI_HAS_RAY) || !has_best(self))
        return;
    if (result->bound <= self->node->values->tolerance ||
        !is_worse(self, p2p_view_of(self->point), p2p_view_of(self->sum)))
        return;
    result->findings = (p2pi_findings){ .stall = result->findings.stall };
    result->bound = result->value = NAN;
}

/* An END with a measure has delivered a point that is no worse, or even a solution. */
bool
p2pi_best_choose(p2pi_checker *self)
{
    const p2pi_check_progress *s = self->s;
    const bool has_ended = s->wave == P2PI_WAVE_END && s->countdown == 0;

    self->best.is_result = has_best(self) && !(has_ended && s->result.findings.measure != P2P_MEASURE_NONE);
    return self->best.is_result;
}

/* A stall describes the run rather than the point. A bound is withdrawn if its strong convexity has been refuted. */
void
p2pi_best_describe(const p2pi_checker *self, p2pi_verdict *v)
{
    const p2pi_best_origin *best = &self->best;
    const bool is_withdrawn = v->is_mu_refuted && best->found.measure == P2P_MEASURE_SUBOPTIMALITY_BOUND;

    if (!best->is_result)
        return;
    v->point = p2p_view_of(best->x);
    v->bound = is_withdrawn ? NAN : best->bound;
    v->found = is_withdrawn ? (p2pi_findings){ 0 } : best->found;
    v->found.stall = self->s->wave == P2PI_WAVE_END ? self->s->result.findings.stall : self->s->found.stall;
}
