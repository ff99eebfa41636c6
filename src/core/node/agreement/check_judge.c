#include "core/node/agreement/check_state.h"
#include "core/problem/local_evidence.h"
#include "core/swarm/round_limit.h"

#include <math.h>

/* A driver computes its gradients after two rounds. */
uint64_t
p2pi_check_longest(const p2pi_optimality *self)
{
    const uint64_t round = self->s->hops / (self->node->round + 1) + 1;

    return 4 * ((uint64_t)self->node->graph.diameter + 1) + (self->flags & P2PI_CHECKS_ASK ? 4 * round : 0);
}

/*
 * In a check, a node sends 1.5 uncompressed vectors to each neighbour in the tree, and reads all its samples. A mu with
 * a radius needs a Hessian, which costs about dim / 8 gradients, unless the method itself sends Hessians.
 */
double
p2pi_check_next_delay(const p2pi_optimality *self, uint64_t bits)
{
    const double hops = (double)self->s->hops, batch = (double)self->node->values->batch;
    const double bytes = 1.5 * (double)(P2PI_HEADER_BYTES + P2PI_CHECK_MESSAGE_MAX + p2pi_check_vector_bytes(self));
    const double sending = bytes / (P2PI_HEADER_BYTES + (double)bits / 8 / hops);
    const double gradients = isnormal(self->s->evidence.radius) && sending > 1 ? (double)self->node->dim / 8 : 0;
    const double computing =
        batch > 0 ? (1 + gradients) * (double)p2p_problem_samples(self->problem) / batch : gradients;

    return p2pi_check_delay(&self->s->history, hops, fmax(sending, computing));
}

/* The time that a check has waited for absent nodes counts as a delay. With patience, slow checks are usual. */
static double
delay_after_check(const p2pi_optimality *self, uint64_t bits)
{
    const double waited = (double)(self->s->hops - self->s->copied) - (double)p2pi_check_longest(self);
    const double delay = p2pi_check_next_delay(self, bits);

    return waited > 0 && !self->node->patient ? fmax(0, delay - waited) : delay;
}

/* The grace is a part of return-timeout. A node that the swarm has begun without has had none. */
static double
seconds_to_wait(const p2pi_node_state *node)
{
    for (uint32_t rank = 0; rank < p2p_swarm_size(node->swarm); rank++)
        if (p2pi_rank_set_has(node->tree.missing, rank) && p2pi_is_late(node, rank))
            return p2pi_return_timeout(node);
    return p2pi_return_timeout(node) - node->grace;
}

static bool
has_waited(const p2pi_node_state *node)
{
    return node->now - node->graph.changed_at >= seconds_to_wait(node);
}

/* A bound without the data of some nodes counts only if they have been out of reach for return-timeout. */
static bool
includes_enough(const p2pi_node_state *node, size_t nodes)
{
    if (nodes != node->tree.size)
        return false;
    return nodes == p2p_swarm_size(node->swarm) || (nodes == node->graph.reached && has_waited(node));
}

int
p2pi_optimality_awaits_return(const p2pi_optimality *self)
{
    return self != NULL && self->met_for == self->node->graph.changed_at &&
           self->node->graph.reached < p2p_swarm_size(self->node->swarm) && !has_waited(self->node);
}

/* Nodes that are absent may return with their shares, so only all nodes together can fail. */
static p2p_status
check_budgets(p2pi_optimality *self)
{
    const p2p_status st = p2pi_local_feasibility(self->problem, self->point.data, &self->s->evidence, self->sum.data);

    if (st == P2P_OK || self->s->terms == p2p_swarm_size(self->node->swarm))
        return st;
    if (!self->local.has_warned)
        p2pi_node_log(self->node, P2PI_LOG_WARNING, "with only %zu nodes in reach, %s", (size_t)self->s->terms,
                      p2p_last_error());
    self->local.has_warned = true;
    return P2P_OK;
}

static p2p_status
find_figure(p2pi_optimality *self, p2pi_bound *applied, p2pi_findings *found)
{
    if (!p2pi_check_is_local(self))
        return p2pi_check_sums_evaluate(&self->sums, self->node->values->tolerance, &self->s->first, applied, found);
    *applied = p2pi_local_bound(&self->s->evidence);
    *found = (p2pi_findings){ applied->error, applied->goal, NAN,
                              .measure = isnan(applied->error) ? P2P_MEASURE_NONE : P2P_MEASURE_RESIDUAL };
    return check_budgets(self);
}

/* The next check must end within the limit, so that the run has a figure for the point that it returns. */
static bool
gives_up(const p2pi_optimality *self, double delay)
{
    const double round = self->node->round, hops = delay + 2 * (double)p2pi_check_longest(self);

    return (self->flags & P2PI_CHECKS_GIVE_UP) && round >= P2PI_HOPELESS_ROUNDS &&
           (p2pi_check_is_hopeless(&self->s->history) ||
            round * (1 + hops / (double)self->s->hops) >= (double)self->node->values->rounds);
}

/* The point of this check says nothing about the run. */
static void
discard(const p2pi_optimality *self, double *delay)
{
    if (gives_up(self, *delay))
        *delay = 0;
}

static p2p_status
judge(p2pi_optimality *self, uint64_t bits, p2pi_check_result *result, double *delay)
{
    p2pi_check_progress *s = self->s;
    p2pi_bound b;
    p2pi_findings found;
    const p2p_status st = find_figure(self, &b, &found);
    const bool is_complete = includes_enough(self->node, (size_t)s->terms);
    const bool automatic = isnan(self->node->values->tolerance);
    const double goal = fmin(b.limit, automatic ? b.goal : self->node->values->tolerance);
    bool met;

    if (!s->is_trial)
        p2pi_check_record(&s->history, (double)s->copied, b.error, goal);
    if (found.unsolved > 0)
        b.error = NAN;
    met = b.error <= goal || (automatic && b.error <= b.limit && p2pi_check_has_stalled(&s->history) &&
                              p2pi_bound_is_near_floor(self->problem, &b));
    self->met_for = met && !is_complete ? self->node->graph.changed_at : NAN;
    *delay = delay_after_check(self, bits);
    if (st != P2P_OK || !is_complete)
        return st;
    if (s->is_trial && !met) {
        discard(self, delay);
        return P2P_OK;
    }
    if (met)
        found.goal = fmax(found.goal, b.error);
    if (met && automatic)
        result->flags = P2PI_IS_PRECISE;
    if (!met && gives_up(self, *delay))
        result->flags = P2PI_IS_LAST;
    result->findings = found;
    result->nodes = (uint32_t)s->terms;
    if (b.error <= b.limit) {
        result->bound = b.error;
        result->value = s->evidence.value / s->evidence.weight;
    }
    return P2P_OK;
}

p2p_status
p2pi_check_judge(p2pi_optimality *self, uint64_t bits, p2pi_check_result *result, double *delay)
{
    const bool has_figure =
        p2pi_check_is_local(self) ? self->s->terms == self->node->tree.size : p2pi_check_sums_are_finite(&self->sums);

    *result = (p2pi_check_result){ .made = self->s->check.made, .point = self->s->check.point, .bound = NAN };
    if (has_figure)
        return judge(self, bits, result, delay);
    *delay = delay_after_check(self, bits);
    discard(self, delay);
    return P2P_OK;
}

bool
p2pi_check_meets_tolerance(const p2pi_optimality *self, const p2pi_check_result *result)
{
    const double tolerance = self->node->values->tolerance;

    if (isnan(tolerance))
        return (result->flags & P2PI_IS_PRECISE) && !isnan(result->bound);
    return result->bound <= tolerance;
}
