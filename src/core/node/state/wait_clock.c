/* Measures how long the rounds wait for each neighbour, which identifies a slow node. */
#include "core/node/state/wait_clock.h"

#include <math.h>

struct p2pi_wait_clock {
    const p2pi_node_state *node;
    double since;   /* NaN: the clock is stopped */
    size_t missing; /* the only neighbour that this wait lacks, or P2PI_NOBODY */
    size_t slowest; /* the neighbour with the largest entry in `of`, or P2PI_NOBODY */
    double seconds; /* of all waits */
    double of[];    /* seconds in which only this neighbour was missing */
};

p2pi_wait_clock *
p2pi_wait_clock_new(const p2pi_node_state *node)
{
    return P2PI_COMPONENT(p2pi_wait_clock, node, .since = NAN, .slowest = P2PI_NOBODY);
}

void
p2pi_wait_clock_start(p2pi_wait_clock *self, size_t i, double now)
{
    self->since = now;
    self->missing = i;
}

/* End the current wait and charge it to the missing neighbour. `since` is NaN while there is no wait. */
void
p2pi_wait_clock_stop(p2pi_wait_clock *self, double now)
{
    const double seconds = now - self->since;

    self->since = NAN;
    if (!(seconds > 0))
        return;
    self->seconds += seconds;
    if (self->missing == P2PI_NOBODY)
        return;
    self->of[self->missing] += seconds;
    if (self->slowest == P2PI_NOBODY || self->of[self->missing] > self->of[self->slowest])
        self->slowest = self->missing;
}

/* Returns the fractions of `seconds` spent waiting, in total and for the slowest neighbour. */
p2p_waiting
p2pi_wait_clock_read(const p2pi_wait_clock *self, double seconds)
{
    p2p_waiting out = { seconds > 0 ? fmin(self->seconds / seconds, 1) : NAN, 0, self->node->rank };

    if (seconds > 0 && self->slowest != P2PI_NOBODY) {
        out.for_slowest = fmin(self->of[self->slowest] / seconds, 1);
        out.slowest = self->node->near.peers[self->slowest];
    }
    return out;
}
