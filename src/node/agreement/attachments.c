#include "node/agreement/attachments.h"

#include "base/fail.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

typedef struct {
    uint32_t round;
    size_t len, capacity;
    void *bytes;
} attachment;

typedef struct {
    attachment newer, older;
} sender;

struct p2pi_attachments {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    size_t longest;
    sender of[];
};

p2pi_attachments *
p2pi_attachments_new(const p2pi_node_state *node, p2pi_outbox *outbox, size_t longest)
{
    return P2PI_COMPONENT(p2pi_attachments, node, .outbox = outbox, .longest = longest);
}

void
p2pi_attachments_free(p2pi_attachments *self)
{
    for (size_t i = 0; self != NULL && i < self->node->near.degree; i++) {
        free(self->of[i].newer.bytes);
        free(self->of[i].older.bytes);
    }
}

static size_t
neighbour_of(const p2pi_node_state *node, size_t rank)
{
    return rank < p2p_swarm_size(node->swarm) ? p2pi_neighbour_of(node, (uint32_t)rank) : P2PI_NOBODY;
}

p2p_status
p2pi_attachments_send(p2pi_attachments *self, size_t rank, const void *bytes, size_t len)
{
    const size_t i = neighbour_of(self->node, rank);

    if (i == P2PI_NOBODY)
        return p2p_fail(P2P_EINVAL, "attachment for node %zu: expected a neighbour of node %u", rank,
                        self->node->rank);
    if (len > self->longest)
        return p2p_fail(P2P_EINVAL, "attachment of %zu bytes: expected at most %zu", len, self->longest);
    if (len > 0 && p2pi_takes_part(self->node, i))
        p2pi_outbox_control(self->outbox, i, P2PI_ATTACHMENT, self->node->round, bytes, len);
    return P2P_OK;
}

p2pi_change
p2pi_attachments_take(p2pi_attachments *self, const p2pi_node_message *message)
{
    const size_t len = message->header.payload;
    sender *s = &self->of[message->from];
    attachment next = s->older;

    if (len == 0 || len > self->longest)
        return p2pi_because(P2PI_INVALID, "an attachment of %zu bytes: expected 1 to %zu", len, self->longest);
    if (len > next.capacity && (next.bytes = realloc(next.bytes, len)) == NULL)
        return P2PI_NO_CHANGE;
    memcpy(next.bytes, message->payload, len);
    s->older = s->newer;
    s->newer = (attachment){ message->header.round, len, MAX(len, next.capacity), next.bytes };
    return P2PI_NO_CHANGE;
}

size_t
p2pi_attachments_read(const p2pi_attachments *self, size_t rank, uint32_t round, void *bytes, size_t capacity)
{
    const size_t i = neighbour_of(self->node, rank);
    const attachment *a;

    if (i == P2PI_NOBODY)
        return 0;
    a = self->of[i].newer.round == round ? &self->of[i].newer : &self->of[i].older;
    if (a->round != round || a->len == 0)
        return 0;
    if (capacity > 0)
        memcpy(bytes, a->bytes, MIN(a->len, capacity));
    return a->len;
}
