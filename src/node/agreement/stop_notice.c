#include "node/agreement/stop_notice.h"

struct p2pi_stop_notice {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    uint32_t sender; /* rank of the node that was asked; P2PI_NEVER: none */
    struct {
        uint32_t informed; /* session of the neighbour to which the notice was sent */
        uint32_t logged;   /* session whose own notice was logged */
    } of[];
};

p2pi_stop_notice *
p2pi_stop_notice_new(const p2pi_node_state *node, p2pi_outbox *outbox)
{
    return P2PI_COMPONENT(p2pi_stop_notice, node, .outbox = outbox, .sender = P2PI_NEVER);
}

static void
log_request(const p2pi_node_state *node, uint32_t sender)
{
    p2pi_node_log(node, 2, "node %u has asked the swarm to stop%s", sender,
                  p2pi_doubted(node) > 0 ? "; with a robust aggregator, each node needs a request of its own" : "");
}

static void
record(p2pi_stop_notice *self, uint32_t sender)
{
    if (self->sender != P2PI_NEVER)
        return;
    self->sender = sender;
    log_request(self->node, sender);
}

void
p2pi_stop_notice_request(p2pi_stop_notice *self)
{
    record(self, self->node->rank);
}

p2pi_change
p2pi_stop_notice_take(p2pi_stop_notice *self, const p2pi_node_message *message)
{
    const p2pi_header *h = &message->header;
    uint32_t sender;

    if (p2pi_rank_read(message->payload, h->payload, p2p_swarm_size(self->node->swarm), &sender) != P2P_OK)
        return P2PI_INVALID;
    if (p2pi_doubted(self->node) == 0) {
        record(self, sender);
        return P2PI_ACCEPTED;
    }
    if (sender == h->sender && self->of[message->from].logged != h->session) {
        self->of[message->from].logged = h->session;
        log_request(self->node, sender);
    }
    return P2PI_NO_CHANGE;
}

void
p2pi_stop_notice_send(p2pi_stop_notice *self, int to_absent)
{
    const p2pi_node_state *node = self->node;
    uint8_t bytes[P2PI_CONTROL_MAX];

    for (size_t i = 0; self->sender != P2PI_NEVER && i < node->near.degree; i++)
        if (self->of[i].informed != node->sessions[i].number && (to_absent || p2pi_takes_part(node, i)) &&
            p2pi_outbox_control(self->outbox, i, P2PI_STOP, node->round, bytes, p2pi_rank_write(bytes, self->sender)))
            self->of[i].informed = node->sessions[i].number;
}
