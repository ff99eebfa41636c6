/*
 * What a site with a local file adds to its state file in continuous mode, besides the pooled columns: the statistics
 * of the rows that it has accepted last (reloaded_rows.h), with which it tests the next version of its file.
 */
#include "core/base/fail.h"
#include "tables/provider/table_provider.h"

#include <stdlib.h>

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
    self->notes.earlier = earlier;
    return P2P_OK;
}

p2p_status
p2pi_table_notes_take_rows(p2pi_tables *self)
{
    enum { CAPACITY = 2 * P2PI_COLUMN_STATISTICS_BYTES };
    uint8_t *bytes, *kept;
    uint32_t checksum;

    P2P_TRY(p2pi_scan_checksum(self->scan, self->scan->rows, &checksum));
    if ((bytes = malloc(CAPACITY)) == NULL)
        return p2pi_fail_memory("columns", CAPACITY);
    p2pi_writer w = p2pi_writer_of(bytes, CAPACITY);

    p2pi_earlier_rows_write(&w, checksum, &self->scan->profile);
    const size_t len = (size_t)(w.at - bytes);

    if (!w.failed && (kept = p2pi_arena_take(self->node->arena, len)) != NULL)
        self->notes.rows = (p2pi_span){ memcpy(kept, bytes, len), len };
    free(bytes);
    return p2pi_arena_status(self->node->arena);
}

p2pi_span
p2pi_table_notes(p2pi_provider *provider)
{
    const p2pi_tables *self = provider->state;

    return self->notes.rows;
}
