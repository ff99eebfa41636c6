/*
 * Lets the nodes restart their method without agreeing on a round. Each message names its sender's restart cycle, the
 * first message of a cycle resets the sender's reference vector, and an edge is idle while its ends are in different
 * cycles. group.cycles has an entry for each neighbour, followed by one for this node.
 */
#include "core/collective/restart_cycles.h"

#include "core/collective/held_duals.h"

#include <string.h>

p2p_status
p2pi_restart_cycles_open(p2pi_comm *comm)
{
    comm->group.cycles = p2pi_arena_array(comm->arena, comm->group.degree + 1, sizeof *comm->group.cycles);
    return comm->group.cycles != NULL ? P2P_OK : P2P_ENOMEM;
}

static bool
has_live_edge(const p2pi_group *g)
{
    for (size_t j = 0; j < g->degree; j++)
        if (g->member[j].alive)
            return true;
    return false;
}

/*
 * Enter a new cycle, and set the method's state to 0 except for the iterate. Of the references, only this node's own
 * (the first) is reset, because that of a neighbour stays in use until its first message of a new cycle.
 *
 * A node without live edges will send its whole reference when one is restored. It can therefore start that reference
 * at the iterate, which avoids the large compression error of a first message against 0.
 */
void
p2pi_restart_cycles_begin(p2pi_comm *comm, uint32_t cycle)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next) {
        if (s->kind == P2PI_STATE_REFERENCES && has_live_edge(&comm->group))
            p2p_vec_zero(s->first);
        else if (s->kind == P2PI_STATE_REFERENCES)
            p2p_vec_copy(s->first, p2p_view_of(comm->x->first));
        else if (s != comm->x)
            memset(s->first.data, 0, s->count * s->stride);
    }
    comm->group.cycles[comm->group.degree].of_member = cycle;
}

/* Reset a neighbour's reference vector if its message begins a new cycle. Call this before adding that message. */
void
p2pi_restart_cycles_hear(const p2p_collective *c, size_t neighbour)
{
    p2pi_edge_cycles *cycles = c->comm->group.cycles;
    uint32_t cycle;

    if (cycles == NULL)
        return;
    cycle = p2pi_transfer_cycle(c->used, c->used->message[neighbour]);
    if (cycle != cycles[neighbour].of_member)
        p2p_vec_zero(p2pi_state_of(c->references, neighbour));
    cycles[neighbour].of_member = cycle;
}

/*
 * The sender's counterpart of p2pi_restart_cycles_hear. When stragglers are skipped, neighbours receive different
 * messages, so this node tracks each neighbour's copy of its reference (at_neighbours) and the cycle of that copy
 * (of_own_copy). The neighbour resets its copy at the first message of a new cycle, so this node must do the same
 * before it encodes that message.
 */
void
p2pi_restart_cycles_tell(const p2p_collective *c, size_t neighbour)
{
    const p2pi_group *g = &c->comm->group;

    if (g->cycles == NULL || g->cycles[neighbour].of_own_copy == p2pi_group_cycle(g))
        return;
    p2p_vec_zero(p2pi_state_at(c->references->at_neighbours, neighbour));
    g->cycles[neighbour].of_own_copy = p2pi_group_cycle(g);
}

/* Returns true if both references of the edge belong to this node's current cycle, or if there are no cycles. */
bool
p2pi_restart_cycles_agree(const p2pi_comm *comm, size_t neighbour)
{
    const p2pi_group *g = &comm->group;

    return g->cycles == NULL || (g->cycles[neighbour].of_member == p2pi_group_cycle(g) &&
                                 g->cycles[neighbour].of_own_copy == p2pi_group_cycle(g));
}

size_t
p2pi_restart_cycles_export(const p2pi_comm *comm, uint8_t *out)
{
    const uint32_t cycle = p2pi_group_cycle(&comm->group);

    if (comm->group.cycles == NULL)
        return 0;
    if (out != NULL)
        memcpy(out, &cycle, sizeof cycle);
    return sizeof cycle;
}

void
p2pi_restart_cycles_restore(p2pi_comm *comm, size_t neighbour, const uint8_t *bytes)
{
    p2pi_edge_cycles *cycles = comm->group.cycles;

    if (cycles == NULL)
        return;
    memcpy(&cycles[neighbour].of_member, bytes, sizeof cycles->of_member);
    cycles[neighbour].of_own_copy = p2pi_group_cycle(&comm->group);
    if (!p2pi_restart_cycles_agree(comm, neighbour))
        p2pi_hold_release(comm, neighbour);
}
