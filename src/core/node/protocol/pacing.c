#include "core/node/protocol/pacing.h"

#include "core/node/protocol/ending.h"

#include <math.h>

/*
 * The checks wait for an edge of the tree during its grace. After a third of the run, further rounds may be needless.
 * The rounds before a restore round must not be slow, because the neighbour may wait there.
 */
static bool
holds_up_checks(const p2pi_machine *self, size_t i)
{
    const p2pi_node_state *node = &self->node;
    const double failed_in = p2pi_link_state_failed_in(self->link_state, i);
    const double rounds = fmin(failed_in / 2, ((double)node->values->rounds - failed_in) / 4);
    const bool is_tree_edge = node->tree.is_child[i] || node->tree.parent == i;

    return is_tree_edge && p2pi_link_state_grace(self->link_state, i) > 0 && node->edges[i].restore == P2PI_NEVER &&
           node->round - failed_in > fmax(rounds, node->graph.diameter);
}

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
