/*
 * Challenge and response between all members, by flooding. An *answer* is a member's signed list of the nonces that it
 * knows, including its own. See roll_call.h.
 */
#include "core/node/byzantine/roll_call.h"

#include "core/base/cursor.h"
#include "core/node/common/quorum.h"
#include "core/wire/signing_keys.h"

#include <sodium.h>
#include <sys/param.h>
#include <time.h>
#include <zmq.h>

enum { HEAD = 17, NONCE = 8 };  /* bytes of an answer before its nonces, and of a nonce */
enum { BATCH_BYTES = 1 << 13 }; /* space for the answers in one message, unless one is longer */
/* A node revises its answer at most this often per round-timeout, since others can change their nonces at will. */
enum { REVISIONS_IN_TIMEOUT = 8 };
/* The pause before a retransmission doubles between these multiples of round-timeout. Chosen empirically. */
static const double resend_pause_min = 0.25, resend_pause_max = 4;

static const char context[] = "p2popt roll"; /* domain separation prefix for signatures */
enum { SIGNED = sizeof context + 8 + P2PI_DIGEST };

/* Versions are ordered by these members in turn. All are 0 if there is no answer. */
typedef struct {
    uint64_t epoch, nonce;
    uint32_t revision;
} answer_version;

typedef struct {
    answer_version version;
    uint8_t *bytes;
    uint8_t key[P2PI_SIGNING_PUBLIC]; /* that has signed it */
    bool is_confirmed, is_confirmed_at_start;
} held_answer;

/* What has crossed one edge concerning one author, in the neighbour's current session. */
typedef struct {
    bool is_sent, is_acknowledged; /* the answer that this node holds */
    uint64_t nonce;                /* in the last answer that the neighbour has sent */
    double ignored_until;          /* after a wrong signature */
} answer_marks;

typedef struct {
    uint32_t session;
    answer_marks *marks; /* by author */
    bool has_unsent, retransmits;
    double resend_at, resend_pause;
} roll_peer;

struct p2pi_roll_call {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    size_t nodes, size; /* of the swarm, and of an answer in bytes */
    uint8_t secret[P2PI_SIGNING_SECRET];
    held_answer *answers; /* by author */
    uint8_t *message;
    uint64_t changes;
    size_t known;      /* members with a nonce */
    bool is_outdated;  /* this node's answer lacks a nonce, or has been superseded */
    bool was_complete; /* an earlier answer of this node has listed all members */
    double revised_at;
    roll_peer of[];
};

static uint64_t
microseconds_since_1970(void)
{
    struct timespec t;

    clock_gettime(CLOCK_REALTIME, &t);
    return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static p2p_status
allocate(p2pi_roll_call *self)
{
    p2pi_arena *arena = self->node->arena;

    self->answers = p2pi_arena_array(arena, self->nodes, sizeof *self->answers);
    self->message = p2pi_arena_take(arena, p2pi_roll_call_longest(self));
    for (size_t rank = 0; self->answers != NULL && rank < self->nodes; rank++)
        self->answers[rank].bytes = p2pi_arena_take(arena, self->size);
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->of[i].marks = p2pi_arena_array(arena, self->nodes, sizeof(answer_marks));
    return p2pi_arena_status(arena);
}

p2p_status
p2pi_roll_call_new(p2pi_roll_call **out, const p2pi_node_state *node, p2pi_outbox *outbox,
                   const p2p_identity *identity)
{
    const size_t nodes = p2p_swarm_size(node->swarm);
    p2pi_roll_call *self;

    *out = NULL;
    if (identity == NULL || !p2pi_is_robust(node) || !p2pi_forwards_posts(node))
        return P2P_OK;
    *out = self = P2PI_COMPONENT(p2pi_roll_call, node, .outbox = outbox, .nodes = nodes,
                                 .size = HEAD + NONCE * nodes + P2PI_SIGNATURE, .known = 1, .is_outdated = true,
                                 .revised_at = -INFINITY);
    if (self == NULL)
        return P2P_ENOMEM;
    P2P_TRY(allocate(self));
    held_answer *own = &self->answers[node->rank];

    own->version.epoch = microseconds_since_1970();
    while (own->version.nonce == 0)
        randombytes_buf(&own->version.nonce, NONCE);
    own->is_confirmed = own->is_confirmed_at_start = true;
    return p2pi_signing_keys(identity, self->secret, own->key);
}

void
p2pi_roll_call_free(p2pi_roll_call *self)
{
    if (self != NULL)
        sodium_memzero(self->secret, sizeof self->secret);
}

size_t
p2pi_roll_call_longest(const p2pi_roll_call *self)
{
    return self != NULL ? 1 + MAX(self->size, (size_t)BATCH_BYTES) : 0;
}

/* ---- answers */

static uint64_t
nonce_in(const uint8_t *answer, size_t rank)
{
    p2pi_reader r = p2pi_reader_of(answer + HEAD + NONCE * rank, NONCE);

    return p2pi_read_uint(&r, NONCE);
}

static int
compare_versions(answer_version a, answer_version b)
{
    if (a.epoch != b.epoch)
        return a.epoch > b.epoch ? 1 : -1;
    if (a.nonce != b.nonce)
        return a.nonce > b.nonce ? 1 : -1;
    return (a.revision > b.revision) - (a.revision < b.revision);
}

static void
write_signed(const p2pi_roll_call *self, const uint8_t *answer, uint8_t out[SIGNED])
{
    p2pi_writer w = p2pi_writer_of(out, SIGNED);

    p2pi_write_bytes(&w, context, sizeof context);
    p2pi_write_uint(&w, self->node->fingerprint, 8);
    crypto_generichash(w.at, P2PI_DIGEST, answer, self->size - P2PI_SIGNATURE, NULL, 0);
}

/* Queue the new answer of an author for all neighbours. */
static void
spread(p2pi_roll_call *self, size_t author)
{
    for (size_t i = 0; i < self->node->near.degree; i++) {
        self->of[i].marks[author].is_sent = self->of[i].marks[author].is_acknowledged = false;
        self->of[i].has_unsent = true;
    }
}

/* The first complete list goes out at once, so a start without faults never waits for a timer. */
static bool
must_revise(const p2pi_roll_call *self)
{
    const double pause = self->node->values->round_timeout / REVISIONS_IN_TIMEOUT;
    const bool completes = self->known == self->nodes && !self->was_complete;

    return self->is_outdated && (completes || self->node->now >= self->revised_at + pause);
}

static void
revise(p2pi_roll_call *self)
{
    held_answer *own = &self->answers[self->node->rank];
    p2pi_writer w = p2pi_writer_of(own->bytes, self->size);
    uint8_t text[SIGNED];

    p2pi_write_uint(&w, self->node->rank, 4);
    p2pi_write_uint(&w, own->version.epoch, 8);
    p2pi_write_uint(&w, ++own->version.revision, 4);
    p2pi_write_uint(&w, self->node->phase < P2PI_JOINING, 1);
    for (size_t rank = 0; rank < self->nodes; rank++)
        p2pi_write_uint(&w, self->answers[rank].version.nonce, NONCE);
    write_signed(self, own->bytes, text);
    crypto_sign_detached(w.at, NULL, text, SIGNED, self->secret);
    self->is_outdated = false;
    self->was_complete = self->known == self->nodes;
    self->revised_at = self->node->now;
    spread(self, self->node->rank);
}

/* ---- sending */

/* A neighbour that has restarted has lost its answers. */
static void
note_session(p2pi_roll_call *self, size_t i)
{
    roll_peer *n = &self->of[i];

    if (n->session == self->node->sessions[i].number)
        return;
    n->session = self->node->sessions[i].number;
    n->has_unsent = true;
    for (size_t author = 0; author < self->nodes; author++)
        n->marks[author] = (answer_marks){ .ignored_until = n->marks[author].ignored_until };
}

static bool
is_unsent(const p2pi_roll_call *self, const roll_peer *n, size_t author)
{
    return self->answers[author].version.nonce != 0 && !n->marks[author].is_sent;
}

/* Send as many unsent answers as fit in one message. Returns false if no message was sent. */
static bool
send_some(p2pi_roll_call *self, size_t i)
{
    roll_peer *n = &self->of[i];
    p2pi_writer w = p2pi_writer_of(self->message, p2pi_roll_call_longest(self));
    size_t end = 0, len = 1;

    p2pi_write_uint(&w, n->retransmits, 1);
    for (; end < self->nodes && len + self->size <= p2pi_roll_call_longest(self); end++)
        if (is_unsent(self, n, end)) {
            p2pi_write_bytes(&w, self->answers[end].bytes, self->size);
            len += self->size;
        }
    if (len == 1) {
        n->has_unsent = n->retransmits = false;
        return false;
    }
    if (!p2pi_outbox_has_room(self->outbox, i, P2PI_BULK) ||
        !p2pi_outbox_control(self->outbox, i, P2PI_ROLL_CALL, 0, self->message, len))
        return false;
    for (size_t author = 0; author < end; author++)
        n->marks[author].is_sent = true;
    if (!n->retransmits)
        n->resend_pause = resend_pause_min * self->node->values->round_timeout;
    n->resend_at = self->node->now + n->resend_pause;
    self->changes++;
    return true;
}

static void
queue_unacknowledged(const p2pi_roll_call *self, roll_peer *n)
{
    for (size_t author = 0; author < self->nodes; author++)
        n->marks[author].is_sent &= n->marks[author].is_acknowledged;
    n->has_unsent = n->retransmits = true;
    n->resend_pause = fmin(2 * n->resend_pause, resend_pause_max * self->node->values->round_timeout);
    n->resend_at = INFINITY;
}

void
p2pi_roll_call_send(p2pi_roll_call *self)
{
    if (self == NULL)
        return;
    const p2pi_node_state *node = self->node;

    for (size_t i = 0; i < node->near.degree; i++) {
        roll_peer *n = &self->of[i];

        if (!node->sessions[i].greeted || !node->sessions[i].welcomed)
            continue;
        if (must_revise(self)) /* only after a handshake, because the fingerprint may be a draft before */
            revise(self);
        note_session(self, i);
        if (n->resend_pause > 0 && node->now >= n->resend_at)
            queue_unacknowledged(self, n);
        while (n->has_unsent && send_some(self, i))
            continue;
    }
}

/* ---- receiving */

/*
 * Returns true if the author has signed the answer with this key. An honest neighbour can send another one while a key
 * is being replaced, so that is no offence, but the node limits the time that it spends on such answers.
 */
static bool
verify(const p2pi_roll_call *self, answer_marks *marks, const uint8_t *answer, const uint8_t *key)
{
    uint8_t text[SIGNED];

    if (self->node->now < marks->ignored_until)
        return false;
    write_signed(self, answer, text);
    if (crypto_sign_verify_detached(answer + self->size - P2PI_SIGNATURE, text, SIGNED, key) == 0)
        return true;
    marks->ignored_until = self->node->now + self->node->values->round_timeout / REVISIONS_IN_TIMEOUT;
    return false;
}

static void
adopt(p2pi_roll_call *self, size_t author, answer_version version, const uint8_t *answer, const uint8_t *key)
{
    held_answer *held = &self->answers[author];
    const bool confirms = nonce_in(answer, self->node->rank) == self->answers[self->node->rank].version.nonce;

    if (version.nonce != held->version.nonce) {
        self->known += held->version.nonce == 0;
        self->is_outdated = true;
        held->is_confirmed = held->is_confirmed_at_start = false;
    }
    held->version = version;
    held->is_confirmed |= confirms;
    held->is_confirmed_at_start |= confirms && answer[HEAD - 1] == 1;
    memcpy(held->bytes, answer, self->size);
    memcpy(held->key, key, sizeof held->key);
    spread(self, author);
}

/* An answer under a replaced key is void, because a thief may have given it the last epoch. */
static void
take_answer(p2pi_roll_call *self, answer_marks *marks, size_t author, answer_version version, const uint8_t *answer)
{
    const char *text = p2p_swarm_signing_key(self->node->swarm, author);
    held_answer *held = &self->answers[author];
    const bool is_own = author == self->node->rank;
    uint8_t key[P2PI_SIGNING_PUBLIC];

    if (text == NULL || zmq_z85_decode(key, text) == NULL)
        return;
    const bool is_void = !is_own && memcmp(key, held->key, sizeof key) != 0;

    if ((!is_void && compare_versions(version, held->version) <= 0) || !verify(self, marks, answer, key))
        return;
    if (!is_own)
        adopt(self, author, version, answer, key);
    else if (version.epoch < UINT64_MAX) {
        held->version.epoch = version.epoch + 1;
        self->is_outdated = true;
    }
}

p2pi_change
p2pi_roll_call_take(p2pi_roll_call *self, const p2pi_node_message *message)
{
    const size_t len = message->header.payload;
    roll_peer *n = &self->of[message->from];

    if (len == 0 || len > p2pi_roll_call_longest(self) || (len - 1) % self->size != 0)
        return p2pi_because(P2PI_INVALID, "a roll call of %zu bytes: expected answers of %zu", len, self->size);
    note_session(self, message->from);
    self->changes++;
    for (size_t at = 1, first = 0; at < len; at += self->size) {
        const uint8_t *answer = message->payload + at;
        p2pi_reader r = p2pi_reader_of(answer, HEAD);
        const size_t author = (size_t)p2pi_read_uint(&r, 4);
        answer_version version = { .epoch = p2pi_read_uint(&r, 8) };

        version.revision = (uint32_t)p2pi_read_uint(&r, 4);
        if (author < first || author >= self->nodes || (version.nonce = nonce_in(answer, author)) == 0)
            return p2pi_because(P2PI_INVALID, "a roll call with an invalid answer of node %zu", author);
        answer_marks *marks = &n->marks[author];

        take_answer(self, marks, author, version, answer);
        marks->nonce = version.nonce;
        marks->is_acknowledged |= compare_versions(version, self->answers[author].version) == 0;
        if (message->payload[0] == 1 && marks->is_acknowledged) { /* this node's acknowledgement may be lost */
            marks->is_sent = false;
            n->has_unsent = true;
        }
        first = author + 1;
    }
    return P2PI_NO_CHANGE;
}

/* ---- queries */

uint64_t
p2pi_roll_call_nonce(const p2pi_roll_call *self, size_t rank, bool at_start)
{
    const held_answer *held = &self->answers[rank];
    const bool counts = at_start ? held->is_confirmed_at_start : held->is_confirmed;

    return counts ? held->version.nonce : 0;
}

bool
p2pi_roll_call_is_shared(const p2pi_roll_call *self, size_t i, size_t rank)
{
    const roll_peer *n = &self->of[i];

    return n->session == self->node->sessions[i].number && n->marks[rank].nonce != 0 &&
           n->marks[rank].nonce == self->answers[rank].version.nonce;
}

/*
 * A neighbour that has shown another nonce must acknowledge the new one first. If the answer were lost, it would check
 * the author's posts against the old nonce, and blame this node for their signatures.
 */
bool
p2pi_roll_call_has_introduced(const p2pi_roll_call *self, size_t i, size_t rank)
{
    const roll_peer *n = &self->of[i];
    const uint32_t peer = self->node->near.peers[i];
    const uint64_t challenge = n->marks[peer].nonce;

    if (n->session != self->node->sessions[i].number || !n->marks[rank].is_sent || challenge == 0)
        return false;
    return nonce_in(self->answers[rank].bytes, peer) == challenge &&
           (n->marks[rank].nonce == 0 || p2pi_roll_call_is_shared(self, i, rank));
}

uint64_t
p2pi_roll_call_changes(const p2pi_roll_call *self)
{
    return self->changes;
}
