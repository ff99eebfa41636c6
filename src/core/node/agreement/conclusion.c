#include "core/node/agreement/conclusion.h"

#include "core/base/cursor.h"

static size_t
model_bytes(const p2pi_node_state *node)
{
    return node->dim * p2p_dtype_size(node->type);
}

static size_t
payload_bytes(const p2pi_node_state *node)
{
    return 2 * sizeof(double) + model_bytes(node);
}

void
p2pi_conclusion_send(const p2pi_node_state *node, p2pi_outbox *outbox, size_t i, double bound, double value,
                     p2p_view x)
{
    const p2pi_header header = p2pi_outbox_header(outbox, P2PI_CHECK, node->round, payload_bytes(node));
    p2pi_packet *packet = p2pi_outbox_packet(outbox, &header, NULL);
    p2pi_writer w;

    if (packet == NULL)
        return;
    w = p2pi_writer_of(packet->bytes + P2PI_HEADER_BYTES, header.payload);
    p2pi_write_double(&w, bound);
    p2pi_write_double(&w, value);
    p2pi_write_bytes(&w, x.data, model_bytes(node));
    p2pi_outbox_send(outbox, i, packet);
}

p2pi_change
p2pi_conclusion_take(p2pi_received_conclusion *self, const p2pi_node_state *node, const p2pi_node_message *message)
{
    p2pi_reader r = p2pi_reader_of(message->payload, message->header.payload);
    p2pi_received_conclusion got = { .x = { NULL, node->dim, node->type }, .round = message->header.round };

    if (message->header.payload != payload_bytes(node))
        return p2pi_because(P2PI_INVALID, "conclusion of %zu bytes: expected %zu", message->header.payload,
                            payload_bytes(node));
    if (self->x.data != NULL || node->tolerated > 0)
        return P2PI_NO_CHANGE;
    got.bound = p2pi_read_double(&r);
    got.value = p2pi_read_double(&r);
    if ((got.x.data = p2pi_arena_take(node->arena, model_bytes(node))) == NULL)
        return P2PI_NO_CHANGE;
    memcpy(got.x.data, r.at, model_bytes(node));
    if (got.bound < 0 || p2p_vec_first_nonfinite(p2p_view_of(got.x)) < node->dim)
        return p2pi_because(P2PI_EXPELLED, "conclusion with a number that is out of range");
    *self = got;
    return P2PI_NO_CHANGE;
}
