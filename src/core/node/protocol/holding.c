#include "core/node/protocol/holding.h"

#include "core/node/membership/grace.h"
#include "core/node/protocol/ending.h"
#include "core/swarm/round_limit.h"

#include <math.h>

/* With noisy gradients, a release costs little, and an older dual vector is of no use to a node that returns. */
enum { NOISY_ROUNDS = 100 };

/* Each attempt to restore an edge takes a few rounds, and costs an uncompressed state. */
enum { DELAYS_MAX = 32, ROUNDS_OF_DELAY = 4 };

static bool
is_noisy(const p2pi_machine *self)
{
    return (self->plan.facts & (P2PI_RUN_BATCH | P2PI_RUN_UPDATES | P2PI_RUN_RANDOM)) != 0;
}

/*
 * A release costs about as many rounds as the run has taken, so a node waits that long. Half of the remaining rounds
 * are kept for the optimum of the nodes in reach.
 */
static uint32_t
rounds_to_hold(const p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    const double half = fmax(0, (double)node->values->rounds - node->round) / 2;

    return (uint32_t)fmin(fmin(node->round, half), is_noisy(self) ? NOISY_ROUNDS : INFINITY);
}

/* A wrong guess costs as much as a release. A noisy gradient determines no dual vector, so a delay would not help. */
void
p2pi_holding_join(p2pi_machine *self)
{
    const double delays = is_noisy(self) ? 0 : fmin(DELAYS_MAX, (double)rounds_to_hold(self) / ROUNDS_OF_DELAY);

    p2pi_engine_join(self->engine, (uint8_t)delays);
}

static bool
is_in_grace(const p2pi_machine *self)
{
    for (size_t i = 0; i < self->node.near.degree; i++)
        if (p2pi_link_state_grace(self->link_state, i) > 0)
            return true;
    return false;
}

/*
 * A node that has restarted only guesses the vector of an edge that it has never had. If the swarm no longer waits for
 * that neighbour, the guess is wrong, and each restart would hold a new one.
 */
static bool
is_given_up(const p2pi_machine *self, size_t i)
{
    const p2pi_node_state *node = &self->node;

    if (node->is_founded && !node->edges[i].was_up && !node->sessions[i].greeted &&
        p2pi_link_state_seconds_down(self->link_state, i) > node->values->round_timeout)
        return true; /* the edge may never come up, and its other end has another guess */
    return node->grace > 0 && !node->edges[i].was_up && !p2pi_ending_awaits_return(self) &&
           p2pi_absences_lacks(p2pi_link_state_absences(self->link_state), node->near.peers[i]);
}

/* A run without an end must follow the nodes that are present, however long it has lasted. */
static bool
has_expired(const p2pi_machine *self, size_t i)
{
    const p2pi_node_state *node = &self->node;
    const double given = node->values->return_timeout;

    return node->values->rounds == P2PI_ENDLESS_ROUNDS &&
           p2pi_link_state_seconds_down(self->link_state, i) > (isnan(given) ? P2PI_GRACE_MOST : given);
}

/* During a grace, the engine only learns when the new holds end. For round 0, none of them is over. */
void
p2pi_holding_round(p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;

    if (!p2pi_engine_traits_of(self->engine)->holds)
        return;
    if (is_noisy(self))
        p2pi_engine_fade(self->engine);
    for (size_t i = 0; i < node->near.degree; i++)
        if (node->edges[i].finished || p2pi_is_empty(node, node->near.peers[i]) || is_given_up(self, i) ||
            has_expired(self, i))
            p2pi_holding_end(self, i);
    if (is_in_grace(self))
        p2pi_engine_hold(self->engine, 0, node->round + rounds_to_hold(self) + 1);
    else
        p2pi_engine_hold(self->engine, node->round, rounds_to_hold(self));
}

void
p2pi_holding_end(p2pi_machine *self, size_t i)
{
    if (self->node.phase == P2PI_RUNNING && !p2pi_takes_part(&self->node, i))
        p2pi_engine_release(self->engine, i);
}

double
p2pi_holding_seconds(const p2pi_machine *self)
{
    const p2pi_node_state *node = &self->node;
    const double seconds = fmax(node->values->connect_timeout, fmax(p2pi_return_timeout(node), node->grace));

    if (node->is_founded)
        return INFINITY;
    if (!p2pi_engine_traits_of(self->engine)->holds || self->run.rounds == 0)
        return seconds;
    return fmax(seconds, floor(rounds_to_hold(self) * (node->now - self->run.began) / self->run.rounds));
}
