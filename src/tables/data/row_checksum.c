/* The digest of a row is mixed from the sum over its cells, and the checksum is the sum over the rows (row_checksum.h). */
#include "tables/data/row_checksum.h"

#include "core/base/crc32.h"

p2p_status
p2pi_row_checksum_begin(p2pi_row_checksum *out, const p2pi_table *table, p2pi_arena *arena)
{
    *out = (p2pi_row_checksum){ .table = table->format != NULL ? table : NULL, .arena = arena };
    if (out->table == NULL)
        return P2P_OK;
    if ((out->columns = p2pi_arena_array(arena, table->roles.count, sizeof *out->columns)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < table->roles.count; i++) {
        const size_t used = table->roles.used[i];
        const char *name = used != P2PI_NO_COLUMN && table->grid.names != NULL ? table->grid.names[used] : NULL;

        out->columns[i].name = name != NULL ? p2pi_crc32(0, name, strlen(name)) : i;
    }
    return P2P_OK;
}

/* A program that saves a file again may change the last digits of a number, or the sign of 0, so 24 bits count. */
static uint64_t
rounded(double value)
{
    enum { DROPPED_BITS = 28 };
    const double plain = value + 0.0;
    uint64_t bits;

    memcpy(&bits, &plain, sizeof bits);
    return (bits + (UINT64_C(1) << (DROPPED_BITS - 1))) >> DROPPED_BITS;
}

static uint64_t
digest_of(uint64_t place, uint64_t content)
{
    uint64_t digest = 1;

    p2pi_stir(&digest, place);
    p2pi_stir(&digest, content);
    p2pi_stir(&digest, 0);
    return digest;
}

/* The number of a level and the case of its word depend on the order of the rows. */
static uint32_t
word_digest(p2pi_row_checksum *self, size_t i, const p2pi_levels *levels, size_t number)
{
    struct p2pi_column_checksum *c = &self->columns[i];
    char key[P2PI_WORD_KEY];

    if (c->words == NULL)
        c->words = p2pi_arena_array(self->arena, P2PI_LEVELS_MAX, sizeof *c->words);
    uint32_t *known = c->words != NULL && number < P2PI_LEVELS_MAX ? &c->words[number] : &(uint32_t){ 0 };

    if (*known == 0) {
        p2pi_word_key(key, p2pi_levels_at(levels, number)->word);
        *known = p2pi_crc32(0, key, strlen(key));
    }
    return *known;
}

/* The option `site` appends a column with the name of the site, which would make two copies of a file differ. */
static uint64_t
cell_digest(p2pi_row_checksum *self, size_t i, double value)
{
    const p2pi_table *table = self->table;
    const size_t used = table->roles.used[i];
    const bool is_word = used != P2PI_NO_COLUMN && value >= 0 && value < (double)table->levels[used].count;

    if (table->grid.input->param.site.s[0] != '\0' && used == table->grid.width - 1)
        return 0;
    return digest_of(self->columns[i].name,
                     is_word ? word_digest(self, i, &table->levels[used], (size_t)value) : rounded(value));
}

static uint64_t
row_digest(p2pi_row_checksum *self, const p2pi_record *row)
{
    uint64_t sum = self->table != NULL ? cell_digest(self, 0, row->label) : digest_of(0, rounded(row->label));

    for (size_t i = 0; row->auxiliary != NULL && i < P2PI_AUXILIARIES; i++)
        sum += digest_of(UINT64_MAX - i, rounded(row->auxiliary[i]));
    for (size_t i = 0; i < row->count; i++)
        if (self->table != NULL)
            sum += cell_digest(self, i + 1, row->values[i]);
        else
            sum += digest_of(1 + (row->columns != NULL ? row->columns[i] : i), rounded(row->values[i]));
    return digest_of(0, sum);
}

void
p2pi_row_checksum_add(p2pi_row_checksum *self, const p2pi_record *row)
{
    const uint64_t digest = row_digest(self, row);
    size_t k = 0;

    self->rows++;
    self->sum += digest;
    if (self->distinct_count == P2PI_DISTINCT_ROWS_MIN)
        return;
    p2pi_stir(&self->sequence, digest);
    while (k < self->distinct_count && self->distinct[k] != digest)
        k++;
    if (k == self->distinct_count)
        self->distinct[self->distinct_count++] = digest;
}

uint32_t
p2pi_row_checksum_end(const p2pi_row_checksum *self, uint32_t salt)
{
    uint64_t digest = self->distinct_count == P2PI_DISTINCT_ROWS_MIN ? self->sum : self->sequence;

    p2pi_stir(&digest, salt);
    return (uint32_t)digest != 0 ? (uint32_t)digest : 1;
}
