/* Floods WAKE messages, and detects the changes of a node's data that call for one. See wake_up.h. */
#include "core/node/protocol/rounds/wake_up.h"

#include <math.h>

/* A step counts as a jump if it is this many times as long as the recent ones. Chosen empirically. */
enum { JUMP_FACTOR = 10 };
/* Steps up to this multiple of the machine epsilon, relative to the iterate, may be rounding errors. */
enum { ROUNDING_FACTOR = 1000 };

/* Tests: test_a_jump_wakes_an_idle_swarm, "restarts 247" in regressions.sh. */
void
p2pi_wake_up_until(p2pi_machine *self, uint32_t round)
{
    const p2pi_node_state *node = &self->node;

    if (round <= self->pace.awake_until || p2pi_is_robust(node))
        return;
    self->pace.awake_until = round;
    self->run.rests_until = 0;
    for (size_t i = 0; i < node->near.degree; i++)
        if (p2pi_edge_is_active(node, i))
            p2pi_outbox_control(self->outbox, i, P2PI_WAKE, round, NULL, 0);
}

/*
 * A new gradient or local solution makes the node's next step much longer than the steps of a converged run. Only a
 * convergence check can tell whether the swarm must go on working, so it stays awake until a fresh one has finished.
 *
 * The record of recent steps is frozen while the tolerance is met, because the noise of a converged run would
 * otherwise wake the swarm again and again. Test: test_an_idle_swarm_stays_idle.
 */
void
p2pi_wake_up_watch(p2pi_machine *self)
{
    if (self->pace.last_x.data == NULL || self->periodic_checks == NULL)
        return;
    const p2p_view own = p2pi_engine_personal(self->engine);
    const p2p_view x = own.data != NULL ? own : p2pi_engine_iterate(self->engine);
    const double step = p2p_vec_distance(x, p2p_view_of(self->pace.last_x));
    const double rounding = ROUNDING_FACTOR * p2p_dtype_epsilon(x.type) * p2p_vec_norm2(x);
    const bool is_converged = p2pi_checker_interim(self->periodic_checks).end == P2P_END_TOLERANCE;

    if (step > fmax(JUMP_FACTOR * self->pace.recent_step, rounding))
        p2pi_wake_up_until(self, self->node.round + p2pi_checker_idle_latency(self->periodic_checks));
    self->pace.recent_step = fmax(step, self->pace.recent_step / (is_converged ? 1 : 2));
    p2p_vec_copy(self->pace.last_x, x);
}
