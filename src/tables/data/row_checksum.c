/* Each column has its own running digest, and their sum is the checksum of the rows (row_checksum.h). */
#include "tables/data/row_checksum.h"

#include "core/base/crc32.h"

static size_t
count_columns(const p2pi_row_checksum *self)
{
    return self->table != NULL ? self->table->roles.count : 1;
}

p2p_status
p2pi_row_checksum_begin(p2pi_row_checksum *out, const p2pi_table *table, p2pi_arena *arena)
{
    *out = (p2pi_row_checksum){ .table = table->format != NULL ? table : NULL };
    if ((out->columns = p2pi_arena_array(arena, count_columns(out), sizeof *out->columns)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < count_columns(out); i++)
        out->columns[i] = (struct p2pi_column_checksum){ 1, -1 };
    return P2P_OK;
}

/* A program that saves a file again may change the last digits of a number, or the sign of 0, so 24 bits count. */
static void
stir_rounded(uint64_t *digest, double value)
{
    enum { DROPPED_BITS = 28 };
    const double plain = value + 0.0;
    uint64_t bits;

    memcpy(&bits, &plain, sizeof bits);
    p2pi_stir(digest, (bits + (UINT64_C(1) << (DROPPED_BITS - 1))) >> DROPPED_BITS);
}

static void
add_cell(struct p2pi_column_checksum *column, double value)
{
    stir_rounded(&column->digest, value);
    if (value > column->largest)
        column->largest = value;
}

/* The auxiliary numbers and the entries of a sparse row join the digest of the label. */
void
p2pi_row_checksum_add(p2pi_row_checksum *self, const p2pi_record *row)
{
    uint64_t *common = &self->columns[0].digest;

    self->rows++;
    add_cell(&self->columns[0], row->label);
    for (size_t i = 0; row->auxiliary != NULL && i < P2PI_AUXILIARIES; i++)
        stir_rounded(common, row->auxiliary[i]);
    for (size_t i = 0; i < row->count; i++)
        if (self->table != NULL)
            add_cell(&self->columns[i + 1], row->values[i]);
        else {
            p2pi_stir(common, row->columns != NULL ? row->columns[i] : i);
            stir_rounded(common, row->values[i]);
        }
}

/* Levels are numbered in the order of their first rows, so later rows do not change the numbers or the words here. */
static uint64_t
finish_column(const p2pi_row_checksum *self, size_t i)
{
    const size_t used = self->table != NULL ? self->table->roles.used[i] : P2PI_NO_COLUMN;
    const p2pi_levels *levels = used != P2PI_NO_COLUMN ? &self->table->levels[used] : NULL;
    uint64_t digest = self->columns[i].digest;
    const char *name = levels != NULL && self->table->grid.names != NULL ? self->table->grid.names[used] : NULL;

    p2pi_stir(&digest, name != NULL ? p2pi_crc32(0, name, strlen(name)) : i);
    for (size_t k = 0; levels != NULL && k < levels->count && (double)k <= self->columns[i].largest; k++) {
        const char *word = p2pi_levels_at(levels, k)->word;

        p2pi_stir(&digest, p2pi_crc32(0, word, strlen(word)));
    }
    return digest;
}

/* The option `site` appends a column with the name of the site, which would make two copies of a file differ. */
static bool
is_site_column(const p2pi_row_checksum *self, size_t i)
{
    const p2pi_table *table = self->table;

    return table != NULL && table->grid.input->param.site.s[0] != '\0' &&
           table->roles.used[i] == table->grid.width - 1;
}

uint32_t
p2pi_row_checksum_end(const p2pi_row_checksum *self, uint32_t salt)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < count_columns(self); i++)
        if (!is_site_column(self, i))
            sum += finish_column(self, i);
    p2pi_stir(&sum, salt);
    return (uint32_t)sum != 0 ? (uint32_t)sum : 1;
}
