#include "node/protocol/pairing.h"

#include "base/fail.h"
#include "node/protocol/changes.h"
#include "node/protocol/ending.h"

void
p2pi_pairing_request(p2pi_machine *self, const uint8_t *bytes, size_t len)
{
    const size_t unreachable = p2pi_pairwise_request(self->pairwise, bytes, len);

    if (unreachable != P2PI_NOBODY)
        p2pi_changes_apply(self, unreachable, P2PI_UNREACHABLE);
}

static p2p_status
request_after_rounds(p2pi_machine *self)
{
    size_t len = p2pi_engine_traits_of(self->engine)->longest;
    uint8_t *bytes = p2pi_outbox_buffer(self->outbox, 0, len);
    const p2p_status st = bytes != NULL ? p2pi_engine_ask(self->engine, bytes, &len) : p2pi_fail_memory("node", len);

    if (st == P2P_OK)
        p2pi_pairing_request(self, bytes, len);
    return st;
}

int
p2pi_pairing_continues(p2pi_machine *self)
{
    if (p2pi_pairwise_finished(self->pairwise))
        p2pi_ending_ok(self, request_after_rounds(self));
    else if (p2pi_ending_due(self) != P2P_END_NONE) {
        p2pi_pairwise_finish(self->pairwise, 0);
        p2pi_ending_count(self);
    } else
        return 1;
    return 0;
}

/* A reply of the maximum length is sent without a copy. */
static p2p_status
reply(p2pi_machine *self, const p2pi_node_message *request, double share)
{
    size_t len = p2pi_engine_traits_of(self->engine)->longest;
    const p2pi_header h = p2pi_outbox_header(self->outbox, P2PI_ANSWER, request->header.round, len);
    p2pi_packet *packet = p2pi_outbox_packet(self->outbox, &h, NULL);
    p2p_status st;

    if (packet == NULL)
        return P2P_ENOMEM;
    st = p2pi_engine_meet(self->engine, share, request->payload, request->header.payload,
                          packet->bytes + P2PI_HEADER_BYTES, &len);
    if (st == P2P_OK && len == h.payload) {
        p2pi_outbox_send(self->outbox, request->from, packet);
        return P2P_OK;
    }
    if (st == P2P_OK)
        p2pi_outbox_control(self->outbox, request->from, h.kind, h.round, packet->bytes + P2PI_HEADER_BYTES, len);
    p2pi_packet_release(&self->node, &packet);
    return st;
}

/* An empty reply declines a request. */
p2pi_change
p2pi_pairing_take(p2pi_machine *self, const p2pi_node_message *message)
{
    const p2pi_header *h = &message->header;
    const double share = self->pairwise != NULL ? p2pi_pairwise_take(self->pairwise, message) : 0;
    p2p_status st;

    if (self->node.phase == P2PI_RUNNING && self->pairwise == NULL)
        return p2pi_because(P2PI_INVALID, "%s in a swarm that has common rounds", p2pi_kind_name(h->kind));
    if (self->node.phase == P2PI_RUNNING && (h->flags & P2PI_FLAG_ASKED))
        p2pi_pairwise_finish(self->pairwise, 1);
    if (share == 0 && h->kind == P2PI_ASK)
        p2pi_outbox_control(self->outbox, message->from, P2PI_ANSWER, h->round, NULL, 0);
    if (share == 0)
        return P2PI_NO_CHANGE;
    st = h->kind == P2PI_ASK ? reply(self, message, share)
                             : p2pi_engine_settle(self->engine, message->payload, h->payload);
    if (st == P2P_OK)
        p2pi_pairwise_moved(self->pairwise, message, p2pi_engine_moved(self->engine));
    return st == P2P_OK || st == P2P_ENOMEM ? P2PI_NO_CHANGE : P2PI_INVALID;
}

void
p2pi_pairing_rejoin(p2pi_machine *self, size_t i)
{
    if (self->node.edges[i].standing != P2PI_ABSENT || !p2pi_handshake_met(self->handshake, i))
        return;
    p2pi_pairwise_reset(self->pairwise, i);
    p2pi_failure_detector_note(self->failure_detector, i, P2PI_SIGN_EXPECTED);
    p2pi_changes_edge_up(self, i);
}

/* A request or its reply was lost if other messages of the neighbour arrive a whole timeout after it. */
void
p2pi_pairing_tick(p2pi_machine *self)
{
    for (size_t i = 0; i < self->node.near.degree; i++) {
        if (!p2pi_failure_detector_expired(self->failure_detector, i, self->run.waits_since))
            p2pi_pairing_rejoin(self, i);
        else if (p2pi_takes_part(&self->node, i))
            p2pi_changes_apply(self, i, P2PI_CLOSED);
        p2pi_pairwise_expire(self->pairwise, i,
                             p2pi_failure_detector_heard_at(self->failure_detector, i) -
                                 self->node.values->round_timeout);
        p2pi_handshake_greet(self->handshake, i);
    }
    p2pi_pairwise_announce(self->pairwise);
    if (!p2pi_pairwise_finished(self->pairwise))
        p2pi_changes_alone(self);
    p2pi_ending_count(self);
}
