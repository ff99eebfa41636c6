/* Treats the earlier and the new rows of a file as two sites (new_rows.h). */
#include "tables/data/new_rows.h"

#include "tables/data/profile_sum.h"
#include "tables/data/site_comparison.h"
#include "tables/data/sites_in_file.h"

/* Gives a part the options of the file, and the columns that any site has confirmed. */
static p2p_status
complete_part(p2pi_profile *part, const p2pi_scan *scan, const p2pi_profile *pooled)
{
    part->scale = scan->profile.scale;
    part->missing = scan->profile.missing;
    part->options = scan->profile.options;
    for (size_t i = 0; i < part->count; i++) {
        p2pi_column_profile *c = &part->columns[i];

        c->unit = scan->profile.columns[i].unit;
        c->fit.is_confirmed |= pooled->columns[i > 0 ? p2pi_profile_find(pooled, c->name, i) : 0].fit.is_confirmed;
    }
    return p2pi_profile_index_names(part, scan->arena);
}

static p2p_status
compare(p2pi_difference *out, const p2pi_profile *rows, const p2pi_profile *reference)
{
    p2pi_differences found = { 0 };
    const p2p_status st = p2pi_site_compare(&found, rows, out->rank, reference, false);
    const p2pi_difference *d = p2pi_differences_contradiction(&found);

    if (d != NULL) {
        *out = *d;
        if (d->column > 0)
            out->column = (uint32_t)p2pi_profile_find(rows, reference->columns[d->column].name, d->column);
    }
    return st == P2P_ENOMEM ? st : P2P_OK;
}

p2p_status
p2pi_new_rows_split(p2pi_profile **parts, p2pi_scan *scan, size_t earlier, const p2pi_profile *pooled)
{
    const size_t count = earlier > 0 ? 2 : 1;
    uint32_t *owners = p2pi_arena_array(scan->arena, scan->rows, sizeof *owners);

    if (owners == NULL)
        return P2P_ENOMEM;
    for (size_t j = 0; j < scan->rows; j++)
        owners[j] = j < earlier ? P2PI_EARLIER_ROWS : P2PI_NEW_ROWS;
    P2P_TRY(p2pi_sites_in_file_profiles(parts, scan, owners, count, true));
    for (size_t k = 0; k < count; k++)
        P2P_TRY(complete_part(&(*parts)[k], scan, pooled));
    return P2P_OK;
}

p2p_status
p2pi_new_rows_find_contradiction(p2pi_difference *out, p2pi_scan *scan, size_t earlier, uint32_t rank,
                                 const p2pi_profile *pooled)
{
    p2pi_profile *parts;

    *out = (p2pi_difference){ 0, P2PI_DIFFERS_NOT, rank };
    if (earlier >= scan->rows || !scan->profile.fit.is_known ||
        p2pi_profile_compare(pooled, "the swarm", &scan->profile, "this node") != P2P_OK)
        return P2P_OK;
    P2P_TRY(p2pi_new_rows_split(&parts, scan, earlier, pooled));
    P2P_TRY(compare(out, &parts[P2PI_NEW_ROWS], pooled));
    if (earlier == 0 || out->kind != P2PI_DIFFERS_NOT)
        return P2P_OK;
    return compare(out, &parts[P2PI_NEW_ROWS], &parts[P2PI_EARLIER_ROWS]);
}
