/*
 * Lets a root forward (*relay*) the sparse messages of all nodes when their mean would be longer. Each node then
 * computes the mean itself. See relayed_mean.h.
 *
 * The members of a group are numbered: 0 to degree - 1 are the neighbours, and `degree` is this node itself.
 */
#include "core/collective/reduce/relayed_mean.h"

#include "core/base/varint.h"

#include <p2popt/internal/compressor_frames.h>
#include <string.h>

struct p2pi_relay {
    const p2pi_transfer *gathered;
    uint8_t *bytes;       /* only at the root of a star */
    size_t capacity, len; /* len 0: the messages did not fit */
    double nominal;
};

/* Check each relayed message. If mean has data, compute the mean of the checked messages instead. */
static p2p_status
read_all(const p2pi_transfer *gathered, p2pi_message relayed, p2p_vec mean)
{
    const uint8_t *at = relayed.bytes + 1, *end = relayed.bytes + relayed.len;
    size_t count = 0;

    for (uint32_t node = 0; node < gathered->group->nodes; node++) {
        const p2p_message_context env = p2pi_transfer_env(gathered, node, 0);
        uint64_t len;

        if (!p2pi_varint_read(&at, end, UINT32_MAX, &len) || len > (uint64_t)(end - at))
            return p2p_fail(P2P_EPROTO, "relayed messages: the message of node %u is truncated", node);
        if (len > 0)
            P2P_TRY(mean.data != NULL ? p2p_compressor_axpy(gathered->compressor, &env, at, (size_t)len, 1, 1, mean)
                                      : p2p_compressor_check(gathered->compressor, &env, at, (size_t)len));
        count += len > 0;
        at += len;
    }
    if (mean.data != NULL && count > 0)
        p2p_vec_scale(mean, 1 / (double)count);
    if (at == end)
        return P2P_OK;
    return p2p_fail(P2P_EPROTO, "relayed messages: bytes are left over");
}

static bool
is_relayed(p2pi_message message)
{
    return message.len > 0 && message.bytes[0] == 0;
}

static p2p_status
accept_relayed(p2pi_transfer *broadcast, size_t member, p2pi_message message)
{
    const p2pi_relay *self = broadcast->owner;

    if (!is_relayed(message))
        return p2pi_transfer_accept(broadcast, member, message);
    return read_all(self->gathered, message, (p2p_vec){ 0 });
}

p2pi_relay *
p2pi_relay_new(p2pi_transfer *broadcast, const p2pi_transfer *gathered, p2pi_arena *arena)
{
    const size_t capacity = broadcast->group->rank == 0 ? broadcast->bound : 0;
    p2pi_relay *self = p2pi_arena_take(arena, sizeof *self + capacity);

    if (self != NULL)
        *self = (p2pi_relay){ .gathered = gathered, .bytes = (uint8_t *)(self + 1), .capacity = capacity };
    broadcast->accept = accept_relayed;
    broadcast->owner = self;
    return self;
}

/* Append a message with its length as a prefix. If it does not fit, relaying is abandoned by setting len to 0. */
static void
append(p2pi_relay *self, const uint8_t *bytes, size_t len)
{
    uint8_t length[P2PI_VARINT_MAX];
    const size_t head = (size_t)(p2pi_varint_write(length, len) - length);

    if (self->capacity - self->len < head + len) {
        self->len = 0;
        return;
    }
    memcpy(self->bytes + self->len, length, head);
    if (len > 0) {
        memcpy(self->bytes + self->len + head, bytes, len);
        self->nominal += p2p_compressor_nominal_bits(self->gathered->compressor, bytes, len);
    }
    self->len += head + len;
}

/*
 * Concatenate the gathered messages in rank order, with an empty one for each member that is missing or does not
 * count.
 */
void
p2pi_relay_keep(p2pi_relay *self, const p2pi_transfer *gathered)
{
    const p2pi_group *g = gathered->group;

    self->gathered = gathered;
    self->nominal = 0;
    self->len = self->capacity > 0;
    for (size_t i = 0; i <= g->degree && self->len > 0; i++) {
        const size_t j = p2pi_group_ordered(g, i);
        const bool counts = g->member[j].heard && p2pi_group_counts(g, j);

        append(self, gathered->message[j].bytes, counts ? gathered->message[j].len : 0);
    }
}

/* At the root, replace the encoded mean by the gathered messages if they are shorter. */
void
p2pi_relay_replace(p2pi_transfer *broadcast)
{
    p2pi_relay *self = broadcast->accept == accept_relayed ? broadcast->owner : NULL;

    if (self == NULL || self->len == 0 || self->len >= broadcast->message[broadcast->group->degree].len)
        return;
    memcpy(broadcast->out, self->bytes, self->len);
    p2pi_transfer_put(broadcast, self->len, self->nominal, 1);
    self->len = 0;
}

p2p_status
p2pi_relay_get(const p2pi_transfer *broadcast, size_t member, p2p_vec z)
{
    if (broadcast->accept != accept_relayed || !is_relayed(broadcast->message[member]))
        return p2pi_transfer_get(broadcast, member, z);
    p2p_vec_zero(z);
    return read_all(((const p2pi_relay *)broadcast->owner)->gathered, broadcast->message[member], z);
}
