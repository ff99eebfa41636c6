/*
 * Spreads the signed peer records of a swarm with dynamic membership, by resending them until each
 * neighbour reports the same digest. A *seat* is a rank that a member can occupy, and its newest record has the
 * highest serial number. See peer_record_exchange.h.
 */
#include "core/node/membership/peer_record_exchange.h"

#include "core/base/cursor.h"

#include <stdlib.h>
#include <string.h>

/* Maximum retransmissions to one neighbour per round-timeout, chosen empirically. */
enum { REPEATS_PER_TIMEOUT = 4 };

enum { DIGEST = 8 }; /* bytes */

struct p2pi_peer_record_exchange {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2p_swarm *swarm;  /* shallow copy of the configuration; owns only its peer records */
    uint32_t *serials; /* by seat: last serial number seen by p2pi_peer_record_exchange_next */
    struct {
        uint32_t session;     /* the neighbour's session, to which the fields below apply */
        uint64_t named, sent; /* digests last received from and last sent to the neighbour */
        double sent_at;
        bool has_matched; /* latched by p2pi_peer_record_exchange_lags once the session is up to date */
    } of[];
};

p2p_status
p2pi_peer_record_exchange_new(p2pi_peer_record_exchange **out, p2pi_node_state *node, p2pi_outbox *outbox)
{
    const size_t seats = (size_t)node->values->seats;
    p2p_swarm *swarm = p2pi_arena_take(node->arena, sizeof *swarm);
    uint32_t *serials = p2pi_arena_array(node->arena, seats, sizeof *serials);

    if (swarm == NULL || serials == NULL)
        return P2P_ENOMEM;
    *swarm = *node->swarm;
    swarm->records = NULL;
    *out = P2PI_COMPONENT(p2pi_peer_record_exchange, node, .outbox = outbox, .swarm = swarm, .serials = serials);
    if (*out == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_seats_copy(swarm, node->swarm));
    P2P_TRY(p2pi_seats_load(swarm));
    for (size_t seat = 0; seat < seats; seat++)
        serials[seat] = p2pi_seats_serial(swarm, seat);
    /*
     * A saved record for this seat that is newer than the configuration means that this node was removed or replaced.
     */
    if (serials[node->rank] != p2pi_seats_serial(node->swarm, node->rank) || p2pi_seats_is_empty(swarm, node->rank))
        return p2p_fail(P2P_EREFUSED, "node %u has no seat: ask the inviting site for a ticket", node->rank);
    node->swarm = swarm;
    return p2pi_seats_save(swarm);
}

void
p2pi_peer_record_exchange_free(p2pi_peer_record_exchange *self)
{
    if (self != NULL)
        free(self->swarm->records);
}

size_t
p2pi_peer_record_exchange_longest(const p2pi_node_state *node)
{
    return DIGEST + (size_t)node->values->seats * P2PI_SIGNED_PEER_RECORD_TEXT;
}

/*
 * Hash the serial numbers of all seats. The digest is 0 until a record is issued, so the founders exchange nothing.
 */
static uint64_t
digest_of(const p2pi_peer_record_exchange *self)
{
    uint64_t digest = 0;

    for (size_t seat = 0; seat < (size_t)self->node->values->seats; seat++)
        digest = digest * UINT64_C(0x100000001b3) + p2pi_seats_serial(self->swarm, seat);
    return digest;
}

/*
 * Send the digest followed by `records`, which is empty in an acknowledgement. A failed allocation acts as a lost
 * message.
 */
static void
send_to(p2pi_peer_record_exchange *self, size_t i, const char *records)
{
    const size_t len = DIGEST + strlen(records);
    uint8_t *bytes = malloc(len);
    p2pi_writer w;

    if (bytes == NULL)
        return;
    w = p2pi_writer_of(bytes, len);
    p2pi_write_uint(&w, digest_of(self), DIGEST);
    p2pi_write_bytes(&w, records, len - DIGEST);
    p2pi_outbox_control(self->outbox, i, P2PI_PEER_RECORDS, 0, bytes, len);
    free(bytes);
}

/* Reset the state for a neighbour that has restarted, because it may now hold different records. */
static void
follow_session(p2pi_peer_record_exchange *self, size_t i)
{
    if (self->of[i].session == self->node->sessions[i].number)
        return;
    memset(&self->of[i], 0, sizeof self->of[i]);
    self->of[i].session = self->node->sessions[i].number;
}

/*
 * Send the records to the neighbours that have not confirmed them, if a transmission is due. A neighbour is sent the
 * records once its hello is accepted (`greeted`): immediately if they have changed, and otherwise at the
 * retransmission interval.
 */
void
p2pi_peer_record_exchange_send(p2pi_peer_record_exchange *self)
{
    const uint64_t digest = self != NULL ? digest_of(self) : 0;
    char *records = NULL;

    for (size_t i = 0; digest != 0 && i < self->node->near.degree; i++) {
        const p2pi_node_state *node = self->node;

        follow_session(self, i);
        if (!node->sessions[i].greeted || self->of[i].named == digest ||
            (self->of[i].sent == digest &&
             node->now - self->of[i].sent_at < node->values->round_timeout / REPEATS_PER_TIMEOUT))
            continue;
        if (records == NULL && (records = p2pi_seats_text(self->swarm)) == NULL)
            return;
        send_to(self, i, records);
        self->of[i].sent = digest;
        self->of[i].sent_at = node->now;
    }
    free(records);
}

/*
 * Merging fails with P2P_EPROTO if a record is forged or damaged. Records are acknowledged only if the digests then
 * match; otherwise p2pi_peer_record_exchange_send replies with this node's records. Acknowledgements are not
 * answered.
 */
p2pi_change
p2pi_peer_record_exchange_take(p2pi_peer_record_exchange *self, const p2pi_node_message *message)
{
    const size_t i = message->from, len = message->header.payload;
    p2pi_reader r = p2pi_reader_of(message->payload, len);

    if (len < DIGEST || len > p2pi_peer_record_exchange_longest(self->node))
        return p2pi_because(P2PI_INVALID,
                            "peer records of %zu bytes: expected a digest, and at most one record per seat", len);
    follow_session(self, i);
    self->of[i].named = p2pi_read_uint(&r, DIGEST);
    if (p2pi_seats_take(self->swarm, (p2pi_span){ (const char *)message->payload + DIGEST, len - DIGEST }) ==
        P2P_EPROTO)
        return P2PI_INVALID;
    if (len > DIGEST && self->of[i].named == digest_of(self))
        send_to(self, i, "");
    return P2PI_NO_CHANGE;
}

p2p_status
p2pi_peer_record_exchange_admit(p2pi_peer_record_exchange *self, const p2p_swarm *swarm)
{
    return p2pi_seats_copy(self->swarm, swarm);
}

uint32_t
p2pi_peer_record_exchange_next(p2pi_peer_record_exchange *self)
{
    for (uint32_t seat = 0; seat < self->node->values->seats; seat++)
        if (self->serials[seat] != p2pi_seats_serial(self->swarm, seat)) {
            self->serials[seat] = p2pi_seats_serial(self->swarm, seat);
            return seat;
        }
    return P2PI_NEVER;
}

/*
 * Successive records alternately fill and empty a seat, so every second serial number is a removal. A founder's seat
 * starts out occupied, so its first record is already a removal.
 */
uint64_t
p2pi_peer_record_exchange_removals(const p2pi_peer_record_exchange *self)
{
    uint64_t removals = 0;

    for (size_t seat = 0; seat < (size_t)self->node->values->seats; seat++)
        removals += (self->serials[seat] + (seat < self->swarm->count)) / 2;
    return removals;
}

/*
 * Returns true if the current session of neighbour i may have missed a removal. A neighbour that missed a removal may
 * still hold round numbers and link states forged by the removed member, and would spread them again. The caller
 * therefore ignores such messages until the neighbour has reported the same peer records.
 * Test: a_removal_ends_the_harm.
 */
bool
p2pi_peer_record_exchange_lags(p2pi_peer_record_exchange *self, size_t i)
{
    if (self == NULL)
        return false;
    follow_session(self, i);
    if (!self->of[i].has_matched)
        self->of[i].has_matched =
            self->of[i].named == digest_of(self) || p2pi_peer_record_exchange_removals(self) == 0;
    return !self->of[i].has_matched;
}

void
p2pi_peer_record_exchange_restart(p2pi_peer_record_exchange *self)
{
    if (self != NULL)
        memset(self->of, 0, self->node->near.degree * sizeof *self->of);
}
