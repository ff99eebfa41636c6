/* The digest that binds a checkpoint to the data of its node (rows_digest.h). */
#include "tables/provider/rows_digest.h"

#include "tables/data/dataset.h"

#include <sodium.h>
#include <string.h>

/* The length separates consecutive arrays. */
static void
add_bytes(crypto_generichash_state *hash, const void *bytes, uint64_t len)
{
    crypto_generichash_update(hash, (const uint8_t *)&len, sizeof len);
    if (len > 0)
        crypto_generichash_update(hash, bytes, len);
}

static void
add_count(crypto_generichash_state *hash, uint64_t count)
{
    add_bytes(hash, &count, sizeof count);
}

static void
add_text(crypto_generichash_state *hash, const char *text)
{
    add_bytes(hash, text, text != NULL ? strlen(text) : 0);
}

/* The scaling is hashed too, because data in different units can give identical scaled rows. */
static void
add_column(crypto_generichash_state *hash, const p2p_column *column)
{
    const double scaling[] = { column->offset, column->scale };

    add_text(hash, column->name);
    add_bytes(hash, scaling, sizeof scaling);
    add_count(hash, column->level_count);
    for (size_t i = 0; i < column->level_count; i++)
        add_text(hash, column->levels[i]);
}

static void
add_row(crypto_generichash_state *hash, const p2pi_rows *a, size_t j)
{
    const size_t from = a->starts != NULL ? a->starts[j] : j * a->cols;
    const size_t count = a->starts != NULL ? a->starts[j + 1] - from : a->cols;

    add_bytes(hash, a->values + from, count * sizeof *a->values);
    if (a->columns != NULL)
        add_bytes(hash, a->columns + from, count * sizeof *a->columns);
}

p2pi_rows_digest
p2pi_rows_digest_of(const p2p_data *data)
{
    const p2p_schema *schema = &data->schema;
    crypto_generichash_state hash;
    p2pi_rows_digest digest;

    crypto_generichash_init(&hash, NULL, 0, sizeof digest.bytes);
    add_count(&hash, data->total);
    add_count(&hash, schema->column_count);
    for (size_t i = 0; i < schema->column_count; i++)
        add_column(&hash, &schema->columns[i]);
    add_column(&hash, &schema->label);
    add_bytes(&hash, schema->classes, schema->class_count * sizeof *schema->classes);
    add_bytes(&hash, data->labels, data->rows.rows * sizeof *data->labels);
    for (size_t kind = 0; kind < P2PI_AUXILIARIES; kind++)
        if (data->auxiliary[kind] != NULL) {
            add_count(&hash, kind);
            add_bytes(&hash, data->auxiliary[kind], data->rows.rows * sizeof(double));
        }
    if (data->whole->references != NULL)
        add_bytes(&hash, data->whole->references, schema->column_count * sizeof *data->whole->references);
    for (size_t j = 0; j < data->rows.rows; j++)
        add_row(&hash, &data->rows, j);
    crypto_generichash_final(&hash, digest.bytes, sizeof digest.bytes);
    return digest;
}
