#include "node/byzantine/signed_digests.h"

#include "node/byzantine/double_sessions.h"
#include "node/byzantine/transcript.h"
#include "node/core/quorum.h"
#include "swarm/description.h"

#include <p2popt/unstable/swarm_details.h>
#include <string.h>
#include <zmq.h>

enum { KEPT = 8 }; /* signed digests that are stored of each node */

typedef uint8_t signing_key[P2PI_SIGNING_PUBLIC];

typedef struct {
    p2pi_signed_digest record;
    int used, forwarded;
} stored;

typedef struct {
    signing_key key;
    enum { TRUSTED, EXPOSED, REPORTED } status;
    uint32_t exposed_in; /* first round of the proof; P2PI_NEVER: it has two denials */
    stored records[KEPT];
    p2pi_double_sessions other_sessions;
} signer;

struct p2pi_signed_digests {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    uint32_t every;
    int byzantine;
    int has_updates; /* some stored signed digests may not be forwarded yet */
    size_t nodes;
    size_t versions; /* transcripts in `sent`: 1, or one for each neighbour */
    uint8_t secret[P2PI_SIGNING_SECRET];
    p2pi_transcript *sent, *received;
    signing_key *next; /* by rank: keys for p2pi_signed_digests_renew */
    signer of[];       /* by rank */
};

/* ---- keys */

/* A removed node has a key of zeros, for which no signature is valid. */
static int
decode_key(const p2p_swarm *swarm, size_t rank, signing_key key)
{
    const char *text = p2p_swarm_signing_key(swarm, rank);

    memset(key, 0, sizeof(signing_key));
    return text != NULL ? zmq_z85_decode(key, text) != NULL : p2p_swarm_public_key(swarm, rank) == NULL;
}

p2p_status
p2pi_signed_digests_admit(p2pi_signed_digests *self, const p2p_swarm *swarm)
{
    for (size_t i = 0; self != NULL && i < self->nodes; i++)
        if (!decode_key(swarm, i, (signing_key){ 0 }))
            return p2p_fail(P2P_EINVAL, "node %zu has no signing-key; digest-every needs one for every node", i);
    for (size_t i = 0; self != NULL && i < self->nodes; i++)
        decode_key(swarm, i, self->next[i]);
    return P2P_OK;
}

void
p2pi_signed_digests_renew(p2pi_signed_digests *self)
{
    for (size_t i = 0; self != NULL && i < self->nodes; i++)
        if (memcmp(self->of[i].key, self->next[i], sizeof(signing_key)) != 0) {
            memset(&self->of[i], 0, sizeof self->of[i]);
            memcpy(self->of[i].key, self->next[i], sizeof(signing_key));
        }
}

static p2p_status
take_keys(p2pi_signed_digests *self, const p2p_identity *identity)
{
    const p2pi_node_state *node = self->node;
    signing_key own;
    char text[41];
    p2p_status st = p2pi_signing_keys(identity, self->secret, own);

    if (st != P2P_OK || (st = p2pi_signed_digests_admit(self, node->swarm)) != P2P_OK)
        return st;
    p2pi_signed_digests_renew(self);
    if (memcmp(own, self->of[node->rank].key, sizeof own) != 0)
        return p2p_fail(P2P_EREFUSED, "node %u: its signing-key is %s, the swarm description has %s", node->rank,
                        zmq_z85_encode(text, own, sizeof own), p2p_swarm_signing_key(node->swarm, node->rank));
    return P2P_OK;
}

p2p_status
p2pi_signed_digests_open(p2pi_signed_digests **out, const p2pi_node_state *node, p2pi_outbox *outbox,
                         const p2p_identity *identity, int byzantine)
{
    const size_t nodes = p2p_swarm_size(node->swarm), versions = byzantine ? node->near.degree : 1;
    p2pi_signed_digests *self;

    if (node->values->digest_every == 0)
        return P2P_OK;
    if (identity == NULL)
        return p2p_fail(P2P_ENOTSUP, "digest-every needs nodes with keys: processes, and security curve");
    if ((*out = self = p2pi_arena_take(node->arena, sizeof *self + nodes * sizeof *self->of)) == NULL ||
        (self->next = p2pi_arena_array(node->arena, nodes, sizeof *self->next)) == NULL ||
        (self->sent = p2pi_arena_array(node->arena, versions + node->near.degree, sizeof *self->sent)) == NULL)
        return P2P_ENOMEM;
    self->received = self->sent + versions;
    self->node = node;
    self->outbox = outbox;
    self->every = (uint32_t)node->values->digest_every;
    self->byzantine = byzantine;
    self->nodes = nodes;
    self->versions = versions;
    return take_keys(self, identity);
}

void
p2pi_signed_digests_free(p2pi_signed_digests *self)
{
    if (self != NULL)
        sodium_memzero(self->secret, sizeof self->secret);
}

/* ---- sending */

p2p_status
p2pi_signed_digests_sent(p2pi_signed_digests *self, const p2pi_header *header, const p2pi_task *task)
{
    if (self != NULL && task->each != NULL && !self->byzantine)
        for (size_t i = 0; i < self->node->near.degree; i++)
            if (p2pi_takes_part(self->node, i) && task->each[i].len != task->message.len)
                return p2p_fail(P2P_ENOTSUP, "digest-every: method %s sends different vectors to its neighbours",
                                self->node->values->method.s);
    for (size_t i = 0; self != NULL && i < self->versions; i++) {
        const p2pi_message *message = task->each != NULL && self->byzantine ? &task->each[i] : &task->message;
        p2pi_header h = *header;

        h.payload = message->len;
        h.doublings = (uint8_t)message->doublings;
        p2pi_transcript_add(&self->sent[i], self->every, &h, message->bytes);
    }
    return P2P_OK;
}

/* Collect the signed digest of this node, if it has one, and those that are not forwarded yet. */
static size_t
collect(p2pi_signed_digests *self, size_t version, p2pi_signed_digest records[P2PI_SIGNED_DIGESTS_MAX])
{
    size_t count = 0;

    *records = (p2pi_signed_digest){ .rank = self->node->rank,
                                     .session = self->node->session,
                                     .round = self->node->round - self->every };
    if (self->node->round % self->every == 0 &&
        p2pi_transcript_close(&self->sent[version], self->every, records->round, records->digest))
        p2pi_signed_digest_sign(&records[count++], self->node->fingerprint, self->secret);
    for (signer *node = self->of; node < self->of + self->nodes; node++)
        for (stored *s = node->records; s < node->records + KEPT && count < P2PI_SIGNED_DIGESTS_MAX; s++)
            if (s->used && !s->forwarded) {
                records[count++] = s->record;
                s->forwarded = version + 1 == self->versions;
            }
    for (signer *node = self->of; node < self->of + self->nodes; node++)
        count += p2pi_double_sessions_collect(&node->other_sessions, records + count, P2PI_SIGNED_DIGESTS_MAX - count,
                                              version + 1 == self->versions);
    self->has_updates = count == P2PI_SIGNED_DIGESTS_MAX;
    return count;
}

void
p2pi_signed_digests_round(p2pi_signed_digests *self)
{
    p2pi_signed_digest records[P2PI_SIGNED_DIGESTS_MAX];
    uint8_t bytes[P2PI_SIGNED_DIGESTS_MAX * P2PI_SIGNED_DIGEST_BYTES];
    size_t len = 0;

    if (self == NULL || (self->node->round % self->every != 0 && !self->has_updates))
        return;
    for (size_t i = 0; i < self->node->near.degree; i++) {
        if (i < self->versions)
            len = p2pi_signed_digests_write(bytes, records, collect(self, i, records));
        if (len > 0 && p2pi_takes_part(self->node, i))
            p2pi_outbox_control(self->outbox, i, P2PI_SIGNED_DIGESTS, self->node->round, bytes, len);
    }
}

/* ---- receiving */

p2pi_change
p2pi_signed_digests_received(p2pi_signed_digests *self, const p2pi_node_message *message)
{
    const p2pi_header *h = &message->header;

    if (self == NULL)
        return P2PI_ACCEPTED;
    if (!p2pi_transcript_add(&self->received[message->from], self->every, h, message->payload))
        return p2pi_because(P2PI_INVALID, "no signed digest of the rounds before round %u", h->round);
    self->has_updates |= self->of[h->sender].other_sessions.count > 0;
    if (!p2pi_double_sessions_demand(&self->of[h->sender].other_sessions, h->session))
        return p2pi_because(P2PI_INVALID, "no denial of another session with its key");
    return P2PI_ACCEPTED;
}

static void
expose(p2pi_signed_digests *self, const p2pi_signed_digest proof[2])
{
    uint8_t bytes[2 * P2PI_SIGNED_DIGEST_BYTES];
    char text[P2PI_SIGNED_DIGEST_TEXT];

    for (int k = 0; k < 2; k++)
        p2pi_node_log(self->node, 1, "proof against node %u, part %d of 2: %s", proof->rank, k + 1,
                      p2pi_signed_digest_text(&proof[k], self->node->fingerprint, text));
    self->of[proof->rank].status = EXPOSED;
    self->of[proof->rank].exposed_in = proof->round;
    p2pi_outbox_flood(self->outbox, P2PI_NOBODY, P2PI_SIGNED_DIGESTS, bytes,
                      p2pi_signed_digests_write(bytes, proof, 2));
}

size_t
p2pi_signed_digests_exposed(p2pi_signed_digests *self)
{
    for (uint32_t rank = 0; self != NULL && rank < self->nodes; rank++) {
        signer *s = &self->of[rank];
        size_t i;

        if (s->status != EXPOSED)
            continue;
        s->status = REPORTED;
        if (s->exposed_in == P2PI_NEVER)
            p2p_fail(P2P_EPROTO, "it equivocated: its key runs two sessions at the same time");
        else
            p2p_fail(P2P_EPROTO, "it equivocated: it signed two different digests of rounds %u to %u", s->exposed_in,
                     s->exposed_in + self->every - 1);
        if ((i = p2pi_neighbour_of(self->node, rank)) != P2PI_NOBODY)
            return i;
        p2pi_node_log(self->node, 1, "node %u is Byzantine: %s", rank, p2p_last_error());
    }
    return P2PI_NOBODY;
}

static int
is_signed(const p2pi_signed_digests *self, const p2pi_signed_digest *record)
{
    return p2pi_signed_digest_is_valid(record, self->node->fingerprint, self->of[record->rank].key);
}

static int
is_checked(const p2pi_signed_digests *self, uint32_t rank)
{
    return rank != self->node->rank && self->of[rank].status == TRUSTED;
}

/* A forwarded signed digest may be a recording. The session of a neighbour is known, so its old ones are recognised. */
static int
is_current(const p2pi_signed_digests *self, size_t from, const p2pi_signed_digest *record)
{
    const p2pi_node_state *node = self->node;
    const size_t i = p2pi_neighbour_of(node, record->rank);

    if (i == P2PI_NOBODY || !p2pi_takes_part(node, i) || node->sessions[i].number == record->session)
        return 1;
    p2pi_quorum_ignore(node, from, P2PI_SIGNED_DIGESTS, "a digest of another session of node %u", record->rank);
    return 0;
}

static p2pi_change
store_other_session(p2pi_signed_digests *self, const p2pi_signed_digest *record, int direct)
{
    p2pi_double_sessions *other_sessions = &self->of[record->rank].other_sessions;
    const p2pi_signed_digest *opposite;

    if (!p2pi_double_sessions_want(other_sessions, record, direct, self->node->now))
        return P2PI_NO_CHANGE;
    if (!is_signed(self, record))
        return P2PI_UNNEEDED;
    if ((opposite = p2pi_double_sessions_add(other_sessions, record, self->node->now)) != NULL)
        expose(self, (const p2pi_signed_digest[2]){ *opposite, *record });
    self->has_updates = 1;
    return P2PI_NO_CHANGE;
}

/*
 * Neighbours are at most one round apart, so no node is more rounds ahead than there are nodes. This bounds the
 * number of signatures to check. A wrong forwarded signed digest is no strike, because the key or session may be
 * changing.
 */
static p2pi_change
store(p2pi_signed_digests *self, size_t from, const p2pi_signed_digest *record)
{
    stored *s = &self->of[record->rank].records[record->round / self->every % KEPT];
    const int same = s->used && s->record.round == record->round,
              direct = self->node->near.peers[from] == record->rank;

    if (!is_checked(self, record->rank))
        return P2PI_NO_CHANGE;
    if (p2pi_signed_digest_denied(record) != 0 ||
        (!direct && (!is_current(self, from, record) || (same && s->record.session != record->session))))
        return store_other_session(self, record, direct);
    if (record->round % self->every != 0 || !is_current(self, from, record) ||
        (uint64_t)record->round + self->every > (uint64_t)self->node->round + (direct ? 2 : self->nodes))
        return direct ? P2PI_INVALID : P2PI_NO_CHANGE;
    if ((s->used && s->record.round > record->round) ||
        (same &&
         (s->record.session != record->session || memcmp(s->record.digest, record->digest, P2PI_DIGEST) == 0)))
        return P2PI_NO_CHANGE;
    if (!is_signed(self, record))
        return direct ? P2PI_INVALID : P2PI_UNNEEDED;
    if (same)
        expose(self, (const p2pi_signed_digest[2]){ s->record, *record });
    else
        *s = (stored){ *record, 1, 0 };
    self->has_updates = 1;
    return P2PI_NO_CHANGE;
}

/* A proof may be older than the stored signed digests. */
static int
is_proof(const p2pi_signed_digests *self, const p2pi_signed_digest *a, const p2pi_signed_digest *b)
{
    return p2pi_signed_digests_contradict(a, b) && is_checked(self, a->rank) && is_signed(self, a) &&
           is_signed(self, b);
}

/* Returns 0 if a neighbour has signed other vectors than it has sent to this node. */
static int
matches(p2pi_signed_digests *self, const p2pi_node_message *message, const p2pi_signed_digest *record)
{
    uint8_t digest[P2PI_DIGEST];

    return record->rank != message->header.sender || p2pi_signed_digest_denied(record) != 0 ||
           !p2pi_transcript_close(&self->received[message->from], self->every, record->round, digest) ||
           memcmp(digest, record->digest, P2PI_DIGEST) == 0;
}

/* Reply to the signed digests of other sessions of this node. Returns the number of invalid ones. */
static size_t
deny(p2pi_signed_digests *self, size_t to, const p2pi_signed_digest *records, size_t count)
{
    const p2pi_node_state *node = self->node;
    uint8_t bytes[P2PI_SIGNED_DIGESTS_MAX * P2PI_SIGNED_DIGEST_BYTES];
    size_t len = 0, invalid = 0;

    for (const p2pi_signed_digest *record = records; record < records + count; record++) {
        p2pi_signed_digest denial = p2pi_signed_digest_denial(node->rank, node->session, record->session);

        if (record->rank != node->rank || record->session == node->session)
            continue;
        if (is_signed(self, record)) {
            p2pi_signed_digest_sign(&denial, node->fingerprint, self->secret);
            len += p2pi_signed_digests_write(bytes + len, &denial, 1);
        } else
            invalid++;
    }
    if (len > 0)
        p2pi_outbox_control(self->outbox, to, P2PI_SIGNED_DIGESTS, node->round, bytes, len);
    return invalid;
}

p2pi_change
p2pi_signed_digests_take(p2pi_signed_digests *self, const p2pi_node_message *message, size_t *unneeded)
{
    p2pi_signed_digest records[P2PI_SIGNED_DIGESTS_MAX];
    size_t count;

    *unneeded = 0;
    if (self == NULL || !p2pi_takes_part(self->node, message->from))
        return P2PI_UNNEEDED;
    if (p2pi_signed_digests_read(message->payload, message->header.payload, self->nodes, records, &count) != P2P_OK)
        return P2PI_INVALID;
    if (count == 2 && is_proof(self, &records[0], &records[1])) {
        expose(self, records);
        return P2PI_NO_CHANGE;
    }
    *unneeded = deny(self, message->from, records, count);
    for (const p2pi_signed_digest *record = records; record < records + count; record++) {
        const p2pi_change change = matches(self, message, record) ? store(self, message->from, record) : P2PI_INVALID;

        if (change == P2PI_INVALID)
            return p2pi_because(change, "a digest of the rounds from %u that does not match the vectors of node %u",
                                record->round, record->rank);
        *unneeded += change == P2PI_UNNEEDED;
    }
    return P2PI_NO_CHANGE;
}
