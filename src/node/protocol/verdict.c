#include "node/protocol/verdict.h"

#include <math.h>

static int
meets_tolerance(const p2pi_machine *self, const p2p_conclusion *c)
{
    const double tolerance = self->node.values->tolerance;

    return c->converged && (isnan(tolerance) || (tolerance > 0 && c->bound <= tolerance));
}

static int
includes_all_in_reach(const p2pi_machine *self, const p2p_conclusion *c)
{
    return c->nodes == self->node.graph.reached;
}

/* The clocks of the nodes differ, so a run that has waited for absent nodes ends at a stop round. */
static int
includes_enough(const p2pi_machine *self, const p2p_conclusion *c)
{
    const p2pi_node_state *node = &self->node;

    return c->nodes == p2p_swarm_size(node->swarm) || node->round >= self->termination.stop ||
           (node->values->return_timeout == 0 && includes_all_in_reach(self, c));
}

p2pi_verdict
p2pi_verdict_of(const p2pi_machine *self)
{
    p2p_conclusion c;

    if (self->engine == NULL || !p2pi_engine_traits_of(self->engine)->concludes)
        return p2pi_optimality_verdict(self->optimality);
    c = p2pi_engine_conclusion(self->engine);
    if (meets_tolerance(self, &c) && includes_enough(self, &c))
        return (p2pi_verdict){ c.bound, c.nodes, P2P_END_TOLERANCE, c.value, p2pi_engine_iterate(self->engine) };
    return (p2pi_verdict){ .bound = c.bound, .nodes = c.nodes, .value = NAN };
}

int
p2pi_verdict_asks_to_stop(const p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    const p2p_conclusion c = p2pi_engine_conclusion(self->engine);

    return meets_tolerance(self, &c) && c.nodes < p2p_swarm_size(node->swarm) && includes_all_in_reach(self, &c) &&
           node->now - node->graph.changed_at >= node->values->return_timeout;
}

p2p_fit
p2pi_verdict_fit(const p2pi_machine *self)
{
    return self->engine != NULL ? p2pi_engine_conclusion(self->engine).fit : (p2p_fit){ .rows = 0 };
}
