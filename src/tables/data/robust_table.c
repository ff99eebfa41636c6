/* Robust column statistics for a shared file in a swarm with up to f Byzantine nodes (robust_table.h). */
#include "tables/data/robust_table.h"

#include "core/base/fail.h"
#include "tables/data/confirmed_profile.h"
#include "tables/data/feature_map.h"
#include "tables/data/partition.h"
#include "tables/data/sites_in_file.h"

/* The same partition as in the second pass, which needs only the classes of the schema. */
static p2p_status
make_partition(p2pi_partition *out, p2pi_scan *s, const p2p_shard *shard, const char *column)
{
    double *labels = p2pi_arena_array(s->arena, s->rows, sizeof *labels);
    p2pi_features *features;
    p2pi_classes classes;
    p2p_schema schema;

    if (labels == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_profile_schema(&s->profile, s->arena, &schema));
    P2P_TRY(p2pi_features_new(&features, s, &schema));
    classes = p2pi_classes_of(schema.classes, schema.class_count);
    for (size_t j = 0; j < s->rows; j++)
        labels[j] = p2pi_features_label(features, s->labels[j]);
    return p2pi_partition_make(
        out, shard->rule, shard->nodes,
        &(p2pi_deck){
            .rows = s->rows,
            .labels = labels,
            .classes = &classes,
            .sites = { .column = column, .count = s->site_count, .names = s->site_names, .of_row = s->sites } });
}

/* Sets owners[j] to the node that has row j, or to shard->nodes for a validation row. *are_copies becomes true if the
 * shards overlap, as with shard=all. */
static p2p_status
find_owners(uint32_t *owners, p2pi_scan *s, const p2p_shard *shard, const char *column, bool *are_copies)
{
    p2pi_partition partition;
    const p2p_status st = make_partition(&partition, s, shard, column);

    if (st != P2P_OK)
        return p2pi_fail_context(st, "%s", s->origin.input.path);
    *are_copies = partition.cut[shard->nodes + 1] > s->rows;
    for (uint32_t rank = 0; rank <= shard->nodes; rank++)
        for (size_t j = partition.cut[rank]; j < partition.cut[rank + 1]; j++)
            owners[partition.order[j]] = rank;
    p2pi_partition_clear(&partition);
    return P2P_OK;
}

p2p_status
p2pi_robust_table(p2pi_scan *scan, const p2p_shard *shard, const char *column, size_t f,
                  p2pi_differences *unprotected)
{
    uint32_t *owners = p2pi_arena_array(scan->arena, scan->rows, sizeof *owners);
    const p2pi_site_profiles sites = { p2pi_arena_array(scan->arena, shard->nodes, sizeof *sites.of), shard->nodes,
                                       f };
    p2pi_profile *profiles;
    bool are_copies = false;

    P2P_TRY(p2pi_arena_status(scan->arena));
    P2P_TRY(find_owners(owners, scan, shard, column, &are_copies));
    if (are_copies)
        return P2P_OK;
    P2P_TRY(p2pi_sites_in_file_profiles(&profiles, scan, owners, shard->nodes + 1, false));
    for (size_t rank = 0; rank < shard->nodes; rank++)
        sites.of[rank] = &profiles[rank];
    p2pi_profiles_find_unprotected(unprotected, &sites, &scan->profile);
    return p2pi_profiles_confirm_scaling(&scan->profile, &sites, scan->arena);
}
