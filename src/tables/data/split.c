/* Splits an in-memory data set into the same shards that p2p_data_read would produce. */

#include "tables/data/partition.h"

#include <p2popt/internal/data_details.h>
#include <stdio.h>
#include <string.h>

static size_t
entries_of(const p2pi_rows *a, size_t row)
{
    return a->columns ? a->starts[row + 1] - a->starts[row] : a->cols;
}

static size_t
start_of(const p2pi_rows *a, size_t row)
{
    return a->columns ? a->starts[row] : row * a->cols;
}

/* The shard of a node, in the storage format of the whole data set. */
static p2p_status
pick(p2p_data **out, const p2p_data *whole, const p2pi_partition *partition, size_t node)
{
    const p2pi_rows *a = &whole->rows;
    const size_t *rows = partition->order + partition->cut[node],
                 count = partition->cut[node + 1] - partition->cut[node];
    p2pi_data_arrays storage;
    size_t entries = 0, at = 0;

    for (size_t i = 0; i < count; i++)
        entries += entries_of(a, rows[i]);
    P2P_TRY(p2pi_data_make(out, &storage, count, a->cols, a->columns == NULL, entries));
    for (size_t i = 0; i < count; i++) {
        const size_t from = start_of(a, rows[i]), n = entries_of(a, rows[i]);

        memcpy(storage.values + at, a->values + from, n * sizeof *storage.values);
        if (a->columns != NULL) {
            memcpy(storage.columns + at, a->columns + from, n * sizeof *storage.columns);
            storage.starts[i + 1] = at + n;
        }
        storage.labels[i] = whole->labels[rows[i]];
        at += n;
    }
    for (size_t kind = 0; kind < P2PI_AUXILIARIES; kind++) {
        if (whole->auxiliary[kind] != NULL)
            P2P_TRY(p2pi_data_add_auxiliary(*out, kind));
        for (size_t i = 0; whole->auxiliary[kind] != NULL && i < count; i++)
            (*out)->auxiliary[kind][i] = whole->auxiliary[kind][rows[i]];
    }
    p2pi_data_inherit(*out, whole);
    return p2pi_partition_place(partition, node, *out);
}

static p2p_status
partition_rows(p2pi_partition *out, const p2p_data *whole, const char *rule, size_t nodes)
{
    return p2pi_partition_make(
        out, rule, nodes,
        &(p2pi_deck){
            .rows = whole->rows.rows, .labels = whole->labels, .classes = &whole->classes, .sites = whole->sites });
}

p2p_status
p2p_data_split(const p2p_data *whole, const char *rule, size_t nodes, p2p_data **parts)
{
    p2pi_partition partition;
    p2p_status st = P2P_OK;

    memset(parts, 0, nodes * sizeof *parts);
    P2P_TRY(partition_rows(&partition, whole, rule, nodes));
    for (size_t i = 0; i < nodes && st == P2P_OK; i++)
        st = pick(&parts[i], whole, &partition, i);
    for (size_t i = 0; i < nodes && st != P2P_OK; i++)
        p2p_data_destroy(&parts[i]);
    p2pi_partition_clear(&partition);
    return st;
}

p2p_status
p2p_data_validation(const p2p_data *whole, const char *rule, size_t nodes, p2p_data **out)
{
    p2pi_partition partition;
    p2p_status st = P2P_OK;

    *out = NULL;
    P2P_TRY(partition_rows(&partition, whole, rule, nodes));
    if (partition.cut[nodes + 1] > partition.cut[nodes]) {
        st = pick(out, whole, &partition, nodes);
        if (st != P2P_OK)
            p2p_data_destroy(out);
    }
    p2pi_partition_clear(&partition);
    return st;
}

/* The training part inherits the row counts of the whole local data set, so it keeps its weight among the sites. */
p2p_status
p2pi_own_table_split(const p2p_data *table, const char *rule, p2p_data **kept, p2p_data **held_out)
{
    p2pi_shard_rule parsed;
    char alone[64];

    P2P_TRY(p2pi_partition_check(rule, &parsed));
    snprintf(alone, sizeof alone, "contiguous:validation=%zu", p2p_count_of(parsed.validation, table->rows.rows));
    P2P_TRY(p2p_data_split(table, alone, 1, kept));
    (*kept)->own = table->own;
    (*kept)->total = table->total;
    (*kept)->schema.site_count = table->schema.site_count;
    (*kept)->schema.site_rows = table->schema.site_rows;
    return p2p_data_validation(table, alone, 1, held_out);
}
