/*
 * The root of a check that has measured the curvature: it gets the estimate of the error, and decides about the next
 * metric (core/metric/metric.h).
 *
 * If the method has epochs, each check measures, except that a large table first waits for slow progress. Otherwise the
 * cheap residual comes first, and the checks measure only after it has met the tolerance.
 */
#include "core/base/fail.h"
#include "core/metric/descent.h"
#include "core/node/checks/check_state.h"

#include <math.h>
#include <stdlib.h>

enum {
    BACKTRACKS_MOST = 3,
    EPOCHS_PRICE = 150, /* rounds that a run with sketches needs at least, on the tables of BENCH=large */
    MATRIX_PRICE = 4    /* in rounds for each entry: a run needs a few Hessians, and each costs dim gradients */
};

static bool
has_epochs(const p2pi_optimality *self)
{
    return (self->flags & P2PI_CHECKS_EPOCHS) != 0;
}

bool
p2pi_check_measures(const p2pi_optimality *self)
{
    const bool is_due = p2pi_check_begins_with_epoch(self) || self->s->is_slow || self->s->is_close;

    return self->sums.probes != NULL && (is_due || self->metric.head->epoch != 0);
}

/* A slow run should lose only a part of the price of the epochs before it gets them. */
double
p2pi_check_first_delay_most(const p2pi_optimality *self)
{
    return self->flags & P2PI_CHECKS_WAIT ? EPOCHS_PRICE / 3.0 : INFINITY;
}

/*
 * A large table knows good scales, and is often solved before a sketch could pay. So its first epoch waits. A relative
 * figure begins near 1, which gives its mean rate so far. Test: tests/cli/cases/run-correlated-columns.
 */
bool
p2pi_check_finds_slow(p2pi_optimality *self, const p2pi_findings *found)
{
    const double digits = -log(p2pi_residual_goal(self->problem));
    const double missing = log(found->figure / found->goal);
    const double spent = (double)self->s->copied - self->origin;

    if (!(self->flags & P2PI_CHECKS_WAIT) || p2pi_check_measures(self))
        return false;
    self->s->is_slow = spent * missing > EPOCHS_PRICE * fmax(digits - missing, 0);
    return self->s->is_slow;
}

bool
p2pi_check_has_curvature(const p2pi_optimality *self)
{
    const p2pi_curvature_head *head = &p2pi_probes_sums(self->sums.probes)->head;

    return self->s->terms == self->node->tree.size && !(head->flags & P2PI_OTHER_METRIC) &&
           head->epoch == self->metric.head->epoch;
}

/* ---- the next metric */

/* The rounded gradient of a metric lets its epoch reach only the usual goal. An offset needs more (evidence_gradient.c). */
static bool
needs_more_digits(const p2pi_optimality *self, const p2pi_newton_result *e)
{
    if (e->kind != P2PI_IS_STATIONARY || self->meets_tolerance)
        return false;
    return p2pi_check_span_share(self, p2pi_residual_goal(self->problem)) < 1;
}

/* An epoch without a matrix goes on if its last rounds have gained many digits. */
static bool
renews(const p2pi_optimality *self, const p2pi_metric *next, const p2pi_newton_result *e)
{
    if (self->s->is_trial)
        return e->kind == P2PI_IS_SADDLE;
    if (next->head->asks_hessian || self->s->backtracks > 0 || e->is_at_radius || needs_more_digits(self, e))
        return true;
    const bool does_well =
        e->kind == P2PI_IS_STATIONARY || e->residual < fmin(self->s->history.least, 1) / P2PI_GOOD_GAIN;
    const bool keeps_sketch = self->metric.head->sketch_bytes > 0 && self->s->order.rank == 0;

    return !does_well && !keeps_sketch && p2pi_check_epoch_is_over(self);
}

/* The curvature is about 1. Shorter steps also keep the nodes together if their own functions are not convex. */
static double
step_limit(const p2pi_optimality *self)
{
    const double last = self->metric.head->epoch != 0 ? self->metric.head->step_limit : P2P_STEP_LIMIT_MAX;

    return fmin(fmax(self->s->backtracks > 0 ? last / 4 : 2 * last, 1.0 / (64 * P2P_STEP_LIMIT_MAX)),
                P2P_STEP_LIMIT_MAX);
}

static void
renew(p2pi_optimality *self, const p2pi_metric *next)
{
    next->head->step_limit = step_limit(self);
    p2pi_check_round_gradient(self, next);
    p2pi_check_publish_metric(self, next);
}

/* The residual begins near 1. At its mean rate so far, a slow run would cost more than a matrix. */
static bool
is_slow(const p2pi_optimality *self, p2pi_demand demand, double residual)
{
    const double dim = (double)self->node->dim;
    const double spent = (double)self->s->hops - self->origin;
    const double goal = isnan(demand.tolerance) ? p2pi_residual_goal(self->problem) : demand.tolerance;

    return spent >= dim && !self->meets_tolerance && residual > pow(goal, spent / (MATRIX_PRICE * dim));
}

static bool
needs_matrix(const p2pi_optimality *self, p2pi_demand demand, const p2pi_newton_result *e)
{
    if (self->node->dim <= P2PI_SMALL_MOST)
        return true;
    if (self->node->dim > P2PI_MATRIX_MOST || e->kind == P2PI_IS_STATIONARY || self->s->is_trial)
        return false;
    return e->kind == P2PI_IS_IMPRECISE || is_slow(self, demand, e->residual);
}

/* The verdict waits for the Hessian, whose figures are of another kind. */
static void
ask_for_hessian(p2pi_optimality *self, const p2pi_metric *next, p2pi_newton_result *e)
{
    next->head->asks_hessian = true;
    e->kind = P2PI_UNSOLVED;
    self->s->history = (p2pi_check_history){ 0 };
}

p2p_status
p2pi_check_estimate(p2pi_optimality *self, p2pi_demand demand, p2pi_newton_result *out)
{
    const size_t dim = self->node->dim;
    const bool has_hessian = p2pi_curvature_has_hessian(p2pi_probes_sums(self->sums.probes));
    const size_t of_sketch = self->is_sketching ? p2pi_sketch_bytes_most(dim) : self->metric.head->sketch_bytes;
    const size_t bytes = 2 * dim * sizeof(double) + p2pi_metric_bytes(dim, has_hessian) + of_sketch;
    double *memory = malloc(bytes);
    p2pi_measurement m = { self->problem, p2pi_probes_sums(self->sums.probes), self->s->evidence.weight, memory,
                           NULL };
    p2pi_metric next;
    p2p_status st;

    if (memory == NULL)
        return p2pi_fail_memory("metric", bytes);
    m.g = memory + dim;
    next = p2pi_metric_in(memory + 2 * dim, dim, has_hessian);
    p2p_vec_convert((p2p_vec){ m.x, dim, P2P_F64 }, p2p_view_of(self->point));
    p2p_vec_convert((p2p_vec){ m.g, dim, P2P_F64 }, p2p_view_of(self->sum));
    st = p2pi_newton_estimate(&m, &self->metric, demand, &next, out);
    if (st == P2P_OK && !has_hessian && needs_matrix(self, demand, out))
        ask_for_hessian(self, &next, out);
    if (st == P2P_OK && !has_hessian)
        p2pi_sketch_units_learn(&self->s->units, &m, &self->metric);
    if (st == P2P_OK && renews(self, &next, out)) {
        if (!next.head->asks_hessian)
            p2pi_check_attach_sketch(self, &next);
        renew(self, &next);
    }
    free(memory);
    return st;
}

/*
 * An epoch with a matrix is short until the curvature is confirmed, and can then double. Without epochs, a few checks
 * follow each other at once, because they only refine the matrix.
 */
double
p2pi_check_delay_with_matrix(const p2pi_optimality *self, const p2pi_newton_result *e, double usual)
{
    const double shortest = 16 + (double)self->node->dim;
    const double last = self->s->history.at[0] - self->s->history.at[1];

    if (self->node->dim > P2PI_SMALL_MOST && !self->metric.head->asks_hessian)
        return usual;
    if (isnan(e->error) && self->s->history.since == 0)
        return 0;
    if (has_epochs(self))
        return e->is_confirmed && !e->is_at_radius ? fmax(fmin(usual, 2 * last), shortest) : shortest;
    return !e->is_confirmed && self->s->history.since < 3 ? 0 : usual;
}

/* ---- backtracking */

/* The solution of a run that resumes has passed its test. */
static bool
ends_epoch(const p2pi_optimality *self)
{
    return p2pi_optimality_metric(self) != NULL && !self->repeats;
}

bool
p2pi_check_rises(const p2pi_optimality *self)
{
    if (!ends_epoch(self) || self->s->backtracks == BACKTRACKS_MOST || !p2pi_check_has_curvature(self))
        return false;
    return !p2pi_descends(self->problem, &self->metric, &p2pi_probes_sums(self->sums.probes)->head,
                          p2p_view_of(self->point), p2p_view_of(self->sum), self->s->evidence.weight);
}

/* A node whose gradient is no longer finite even at the origin would step back for ever. A new epoch lets it fail. */
bool
p2pi_check_reject_point(p2pi_optimality *self)
{
    if (!ends_epoch(self) || self->s->is_trial)
        return false;
    if (self->s->backtracks < BACKTRACKS_MOST)
        return true;
    renew(self, &self->metric);
    return false;
}

void
p2pi_check_backtrack(p2pi_optimality *self)
{
    const double share = self->s->backtracks + 1 < BACKTRACKS_MOST ? 0.25 : 0;

    for (size_t k = 0; k < self->node->dim; k++) {
        const double c_k = self->metric.origin[k];

        p2p_vec_set(self->sum, k, c_k + share * (p2p_vec_get(p2p_view_of(self->point), k) - c_k));
    }
    p2pi_limits_fix_rounding(self->problem, self->sum);
    self->s->backtracks++;
}
