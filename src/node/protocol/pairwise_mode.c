#include "node/protocol/pairwise_mode.h"

#include "base/fail.h"
#include "node/protocol/changes.h"
#include "node/protocol/ending.h"
#include "node/protocol/requests.h"
#include "node/protocol/rounds.h"
#include "node/protocol/starting.h"

#include <math.h>
#include <sys/param.h>

/* ---- requests and replies */

static p2p_status
request_after_rounds(p2pi_machine *self)
{
    size_t len = p2pi_engine_traits_of(self->engine)->longest;
    uint8_t *bytes = p2pi_outbox_buffer(self->outbox, 0, len);
    const p2p_status st =
        bytes != NULL ? p2pi_engine_pair_request(self->engine, bytes, &len) : p2pi_fail_memory("node", len);

    if (st == P2P_OK)
        p2pi_rounds_request(self, bytes, len);
    return st;
}

/* A reply of the maximum length is sent without a copy. */
static p2p_status
reply(p2pi_machine *self, const p2pi_node_message *request, double fraction)
{
    size_t len = p2pi_engine_traits_of(self->engine)->longest;
    const p2pi_header h = p2pi_outbox_header(self->outbox, P2PI_PAIR_REPLY, request->header.round, len);
    p2pi_packet *packet = p2pi_outbox_packet(self->outbox, &h, NULL);
    p2p_status st;

    if (packet == NULL)
        return P2P_ENOMEM;
    st = p2pi_engine_pair_reply(self->engine, fraction, request->payload + P2PI_REQUEST_PREFIX_BYTES,
                                request->header.payload - P2PI_REQUEST_PREFIX_BYTES,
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

p2pi_change
p2pi_pairwise_mode_decline(p2pi_machine *self, const p2pi_node_message *message)
{
    if (message->header.kind == P2PI_PAIR_REQUEST)
        p2pi_outbox_control(self->outbox, message->from, P2PI_PAIR_REPLY, message->header.round, NULL, 0);
    return P2PI_NO_CHANGE;
}

p2pi_change
p2pi_pairwise_mode_take(p2pi_machine *self, p2pi_node_message *message)
{
    const p2pi_header *h = &message->header;
    double fraction;
    p2p_status st;

    if (h->kind == P2PI_PAIR_REQUEST && h->payload < P2PI_REQUEST_PREFIX_BYTES)
        return p2pi_because(P2PI_INVALID, "a pairwise request without a payload");
    fraction = p2pi_pairwise_take(self->pairwise, message);
    if (self->node.phase == P2PI_RUNNING && (h->flags & P2PI_FLAG_STOP))
        p2pi_pairwise_finish(self->pairwise, 1);
    if (fraction == 0)
        return p2pi_pairwise_mode_decline(self, message);
    st = h->kind == P2PI_PAIR_REQUEST ? reply(self, message, fraction)
                                      : p2pi_engine_pair_finish(self->engine, message->payload, h->payload);
    if (st == P2P_OK)
        p2pi_pairwise_moved(self->pairwise, message, p2pi_engine_pair_distance(self->engine));
    return st == P2P_OK || st == P2P_ENOMEM ? P2PI_NO_CHANGE : P2PI_INVALID;
}

/* ---- edges */

/* The two ends of an edge share no state, so the neighbour needs no notice. */
static int
drop(p2pi_machine *self, size_t i, int notify, const char *why)
{
    (void)notify;
    p2pi_pairwise_expire(self->pairwise, i, INFINITY);
    return p2pi_members_drop(self->members, i, 0, why);
}

static void
restore(p2pi_machine *self, size_t i)
{
    if (self->node.edges[i].standing != P2PI_ABSENT || !p2pi_handshake_is_done(self->handshake, i))
        return;
    p2pi_pairwise_reset(self->pairwise, i);
    p2pi_failure_detector_note(self->failure_detector, i, P2PI_SIGN_EXPECTED);
    p2pi_link_state_repeat(self->link_state, i);
    p2pi_changes_edge_up(self, i);
}

/* ---- the end */

static void
detect_end(p2pi_machine *self)
{
    if (self->node.phase != P2PI_RUNNING)
        return;
    self->end.leaves |= p2pi_ending_has_served(self);
    if (self->end.leaves) {
        p2pi_ending_finish(self, p2pi_ending_requested(self));
        return;
    }
    if (!isnan(self->end.requested_at))
        p2pi_pairwise_finish(self->pairwise, 1);
    if (p2pi_pairwise_count(self->pairwise))
        p2pi_ending_finish(self, p2pi_pairwise_finished(self->pairwise));
}

static void
follow_end(p2pi_machine *self, uint32_t round)
{
    (void)round;
    if (p2pi_pairwise_finished(self->pairwise))
        p2pi_ending_finish(self, p2pi_pairwise_finished(self->pairwise));
}

/* ---- rounds */

/* From round 0, the large steps of this node would pull all nodes to its own optimum. */
static uint32_t
first_round(const p2pi_machine *self, uint32_t model)
{
    const uint32_t last = (uint32_t)self->node.values->rounds - 1;

    return MAX(self->node.round, MIN(model, last));
}

static void
start(p2pi_machine *self, int joining)
{
    (void)joining;
    for (size_t i = 0; i < self->node.near.degree; i++)
        restore(self, i);
    p2pi_pairwise_announce(self->pairwise);
    detect_end(self);
}

static int
ready(const p2pi_machine *self)
{
    return p2pi_pairwise_ready(self->pairwise);
}

/* After its last round, the node sends one request in each call. */
static int
prepare(p2pi_machine *self)
{
    if (p2pi_pairwise_finished(self->pairwise)) {
        p2pi_ending_ok(self, request_after_rounds(self));
        return 0;
    }
    if (p2pi_ending_due(self) != P2P_END_NONE) {
        p2pi_pairwise_finish(self->pairwise, 0);
        detect_end(self);
        return 0;
    }
    p2pi_requests_send(self);
    return 1;
}

static void
complete(p2pi_machine *self)
{
    self->run.waits_since = self->node.now;
}

/* ---- ticks */

static double
due(const p2pi_machine *self)
{
    return fmin(self->clock.due, p2pi_pairwise_due(self->pairwise));
}

/* A request or its reply was lost if other messages of the neighbour arrive a whole timeout after it. */
static void
tick(p2pi_machine *self)
{
    for (size_t i = 0; i < self->node.near.degree; i++) {
        if (!p2pi_failure_detector_expired(self->failure_detector, i, self->run.waits_since))
            restore(self, i);
        else if (p2pi_takes_part(&self->node, i))
            p2pi_changes_apply(self, i, P2PI_CLOSED);
        p2pi_pairwise_expire(self->pairwise, i,
                             p2pi_failure_detector_received_at(self->failure_detector, i) -
                                 self->node.values->round_timeout);
        p2pi_handshake_greet(self->handshake, i);
    }
    p2pi_pairwise_announce(self->pairwise);
    if (!p2pi_pairwise_finished(self->pairwise))
        p2pi_changes_alone(self);
    detect_end(self);
}

/* ---- progress */

/* The rounds of different nodes cannot be compared, so all blocking means have the same position. */
static uint64_t
position(const p2pi_machine *self)
{
    (void)self;
    return 1;
}

static uint64_t
vectors_sent(const p2pi_machine *self)
{
    return p2pi_pairwise_vectors(self->pairwise);
}

const p2pi_mode p2pi_pairwise_mode = {
    .asynchronous = 1,
    .handler = P2PI_PAIRWISE_HANDLER,
    .why_no_bound = "the method has no common rounds",
    .advance_start = p2pi_starting_advance,
    .first_round = first_round,
    .start = start,
    .ready = ready,
    .prepare = prepare,
    .waits = p2pi_rounds_waits,
    .complete = complete,
    .due = due,
    .tick = tick,
    .drop = drop,
    .restore = restore,
    .detect_end = detect_end,
    .follow_end = follow_end,
    .position = position,
    .vectors_sent = vectors_sent,
};
