#include "core/collective/reduce/cut_ring.h"

p2pi_direction
p2pi_path_direction(const p2pi_group *g, size_t hop)
{
    return hop + 1 < g->nodes ? P2PI_TO_NEXT : P2PI_TO_PREVIOUS;
}

p2pi_path_action
p2pi_path_send(p2pi_path *self, const p2pi_group *g, size_t hop)
{
    const size_t next = g->member[1].node == (g->rank + 1) % g->nodes;
    bool passes = self->unsent;

    self->unsent = false;
    if (hop == 0) {
        passes = !g->member[1 - next].alive;
        *self = (p2pi_path){ .summands = (size_t)passes };
    }
    if (hop + 1 != g->nodes)
        return passes ? P2PI_PATH_PASS : P2PI_PATH_WAIT;
    self->complete = self->summands > 0 && !g->member[next].alive;
    return self->complete ? P2PI_PATH_TURN : P2PI_PATH_WAIT;
}

bool
p2pi_path_receive(p2pi_path *self, const p2pi_group *g, size_t hop)
{
    const bool forward = p2pi_path_direction(g, hop) == P2PI_TO_NEXT;

    if (self->complete || forward != (self->summands == 0))
        return false;
    if (forward)
        self->summands = hop + 2;
    self->complete = !forward;
    self->unsent = true;
    return true;
}
