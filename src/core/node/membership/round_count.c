#include "core/node/membership/round_count.h"

static void
count_missed(p2pi_round_count *self, const p2pi_node_state *node, uint32_t rank)
{
    if (self->missed == NULL)
        self->missed = p2pi_arena_array(node->arena, p2p_swarm_size(node->swarm), sizeof *self->missed);
    if (self->missed != NULL)
        self->missed[rank]++;
}

void
p2pi_round_count_round(p2pi_round_count *self, const p2pi_node_state *node, const p2pi_absences *absences,
                       bool computed)
{
    if (absences->joining)
        return;
    if (self->since == 0)
        self->since = node->round;
    if (computed)
        self->computed++;
    for (size_t k = 0; k < absences->count; k++)
        if (absences->list[k].until == P2P_STILL_ABSENT)
            count_missed(self, node, absences->list[k].rank);
}

uint32_t
p2pi_round_count_of(const p2pi_round_count *self, const p2pi_node_state *node, uint32_t rank)
{
    if (rank == node->rank)
        return self->computed;
    return self->missed != NULL ? node->round - self->missed[rank] : node->round;
}

bool
p2pi_round_count_lacks(const p2pi_round_count *self, const p2pi_node_state *node, const p2pi_absences *absences,
                       uint32_t rank)
{
    if (p2pi_absences_lacks(absences, rank) && p2pi_absences_since(absences, node, rank) <= self->since)
        return true;
    return 2 * (uint64_t)p2pi_round_count_of(self, node, rank) < node->round;
}
