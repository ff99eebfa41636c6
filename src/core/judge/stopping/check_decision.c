/*
 * The root's decision at the end of a check: compare the optimality measure with its goal, write the result and
 * schedule the next check. Checking too early wastes messages, and checking too late wastes rounds. A run that cannot
 * reach its goal is also ended by a check, so that the point it returns has a known accuracy.
 *
 * All delays are in hops.
 */
#include "core/judge/stopping/criteria.h"
#include "core/swarm/round_limit.h"

#include <math.h>

/* Average number of full vectors per direction of a tree edge: two travel up and one travels down. */
static const double VECTORS_OF_CHECK = 1.5;

/* ---- constants, chosen empirically */

/* Number of Hessian columns of a built-in problem that cost as much as one gradient. */
enum { COLUMNS_PER_GRADIENT = 8 };
/* An early check must save at least the elapsed hops divided by this. */
enum { HURRY_DIVISOR = 8 };
/* A cycle of more than LONG_CYCLE hops takes at most one of so many parts of the remaining rounds. */
enum { LONG_CYCLE = 64, CYCLES_LEFT_MIN = 8 };

/*
 * The first check after a hand-over begins at once, and the method sends empty messages until it ends. A bit for each
 * entry is a better guess. Test: test_a_large_model_is_checked_soon_after_its_hand_over.
 */
static double
bytes_of_hop(const p2pi_judge *self)
{
    const double bits = (double)self->facts.bits / (double)self->facts.hops;

    return (double)self->round_overhead + (self->facts.has_handed_over ? fmax(bits, (double)self->dim) : bits) / 8;
}

double
p2pi_check_hops_of_traffic(const p2pi_judge *self, double more_bytes)
{
    const double bytes = VECTORS_OF_CHECK * (double)(self->check_overhead + p2pi_judge_vector_bytes(self));

    return (bytes + more_bytes) / bytes_of_hop(self);
}

/*
 * Returns the hops until the next check. The delay depends on the cost of a check, expressed in hops of the method:
 * the larger of its communication (a few full vectors) and its computation (a pass over all samples). A strong
 * convexity constant that holds only within a radius also requires a Hessian. That cost is ignored if the method
 * sends more per hop than the check does, as second-order methods do.
 */
double
p2pi_check_next_delay(const p2pi_judge *self)
{
    const double hops = (double)self->facts.hops, batch = (double)self->values->batch;
    const double of_matrix = p2pi_check_wants_curvature(self) && !(self->flags & P2PI_CHECKS_CYCLES)
                                 ? (double)p2pi_precond_bytes(self->dim, true)
                                 : 0;
    const double sending = p2pi_check_hops_of_traffic(self, of_matrix);
    const double gradients =
        isnormal(self->s->evidence.radius) && sending > 1 ? (double)self->dim / COLUMNS_PER_GRADIENT : 0;
    const double computing =
        batch > 0 ? (1 + gradients) * (double)p2p_problem_samples(self->problem) / batch : gradients;

    return p2pi_check_delay(&self->s->history, hops - self->history_start, fmax(sending, computing));
}

/*
 * Returns the hops for which this check has waited for absent sites: those since it copied the iterate (at hop
 * `copied`), minus the most that a check takes when no node is absent or late.
 */
static double
hops_waited(const p2pi_judge *self)
{
    return fmax((double)(self->facts.hops - self->facts.copied) - (double)self->facts.hops_max, 0);
}

/* Returns true if a repair delayed this check, so that its restart discards the rounds since (precond_update.c). */
static bool
discards_wait(const p2pi_judge *self)
{
    return self->facts.is_repairing && (self->flags & P2PI_CHECKS_CYCLES);
}

/*
 * Rounds spent waiting for absent sites still made progress, so they are deducted from the next delay. Nothing is
 * deducted if stragglers are skipped, because slow checks are then normal.
 * Test: the_wait_for_an_absent_node_shortens_the_next_delay.
 */
double
p2pi_check_delay_after(const p2pi_judge *self)
{
    const double delay = p2pi_check_next_delay(self);

    return !isinf(self->values->straggler_seconds) || discards_wait(self) ? delay
                                                                          : fmax(0, delay - hops_waited(self));
}

/*
 * Returns true if the history contains error bounds, which fall as the square of the iterate's speed. The reported
 * measure does not tell: a large built-in problem reports its residual until its bound is valid, and with a sketch
 * the bound can become valid and meet its goal between two checks.
 * Test: a_large_table_hurries_for_a_bound_that_it_does_not_report_yet.
 */
static bool
records_bound(const p2pi_judge *self)
{
    const bool has_bound = p2pi_evidence_has_bound(self->problem, &self->s->evidence);

    if (p2pi_evidence_has_gap(self->problem, &self->s->evidence)) /* a duality gap is linear in the speed */
        return false;
    return self->s->found.measure == P2P_MEASURE_SUBOPTIMALITY_BOUND ||
           (has_bound && (self->flags & P2PI_CHECKS_DELAY_CYCLES));
}

/*
 * The speed of the iterate may show that the goal is reached long before the planned check (check_schedule.h). The
 * check is brought forward only if the remaining countdown clearly exceeds the duration of a check.
 */
bool
p2pi_judge_try_hurry(p2pi_judge *self, const p2pi_check_facts *facts)
{
    return self->kind->can_hurry && facts->countdown > facts->hops_max + facts->hops / HURRY_DIVISOR &&
           p2pi_check_try_hurry(&self->s->history, records_bound(self));
}

bool
p2pi_check_makes_no_progress(const p2pi_judge *self)
{
    return p2pi_check_is_hopeless(&self->s->history);
}

bool
p2pi_check_may_give_up(const p2pi_judge *self)
{
    return (self->flags & P2PI_CHECKS_GIVE_UP) && self->facts.round + self->facts.hops_max >= P2PI_HOPELESS_ROUNDS;
}

/*
 * Returns true if a long run should end with this check, because the measure has stopped falling or the next check
 * might not finish before the round limit, which would leave the returned point unassessed.
 * Tests: test_a_hopeless_run_ends_early_with_its_optimality_measure, the_last_check_before_the_limit_ends_the_run.
 */
static bool
gives_up(const p2pi_judge *self, double delay)
{
    const double round = self->facts.round, hops = delay + 2 * (double)self->facts.hops_max;

    return (self->flags & P2PI_CHECKS_GIVE_UP) && round >= P2PI_HOPELESS_ROUNDS &&
           (self->kind->is_hopeless(self) ||
            round * (1 + hops / (double)self->facts.hops) >= (double)self->values->rounds);
}

/*
 * Handle a check without a result, such as a failed trial. A run that is about to give up needs a measure to report,
 * so the next check then starts immediately.
 * Test: a_check_without_a_result_is_repeated_before_the_limit.
 */
static void
discard(const p2pi_judge *self, p2pi_judgement *j)
{
    if (gives_up(self, j->delay))
        j->delay = 0;
}

void
p2pi_check_discard(const p2pi_judge *self, p2pi_judgement *j)
{
    j->delay = self->kind->delay(self);
    discard(self, j);
}

/*
 * A cycle leaves most of the remaining rounds to the next ones and to the final test, which can take hundreds.
 * Test: seed 740039 of transformed_problems.py.
 */
static double
longest_cycle(const p2pi_judge *self)
{
    return fmax(((double)self->values->rounds - self->facts.round) / CYCLES_LEFT_MIN, LONG_CYCLE);
}

/* ---- the result */

void
p2pi_check_start_over(p2pi_judge *self)
{
    self->history_start = (double)self->facts.hops - 1;
    self->s->history = (p2pi_check_history){ 0 };
    self->s->first_bound = 0;
    self->s->descent = (p2pi_descent_ray){ 0 };
    p2pi_convexity_test_start_over(self);
    self->range = 0;
    if (self->kind->start_over != NULL)
        self->kind->start_over(self);
    self->meets_tolerance = false;
}

/*
 * Fill in the result, with flags that say whether it meets the tolerance auto or ends the run unsuccessfully. A stall
 * caused by rounding errors ends the run at once if the checks may give up. The reported goal is raised to an
 * accepted measure, because a criterion may accept one that is limited by noise.
 */
static void
write_result(const p2pi_judge *self, const p2pi_assessment *a, p2pi_judgement *j)
{
    const p2pi_check_progress *s = self->s;
    p2pi_check_result *result = &j->result;

    result->findings = a->found;
    result->nodes = (uint32_t)self->facts.contributors;
    result->bound = a->measure_value;
    if (!isnan(a->measure_value))
        result->value = s->evidence.value / s->evidence.weight;
    if (p2pi_meets_goal(a)) {
        result->findings.goal = fmax(a->found.goal, a->measure_value);
        result->flags = p2pi_check_has_auto_tolerance(self) ? P2PI_IS_PRECISE : 0;
    } else if (a->found.stall == P2P_STALLED_BY_ROUNDING) {
        result->flags = self->flags & P2PI_CHECKS_GIVE_UP ? P2PI_ENDS_RUN : 0;
    } else {
        result->findings.stall = p2pi_check_has_stalled(&s->history) ? P2P_STALLED : P2P_NOT_STALLED;
        result->flags = gives_up(self, j->delay) ? P2PI_ENDS_RUN : 0;
    }
}

/*
 * Explain a missed goal by a ray (core/preconditioner/optimality/descent_ray.h), and end the run once the ray is
 * shown. A run that has just resumed continues, because the ray may stem from older data. In continuous mode, the
 * data may yet change.
 */
static void
report_ray(const p2pi_judge *self, const p2pi_assessment *a, p2pi_check_result *result)
{
    const bool has_missed = result->findings.measure != P2P_MEASURE_NONE && !p2pi_meets_goal(a);

    if (!has_missed || self->facts.repeats || self->values->is_continuous)
        return;
    if (self->s->descent.evidence >= P2PI_RAY_IS_LIKELY)
        result->flags |= P2PI_HAS_RAY;
    if (self->s->descent.evidence == P2PI_RAY_IS_SHOWN)
        result->flags |= P2PI_ENDS_RUN;
}

/*
 * A point is no solution if noise hides a slope that matters at some site (terms/hidden_slopes.c). That site may have
 * lacked the curvature which this check has measured, so only a second such point ends the run.
 * Test: test_all_nodes_of_a_swarm_fail_if_one_has_a_hidden_slope.
 */
static p2pi_assessment
doubt_hidden_slope(p2pi_judge *self, const p2pi_assessment *a)
{
    const bool is_repeated = self->had_hidden_slope;
    p2pi_assessment doubted = *a;

    if (!p2pi_meets_goal(a) || p2pi_problem_is_built_in(self->problem))
        return doubted;
    self->had_hidden_slope = isinf(self->s->evidence.hidden_slope);
    if (!self->had_hidden_slope)
        return doubted;
    doubted.measure_value = doubted.goal = NAN;
    doubted.found = (p2pi_findings){ .measure_value = INFINITY,
                                     .goal = a->found.goal,
                                     .duality_gap = NAN,
                                     .measure = P2P_MEASURE_ERROR_IN_X,
                                     .stall = is_repeated ? P2P_STALLED_BY_ROUNDING : P2P_NOT_STALLED };
    return doubted;
}

/*
 * Root only. Write the check's result and the delay before the next check to `j`. No result is written if too few
 * nodes contributed, if a trial point failed, or if the error estimate is still pending.
 *
 * In continuous mode, losing the tolerance means that the data have changed. The history is then cleared, because the
 * new measures would look like a stall next to the old ones.
 * Test: a_service_that_follows_a_change_has_not_stalled.
 */
void
p2pi_check_decide(p2pi_judge *self, const p2pi_assessment *assessed, p2pi_judgement *j)
{
    const p2pi_assessment doubted = doubt_hidden_slope(self, assessed), *a = &doubted;
    const bool is_met = p2pi_meets_goal(a);
    const bool is_complete = self->facts.includes_enough;
    const bool awaits_estimate = p2pi_check_wants_curvature(self) && a->found.measure == P2P_MEASURE_NONE;

    P2PI_ASSERT(self->sums.need == P2PI_NEEDS_NOTHING);
    /* Remember that only absent nodes prevent the end, for as long as the graph stays the same. */
    self->met_for = is_met && !is_complete ? self->facts.graph_changed_at : NAN;
    if (self->meets_tolerance && !is_met)
        p2pi_check_start_over(self);
    self->meets_tolerance = is_met && is_complete && self->values->is_continuous;
    if (discards_wait(self))
        self->history_start += hops_waited(self);
    j->delay = self->meets_tolerance ? P2PI_IDLE_HOPS : self->kind->delay(self);
    if (p2pi_check_wants_curvature(self) && !is_met)
        j->delay = p2pi_check_delay_with_matrix(self, &a->estimate, j->delay);
    if (!is_met && (self->flags & P2PI_CHECKS_CYCLES))
        j->delay = fmin(j->delay, longest_cycle(self));
    /* Slow progress enables the restart cycles, and the next check must supply their preconditioner. */
    if (!is_met && p2pi_check_enable_cycles_if_slow(self, &a->found))
        j->delay = 0;
    if (!is_met && discards_wait(self) && !self->s->request.is_trial) /* the next check may wait as long */
        j->delay = fmax(j->delay, hops_waited(self) / 2);
    if (!is_complete)
        return;
    if (!is_met && (self->s->request.is_trial || awaits_estimate))
        discard(self, j);
    else
        write_result(self, a, j);
    report_ray(self, a, &j->result);
    /* If the solution may be exactly 0, the next check tests that point at once. */
    if (p2pi_check_may_tend_to_zero(self, &j->result.findings))
        j->delay = 0;
}
