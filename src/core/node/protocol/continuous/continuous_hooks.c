/*
 * What continuous mode adds to each round: it tracks row counts, publishes the results of checks, and
 * restarts the node's session when necessary.
 */
#include "core/node/protocol/continuous/continuous_hooks.h"

#include "core/node/protocol/continuous/continuous_mode.h"
#include "core/node/protocol/monitoring/recording.h"
#include "core/node/protocol/recovery/edge_events.h"
#include "core/node/protocol/shutdown/shutdown.h"
#include "core/swarm/round_limit.h"

/* Safety margin below the round limit. */
enum { SPARE_ROUNDS = 1 << 22 };
/* Edges cannot be restored close to the round limit, so a new session resets the round counter before then. */
#define LAST_ROUND_OF_SESSION (P2PI_ENDLESS_ROUNDS - SPARE_ROUNDS)

/* The sites' row counts travel along the spanning tree, at the same pace as the convergence checks. */
bool
p2pi_continuous_hooks_after_hop(p2pi_machine *self)
{
    if (!self->node.values->is_continuous)
        return true;
    if (p2pi_link_state_renew_tree(self->link_state) && p2pi_provider_follow(self->provider)) {
        p2pi_edge_events_update_weights(self);
        self->rows_stable_from = self->node.round + 1;
    }
    if (self->periodic_checks != NULL)
        p2pi_recording_check(self);
    if (p2pi_continuous_detect_stall(self))
        p2pi_shutdown_restart(self, P2PI_RESTART_STALL, "the convergence checks show no progress");
    return self->node.phase != P2PI_RESTARTING;
}

bool
p2pi_continuous_hooks_before_round(p2pi_machine *self)
{
    return self->node.round < LAST_ROUND_OF_SESSION ||
           !p2pi_shutdown_restart(self, P2PI_RESTART_LAST_ROUND, "it reached its round limit");
}

void
p2pi_continuous_hooks_tick(p2pi_machine *self)
{
    const bool is_open = self->node.phase <= P2PI_RUNNING && self->node.phase != P2PI_WITHDRAWING;

    if (is_open && p2pi_provider_review(self->provider))
        p2pi_shutdown_restart(self, P2PI_RESTART_COLUMNS, "the levels or classes of the sites have changed");
}
