/*
 * Transfers the *common state*, the part of a method's state that must be equal at all nodes. The sender (*giver*)
 * announces a digest and keeps a snapshot, which a neighbour requests only if its own digest differs.
 * See common_state.h.
 */
#include "core/node/agreement/common_state.h"

#include "core/base/assertion.h"
#include "core/base/cursor.h"

/*
 * Up to three snapshots are in use: one from the previous round, one for a restored edge, and one announced as
 * leader.
 */
enum { COPIES = 3 };

/* A request is a digest. A reply is the digest, optionally followed by the state. */
enum { DIGEST_BYTES = 8 };

typedef struct {
    p2pi_packet *packet; /* a complete COMMON message; NULL: unused slot */
    uint64_t digest;
    bool is_old; /* not announced in this round, so released at its end */
} state_copy;

struct p2pi_common_state {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    state_copy copies[COPIES];
    size_t next;     /* next slot of `copies` to overwrite */
    size_t giver;    /* the neighbour whose state this node has requested; P2PI_NOBODY: none */
    uint64_t wanted; /* the digest that the giver has announced */
    struct {
        bool has_got[COPIES]; /* by slot: already sent, so further requests get only the digest */
        bool has_restored;    /* set by p2pi_common_state_note, cleared by p2pi_common_state_recall */
        uint32_t restored_in; /* round in which the neighbour restored its edge */
        uint64_t digest;      /* digest of its common state at that time */
    } of[];
};

p2pi_common_state *
p2pi_common_state_new(const p2pi_node_state *node, p2pi_outbox *outbox)
{
    return P2PI_COMPONENT(p2pi_common_state, node, .outbox = outbox, .giver = P2PI_NOBODY);
}

void
p2pi_common_state_clear(p2pi_common_state *self)
{
    for (size_t k = 0; self != NULL && k < COPIES; k++)
        p2pi_packet_release(self->node, &self->copies[k].packet);
}

static void
write_digest(uint8_t *out, uint64_t digest)
{
    p2pi_writer w = p2pi_writer_of(out, DIGEST_BYTES);

    p2pi_write_uint(&w, digest, DIGEST_BYTES);
}

/* ---- sending side */

/* Returns the slot of the snapshot with this digest, or COPIES if there is none. */
static size_t
place_of(const p2pi_common_state *self, uint64_t digest)
{
    size_t k = 0;

    while (k < COPIES && (self->copies[k].packet == NULL || self->copies[k].digest != digest))
        k++;
    return k;
}

/*
 * Returns a buffer for the caller to fill with a snapshot, which replaces the oldest one. Returns NULL if this digest
 * is already stored or memory runs out.
 */
uint8_t *
p2pi_common_state_store(p2pi_common_state *self, uint64_t digest, size_t len)
{
    const p2pi_header h = p2pi_outbox_header(self->outbox, P2PI_COMMON, self->node->round, DIGEST_BYTES + len);
    state_copy *copy = &self->copies[self->next];

    if (place_of(self, digest) < COPIES)
        return NULL;
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->of[i].has_got[self->next] = false;
    self->next = (self->next + 1) % COPIES;
    p2pi_packet_release(self->node, &copy->packet);
    *copy = (state_copy){ .packet = p2pi_outbox_packet(self->outbox, &h, NULL), .digest = digest };
    if (copy->packet == NULL)
        return NULL;
    write_digest(copy->packet->bytes + P2PI_HEADER_BYTES, digest);
    return copy->packet->bytes + P2PI_HEADER_BYTES + DIGEST_BYTES;
}

void
p2pi_common_state_announce(p2pi_common_state *self, size_t i, uint64_t digest)
{
    const size_t k = place_of(self, digest);

    if (k == COPIES)
        return;
    self->copies[k].is_old = false;
    /* The edge is being restored in this round, so the neighbour may need the snapshot again. */
    if (self->node->edges[i].state == P2PI_AWAITED)
        self->of[i].has_got[k] = false;
}

/* Requests over an edge that is down are ignored. The caller applies the returned change to the edge. */
p2pi_change
p2pi_common_state_serve(p2pi_common_state *self, const p2pi_node_message *message)
{
    const size_t i = message->from;
    p2pi_reader r = p2pi_reader_of(message->payload, message->header.payload);
    const size_t k = place_of(self, p2pi_read_uint(&r, DIGEST_BYTES));
    bool is_sent;

    if (message->header.payload != DIGEST_BYTES)
        return p2pi_because(P2PI_INVALID, "common-request of %zu bytes: expected %d", message->header.payload,
                            DIGEST_BYTES);
    if (!p2pi_edge_is_active(self->node, i))
        return P2PI_NO_CHANGE;
    if (k == COPIES || self->of[i].has_got[k])
        is_sent =
            p2pi_outbox_control(self->outbox, i, P2PI_COMMON, self->node->round, message->payload, DIGEST_BYTES);
    else {
        self->of[i].has_got[k] = true;
        is_sent = p2pi_outbox_share(self->outbox, i, self->copies[k].packet);
    }
    return is_sent ? P2PI_NO_CHANGE : P2PI_UNREACHABLE;
}

void
p2pi_common_state_round(p2pi_common_state *self)
{
    for (state_copy *copy = self->copies; copy < self->copies + COPIES; copy++) {
        if (copy->is_old)
            p2pi_packet_release(self->node, &copy->packet);
        copy->is_old = true;
    }
}

/* ---- receiving side */

/* Record the digest with which neighbour i restores its edge in this round. */
void
p2pi_common_state_note(p2pi_common_state *self, size_t i, uint64_t digest)
{
    self->of[i].has_restored = true;
    self->of[i].restored_in = self->node->round;
    self->of[i].digest = digest;
}

bool
p2pi_common_state_recall(p2pi_common_state *self, size_t i, uint64_t *digest)
{
    const bool is_new = self->of[i].has_restored && self->of[i].restored_in == self->node->round;

    self->of[i].has_restored = false;
    *digest = self->of[i].digest;
    return is_new;
}

static void
send_request(p2pi_common_state *self)
{
    uint8_t bytes[DIGEST_BYTES];

    P2PI_ASSERT(self->giver < self->node->near.degree);
    write_digest(bytes, self->wanted);
    p2pi_outbox_control(self->outbox, self->giver, P2PI_COMMON_REQUEST, self->node->round, bytes, sizeof bytes);
}

void
p2pi_common_state_request(p2pi_common_state *self, size_t i, uint64_t digest)
{
    self->giver = i;
    self->wanted = digest;
    send_request(self);
}

size_t
p2pi_common_state_giver(const p2pi_common_state *self)
{
    return self->giver;
}

void
p2pi_common_state_repeat(p2pi_common_state *self)
{
    if (self->giver != P2PI_NOBODY && !p2pi_is_arriving(self->node, self->giver))
        send_request(self);
}

void
p2pi_common_state_cancel(p2pi_common_state *self, size_t i)
{
    if (i == self->giver)
        self->giver = P2PI_NOBODY;
}

/*
 * Accept the awaited snapshot, and strip its digest from the payload. A digest alone means that the state will not
 * arrive.
 */
p2pi_change
p2pi_common_state_take(p2pi_common_state *self, p2pi_node_message *message)
{
    p2pi_reader r = p2pi_reader_of(message->payload, message->header.payload);
    const uint64_t digest = p2pi_read_uint(&r, DIGEST_BYTES);

    if (r.failed)
        return p2pi_because(P2PI_INVALID, "common of %zu bytes: expected at least %d", message->header.payload,
                            DIGEST_BYTES);
    if (message->from != self->giver || digest != self->wanted)
        return P2PI_NO_CHANGE;
    if (p2pi_reader_left(&r) == 0)
        return p2pi_because(P2PI_LOST, "its state was lost in transit");
    self->giver = P2PI_NOBODY;
    message->payload += DIGEST_BYTES;
    message->header.payload -= DIGEST_BYTES;
    return P2PI_ACCEPTED;
}
