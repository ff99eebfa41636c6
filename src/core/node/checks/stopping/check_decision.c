/*
 * A check that comes too early wastes messages, and one that comes too late wastes rounds. A run that cannot reach
 * its goal should also end, with a figure for the point that it returns. The root therefore compares the figure of a
 * check with its goal, writes the result, and decides when the next check is due. PROTOCOL.md: "A check".
 */
#include "core/node/checks/stopping/criteria.h"
#include "core/swarm/round_limit.h"

#include <math.h>

/* Whole vectors in each direction of an edge of the tree, on average: two go up, and one goes down. */
static const double VECTORS_OF_CHECK = 1.5;

/* ---- These numbers are tuned */

/* Hops between two checks of a service that has met its tolerance. */
enum { IDLE_HOPS = 16 };
/* Columns of the Hessian of a table that cost as much as one gradient. */
enum { COLUMNS_PER_GRADIENT = 8 };
/* An early check must save at least the hops so far divided by this. */
enum { HURRY_DIVISOR = 8 };

/*
 * The delay follows from the cost of a check, in hops of the method. This cost is the larger one of sending and
 * computing. A node sends a few whole vectors, and reads all its samples. A mu that holds only within a radius also
 * needs a Hessian. That cost is ignored if the method itself sends more in a hop than the check, as with Hessians.
 */
double
p2pi_check_next_delay(const p2pi_optimality *self, uint64_t bits)
{
    const double hops = (double)self->s->hops, batch = (double)self->node->values->batch;
    const double bytes =
        VECTORS_OF_CHECK * (double)(P2PI_HEADER_BYTES + P2PI_CHECK_MESSAGE_MAX + p2pi_check_vector_bytes(self));
    const double of_matrix = p2pi_check_measures(self) && !(self->flags & P2PI_CHECKS_CYCLES)
                                 ? (double)p2pi_precond_bytes(self->node->dim, true)
                                 : 0;
    const double sending = (bytes + of_matrix) / (P2PI_HEADER_BYTES + (double)bits / 8 / hops);
    const double gradients =
        isnormal(self->s->evidence.radius) && sending > 1 ? (double)self->node->dim / COLUMNS_PER_GRADIENT : 0;
    const double computing =
        batch > 0 ? (1 + gradients) * (double)p2p_problem_samples(self->problem) / batch : gradients;

    return p2pi_check_delay(&self->s->history, hops - self->origin, fmax(sending, computing));
}

/* Returns the hops for which this check has waited for absent sites. */
static double
hops_waited(const p2pi_optimality *self)
{
    return fmax((double)(self->s->hops - self->s->copied) - (double)p2pi_check_longest(self), 0);
}

/* Returns true if a call has delayed this check, and its new epoch discards the rounds since then (precond_update.c). */
static bool
discards_wait(const p2pi_optimality *self)
{
    return self->repair.is_open && (self->flags & P2PI_CHECKS_CYCLES);
}

/*
 * The rounds of the wait have made progress, so they are taken off the next delay. With patience, slow checks are
 * usual, so nothing is taken off. Test: the_wait_for_an_absent_node_shortens_the_next_delay.
 */
double
p2pi_check_delay_after(const p2pi_optimality *self, uint64_t bits)
{
    const double delay = p2pi_check_next_delay(self, bits);

    return self->node->skips_stragglers || discards_wait(self) ? delay : fmax(0, delay - hops_waited(self));
}

/*
 * Returns true if the history has bounds, which fall like the square of the speed. A large table reports its residual
 * until its bound holds. With a sketch, the bound may begin to hold and meet its goal between two checks, so the
 * reported measure is not enough. Test: a_large_table_hurries_for_a_bound_that_it_does_not_report_yet.
 */
static bool
records_bound(const p2pi_optimality *self)
{
    const bool has_bound = p2pi_evidence_has_bound(self->problem, &self->s->evidence);

    if (p2pi_evidence_has_gap(self->problem, &self->s->evidence)) /* it falls only like the speed */
        return false;
    return self->s->found.measure == P2P_MEASURE_BOUND || (has_bound && (self->flags & P2PI_CHECKS_WAIT));
}

/* The speed of the iterate may show that the goal is reached long before the planned check (check_schedule.h). */
bool
p2pi_check_is_due_early(p2pi_optimality *self)
{
    p2pi_check_progress *s = self->s;
    const bool leads_start =
        p2pi_check_is_root(self) && p2pi_check_is_in_progress(self) && s->wave == P2PI_WAVE_START;

    return self->kind->can_hurry && leads_start &&
           s->countdown > p2pi_check_longest(self) + s->hops / HURRY_DIVISOR &&
           p2pi_check_hurry(&s->history, records_bound(self));
}

bool
p2pi_check_makes_no_progress(const p2pi_optimality *self)
{
    return p2pi_check_is_hopeless(&self->s->history);
}

/*
 * Returns true if this check must be the last one of a long run: the figure no longer falls, or the next check might
 * not end within the limit of the rounds. The run would then return a point without a figure.
 * Tests: test_a_hopeless_run_ends_early_with_the_figure_of_its_result, the_last_check_before_the_limit_ends_the_run.
 */
static bool
gives_up(const p2pi_optimality *self, double delay)
{
    const double round = self->node->round, hops = delay + 2 * (double)p2pi_check_longest(self);

    return (self->flags & P2PI_CHECKS_GIVE_UP) && round >= P2PI_HOPELESS_ROUNDS &&
           (self->kind->is_hopeless(self) ||
            round * (1 + hops / (double)self->s->hops) >= (double)self->node->values->rounds);
}

/*
 * This check has no result, for example because its trial point has failed. If the run is about to give up, the next
 * check must give its figure, so it begins at once. Test: a_check_without_a_result_is_repeated_before_the_limit.
 */
static void
discard(const p2pi_optimality *self, p2pi_judgement *j)
{
    if (gives_up(self, j->delay))
        j->delay = 0;
}

void
p2pi_check_discard(const p2pi_optimality *self, uint64_t bits, p2pi_judgement *j)
{
    j->delay = self->kind->delay(self, bits);
    discard(self, j);
}

/* ---- the result */

void
p2pi_check_start_over(p2pi_optimality *self)
{
    self->origin = (double)self->s->hops - 1;
    self->s->history = (p2pi_check_history){ 0 };
    self->s->first = 0;
    self->meets_tolerance = false;
}

bool
p2pi_optimality_meets_tolerance(const p2pi_optimality *self)
{
    return self != NULL && self->meets_tolerance && p2pi_check_is_root(self);
}

/*
 * Fill the result from the assessment. Its flags say whether it meets the tolerance auto, or ends the run without
 * success.
 */
static void
write_result(const p2pi_optimality *self, const p2pi_assessment *a, p2pi_judgement *j)
{
    const p2pi_check_progress *s = self->s;
    p2pi_check_result *result = &j->result;

    result->findings = a->found;
    result->nodes = (uint32_t)s->terms;
    result->bound = a->measure_value;
    if (!isnan(a->measure_value))
        result->value = s->evidence.value / s->evidence.weight;
    if (p2pi_meets_goal(a)) {
        result->findings.goal = fmax(a->found.goal, a->measure_value);
        result->flags = isnan(self->node->values->tolerance) ? P2PI_IS_PRECISE : 0;
    } else if (a->found.has_stalled == P2P_STALLED_BY_ROUNDING) {
        result->flags = self->flags & P2PI_CHECKS_GIVE_UP ? P2PI_IS_LAST : 0;
    } else {
        result->findings.has_stalled = p2pi_check_has_stalled(&s->history);
        result->flags = gives_up(self, j->delay) ? P2PI_IS_LAST : 0;
    }
}

/*
 * A service that no longer meets its tolerance has new data. Against its old figures, the new ones would look like a
 * stall, so its history begins again. Test: a_service_that_follows_a_change_has_not_stalled.
 */
void
p2pi_check_decide(p2pi_optimality *self, const p2pi_assessment *a, uint64_t bits, p2pi_judgement *j)
{
    const bool is_met = p2pi_meets_goal(a);
    const bool is_complete = p2pi_check_includes_enough(self->node, (size_t)self->s->terms);
    const bool awaits_estimate = p2pi_check_measures(self) && a->found.measure == P2P_MEASURE_NONE;

    P2PI_ASSERT(self->s->wave == P2PI_WAVE_GRADIENTS && self->sums.need == P2PI_NEEDS_NOTHING);
    self->met_for = is_met && !is_complete ? self->node->graph.changed_at : NAN;
    if (self->meets_tolerance && !is_met)
        p2pi_check_start_over(self);
    self->meets_tolerance = is_met && is_complete && self->node->values->is_service;
    if (discards_wait(self))
        self->origin += hops_waited(self);
    j->delay = self->meets_tolerance ? IDLE_HOPS : self->kind->delay(self, bits);
    if (p2pi_check_measures(self) && !is_met)
        j->delay = p2pi_check_delay_with_matrix(self, &a->estimate, j->delay);
    if (!is_met && p2pi_check_finds_slow(self, &a->found))
        j->delay = 0;
    if (!is_met && discards_wait(self) && !self->s->is_trial) /* the next check may wait as long */
        j->delay = fmax(j->delay, hops_waited(self) / 2);
    if (!is_complete)
        return;
    if (!is_met && (self->s->is_trial || awaits_estimate))
        discard(self, j);
    else
        write_result(self, a, j);
    if (p2pi_check_may_tend_to_zero(self, &j->result.findings))
        j->delay = 0;
}
