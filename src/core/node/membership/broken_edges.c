/* Records *broken* edges, which failed while both of their ends remained reachable. See broken_edges.h. */
#include "core/node/membership/broken_edges.h"

#include "core/base/grow.h"

/* Update a listed edge, or list a newly failed one unless one of its ends left the run voluntarily. */
void
p2pi_broken_edges_note(p2pi_broken_edges *self, const p2pi_edge *edge, uint32_t round)
{
    for (size_t k = 0; k < self->count; k++)
        if (self->list[k].low == edge->low && self->list[k].high == edge->high) {
            self->list[k].is_down = !edge->up;
            return;
        }
    if (!edge->up && !edge->left &&
        p2pi_grow("node", &self->list, &self->capacity, self->count + 1, sizeof *self->list) == P2P_OK)
        self->list[self->count++] =
            (p2pi_broken_edge){ .low = edge->low, .high = edge->high, .round = round, .is_down = true };
}

void
p2pi_broken_edges_update(p2pi_broken_edges *self, const uint32_t *reached)
{
    for (size_t k = self->count; k-- > 0;)
        if (self->list[k].is_down && !(reached[self->list[k].low] && reached[self->list[k].high]))
            self->list[k] = self->list[--self->count];
}

/* Returns true if the node is an end of a listed edge, in which case the result may lack its data. */
bool
p2pi_broken_edges_touch(const p2pi_broken_edges *self, uint32_t rank)
{
    for (size_t k = 0; k < self->count; k++)
        if (self->list[k].low == rank || self->list[k].high == rank)
            return true;
    return false;
}
