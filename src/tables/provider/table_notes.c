/*
 * What a site with a local file adds to its state file in continuous mode, besides the pooled columns: the statistics
 * of the rows that it has accepted last (reloaded_rows.h), with which it tests the next version of its file.
 * If any site has added levels, there follow the length (4 bytes) of the list that the saved model uses, that list,
 * and the table of level_exchange.h.
 */
#include "core/base/fail.h"
#include "tables/data/added_levels.h"
#include "tables/provider/table_provider.h"

#include <stdlib.h>

enum { LENGTH_BYTES = 4 };

static p2p_status
restore_levels(p2pi_tables *self, p2pi_reader *r)
{
    const size_t len = (size_t)p2pi_read_uint(r, LENGTH_BYTES);
    const p2pi_span levels = { (const char *)p2pi_read_bytes(r, len), len };

    if (r->failed || !p2pi_added_levels_are_valid(levels))
        return p2p_fail(P2P_EPROTO, "the saved list of added levels is invalid");
    P2P_TRY(
        p2pi_level_exchange_merge(self->growth.exchange, (p2pi_span){ (const char *)r->at, p2pi_reader_left(r) }));
    self->notes.levels = levels;
    return P2P_OK;
}

p2p_status
p2pi_table_notes_restore(p2pi_provider *provider, p2pi_span notes)
{
    p2pi_tables *self = provider->state;
    p2pi_arena *arena = self->node->arena;
    p2pi_reader r = p2pi_reader_of((const uint8_t *)notes.at, notes.len);
    p2pi_earlier_rows *earlier = p2pi_arena_take(arena, sizeof *earlier);

    if (earlier == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_earlier_rows_read(earlier, &r, arena));
    if (p2pi_reader_left(&r) > 0 && self->growth.exchange != NULL)
        P2P_TRY(restore_levels(self, &r));
    self->notes.earlier = earlier;
    if (provider->setup.renews) /* it remains the reference until a fit has accepted other rows */
        self->notes.rows = notes;
    return P2P_OK;
}

p2p_status
p2pi_table_notes_take_rows(p2pi_tables *self)
{
    enum { CAPACITY = 2 * P2PI_COLUMN_STATISTICS_BYTES };
    uint8_t *bytes, *kept;

    if ((bytes = malloc(CAPACITY)) == NULL)
        return p2pi_fail_memory("columns", CAPACITY);
    p2pi_writer w = p2pi_writer_of(bytes, CAPACITY);

    p2pi_earlier_rows_write(&w, self->scan, self->notes.earlier);
    const size_t len = (size_t)(w.at - bytes);

    if (!w.failed && (kept = p2pi_arena_take(self->node->arena, len)) != NULL)
        self->notes.rows = (p2pi_span){ memcpy(kept, bytes, len), len };
    free(bytes);
    return p2pi_arena_status(self->node->arena);
}

p2p_status
p2pi_table_notes(p2pi_provider *provider, p2pi_span *out)
{
    p2pi_tables *self = provider->state;
    const p2pi_span rows = self->notes.rows, levels = self->growth.used.list;

    *out = rows;
    if (self->growth.exchange == NULL || rows.len == 0 || p2pi_level_exchange_table(self->growth.exchange).len == 0)
        return P2P_OK;
    const p2pi_span table = p2pi_level_exchange_table(self->growth.exchange);
    const size_t len = rows.len + LENGTH_BYTES + levels.len + table.len;

    free(self->notes.bytes);
    if ((self->notes.bytes = malloc(len)) == NULL)
        return p2pi_fail_memory("columns", len);
    p2pi_writer w = p2pi_writer_of(self->notes.bytes, len);

    p2pi_write_bytes(&w, rows.at, rows.len);
    p2pi_write_uint(&w, levels.len, LENGTH_BYTES);
    p2pi_write_bytes(&w, levels.len > 0 ? levels.at : "", levels.len);
    p2pi_write_bytes(&w, table.at, table.len);
    *out = (p2pi_span){ (const char *)self->notes.bytes, len };
    return P2P_OK;
}
