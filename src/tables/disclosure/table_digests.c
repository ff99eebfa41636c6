/* Source: Broder, "On the resemblance and containment of documents", 1997. */
#include "tables/disclosure/table_digests.h"

#include "core/base/crc32.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    p2pi_table_digests *marks;
    size_t width;
    uint32_t *columns; /* the digest of each column so far */
} marking;

static void
keep_smallest(uint32_t *list, uint32_t mark)
{
    size_t i = 0;

    while (i < P2PI_TABLE_MARKS && list[i] < mark)
        i++;
    if (i == P2PI_TABLE_MARKS || list[i] == mark)
        return;
    memmove(list + i + 1, list + i, (P2PI_TABLE_MARKS - i - 1) * sizeof *list);
    list[i] = mark;
}

static const void *
bytes_of(const p2pi_cells *row, size_t k, size_t *len)
{
    const char *text = row->texts != NULL ? row->texts[k] : NULL;

    *len = text != NULL ? strlen(text) + 1 : sizeof(double);
    return text != NULL ? (const void *)text : &row->numbers[k];
}

/* Returns a short digest of the row. */
static uint32_t
add_to_digest(p2pi_table_digests *marks, const p2pi_cells *row)
{
    crypto_generichash_state hash;
    uint64_t digest[2];

    crypto_generichash_init(&hash, NULL, 0, sizeof digest);
    for (size_t k = 0, len; k < row->count; k++) {
        const void *bytes = bytes_of(row, k, &len);

        crypto_generichash_update(&hash, bytes, len);
    }
    crypto_generichash_final(&hash, (uint8_t *)digest, sizeof digest);
    marks->digest[0] += digest[0];
    marks->digest[1] += digest[1];
    return (uint32_t)digest[0];
}

static p2p_status
mark_row(void *user, const p2pi_cells *row)
{
    marking *self = user;

    for (size_t k = 0, len; k < row->count && k < self->width; k++) {
        const void *bytes = bytes_of(row, k, &len);

        self->columns[k] = p2pi_crc32(self->columns[k], bytes, len);
    }
    keep_smallest(self->marks->rows, add_to_digest(self->marks, row));
    return P2P_OK;
}

static p2p_status
mark_grid(p2pi_table_digests *out, const p2pi_format *format, p2pi_grid *grid)
{
    marking self = { out, grid->width, p2pi_arena_array(grid->arena, grid->width, sizeof *self.columns) };
    char *path = realpath(grid->input->path, NULL);
    const char *name = path != NULL ? path : grid->input->path;
    p2p_status st;

    memset(out, 0xff, sizeof *out);
    out->path = p2pi_crc32(0, name, strlen(name));
    free(path);
    if (self.columns == NULL)
        return P2P_ENOMEM;
    if (grid->names != NULL)
        add_to_digest(out, &(p2pi_cells){ grid->width, grid->names, NULL });
    st = format->read_cells(grid, mark_row, &self);
    for (size_t k = 0; k < grid->width; k++)
        keep_smallest(out->columns, self.columns[k]);
    return st;
}

p2p_status
p2pi_table_digests_read(p2pi_table_digests *out, p2pi_origin *origin)
{
    const p2pi_format *format = origin->format;
    p2pi_guesses guesses = { 0 };
    p2pi_grid grid = { .input = &origin->input, .guesses = &guesses };
    p2p_status st;

    if (format->open == NULL)
        return p2p_fail(P2P_EINVAL, "%s: has no columns: expected a CSV file", origin->input.path);
    if (origin->input.param.header == P2PI_GUESSED)
        origin->input.param.header = P2PI_YES;
    st = p2pi_origin_open(origin);
    if (st == P2P_OK)
        st = p2pi_arena_new(&grid.arena);
    if (st == P2P_OK) {
        st = format->open(&grid);
        if (st == P2P_OK)
            st = mark_grid(out, format, &grid);
        if (format->close != NULL)
            format->close(&grid);
    }
    p2pi_arena_destroy(&grid.arena);
    p2pi_origin_close(origin);
    return st;
}

static bool
share_half(const uint32_t *a, const uint32_t *b)
{
    size_t count = 0, common = 0;

    for (; count < P2PI_TABLE_MARKS && a[count] != UINT32_MAX && b[count] != UINT32_MAX; count++)
        continue;
    for (size_t i = 0; i < P2PI_TABLE_MARKS; i++)
        for (size_t k = 0; k < P2PI_TABLE_MARKS; k++)
            common += a[i] == b[k] && a[i] != UINT32_MAX;
    return 2 * common >= count;
}

bool
p2pi_table_digests_resemble(const p2pi_table_digests *a, const p2pi_table_digests *b)
{
    return a->path == b->path || share_half(a->rows, b->rows) || share_half(a->columns, b->columns);
}
