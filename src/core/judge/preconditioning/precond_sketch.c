/*
 * Schedules randomised low-rank sketches of the Hessian (core/preconditioner/sketch/sketch_sums.h). Diagonal scaling
 * ignores correlations between entries, and a large problem cannot afford a full matrix. A sketch captures the
 * steepest directions but costs many gradients, so the root requests one with the point only if the run is slow. For
 * a user-defined problem, that request is also the decision to start a restart cycle with it.
 *
 * A built-in problem discards the sketch if the check shows that its cycle is doing well after all. In the battery
 * (bench/README.md), this wastes about 2 % of the bytes, whereas a restart would add up to 25 %. The speed of the
 * iterate predicts that outcome too poorly to withhold the request.
 *
 * The verdict does not depend on sketches. If a sum lacks one, the next preconditioner simply keeps the previous
 * sketch.
 * Test: steep_directions_cost_few_rounds.
 */
#include "core/judge/preconditioning/check_precond.h"
#include "core/preconditioner/variables/sketch_prox.h"

#include <string.h>
#include <sys/param.h>

/* Sketches require restart cycles, curvature probes and a feasible set without a simplex. */
size_t
p2pi_check_sketch_rank_max(const p2pi_judge *self)
{
    const bool has_cycles = (self->flags & P2PI_CHECKS_CYCLES) && self->sums.probes != NULL;

    if (!p2pi_check_may_use(self, P2PI_SECOND_ORDER))
        return 0;
    return has_cycles && p2pi_sketch_suits_set(self->problem) ? p2pi_sketch_rank_max(self->dim) : 0;
}

/*
 * Returns true if the current sketch is good enough, because the measure is falling fast or is close to its goal.
 * `goal_ratio` covers the last two checks, newest first; `since` counts checks without progress.
 * This saves about 15 % of the gradients on logistic/2500x3/raw of the battery.
 * Test: a_sketch_that_works_is_not_measured_again.
 */
static bool
keeps_sketch(const p2pi_judge *self)
{
    const p2pi_check_history *history = &self->s->history;

    if (p2pi_sketch_kind_of(&self->precond) == P2PI_ONLY_FLAT || history->since > 0 || !(history->goal_ratio[0] > 0))
        return false;
    return history->goal_ratio[0] < P2PI_GOOD_GAIN ||
           history->goal_ratio[1] > P2PI_GOOD_GAIN * history->goal_ratio[0];
}

/*
 * Returns true if the residual is still falling although it has met the tightest goal (core/problem/spans.h), as after
 * a very near start. Too few digits then remain to repay a sketch. Test: test_a_near_start_costs_no_more.
 */
static bool
is_near_rounding(const p2pi_judge *self)
{
    const p2pi_check_history *history = &self->s->history;
    const bool is_tiny = history->residual > 0 && history->residual <= p2pi_least_span(1);

    return is_tiny && history->since == 0 && history->goal_ratio[0] <= 1;
}

/*
 * Returns the round from which the wait for the next sketch is counted, normally the start of the cycle. A
 * user-defined problem can have short cycles, so it counts from its last sketch. It does not wait at all once
 * unscaled (plain) variables prove better, because correlated entries would make its scales look stale for a long
 * time; the user-defined dna problem in BENCH=large would send a third more bytes.
 */
static uint64_t
last_sketch(const p2pi_judge *self, bool is_plain)
{
    if (!p2pi_check_tracks_staleness(self))
        return self->precond.head->round;
    return is_plain && p2pi_sketch_kind_of(&self->precond) != P2PI_PLAIN_UNITS ? self->facts.first_rounds
                                                                               : self->s->sketched_at;
}

/*
 * Root only. Returns the sketch to request with a point at which the curvature is measured; rank 0 means none. A
 * sketch is due once the round count has doubled since the last one. Each column costs two gradients, so the rank is
 * chosen to cost about as much as the rounds in between. None is requested before the scales are known, or while a
 * run in continuous mode rests at its optimum and starts no cycle.
 */
p2pi_sketch_order
p2pi_check_order_sketch(const p2pi_judge *self)
{
    const p2pi_precond_head *head = self->precond.head;
    /* P2PI_CHECKS_DELAY_CYCLES marks a large built-in problem, whose plain units are already well scaled. */
    const bool has_units = head->cycle != 0 || (self->flags & P2PI_CHECKS_DELAY_CYCLES);

    /*
     * A full Hessian supersedes the sketch, and a trial point (with speculatively zeroed entries) may be discarded.
     */
    if (!has_units || head->asks_hessian || self->s->request.is_trial)
        return (p2pi_sketch_order){ 0 };
    const bool is_plain = head->cycle == 0 || p2pi_sketch_units_are_plain(&self->s->units, self->problem);
    const uint64_t last = last_sketch(self, is_plain);
    const bool is_due = (uint64_t)self->facts.round + self->facts.first_rounds >= 2 * last;

    if (self->meets_tolerance || !is_due || keeps_sketch(self) || is_near_rounding(self))
        return (p2pi_sketch_order){ 0 };
    return (p2pi_sketch_order){ (uint32_t)MIN((self->facts.round - last) / 2, p2pi_check_sketch_rank_max(self)),
                                is_plain };
}

/*
 * Add the probes that measure the curvature along recent moves (core/preconditioner/curvature/flat_directions.h). Only
 * unconstrained problems stretch such directions, and nothing is probed if the moves span none. Without these probes, seeds 560103 and 560341 of transformed_problems.py end as stationary far from their solutions.
 */
static p2p_status
begin_flat(p2pi_judge *self)
{
    if (!p2pi_check_may_use(self, P2PI_SECOND_ORDER))
        return P2P_OK;
    if (!p2pi_check_tracks_staleness(self) || !p2pi_precond_exists(&self->precond) ||
        !p2pi_sketch_stretches(self->problem))
        return P2P_OK;
    if (self->flat == NULL && (self->flat = p2pi_flat_directions_new(self->problem, self->arena)) == NULL)
        return P2P_ENOMEM;
    if (p2pi_flat_directions_begin(self->flat, &self->precond, p2p_view_of(self->point),
                                   p2p_view_of(self->former_point)))
        p2pi_curvature_probes_add_flat(self->sums.probes, self->flat);
    return P2P_OK;
}

/*
 * Add the probes for the requested sketch and for flat directions, or drop those that an interim check omits. The
 * sketch is skipped if the root requested none (rank 0) or wants the full Hessian.
 */
p2p_status
p2pi_check_begin_sketch(p2pi_judge *self)
{
    if (self->is_sketching)
        p2pi_sketch_sums_end(self->sketches);
    self->is_sketching = false;
    if (self->s->request.measures && self->s->request.is_interim && p2pi_precond_exists(&self->precond) &&
        !self->precond.head->asks_hessian) {
        p2pi_curvature_probes_keep_scales(self->sums.probes, &self->precond);
        return P2P_OK;
    }
    if (self->s->request.measures)
        P2P_TRY(begin_flat(self));
    if (!self->s->request.measures || self->s->request.order.rank == 0 || self->precond.head->asks_hessian)
        return P2P_OK;
    if (self->sketches == NULL)
        self->sketches = p2pi_sketch_sums_new(self->problem, self->arena);
    if (self->sketches == NULL)
        return P2P_ENOMEM;
    p2pi_sketch_sums_begin(
        self->sketches, self->s->request.order, &self->precond,
        p2p_random_open((uint64_t)self->values->seed, self->rank, self->facts.round, P2P_STREAM_METHOD));
    p2pi_curvature_probes_add_sketch(self->sums.probes, self->sketches);
    self->is_sketching = true;
    return P2P_OK;
}

/*
 * Root only. Append the new (or else the previous) sketch and the flat directions to `next`, which must have space.
 * The previous sketch is dropped if f increased during the cycle or the preconditioner is stale. Otherwise a function
 * whose curvature changes quickly, such as a quartic, would fail again in the next cycle.
 * Test: test_a_quartic_above_128_entries_is_solved.
 */
void
p2pi_check_attach_sketch(p2pi_judge *self, const p2pi_precond *next, bool is_stale)
{
    const double weight = self->s->evidence.weight;
    size_t len = self->is_sketching ? p2pi_sketch_sums_conclude(self->sketches, weight) : 0;
    /* Only the steep part can be kept, because the flat directions are appended again below. */
    size_t kept = self->flat != NULL ? self->flat->map->steep_bytes : self->precond.head->sketch_bytes;

    if (self->s->backtracks > 0 || is_stale)
        kept = 0;
    /* The level c of the sketch V V' + c I helps to choose the units of the next one. */
    if (len > 0)
        self->s->units.level[self->s->request.order.is_plain] = self->sketches->sum.head->level;
    next->head->sketch_bytes = (uint32_t)(len > 0 ? len : kept);
    memcpy(next->sketch, len > 0 ? self->sketches->bytes : self->precond.sketch, next->head->sketch_bytes);
    if (self->flat != NULL)
        p2pi_flat_directions_append(self->flat, p2pi_curvature_probes_sums(self->sums.probes), weight, next);
}
