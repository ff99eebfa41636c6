/*
 * Keeps the models together in a robust run in which every node is a parameter server (*root*). The nodes compare
 * digests, exchange the models that differ, and take their coordinate-wise trimmed mean. f is the number of Byzantine
 * nodes tolerated. See model_sync.h.
 */
#include "core/node/byzantine/model_sync.h"

#include "core/base/assertion.h"
#include "core/collective/gossip_kernels.h"

#include <sodium.h>
#include <string.h>

enum { EVERY = 8 }; /* rounds between two comparisons of equal models */
enum { DIGEST = crypto_generichash_BYTES_MIN, MODEL_AT = P2PI_HEADER_BYTES + DIGEST };

typedef struct {
    p2pi_packet *packet[2]; /* at round % 2, because the neighbour may be one round ahead */
    uint32_t round[2];
    bool differs; /* its model may differ from this node's, so it needs the full model every round */
    bool is_hashed[2], is_genuine[2]; /* the model in the packet has been hashed, and matches the digest */
} root;

struct p2pi_model_sync {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2p_vec x;
    uint8_t digest[DIGEST];
    uint32_t digested; /* round of the digest */
    const void **rows; /* scratch: the model of each node */
    double *column;
    root of[];
};

p2pi_model_sync *
p2pi_model_sync_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2p_vec x)
{
    p2pi_model_sync *self = P2PI_COMPONENT(p2pi_model_sync, node, .outbox = outbox, .x = x, .digested = P2PI_NEVER);

    if (self == NULL ||
        (self->rows = p2pi_arena_array(node->arena, node->near.degree + 1, sizeof *self->rows)) == NULL ||
        (self->column = p2pi_arena_array(node->arena, node->near.degree + 1, sizeof *self->column)) == NULL)
        return NULL;
    return self;
}

/* Release both buffered packets of each neighbour. */
void
p2pi_model_sync_clear(p2pi_model_sync *self)
{
    for (size_t i = 0; self != NULL && i < 2 * self->node->near.degree; i++)
        p2pi_packet_release(self->node, &self->of[i / 2].packet[i % 2]);
}

/* Returns the digest of the local model, cached for the current round. */
static const uint8_t *
own_digest(p2pi_model_sync *self)
{
    if (self->digested != self->node->round)
        crypto_generichash(self->digest, DIGEST, self->x.data, p2pi_bytes_of(self->x), NULL, 0);
    self->digested = self->node->round;
    return self->digest;
}

static void
send_to(p2pi_model_sync *self, size_t i, bool with_model)
{
    const size_t bytes = with_model ? p2pi_bytes_of(self->x) : 0;
    const p2pi_header h = p2pi_outbox_header(self->outbox, P2PI_MODEL_SYNC, self->node->round, DIGEST + bytes);
    p2pi_packet *packet = p2pi_outbox_packet(self->outbox, &h, NULL);

    if (packet == NULL)
        return;
    memcpy(packet->bytes + P2PI_HEADER_BYTES, own_digest(self), DIGEST);
    memcpy(packet->bytes + MODEL_AT, self->x.data, bytes);
    p2pi_outbox_send(self->outbox, i, packet);
}

/*
 * A neighbour needs only one copy of each distinct model, and an attacker can pretend to need it in every round. This
 * node therefore sends just the digest if f + 1 nodes with the same model precede it, in a cyclic order that starts
 * at a different node in each round. The first honest one among them sends the model, unless it has drifted away
 * since their last comparison, or has no edge to that neighbour. The neighbour then uses its own model instead, which
 * is safe but does not bring the two closer, until the next comparison or until the order puts this node among the
 * first. Test: few_roots_send_the_model_to_one_that_differs.
 */
static bool
must_send_model(const p2pi_model_sync *self)
{
    const p2pi_node_state *node = self->node;
    const size_t nodes = p2p_swarm_size(node->swarm), place = ((size_t)node->rank + node->round) % nodes;
    size_t earlier_holders = 0;

    for (size_t i = 0; i < node->near.degree; i++)
        earlier_holders += !self->of[i].differs && p2pi_edge_is_active(node, i) &&
                           ((size_t)node->near.peers[i] + node->round) % nodes < place;
    return earlier_holders <= node->tolerated;
}

/*
 * Send the digest or the model, if due, ahead of the round's first vector. An absent root misses updates, and after
 * rejoining would work with a stale model until the next comparison. It is therefore marked as differing, so that
 * f + 1 nodes send it the model in its first round back. Test: a_root_that_returns_gets_the_model_at_once.
 */
void
p2pi_model_sync_send(p2pi_model_sync *self)
{
    if (self == NULL)
        return;
    const bool sends_model = must_send_model(self);

    for (size_t i = 0; i < self->node->near.degree; i++)
        if (!p2pi_edge_is_active(self->node, i))
            self->of[i].differs = true;
        else if (self->of[i].differs || self->node->round % EVERY == 1)
            send_to(self, i, self->of[i].differs && sends_model);
}

/* Takes ownership of the packet, which is kept for p2pi_model_sync_apply in the round that it names. */
p2pi_change
p2pi_model_sync_take(p2pi_model_sync *self, p2pi_node_message *message)
{
    const p2pi_header *h = &message->header;
    root *r;

    if (self == NULL)
        return P2PI_NO_CHANGE;
    if (h->payload != DIGEST && (h->payload != DIGEST + p2pi_bytes_of(self->x) ||
                                 !p2pi_gossip_is_finite(self->x.dim, self->x.type, message->payload + DIGEST)))
        return p2pi_because(P2PI_INVALID,
                            "model-sync of %zu bytes: expected a digest, and %zu finite entries or none", h->payload,
                            self->x.dim);
    r = &self->of[message->from];
    p2pi_packet_release(self->node, &r->packet[h->round % 2]);
    r->packet[h->round % 2] = message->packet;
    r->round[h->round % 2] = h->round;
    r->is_hashed[h->round % 2] = false;
    message->packet = NULL;
    return P2PI_NO_CHANGE;
}

/* Returns the neighbour's message of this round, or NULL. */
static const p2pi_packet *
packet_of(const p2pi_model_sync *self, const root *r)
{
    const uint32_t round = self->node->round;

    return r->round[round % 2] == round ? r->packet[round % 2] : NULL;
}

/*
 * Returns the model with this digest from any neighbour that has sent it, or else the local model. The copy must match
 * the digest, because an attacker could otherwise supply a false model in the name of all honest nodes. Test:
 * one_genuine_copy_serves_for_all_holders_of_a_model.
 */
static const void *
find_model(p2pi_model_sync *self, const uint8_t *digest)
{
    const size_t at = self->node->round % 2;

    for (root *r = self->of; r < self->of + self->node->near.degree; r++) {
        const p2pi_packet *packet = packet_of(self, r);

        if (packet == NULL || packet->len == MODEL_AT ||
            memcmp(packet->bytes + P2PI_HEADER_BYTES, digest, DIGEST) != 0)
            continue;
        if (!r->is_hashed[at]) {
            uint8_t actual[DIGEST];

            crypto_generichash(actual, DIGEST, packet->bytes + MODEL_AT, p2pi_bytes_of(self->x), NULL, 0);
            r->is_genuine[at] = memcmp(actual, digest, DIGEST) == 0;
            r->is_hashed[at] = true;
        }
        if (r->is_genuine[at])
            return packet->bytes + MODEL_AT;
    }
    return self->x.data;
}

/*
 * Update r->differs from this round's message, and return the neighbour's model. Returns the local model instead if
 * the two are equal, or if nobody has sent that model.
 */
static const void *
model_of(p2pi_model_sync *self, root *r)
{
    const p2pi_packet *packet = packet_of(self, r);

    if (packet == NULL)
        return self->x.data;
    P2PI_ASSERT(packet->len == MODEL_AT || packet->len == MODEL_AT + p2pi_bytes_of(self->x));
    r->differs = memcmp(packet->bytes + P2PI_HEADER_BYTES, own_digest(self), DIGEST) != 0;
    if (!r->differs)
        return self->x.data;
    return packet->len > MODEL_AT ? packet->bytes + MODEL_AT : find_model(self, packet->bytes + P2PI_HEADER_BYTES);
}

/*
 * Replace the model by the trimmed mean of the nodes' models. If at most f models differ from the local one, they may
 * all be Byzantine, so the model is left alone. Computing the trimmed mean anyway would waste time, and could flip
 * the sign of a zero and thereby change the digest. Test: f_other_models_change_no_bit.
 */
void
p2pi_model_sync_apply(p2pi_model_sync *self)
{
    size_t count = 0, others = 0;

    if (self == NULL)
        return;
    self->rows[count++] = self->x.data;
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (p2pi_edge_is_active(self->node, i))
            others += (self->rows[count++] = model_of(self, &self->of[i])) != self->x.data;
    if (others > self->node->tolerated && count > 2 * self->node->tolerated)
        p2pi_vector_without_extremes(self->x, self->rows, count, self->node->tolerated, self->column);
}
