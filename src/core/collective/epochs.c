#include "core/collective/epochs.h"

#include "core/collective/held_duals.h"

#include <string.h>

p2p_status
p2pi_epochs_open(p2pi_comm *comm)
{
    comm->group.epochs = p2pi_arena_array(comm->arena, comm->group.degree + 1, sizeof *comm->group.epochs);
    return comm->group.epochs != NULL ? P2P_OK : P2P_ENOMEM;
}

static bool
has_live_edge(const p2pi_group *g)
{
    for (size_t j = 0; j < g->degree; j++)
        if (g->member[j].alive)
            return true;
    return false;
}

/* A node without edges will send its whole reference. It follows the iterate, as in p2pi_resync_join. */
void
p2pi_epochs_begin(p2pi_comm *comm, uint32_t epoch)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next) {
        if (s->kind == P2PI_STATE_REFERENCES && has_live_edge(&comm->group))
            p2p_vec_zero(s->first);
        else if (s->kind == P2PI_STATE_REFERENCES)
            p2p_vec_copy(s->first, p2p_view_of(comm->x->first));
        else if (s != comm->x)
            memset(s->first.data, 0, s->count * s->stride);
    }
    comm->group.epochs[comm->group.degree].theirs = epoch;
}

void
p2pi_epochs_hear(const p2p_collective *c, size_t neighbour)
{
    p2pi_edge_epochs *epochs = c->comm->group.epochs;
    uint32_t epoch;

    if (epochs == NULL)
        return;
    epoch = p2pi_transfer_epoch(c->used, c->used->message[neighbour]);
    if (epoch != epochs[neighbour].theirs)
        p2p_vec_zero(p2pi_state_of(c->references, neighbour));
    epochs[neighbour].theirs = epoch;
}

void
p2pi_epochs_tell(const p2p_collective *c, size_t neighbour)
{
    const p2pi_group *g = &c->comm->group;

    if (g->epochs == NULL || g->epochs[neighbour].mine == p2pi_group_epoch(g))
        return;
    p2p_vec_zero(p2pi_state_at(c->references->at_neighbours, neighbour));
    g->epochs[neighbour].mine = p2pi_group_epoch(g);
}

bool
p2pi_epochs_agree(const p2pi_comm *comm, size_t neighbour)
{
    const p2pi_group *g = &comm->group;

    return g->epochs == NULL ||
           (g->epochs[neighbour].theirs == p2pi_group_epoch(g) && g->epochs[neighbour].mine == p2pi_group_epoch(g));
}

size_t
p2pi_epochs_export(const p2pi_comm *comm, uint8_t *out)
{
    const uint32_t epoch = p2pi_group_epoch(&comm->group);

    if (comm->group.epochs == NULL)
        return 0;
    if (out != NULL)
        memcpy(out, &epoch, sizeof epoch);
    return sizeof epoch;
}

void
p2pi_epochs_restore(p2pi_comm *comm, size_t neighbour, const uint8_t *bytes)
{
    p2pi_edge_epochs *epochs = comm->group.epochs;

    if (epochs == NULL)
        return;
    memcpy(&epochs[neighbour].theirs, bytes, sizeof epochs->theirs);
    epochs[neighbour].mine = p2pi_group_epoch(&comm->group);
    if (!p2pi_epochs_agree(comm, neighbour))
        p2pi_hold_release(comm, neighbour);
}
