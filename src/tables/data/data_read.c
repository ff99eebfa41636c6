/* Reads a data file in two passes: a scan that finds the schema and the shards, and a pass that stores one shard. */
#include "tables/data/data_read.h"

#include "core/base/fail.h"
#include "core/base/sized.h"
#include "tables/data/class_shares.h"
#include "tables/data/data_summary.h"
#include "tables/data/feature_map.h"
#include "tables/data/passes.h"
#include "tables/data/profile_sum.h"
#include "tables/data/reference_levels.h"
#include "tables/data/robust_table.h"
#include "tables/data/schemas.h"
#include "tables/data/sites_in_file.h"

#include <p2popt/internal/data_details.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Rows are stored densely if the file has more than this fraction of all possible entries. */
static const double DENSE_SHARE = 0.4;

static const p2p_shard all_rows = { .size = sizeof(p2p_shard), .nodes = 1, .rank = 0, .rule = NULL };

/* ---- the second pass */

typedef struct {
    p2pi_scan *scan;
    p2pi_features *features;
    p2p_data *data;
    p2pi_data_arrays storage;
    size_t seen;   /* rows of the file so far */
    size_t *place; /* by row of the file: its row in the shard, from 1; 0: it belongs to another node */
} filling;

static p2p_status
changed(const p2pi_scan *s)
{
    return p2p_fail(P2P_EIO, "%s: changed while it was read", s->origin.input.path);
}

static void
store_row(const filling *f, size_t local, const p2pi_record *row)
{
    const p2pi_data_arrays *storage = &f->storage;

    storage->labels[local] = row->label;
    for (size_t kind = 0; row->auxiliary != NULL && kind < P2PI_AUXILIARIES; kind++)
        if (f->data->auxiliary[kind] != NULL)
            f->data->auxiliary[kind][local] = row->auxiliary[kind];
    if (storage->columns == NULL)
        for (size_t i = 0; i < row->count; i++)
            storage->values[local * f->data->rows.cols + row->columns[i]] = row->values[i];
    else if (row->count > 0) {
        memcpy(storage->columns + storage->starts[local], row->columns, row->count * sizeof *row->columns);
        memcpy(storage->values + storage->starts[local], row->values, row->count * sizeof *row->values);
    }
}

static double
auxiliary_of(const p2p_data *data, const p2pi_record *row, size_t kind, double usual)
{
    return data->auxiliary[kind] != NULL ? row->auxiliary[kind] : usual;
}

static void
add_label(p2p_data *data, const p2pi_record *row)
{
    p2pi_label_sums_add(&data->whole->label_sums, row->label, auxiliary_of(data, row, P2PI_WEIGHTS, 1),
                        auxiliary_of(data, row, P2PI_TRIALS, 1), auxiliary_of(data, row, P2PI_OFFSETS, 0));
}

static p2p_status
fill_row(void *user, const p2pi_record *record)
{
    filling *f = user;
    const p2pi_scan *s = f->scan;
    const p2pi_record row = p2pi_features_of(f->features, record);
    const size_t j = f->seen++;

    if (j >= s->rows) /* appended after the scan */
        return P2P_OK;
    if (memcmp(&row.label, &s->labels[j], sizeof row.label) != 0 || row.count != s->counts[j] ||
        (row.count > 0 && row.columns[row.count - 1] >= f->data->rows.cols))
        return changed(s);
    p2pi_ranges_add(&f->data->whole->ranges, &row);
    if (row.auxiliary != NULL)
        add_label(f->data, &row);
    if (f->place[j] > 0)
        store_row(f, f->place[j] - 1, &row);
    /* Do not parse what was appended after the scan. A table stops by itself, after any dropped rows. */
    return f->seen == s->rows && !p2pi_scan_is_table(s) ? P2PI_ENOUGH : P2P_OK;
}

/*
 * Allocates dense or sparse storage for this node's rows. place[j] becomes 1 + the position of row j in the shard,
 * and stays 0 for the rows of other nodes.
 */
static p2p_status
allocate_shard(filling *f, size_t cols, const p2pi_partition *partition, size_t rank)
{
    const p2pi_scan *s = f->scan;
    const size_t *mine = partition->order + partition->cut[rank],
                 rows = partition->cut[rank + 1] - partition->cut[rank];
    const bool dense = (double)s->entries > DENSE_SHARE * (double)s->rows * (double)cols;
    size_t entries = 0;

    if ((f->place = p2pi_arena_array(s->arena, s->rows, sizeof *f->place)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < rows; i++) {
        f->place[mine[i]] = i + 1;
        entries += s->counts[mine[i]];
    }
    P2P_TRY(p2pi_data_make(&f->data, &f->storage, rows, cols, dense, entries));
    for (size_t i = 0; i < rows && !dense; i++)
        f->storage.starts[i + 1] = f->storage.starts[i] + s->counts[mine[i]];
    for (size_t i = 0; s->table.roles.has_auxiliary && i < P2PI_AUXILIARY_OPTIONS; i++)
        if (s->table.roles.auxiliary[i] != P2PI_NO_COLUMN)
            P2P_TRY(p2pi_data_add_auxiliary(f->data, p2pi_auxiliary_kind(i)));
    return P2P_OK;
}

static p2pi_sites
sites_of(const p2pi_scan *s, const char *column)
{
    return (p2pi_sites){ .column = column, .count = s->site_count, .names = s->site_names, .of_row = s->sites };
}

static p2p_status
read_shard(filling *f, const p2p_schema *schema, const p2pi_partition *partition, size_t rank,
           const p2pi_sites *sites)
{
    P2P_TRY(allocate_shard(f, schema->features, partition, rank));
    P2P_TRY(p2pi_data_describe(f->data, schema));
    P2P_TRY(p2pi_reference_levels(&f->data->whole->references, f->scan->origin.input.param.reference.s, schema,
                                  f->data->whole->arena));
    P2P_TRY(p2pi_data_keep_sites(f->data, sites, f->scan->rows));
    P2P_TRY(p2pi_partition_place(partition, rank, f->data));
    const p2p_status st = p2pi_scan_read(f->scan, fill_row, f);

    if (st != P2P_OK && !(st == P2PI_ENOUGH && f->seen == f->scan->rows))
        return st;
    if (f->seen < f->scan->rows)
        return changed(f->scan);
    p2pi_ranges_end(&f->data->whole->ranges);
    p2pi_data_summarise(f->data, f->scan);
    return P2P_OK;
}

/* `column` is the partitioning column, or "". */
static p2p_status
read_rows(p2p_data **out, p2pi_scan *s, const p2p_schema *schema, const p2p_shard *shard, const char *column)
{
    const p2pi_classes classes = p2pi_classes_of(schema->classes, schema->class_count);
    const p2pi_deck deck = {
        .rows = s->rows, .labels = s->labels, .classes = &classes, .sites = sites_of(s, column)
    };
    filling f = { .scan = s };
    p2pi_partition partition;
    p2p_status st;

    P2P_TRY(p2pi_features_new(&f.features, s, schema));
    for (size_t j = 0; j < s->rows; j++)
        s->labels[j] = p2pi_features_label(f.features, s->labels[j]);
    st = p2pi_partition_make(&partition, shard->rule, shard->nodes, &deck);
    if (st != P2P_OK)
        return p2pi_fail_context(st, "%s", s->origin.input.path);
    p2pi_pass_begin(s->origin.input.path, 2);
    st = read_shard(&f, schema, &partition, shard->rank, &deck.sites);
    if (st != P2P_OK)
        p2p_data_destroy(&f.data);
    p2pi_pass_end();
    p2pi_partition_clear(&partition);
    *out = f.data;
    return st;
}

static uint64_t
count_missing(const p2pi_profile *profile)
{
    uint64_t missing = 0;

    for (const p2pi_column_profile *c = profile->columns + 1; c < profile->columns + profile->count; c++) {
        uint64_t values = c->count;

        for (size_t k = 0; k < c->level_count && k < c->tally_count; k++)
            values += c->tallies[k].rows;
        missing += values < profile->rows ? profile->rows - values : 0;
    }
    return missing;
}

static p2p_status
read_by_profile(p2p_data **out, p2pi_scan *s, const p2pi_profile *profile, const p2p_shard *shard, const char *column)
{
    p2p_schema schema;
    p2p_status st = p2pi_profile_schema(profile, s->arena, &schema);

    if (st != P2P_OK)
        return p2pi_fail_context(st, "%s", s->origin.input.path);
    P2P_TRY(read_rows(out, s, &schema, shard, column));
    P2P_TRY(p2pi_profile_sizes(profile, &schema, (*out)->whole->arena, &(*out)->whole->sizes));
    (*out)->whole->label_deviation = sqrt(profile->columns[0].squares / (double)profile->rows);
    (*out)->whole->imputed = count_missing(profile);
    (*out)->whole->incomplete = profile->incomplete;
    return p2pi_class_shares_take(*out, profile);
}

/* Reads from a file that all nodes share. `shard` selects the rows to store. `swarm` is the caller's original
 * request, which differs for P2P_ALL_RANKS and defines the sites for statistics that tolerate f faulty ones. */
static p2p_status
read_common(p2p_data **out, p2pi_scan *s, const p2p_shard *swarm, const p2p_shard *shard, const char *column,
            size_t f)
{
    p2pi_differences unprotected = { 0 };

    if (f > 0 && swarm->nodes > 2 * f && p2pi_scan_is_table(s))
        P2P_TRY(p2pi_robust_table(s, swarm, column, f, &unprotected));
    P2P_TRY(read_by_profile(out, s, &s->profile, shard, column));
    if (s->profile.columns[0].level_count == 0)
        P2P_TRY(p2pi_class_shares_count(*out, s->labels, s->rows));
    (*out)->whole->digest = s->digest;
    return s->site_count > 1 || unprotected.count > 0 ? p2pi_sites_in_file_compare(s, &unprotected, f > 0, *out)
                                                      : P2P_OK;
}

/* ---- the file of one site */

static p2p_status
check_site(const p2pi_scan *s, const p2pi_shard_rule *rule)
{
    const p2pi_profile *p = &s->profile;

    if (rule->rows > 0 && rule->rows < s->rows)
        return p2p_fail(P2P_EINVAL, "has %zu rows: expected at most %zu, the total in the shard rule", s->rows,
                        rule->rows);
    if (rule->features > 0 && rule->features < p->width)
        return p2p_fail(P2P_EINVAL, "has %zu features: expected at most %zu, as in the shard rule", p->width,
                        rule->features);
    if (rule->features > 0 && p2pi_scan_is_table(s) && rule->features != p->count - 1)
        return p2p_fail(P2P_EINVAL, "has %zu feature columns: expected %zu, as in the shard rule", p->count - 1,
                        rule->features);
    return P2P_OK;
}

p2p_status
p2pi_site_scan(p2pi_scan **out, const char *path, const p2pi_shard_rule *rule, p2pi_table_owner *owner)
{
    p2p_status st;

    P2P_TRY(p2pi_scan_of_site(out, path, owner));
    st = check_site(*out, rule);
    if (st != P2P_OK) {
        p2pi_fail_context(st, "%s", (*out)->origin.input.path);
        p2pi_scan_destroy(out);
    } else if (rule->features > 0 && !p2pi_scan_is_table(*out)) {
        (*out)->profile.width = rule->features;
    }
    return st;
}

p2p_status
p2pi_site_read(p2p_data **out, p2pi_scan *scan, const p2pi_profile *pooled, const p2pi_shard_rule *rule)
{
    P2P_TRY(read_by_profile(out, scan, pooled, &all_rows, ""));
    (*out)->own = 1;
    (*out)->total = rule->rows > 0 ? rule->rows : (size_t)pooled->rows;
    return P2P_OK;
}

/* Lists in whole->dropped the levels of this site that get no feature, because the robustly pooled statistics
 * (`confirmed`) lack them. */
p2p_status
p2pi_site_note_confirmed(p2p_data *data, const p2pi_profile *own, const p2pi_profile *confirmed)
{
    p2pi_whole_set *whole = data->whole;
    p2p_column *dropped = p2pi_arena_array(whole->arena, own->count, sizeof *dropped);

    whole->imputed = 0;
    whole->dropped = dropped;
    whole->dropped_count = 0;
    for (size_t i = 1; i < own->count && dropped != NULL; i++) {
        const p2pi_column_profile *c = &own->columns[i];
        const p2pi_column_profile *kept = &confirmed->columns[p2pi_profile_find(confirmed, c->name, i)];
        char number[32];

        if (p2pi_profile_new_level(kept, c) == NULL)
            continue;
        const char **levels = p2pi_arena_array(whole->arena, c->level_count, sizeof *levels);
        p2p_column *column = &dropped[whole->dropped_count++];

        snprintf(number, sizeof number, "x%zu", i); /* as in the feature names of model.json */
        *column = (p2p_column){ .name = p2pi_arena_text(whole->arena, c->name != NULL ? c->name : number),
                                .levels = levels };
        for (size_t k = 0; k < c->level_count && levels != NULL; k++)
            if (p2pi_profile_find_level(kept, c, k) == P2PI_NO_WORD)
                levels[column->level_count++] = p2pi_arena_text(whole->arena, c->levels[k]);
    }
    return p2pi_arena_status(whole->arena);
}

/* Returns the option that needs the sums of all sites, or NULL. */
static const char *
needs_sums(const p2pi_table_param *param)
{
    if (param->scale != P2P_SCALE_NONE)
        return "scale";
    if (param->missing == P2P_MISSING_MEAN)
        return "missing=mean";
    return param->text.s[0] != '\0' ? "text" : NULL;
}

/* Read the file of a site that knows nothing about the other sites. */
static p2p_status
read_alone(p2p_data **out, p2pi_scan *s, const p2p_shard *shard, const p2pi_shard_rule *rule)
{
    const char *need = needs_sums(&s->origin.input.param);

    for (size_t i = 0; i < s->profile.count; i++)
        need = s->profile.columns[i].level_count > 0 ? "a text column" : need;
    if (need != NULL)
        return p2p_fail(P2P_EINVAL,
                        "%s: %s depends on the rows of all nodes: expected a shard rule other than own, or a node "
                        "that pools its columns; see p2popt-data(7)",
                        s->origin.input.path, need);
    P2P_TRY(p2pi_site_read(out, s, &s->profile, rule));
    (*out)->total = rule->rows;
    (*out)->classes.partial = 1;
    (*out)->whole->sizes = (p2pi_column_sizes){ 0 }; /* the other sites have other sizes */
    P2P_TRY(p2pi_data_count_sites(*out, shard->nodes));
    (*out)->site_rows[shard->rank] = s->rows;
    return P2P_OK;
}

/* ---- public functions */

static p2p_status
take_shard(p2p_shard *swarm, p2p_shard *out, p2pi_shard_rule *rule, const p2p_shard *given)
{
    P2P_TRY(p2pi_sized_read("shard", given, P2PI_SIZE_WITH(p2p_shard, rule), swarm, sizeof *swarm));
    P2P_TRY(p2pi_partition_check(swarm->rule, rule));
    *out = *swarm;
    if (out->rank == P2P_ALL_RANKS) {
        *out = all_rows;
        rule->own = false;
    }
    if (out->rank >= out->nodes)
        return p2p_fail(P2P_EINVAL, "shard %zu of %zu: expected a number below the number of nodes", out->rank,
                        out->nodes);
    return P2P_OK;
}

p2p_status
p2p_data_read(p2p_data **out, const char *path, const p2p_shard *given)
{
    return p2p_data_read_robustly(out, path, given, 0);
}

p2p_status
p2pi_data_read_with_scan(p2p_data **out, p2pi_scan **scan, const char *path, const p2p_shard *given, size_t tolerated)
{
    p2pi_shard_rule rule;
    p2p_shard swarm, shard;
    p2p_status st;

    *out = NULL;
    *scan = NULL;
    P2P_TRY(take_shard(&swarm, &shard, &rule, given != NULL ? given : &all_rows));
    if (rule.own)
        P2P_TRY(p2pi_site_scan(scan, path, &rule, &(p2pi_table_owner){ .name = "own" }));
    else
        P2P_TRY(p2pi_scan_new(scan, path, rule.column.s, NULL));
    if (rule.own)
        st = read_alone(out, *scan, &shard, &rule);
    else
        st = read_common(out, *scan, &swarm, &shard, rule.column.s, tolerated);
    if (st != P2P_OK)
        p2p_data_destroy(out);
    return st;
}

p2p_status
p2p_data_read_robustly(p2p_data **out, const char *path, const p2p_shard *given, size_t tolerated)
{
    p2pi_scan *scan;
    const p2p_status st = p2pi_data_read_with_scan(out, &scan, path, given, tolerated);

    p2pi_scan_destroy(&scan);
    return st;
}

p2p_status
p2p_data_read_as(p2p_data **out, const char *path, const p2p_schema *given)
{
    p2p_schema schema;
    p2pi_scan *s;
    p2p_status st;

    *out = NULL;
    P2P_TRY(p2pi_schema_take(&schema, given));
    P2P_TRY(p2pi_scan_new(&s, path, "", &schema));
    st = read_rows(out, s, &schema, &all_rows, "");
    p2pi_scan_destroy(&s);
    return st;
}

p2p_status
p2pi_data_read_frame(p2p_data **out, const char *spec, const struct p2p_frame *frame, const p2p_schema *schema)
{
    p2pi_scan *s;
    p2p_status st;

    *out = NULL;
    P2P_TRY(p2pi_scan_of_frame(&s, spec, frame, schema));
    st = read_rows(out, s, schema, &all_rows, "");
    p2pi_scan_destroy(&s);
    return st;
}
