#include "node/agreement/option_changes.h"

#include "base/cursor.h"

#include <string.h>

enum {
    OPTION = 24,
    VALUE = 40,
    WAIT = 4,
    RECORD = WAIT + 4 + OPTION + VALUE,
    CHANGES_MAX = P2PI_OPTION_CHANGES_BYTES / RECORD
};

typedef struct {
    enum { REQUESTED, SCHEDULED, APPLIED } state;
    uint32_t wait; /* rounds with vectors until the change is due */
    uint32_t from; /* first round that counts */
    uint32_t version;
    char option[OPTION], value[VALUE]; /* filled with zeros */
} option_change;

struct p2pi_option_changes {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2pi_set_fn *set;
    void *user;
    int has_updates;
    size_t count;
    option_change table[CHANGES_MAX];
    uint8_t received[][P2PI_OPTION_CHANGES_BYTES]; /* last table of each neighbour, if confirmations are needed */
};

p2pi_option_changes *
p2pi_option_changes_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2pi_set_fn *set, void *user)
{
    p2pi_option_changes *self = p2pi_arena_take(
        node->arena, sizeof *self + (p2pi_doubted(node) > 0 ? node->near.degree : 0) * sizeof *self->received);

    if (self != NULL)
        *self = (p2pi_option_changes){ .node = node, .outbox = outbox, .set = set, .user = user };
    return self;
}

/* ---- the table */

static int
competes(const option_change *a, const option_change *b)
{
    return a->state != REQUESTED && strcmp(a->option, b->option) == 0;
}

static int
is_obsolete(const p2pi_option_changes *self, const option_change *change)
{
    for (const option_change *o = self->table; o < self->table + self->count; o++)
        if (competes(o, change) && o->wait == 0 && o->version > change->version)
            return 1;
    return 0;
}

static void
merge(p2pi_option_changes *self, const option_change *change)
{
    option_change *o = self->table;

    while (o < self->table + self->count && !(competes(o, change) && o->version == change->version))
        o++;
    if (o == self->table + CHANGES_MAX || is_obsolete(self, change))
        return;
    if (o == self->table + self->count)
        self->table[self->count++] = *change;
    else if (strcmp(change->value, o->value) > 0) {
        memcpy(o->value, change->value, VALUE);
        o->state = SCHEDULED;
    } else
        return;
    self->has_updates = 1;
}

/* Half of the table is reserved for changes that other nodes have requested and this node does not know yet. */
p2p_status
p2pi_option_changes_request(p2pi_option_changes *self, const char *option, const char *value)
{
    size_t i = 0;

    if (strlen(option) >= OPTION || strlen(value) >= VALUE)
        return p2p_fail(P2P_EINVAL, "option %.40s=%.60s: expected at most %d and %d characters", option, value,
                        OPTION - 1, VALUE - 1);
    if (self->set(self->user, option, value, 0) != P2P_OK)
        return P2P_EINVAL;
    while (i < self->count && (self->table[i].state != REQUESTED || strcmp(self->table[i].option, option) != 0))
        i++;
    if (i == self->count && i >= CHANGES_MAX / 2)
        return p2p_fail(P2P_ENOSPC, "option %s: %zu changes are pending: try again after a few rounds", option, i);
    self->count += i == self->count;
    self->table[i] = (option_change){ .state = REQUESTED };
    strcpy(self->table[i].option, option);
    strcpy(self->table[i].value, value);
    return P2P_OK;
}

void
p2pi_option_changes_apply(p2pi_option_changes *self)
{
    for (size_t i = self->count; i-- > 0;) {
        option_change *o = &self->table[i];

        if (o->state != REQUESTED && is_obsolete(self, o))
            *o = self->table[--self->count];
        else if (o->state == SCHEDULED && o->wait == 0) {
            o->state = APPLIED;
            if (self->set(self->user, o->option, o->value, 1) != P2P_OK)
                p2pi_node_log(self->node, 1, "%s", p2p_last_error());
            else
                p2pi_node_log(self->node, 3, "option %s is %s from round %u", o->option, o->value, self->node->round);
        }
    }
}

void
p2pi_option_changes_count(p2pi_option_changes *self)
{
    for (option_change *o = self->table; o < self->table + self->count; o++)
        if (o->wait > 0 && o->from < self->node->round)
            o->wait--;
}

/* ---- sending */

size_t
p2pi_option_changes_write(const p2pi_option_changes *self, uint8_t bytes[P2PI_OPTION_CHANGES_BYTES])
{
    p2pi_writer w = p2pi_writer_of(bytes, P2PI_OPTION_CHANGES_BYTES);

    for (const option_change *o = self->table; o < self->table + self->count; o++)
        if (o->state != REQUESTED && (o->wait == 0 || o->from <= self->node->round)) {
            p2pi_write_uint(&w, o->wait, WAIT);
            p2pi_write_uint(&w, o->version, 4);
            p2pi_write_bytes(&w, o->option, OPTION);
            p2pi_write_bytes(&w, o->value, VALUE);
        }
    return (size_t)(w.at - bytes);
}

void
p2pi_option_changes_repeat(p2pi_option_changes *self, size_t i)
{
    uint8_t bytes[P2PI_OPTION_CHANGES_BYTES];
    const size_t len = p2pi_option_changes_write(self, bytes);

    if (len > 0)
        p2pi_outbox_control(self->outbox, i, P2PI_SET, self->node->round, bytes, len);
}

/* The version is the round. */
static void
schedule(p2pi_option_changes *self, size_t i)
{
    option_change change = self->table[i];

    self->table[i] = self->table[--self->count];
    change.state = SCHEDULED;
    change.from = change.version = self->node->round;
    change.wait = self->node->graph.diameter + 1;
    merge(self, &change);
}

void
p2pi_option_changes_send(p2pi_option_changes *self)
{
    uint8_t bytes[P2PI_OPTION_CHANGES_BYTES];

    for (size_t i = self->count; i-- > 0;) {
        self->has_updates |= self->table[i].wait > 0;
        if (self->table[i].state == REQUESTED)
            schedule(self, i);
    }
    if (self->has_updates)
        p2pi_outbox_flood(self->outbox, P2PI_NOBODY, P2PI_SET, bytes, p2pi_option_changes_write(self, bytes));
    self->has_updates = 0;
}

/* ---- receiving */

static int
is_text(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if (text[i] != '\0' && (text[i] < ' ' || text[i] > '~'))
            return 0;
    return text[size - 1] == '\0';
}

static p2p_status
read_record(const p2pi_option_changes *self, const uint8_t *record, option_change *out)
{
    p2pi_reader r = p2pi_reader_of(record, RECORD);

    out->wait = (uint32_t)p2pi_read_uint(&r, WAIT);
    out->version = (uint32_t)p2pi_read_uint(&r, 4);
    memcpy(out->option, r.at, OPTION);
    memcpy(out->value, r.at + OPTION, VALUE);
    if (!is_text(out->option, OPTION) || !is_text(out->value, VALUE) || out->wait > p2p_swarm_size(self->node->swarm))
        return p2p_fail(P2P_EPROTO, "a changed option with an invalid text or delay");
    return self->set(self->user, out->option, out->value, 0) == P2P_OK ? P2P_OK : P2P_EPROTO;
}

static int
is_confirmed(const p2pi_option_changes *self, const uint8_t *record)
{
    size_t count = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        for (size_t at = 0; at < P2PI_OPTION_CHANGES_BYTES; at += RECORD)
            if (memcmp(self->received[i] + at + WAIT, record + WAIT, RECORD - WAIT) == 0) {
                count++;
                break;
            }
    return count > p2pi_doubted(self->node);
}

/* The countdown in a table of an earlier round is out of date. The neighbour sends it again, unless it is late. */
p2p_status
p2pi_option_changes_read(p2pi_option_changes *self, size_t from, uint32_t round, const uint8_t *bytes, size_t len)
{
    const int trusted = from == P2PI_NOBODY || p2pi_doubted(self->node) == 0;

    if (len % RECORD != 0 || len > P2PI_OPTION_CHANGES_BYTES)
        return p2p_fail(P2P_EPROTO, "changed options of %zu bytes: expected up to %d times %d", len, CHANGES_MAX,
                        RECORD);
    if (!trusted)
        memcpy(memset(self->received[from], 0, sizeof *self->received), bytes, len);
    for (size_t at = 0; at < len; at += RECORD) {
        option_change change = { .state = SCHEDULED, .from = round };

        if (read_record(self, bytes + at, &change) != P2P_OK)
            return P2P_EPROTO;
        if (!trusted && change.wait > 0 && round > self->node->round + 1)
            continue; /* a Byzantine neighbour must not postpone a change */
        if ((change.wait == 0 || round >= self->node->round || self->node->patient) &&
            (trusted || is_confirmed(self, bytes + at)))
            merge(self, &change);
    }
    return P2P_OK;
}
