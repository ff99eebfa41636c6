#include "core/node/protocol/pacing.h"

#include "core/node/protocol/ending.h"

#include <math.h>

/*
 * After a failure, the rounds keep their speed for the rounds before it, or those that were left, divided by these
 * numbers. These numbers are tuned; the benchmark is not recorded.
 */
enum { PAST_ROUNDS_DIVISOR = 2, LEFT_ROUNDS_DIVISOR = 4 };

/*
 * A check cannot finish while an edge of its tree is down and has a grace, but the rounds go on. They could use up
 * the limit of the run, or continue long after the solution is reached. So a node slows down once the failure has
 * lasted for half as many rounds as came before it, or for a quarter of those that were left, whichever is less. It
 * keeps its speed for at least one diameter of rounds. A failure in round 200 of 1000 allows 100 more. An edge with a
 * restore round slows nothing down, because the neighbour may wait in that round. PROTOCOL.md: "A check". Test:
 * the_wait_for_a_failed_node_costs_few_rounds.
 */
static bool
holds_up_checks(const p2pi_machine *self, size_t i)
{
    const p2pi_node_state *node = &self->node;
    const double failed_in = p2pi_link_state_failed_in(self->link_state, i);
    const double rounds =
        fmin(failed_in / PAST_ROUNDS_DIVISOR, ((double)node->values->rounds - failed_in) / LEFT_ROUNDS_DIVISOR);
    const bool is_tree_edge = node->tree.is_child[i] || node->tree.parent == i;

    return is_tree_edge && p2pi_link_state_grace(self->link_state, i) > 0 && node->edges[i].restore == P2PI_NEVER &&
           node->round - failed_in > fmax(rounds, node->graph.diameter);
}

/*
 * Returns true if further rounds only pass the time: until a failed node returns, or until the data of a service
 * change.
 */
static bool
saves_rounds(const p2pi_machine *self)
{
    if (!self->plan.has_checks)
        return p2pi_ending_awaits_return(self);
    for (size_t i = 0; i < self->node.near.degree; i++)
        if (holds_up_checks(self, i))
            return true;
    return p2pi_optimality_awaits_return(self->optimality) || p2pi_optimality_meets_tolerance(self->optimality);
}

/*
 * Further rounds only let failed nodes rejoin, or let a service notice a change. One round in each tick is enough, and
 * slows the whole swarm down. Without optimality checks, the limit of the rounds ends the run, so the nodes save their
 * rounds from the failure on.
 */
void
p2pi_pacing_choose(p2pi_machine *self)
{
    const bool awaits = saves_rounds(self) || p2pi_shortage_awaits_return(&self->shortage, &self->node);

    if (awaits && self->termination.stop == P2PI_NEVER && self->run.hops > 0)
        self->run.rests_until = self->clock.due;
}

/* A node that is about to end does not fill its rounds, and neither does a node that only serves the others. */
static bool
is_in_a_hurry(const p2pi_machine *self)
{
    return p2pi_ending_requested(self) != P2P_END_NONE || self->termination.stop != P2PI_NEVER || self->end.serves;
}

void
p2pi_pacing_end_step(p2pi_machine *self)
{
    p2p_local_step step = p2pi_work_clock_end_step(&self->work, self->node.values->every, self->node.now);

    step.last |= is_in_a_hurry(self);
    p2pi_engine_end_step(self->engine, step);
}

void
p2pi_machine_computes(p2pi_machine *self, int computes, double now)
{
    p2pi_work_clock_run(&self->work, computes, now);
}

p2p_status
p2pi_machine_local_step(p2pi_machine *self, double size, double now, int *due)
{
    const double every = self->node.values->every;

    if (every == 0)
        return p2p_fail(P2P_EINVAL, "local step: the swarm has no key every: expected a time such as 30s");
    *due = p2pi_work_clock_report(&self->work, size, every, now) || is_in_a_hurry(self) ||
           self->node.phase != P2PI_RUNNING;
    return P2P_OK;
}
