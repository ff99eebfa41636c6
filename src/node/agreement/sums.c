#include "node/agreement/sums.h"

#include "base/fail.h"
#include "collective/fixed_point.h"
#include "node/agreement/sum_history.h"
#include "node/agreement/tree_reduce.h"
#include "wire/sum_message.h"

#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What this node knows of one session of a neighbour. */
typedef struct {
    uint32_t session;
    p2pi_sum_message status; /* its last message, without the entries; serial 0: none */
    p2pi_packet *packet;     /* of its share; NULL: none */
    p2pi_sum_message share;

    uint32_t serial;            /* of the last message to it */
    uint32_t announced;         /* number of sums in that message */
    uint32_t served;            /* 1 + the number of the last result that was sent to it */
    p2pi_bytes32 given;         /* tag of the last share of the open sum that was sent to it; zeros: none */
    uint32_t serial_of_entries; /* of the last result or share */

    int has_worked;   /* since the last tick, a message has arrived that shows no loss */
    double worked_at; /* time of the last such tick, or of the start of the session */
} sum_peer;

struct p2pi_sums {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2pi_pair_masks *masks;
    p2pi_sum_history history;
    int has_begun, has_replayed, is_over;
    struct {
        const char *name; /* NULL: no sum is open */
        uint64_t *share;  /* before it is masked */
        size_t count, words;
    } open;
    p2pi_sum_result result; /* of the next sum; it may arrive before that is open */
    p2p_status failure;
    char why[P2PI_WHY];
    sum_peer of[];
};

p2p_status
p2pi_sums_new(p2pi_sums **out, const p2pi_node_state *node, p2pi_outbox *outbox)
{
    if ((*out = P2PI_COMPONENT(p2pi_sums, node, .outbox = outbox)) == NULL)
        return P2P_ENOMEM;
    return p2pi_pair_masks_new(&(*out)->masks, p2p_swarm_size(node->swarm), node->rank);
}

void
p2pi_sums_clear(p2pi_sums *self)
{
    for (size_t i = 0; self != NULL && i < self->node->near.degree; i++)
        p2pi_packet_release(self->node, &self->of[i].packet);
}

void
p2pi_sums_free(p2pi_sums *self)
{
    if (self == NULL)
        return;
    p2pi_sums_clear(self);
    p2pi_pair_masks_destroy(&self->masks);
    p2pi_sum_history_clear(&self->history);
    free(self->open.share);
    free(self->result.sums);
}

size_t
p2pi_sums_longest(size_t count, size_t words)
{
    return P2PI_HEADER_BYTES + P2PI_SUM_PREFIX_MAX + count * words * sizeof(uint64_t);
}

/* Keep the last error for p2pi_sums_finish. */
static void
fail(p2pi_sums *self, p2p_status status)
{
    if (self->failure == P2P_OK)
        snprintf(self->why, sizeof self->why, "%s", p2p_last_error());
    self->failure = self->failure == P2P_OK ? status : self->failure;
}

/* ---- neighbours */

/* A new session has none of the messages of the old one, and has another key. */
static sum_peer *
neighbour_of(p2pi_sums *self, size_t i)
{
    sum_peer *n = &self->of[i];

    if (n->session == self->node->sessions[i].number)
        return n;
    p2pi_packet_release(self->node, &n->packet);
    *n = (sum_peer){ .session = self->node->sessions[i].number, .has_worked = 1 };
    p2pi_pair_masks_learn(self->masks, self->node->near.peers[i], NULL);
    return n;
}

static int
is_in_tree(const p2pi_sums *self, size_t i)
{
    return p2pi_tree_is_child(self->node, i) || p2pi_tree_parent(self->node) == i;
}

int
p2pi_sums_lags(const p2pi_sums *self, size_t i)
{
    return self->of[i].session != self->node->sessions[i].number || self->of[i].status.number < self->history.number;
}

/* Returns 1 if a neighbour has the result of the open sum. */
static int
is_behind(const p2pi_sums *self)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (is_in_tree(self, i) && self->of[i].status.number > self->history.number)
            return 1;
    return 0;
}

/* ---- shares */

static size_t
share_bytes(const p2pi_sums *self)
{
    return self->open.count * self->open.words * sizeof *self->open.share;
}

static int
has_all_children(p2pi_sums *self, const p2pi_bytes32 *tag)
{
    for (size_t i = 0; i < self->node->near.degree; i++) {
        const sum_peer *n = &self->of[i];

        if (!p2pi_tree_is_child(self->node, i))
            continue;
        if (n->packet == NULL || memcmp(n->share.tag, tag, sizeof *tag) != 0)
            return 0;
        if (n->share.len != share_bytes(self)) {
            fail(self, p2p_fail(P2P_EPROTO, "%s: node %u sends %zu bytes: expected %zu", self->open.name,
                                self->node->near.peers[i], n->share.len, share_bytes(self)));
            return 0;
        }
    }
    return 1;
}

/* Returns the masked share of this node plus the shares of its children, from malloc, or NULL. */
static uint64_t *
add_subtree(p2pi_sums *self, const p2pi_bytes32 *tag)
{
    uint64_t *total = malloc(share_bytes(self));

    if (total == NULL) {
        fail(self, p2pi_fail_memory("sums", share_bytes(self)));
        return NULL;
    }
    memcpy(total, self->open.share, share_bytes(self));
    p2pi_pair_masks_apply(self->masks, tag, total, self->open.count, self->open.words);
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (p2pi_tree_is_child(self->node, i))
            p2pi_fixed_add(total, self->of[i].share.entries, self->open.count, self->open.words, 0);
    return total;
}

static int
make_result(p2pi_sums *self, size_t count)
{
    self->result = (p2pi_sum_result){ malloc(count * sizeof(double)), count };
    if (self->result.sums == NULL)
        fail(self, p2pi_fail_memory("sums", count * sizeof(double)));
    return self->result.sums != NULL;
}

static void
conclude(p2pi_sums *self, const uint64_t *total)
{
    if (!make_result(self, self->open.count))
        return;
    for (size_t k = 0; k < self->open.count; k++)
        self->result.sums[k] = p2pi_fixed_decode(total + k * self->open.words, self->open.words);
}

/* ---- sending */

/* A handshake that is being repeated does not interrupt the sums. */
static int
is_connected(const p2pi_sums *self, size_t i)
{
    const p2pi_session *s = &self->node->sessions[i];

    return s->greeted && (s->welcomed || s->welcomer == s->number);
}

/* Add the status of this node to a message, and send it. A message that the link does not take counts as lost. */
static void
send_to(p2pi_sums *self, size_t i, p2pi_sum_message m)
{
    const p2pi_header header =
        p2pi_outbox_header(self->outbox, P2PI_SUM, self->node->round, p2pi_sum_message_size(&m));
    p2pi_packet *packet = p2pi_outbox_packet(self->outbox, &header, NULL);
    sum_peer *n = &self->of[i];

    m.serial = ++n->serial;
    m.echo = n->status.serial;
    m.number = n->announced = self->history.number;
    m.oldest = self->history.oldest;
    memcpy(m.history, &self->history.hash, sizeof m.history);
    memcpy(m.key, p2pi_pair_masks_key(self->masks), sizeof m.key);
    if (n->packet != NULL)
        memcpy(m.held, n->share.tag, sizeof m.held);
    if (m.form != P2PI_SUM_STATUS)
        n->serial_of_entries = m.serial;
    if (packet != NULL)
        p2pi_sum_message_write(packet->bytes + P2PI_HEADER_BYTES, &m);
    p2pi_outbox_send(self->outbox, i, packet);
}

/* Returns 1 if the status of the neighbour was made after the last share or result should have arrived. */
static int
has_answered(const sum_peer *n)
{
    return n->status.echo >= n->serial_of_entries;
}

static int
parent_needs(const p2pi_sums *self, size_t parent, const p2pi_bytes32 *tag, int ticks)
{
    const sum_peer *n = &self->of[parent];

    if (!is_connected(self, parent) || memcmp(n->status.held, tag, sizeof *tag) == 0)
        return 0;
    return memcmp(&n->given, tag, sizeof *tag) != 0 || (ticks && has_answered(n));
}

static void
contribute(p2pi_sums *self, int ticks)
{
    const size_t parent = p2pi_tree_parent(self->node);
    p2pi_sum_message m = { .form = P2PI_SUM_SHARE, .len = share_bytes(self) };
    p2pi_bytes32 tag;
    uint64_t *total;

    if (is_behind(self) || !p2pi_pair_masks_tag(self->masks, &self->history.hash, &tag) ||
        !has_all_children(self, &tag) || (parent != P2PI_NOBODY && !parent_needs(self, parent, &tag, ticks)) ||
        (total = add_subtree(self, &tag)) == NULL)
        return;
    if (parent == P2PI_NOBODY)
        conclude(self, total);
    else {
        memcpy(m.tag, &tag, sizeof m.tag);
        m.entries = (const uint8_t *)total;
        self->of[parent].given = tag;
        send_to(self, parent, m);
    }
    free(total);
}

static void
serve(p2pi_sums *self, size_t i, int ticks)
{
    sum_peer *n = &self->of[i];
    const uint32_t wanted = n->status.number;
    const p2pi_sum_result *result = p2pi_sum_history_get(&self->history, wanted);

    if (result == NULL || n->status.serial == 0 || !(is_in_tree(self, i) || (ticks && self->is_over)) ||
        (wanted < n->served && !(ticks && has_answered(n))))
        return;
    n->served = wanted + 1;
    send_to(self, i,
            (p2pi_sum_message){ .form = P2PI_SUM_RESULT,
                                .result = wanted,
                                .entries = (const uint8_t *)result->sums,
                                .len = result->count * sizeof *result->sums });
}

/* The status also serves as a heartbeat. */
static int
status_is_due(const p2pi_sums *self, size_t i, int ticks)
{
    const sum_peer *n = &self->of[i];

    return ticks || n->serial == 0 || (n->announced != self->history.number && is_in_tree(self, i));
}

/* A site that has begun no sum may be about to refuse the run. It keeps its key, so no other site sends a share. */
void
p2pi_sums_send(p2pi_sums *self, int ticks)
{
    if (self == NULL || !self->has_begun)
        return;
    for (size_t i = 0; i < self->node->near.degree; i++) {
        sum_peer *n = neighbour_of(self, i);

        if (ticks && n->has_worked) {
            n->has_worked = 0;
            n->worked_at = self->node->now;
        }
    }
    if (p2pi_sums_waits(self))
        contribute(self, ticks);
    for (size_t i = 0; i < self->node->near.degree; i++) {
        if (is_connected(self, i))
            serve(self, i, ticks);
        if (is_connected(self, i) && status_is_due(self, i, ticks))
            send_to(self, i, (p2pi_sum_message){ .form = P2PI_SUM_STATUS });
    }
}

/* ---- receiving */

static void
compare_histories(p2pi_sums *self, size_t i)
{
    const p2pi_sum_message *m = &self->of[i].status;
    const uint32_t rank = self->node->near.peers[i];

    self->has_replayed |= m->number > self->history.number + 1;
    if (m->number == self->history.number && memcmp(m->history, &self->history.hash, sizeof m->history) != 0)
        fail(self, p2p_fail(P2P_EPROTO, "node %u has got other sums than this node: start all sites again", rank));
    if (m->oldest > self->history.number && self->result.sums == NULL)
        fail(self, p2p_fail(P2P_EREFUSED, "node %u no longer stores the first sums of the run: start all sites again",
                            rank));
}

/* Returns 1 if the status of the neighbour shows that its result or the share of this node has not arrived. */
static int
shows_loss(const p2pi_sums *self, size_t i)
{
    const sum_peer *n = &self->of[i];

    if (!p2pi_sums_waits(self) || !is_in_tree(self, i))
        return 0;
    return n->status.number > self->history.number || (!sodium_is_zero(n->given.bytes, sizeof n->given) &&
                                                       memcmp(n->status.held, &n->given, sizeof n->given) != 0);
}

double
p2pi_sums_worked_at(const p2pi_sums *self, size_t i)
{
    return self->of[i].worked_at;
}

p2pi_change
p2pi_sums_take(p2pi_sums *self, p2pi_node_message *message)
{
    const size_t i = message->from;
    sum_peer *n = neighbour_of(self, i);
    p2pi_sum_message m;
    p2pi_bytes32 key;

    if (p2pi_sum_message_read(message->payload, message->header.payload, &m) != P2P_OK)
        return P2PI_INVALID;
    if (m.form == P2PI_SUM_SHARE && !p2pi_tree_is_child(self->node, i))
        return p2pi_because(P2PI_INVALID, "a share of a node that is no child of this node");
    memcpy(&key, m.key, sizeof key);
    if (p2pi_pair_masks_learn(self->masks, message->header.sender, &key) != P2P_OK)
        return P2PI_INVALID;
    n->status = m;
    compare_histories(self, i);
    if (m.form == P2PI_SUM_SHARE && m.number >= self->history.number) {
        p2pi_packet_release(self->node, &n->packet);
        n->packet = message->packet;
        n->share = m;
        message->packet = NULL;
    }
    if (m.form == P2PI_SUM_RESULT && m.result == self->history.number && self->result.sums == NULL &&
        make_result(self, m.len / sizeof(double)))
        memcpy(self->result.sums, m.entries, m.len);
    n->has_worked |= !shows_loss(self, i);
    p2pi_sums_send(self, 0);
    return P2PI_ACCEPTED;
}

/* ---- one sum */

/* A random number in place of an invalid one makes the sum invalid, and reveals nothing about the other shares. */
p2p_status
p2pi_sums_begin(p2pi_sums *self, const char *name, const double *values, size_t count, size_t words)
{
    uint64_t *share = calloc(count, words * sizeof *share);

    if (share == NULL)
        return p2pi_fail_memory("sums", count * words * sizeof *share);
    for (size_t k = 0; k < count; k++)
        if (!p2pi_fixed_encode(share + k * words, words, values[k]))
            randombytes_buf(share + k * words, words * sizeof *share);
    self->open.name = name;
    self->open.share = share;
    self->open.count = count;
    self->open.words = words;
    self->has_begun = 1;
    p2pi_sums_send(self, 0);
    return P2P_OK;
}

int
p2pi_sums_is_open(const p2pi_sums *self)
{
    return self != NULL && self->open.name != NULL;
}

int
p2pi_sums_waits(const p2pi_sums *self)
{
    return p2pi_sums_is_open(self) && self->result.sums == NULL && self->failure == P2P_OK;
}

static p2p_status
check_entries(const char *name, const double *sums, size_t count)
{
    for (size_t k = 0; k < count; k++)
        if (!isfinite(sums[k]))
            return p2p_fail(
                P2P_EDIVERGED,
                "%s: entry %zu of the sum overflows, because a site has a number that is too large or not "
                "finite",
                name, k);
    return P2P_OK;
}

/* An invalid result is passed on, so that all nodes have the same error. */
p2p_status
p2pi_sums_finish(p2pi_sums *self, const double **sums)
{
    const char *name = self->open.name;

    if (self->failure != P2P_OK)
        return p2p_fail(self->failure, "node %u: %s", self->node->rank, self->why);
    if (self->result.count != self->open.count)
        return p2p_fail(P2P_EPROTO, "node %u: %s: a sum of %zu entries: expected %zu", self->node->rank, name,
                        self->result.count, self->open.count);
    if (p2pi_sum_history_add(&self->history, self->result) != P2P_OK)
        return P2P_ENOMEM;
    *sums = self->result.sums;
    free(self->open.share);
    self->open.name = NULL;
    self->open.share = NULL;
    self->result.sums = NULL;
    for (sum_peer *n = self->of; n < self->of + self->node->near.degree; n++) {
        n->given = (p2pi_bytes32){ 0 };
        if (n->share.number < self->history.number)
            p2pi_packet_release(self->node, &n->packet);
    }
    p2pi_sums_send(self, 0);
    return check_entries(name, *sums, self->open.count);
}

void
p2pi_sums_end(p2pi_sums *self)
{
    p2pi_sums_send(self, 1);
    self->is_over = 1;
}

uint32_t
p2pi_sums_number(const p2pi_sums *self)
{
    return self->history.number;
}

int
p2pi_sums_has_replayed(const p2pi_sums *self)
{
    return self->has_replayed;
}
