/* Lists and counts the messages of a hop, which is one exchange between neighbours. */
#include "core/collective/hop.h"

#include "core/base/assertion.h"

/* Append a new transfer, copied from `model`, to those that a hop can use. */
p2p_status
p2pi_hop_open(p2pi_hop *self, const p2pi_transfer *model, p2pi_arena *arena, p2pi_transfer **out)
{
    enum { GROWTH = 8 };
    p2pi_transfer **last = &self->opened, *t = p2pi_arena_take(arena, sizeof *t);

    if (self->transfers % GROWTH == 0)
        self->sent = p2pi_arena_array(arena, self->transfers + GROWTH, sizeof *self->sent);
    if (t == NULL || self->sent == NULL)
        return P2P_ENOMEM;
    *t = *model;
    P2P_TRY(p2pi_transfer_init(t, self->group, arena));
    while (*last != NULL)
        last = &(*last)->next;
    *last = *out = t;
    t->id = (uint32_t)self->transfers++;
    self->longest = t->bound > self->longest ? t->bound : self->longest;
    return P2P_OK;
}

void
p2pi_hop_begin(p2pi_hop *self)
{
    for (p2pi_transfer *t = self->opened; t != NULL; t = t->next)
        p2pi_transfer_clear(t);
    for (size_t j = 0; self->count > 0 && j < self->group->degree; j++)
        self->group->member[j].refused = 0;
    self->count = 0;
    self->group->direction = P2PI_TO_ALL;
    self->group->chosen = NULL;
}

/*
 * Add a transfer to this hop, with an empty message for now. The first transfer sets the hop's direction, and later
 * ones must match it, except that gossip (P2PI_TO_ALL) accepts any.
 */
p2p_status
p2pi_hop_use(p2pi_hop *self, p2pi_transfer *transfer, p2pi_direction direction)
{
    if (self->count == 0)
        self->group->direction = direction;
    else if (direction != self->group->direction && direction != P2PI_TO_ALL)
        return p2p_fail(P2P_EINVAL,
                        "p2p_collective_send: the routes of this stage have different directions: use two stages");
    if (transfer->flags & P2PI_LOCAL)
        transfer->out = transfer->buffer;
    else if (transfer->out == NULL) {
        P2PI_ASSERT(self->count < self->transfers);
        transfer->out = transfer->placed != NULL ? transfer->placed : transfer->buffer;
        self->sent[self->count++] = transfer;
    }
    p2pi_transfer_put(transfer, 0, 0, 0);
    return P2P_OK;
}

/* Add this hop to the traffic counters. As in the literature, the nominal bits include a root's message to itself. */
void
p2pi_hop_count(p2pi_hop *self)
{
    const bool leaves = self->count > 0 && p2pi_group_has_receivers(self->group);

    for (size_t i = 0; i < self->count && (leaves || self->group->direction == P2PI_TO_ROOT); i++) {
        const p2pi_transfer *t = self->sent[i];

        self->counts.bits_nominal += (t->flags & P2PI_PRESENCE_BIT) != 0;
        self->counts.bits_nominal += t->nominal;
        if (!leaves || (t->flags & P2PI_PERSONAL))
            continue;
        self->counts.bits += 8 * t->message[self->group->degree].len;
        self->counts.vectors += t->vectors;
    }
}

/* Validate a neighbour's message for transfer `number` of this hop, and keep it without copying its bytes. */
p2p_status
p2pi_hop_hear(p2pi_hop *self, size_t neighbour, size_t number, p2pi_message message)
{
    p2pi_transfer *t = self->sent[number];
    const bool expected = p2pi_group_hears(self->group, neighbour);

    P2PI_ASSERT(neighbour < self->group->degree && number < self->count);
    P2PI_ASSERT(t->out != NULL); /* this node has sent its own message of the transfer */
    if (!self->group->member[neighbour].alive)
        return P2P_OK;
    if (t->message[neighbour].bytes != NULL)
        return p2p_fail(P2P_EPROTO, "message %zu of the hop arrived twice", number);
    /* The nodes of a ring change their directions in different rounds (all_reduce.h). */
    if (message.len > 0 && !expected && !(self->group->graph == P2PI_RING && self->group->changed))
        return p2p_fail(P2P_EPROTO, "received a vector over an edge that round %u does not use", self->group->round);
    if (message.len == 0)
        message.bytes = t->buffer;
    if (expected && (message.len > 0 || !(t->flags & P2PI_MAY_BE_EMPTY)))
        P2P_TRY(t->accept(t, neighbour, message));
    t->message[neighbour] = message;
    return P2P_OK;
}

bool
p2pi_hop_has_all(const p2pi_hop *self, size_t neighbour)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->sent[i]->message[neighbour].bytes == NULL)
            return false;
    return true;
}
