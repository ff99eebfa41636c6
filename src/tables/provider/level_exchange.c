/* Replicates the table of the sites' added levels by anti-entropy between neighbours (level_exchange.h). */
#include "tables/provider/level_exchange.h"

#include "core/base/crc32.h"
#include "core/base/fail.h"
#include "core/node/provider/retransmission.h"
#include "tables/data/added_levels.h"
#include "tables/provider/column_statistics.h"

#include <stdlib.h>

enum { ADDED_LEVELS = 7, HEAD_BYTES = 6, FIELD_BYTES = 4, ENTRY_BYTES = 3 * FIELD_BYTES };
enum { TABLE_MAX = P2PI_COLUMN_STATISTICS_BYTES - P2PI_HEADER_BYTES - HEAD_BYTES }; /* bytes */

typedef struct {
    uint32_t version; /* 0: the site has never had a list */
    p2pi_span list;
} level_entry;

typedef struct {
    p2pi_retransmission retransmission;
    uint32_t session;        /* that has sent the next two digests; 0: none */
    uint32_t columns, table; /* in its last message */
    bool asks;
} level_peer;

struct p2pi_level_exchange {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    size_t nodes;
    level_entry *entries, *next; /* by rank. The lists point into `message`. `next` prepares a change */
    uint8_t *message;            /* NULL: the table is empty */
    size_t table_len;
    uint32_t table, columns; /* digests */
    bool is_declared, has_columns;
    level_peer of[];
};

p2p_status
p2pi_level_exchange_new(p2pi_level_exchange **out, const p2pi_node_state *node, p2pi_outbox *outbox)
{
    const size_t nodes = p2p_swarm_size(node->swarm);
    level_entry *entries = p2pi_arena_array(node->arena, 2 * nodes, sizeof *entries);

    if (entries == NULL)
        return P2P_ENOMEM;
    *out = P2PI_COMPONENT(p2pi_level_exchange, node, .outbox = outbox, .nodes = nodes, .entries = entries,
                          .next = entries + nodes);
    return *out != NULL ? P2P_OK : P2P_ENOMEM;
}

void
p2pi_level_exchange_free(p2pi_level_exchange *self)
{
    if (self != NULL)
        free(self->message);
}

/* ---- the table */

p2pi_span
p2pi_level_exchange_table(const p2pi_level_exchange *self)
{
    return (p2pi_span){ self->message != NULL ? (const char *)self->message + HEAD_BYTES : "", self->table_len };
}

static int
order(p2pi_span a, p2pi_span b)
{
    if (a.len != b.len || a.len == 0)
        return (a.len > b.len) - (a.len < b.len);
    return memcmp(a.at, b.at, a.len);
}

static void
send_again_to_all(p2pi_level_exchange *self)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->of[i].retransmission.session = 0;
}

/* Replaces the table by `next`. */
static p2p_status
commit(p2pi_level_exchange *self)
{
    size_t len = 0;
    uint8_t *message;

    for (const level_entry *e = self->next; e < self->next + self->nodes; e++)
        len += e->version > 0 ? ENTRY_BYTES + e->list.len : 0;
    if (len > TABLE_MAX)
        return p2p_fail(P2P_EREFUSED, "the sites' new levels have %zu bytes: expected at most %d", len, TABLE_MAX);
    if ((message = malloc(HEAD_BYTES + len)) == NULL)
        return p2pi_fail_memory("columns", len);
    p2pi_writer w = p2pi_writer_of(message + HEAD_BYTES, len);

    for (size_t rank = 0; rank < self->nodes; rank++) {
        const level_entry e = self->next[rank];

        if (e.version == 0)
            continue;
        p2pi_write_uint(&w, rank, FIELD_BYTES);
        p2pi_write_uint(&w, e.version, FIELD_BYTES);
        p2pi_write_uint(&w, e.list.len, FIELD_BYTES);
        self->entries[rank] = (level_entry){ e.version, { (const char *)w.at, e.list.len } };
        p2pi_write_bytes(&w, e.list.len > 0 ? e.list.at : "", e.list.len);
    }
    free(self->message);
    self->message = message;
    self->table_len = len;
    self->table = p2pi_crc32(0, message + HEAD_BYTES, len);
    send_again_to_all(self);
    return P2P_OK;
}

static uint32_t
version_after(uint32_t version)
{
    return version + (version < UINT32_MAX);
}

/* Two lists have the same version if their site was killed before it had saved the first one. */
static bool
is_later(level_entry a, level_entry b)
{
    return a.version > b.version || (a.version == b.version && a.version > 0 && order(a.list, b.list) > 0);
}

p2p_status
p2pi_level_exchange_merge(p2pi_level_exchange *self, p2pi_span table)
{
    p2pi_reader r = p2pi_reader_of((const uint8_t *)table.at, table.len);
    bool has_changed = false;

    memcpy(self->next, self->entries, self->nodes * sizeof *self->next);
    while (p2pi_reader_left(&r) > 0) {
        const size_t rank = (size_t)p2pi_read_uint(&r, FIELD_BYTES);
        level_entry e = { .version = (uint32_t)p2pi_read_uint(&r, FIELD_BYTES) };

        e.list.len = (size_t)p2pi_read_uint(&r, FIELD_BYTES);
        e.list.at = (const char *)p2pi_read_bytes(&r, e.list.len);
        if (r.failed || rank >= self->nodes || !p2pi_added_levels_are_valid(e.list))
            return p2p_fail(P2P_EPROTO, "added levels: %zu invalid bytes", table.len);
        if (!is_later(e, self->next[rank]))
            continue;
        if (rank == self->node->rank && self->is_declared && order(e.list, self->next[rank].list) != 0)
            e = (level_entry){ version_after(e.version), self->next[rank].list };
        has_changed |= is_later(e, self->next[rank]);
        self->next[rank] = e;
    }
    return has_changed ? commit(self) : P2P_OK;
}

p2p_status
p2pi_level_exchange_declare(p2pi_level_exchange *self, p2pi_span list, bool *has_changed)
{
    const level_entry own = self->entries[self->node->rank];

    self->is_declared = true;
    *has_changed = order(list, own.list) != 0;
    memcpy(self->next, self->entries, self->nodes * sizeof *self->next);
    self->next[self->node->rank] = (level_entry){ version_after(own.version), list };
    return *has_changed ? commit(self) : P2P_OK;
}

static bool
counts(const p2pi_level_exchange *self, uint32_t rank)
{
    return self->entries[rank].list.len > 0 && !p2pi_is_vacant_seat(self->node, rank);
}

uint64_t
p2pi_level_exchange_stamp(const p2pi_level_exchange *self)
{
    uint32_t members = 0;

    for (uint32_t rank = 0; rank < self->nodes && self->table_len > 0; rank++)
        if (counts(self, rank))
            members = p2pi_crc32(members, &rank, sizeof rank);
    return (uint64_t)members << 32 | self->table;
}

p2p_status
p2pi_level_exchange_lists(const p2pi_level_exchange *self, p2pi_arena *arena, p2pi_span *out)
{
    char *all = p2pi_arena_take(arena, self->table_len + 1);

    if (all == NULL)
        return P2P_ENOMEM;
    *out = (p2pi_span){ all, 0 };
    for (uint32_t rank = 0; rank < self->nodes; rank++)
        if (counts(self, rank)) {
            memcpy(all + out->len, self->entries[rank].list.at, self->entries[rank].list.len);
            out->len += self->entries[rank].list.len;
        }
    return P2P_OK;
}

/* ---- messages */

void
p2pi_level_exchange_use(p2pi_level_exchange *self, uint32_t digest)
{
    self->columns = digest;
    self->has_columns = true;
    memset(self->of, 0, self->node->near.degree * sizeof *self->of);
}

static bool
has_spoken(const p2pi_level_exchange *self, size_t i)
{
    return self->of[i].session != 0 && self->of[i].session == self->node->sessions[i].number;
}

/* A silent neighbour may have no added levels. If it has some, it ignores this node until it has heard from it. */
bool
p2pi_level_exchange_differs(const p2pi_level_exchange *self, size_t i)
{
    return self->columns != (has_spoken(self, i) ? self->of[i].columns : 0);
}

static bool
is_settled(const p2pi_level_exchange *self, size_t i)
{
    return self->table == (has_spoken(self, i) ? self->of[i].table : 0) && !p2pi_level_exchange_differs(self, i);
}

/* Only a settled node answers at once, because two that differ would keep answering each other. */
void
p2pi_level_exchange_send(p2pi_level_exchange *self)
{
    const p2pi_node_state *node = self->node;

    for (size_t i = 0; i < node->near.degree && self->has_columns && self->message != NULL; i++) {
        level_peer *n = &self->of[i];
        const bool asks = !is_settled(self, i);
        p2pi_writer w = p2pi_writer_of(self->message, HEAD_BYTES);

        if (!node->sessions[i].greeted || !node->sessions[i].welcomed)
            continue;
        if (asks ? !p2pi_retransmission_is_due(&n->retransmission, node, i) : !n->asks)
            continue;
        p2pi_write_uint(&w, ADDED_LEVELS, 1);
        p2pi_write_uint(&w, self->columns, FIELD_BYTES);
        p2pi_write_uint(&w, asks, 1);
        if (!p2pi_outbox_control(self->outbox, i, P2PI_COLUMNS, 0, self->message, HEAD_BYTES + self->table_len))
            continue;
        p2pi_retransmission_sent(&n->retransmission, node, i);
        n->asks = false;
    }
}

bool
p2pi_level_exchange_owns(const p2pi_node_message *message)
{
    return message->header.payload > 0 && message->payload[0] == ADDED_LEVELS;
}

p2pi_change
p2pi_level_exchange_take(p2pi_level_exchange *self, const p2pi_node_message *message)
{
    p2pi_reader r = p2pi_reader_of(message->payload + 1, message->header.payload - 1);
    const uint32_t columns = (uint32_t)p2pi_read_uint(&r, FIELD_BYTES);
    const bool asks = p2pi_read_uint(&r, 1) != 0;
    const p2pi_span table = { (const char *)r.at, p2pi_reader_left(&r) };
    level_peer *n = &self->of[message->from];

    if (r.failed)
        return p2pi_because(P2PI_INVALID, "added levels: %zu invalid bytes", (size_t)message->header.payload);
    if (p2pi_level_exchange_merge(self, table) == P2P_EPROTO)
        return P2PI_INVALID;
    n->session = self->node->sessions[message->from].number;
    n->columns = columns;
    n->table = p2pi_crc32(0, table.at, table.len);
    n->asks = asks;
    return P2PI_NO_CHANGE;
}
