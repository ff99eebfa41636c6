/*
 * Applies the comparison between sites (site_comparison.h) to a single file that is partitioned with shard=column
 * (sites_in_file.h).
 */
#include "tables/data/sites_in_file.h"

#include "tables/data/profile_sum.h"
#include "tables/data/site_comparison.h"

#include <math.h>

/* The arrays have an entry for each site and column. */
typedef struct {
    p2pi_scan *scan;
    const uint32_t *owners;
    size_t count; /* of the sites */
    p2pi_profile *sites;
    p2pi_codes *codes;
    uint64_t **level_rows; /* by the number of a level; NULL: the column has numbers */
    p2pi_site_fit **fits;  /* of each site; NULL: they are not wanted */
    size_t seen;
} census;

static p2p_status
allocate_census(census *self)
{
    const p2pi_scan *s = self->scan;
    const size_t count = s->profile.count;

    self->sites = p2pi_arena_array(s->arena, self->count, sizeof *self->sites);
    self->codes = p2pi_arena_array(s->arena, self->count * count, sizeof *self->codes);
    self->level_rows = p2pi_arena_array(s->arena, self->count * count, sizeof *self->level_rows);
    for (size_t k = 0; k < self->count && p2pi_arena_status(s->arena) == P2P_OK; k++) {
        self->sites[k] = (p2pi_profile){ .count = count };
        self->sites[k].columns = p2pi_arena_array(s->arena, count, sizeof *self->sites[k].columns);
        for (size_t i = 0; i < count; i++)
            if (p2pi_scan_levels(s, i)->count > 0)
                self->level_rows[k * count + i] =
                    p2pi_arena_array(s->arena, p2pi_scan_levels(s, i)->count, sizeof(uint64_t));
    }
    return p2pi_arena_status(s->arena);
}

/* The file may have changed after the scan. */
static p2p_status
add_row(void *user, const p2pi_record *row)
{
    census *self = user;
    const p2pi_scan *s = self->scan;
    const size_t j = self->seen++, count = s->profile.count;

    if (j >= s->rows)
        return P2P_OK;
    self->sites[self->owners[j]].rows++;
    if (self->fits != NULL)
        p2pi_site_fit_add(self->fits[self->owners[j]], row);
    for (size_t i = 0, at = self->owners[j] * count; i < count; i++, at++) {
        const double value = i == 0 ? row->label : row->values[i - 1];

        if (self->level_rows[at] != NULL && value < (double)s->profile.columns[i].level_count)
            self->level_rows[at][(size_t)value]++;
        if (self->level_rows[at] != NULL || isnan(value))
            continue;
        p2pi_profile_add(&self->sites[self->owners[j]].columns[i], value);
        if (self->codes[at].count <= P2PI_CODES_MAX)
            p2pi_codes_add(&self->codes[at], value);
    }
    return P2P_OK;
}

static p2p_status
tally_levels(const p2pi_levels *levels, const uint64_t *rows, p2pi_column_profile *c, p2pi_arena *arena)
{
    uint64_t values = 0;

    if ((c->tallies = p2pi_arena_array(arena, levels->count, sizeof *c->tallies)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < levels->count; k++)
        values += rows[k];
    for (const p2pi_level *level = levels->sorted; level < levels->sorted + levels->count; level++)
        if (rows[level->number] > 0)
            c->tallies[c->tally_count++] = (p2pi_tally){ level->word, rows[level->number], values };
    return p2pi_profile_set_levels(c, arena);
}

static p2p_status
complete_site(census *self, size_t k)
{
    const p2pi_scan *s = self->scan;

    for (size_t i = 0, at = k * s->profile.count; i < s->profile.count; i++, at++) {
        p2pi_column_profile *c = &self->sites[k].columns[i];

        c->name = s->profile.columns[i].name;
        p2pi_profile_set_within_site_spread(c);
        if (self->level_rows[at] != NULL)
            P2P_TRY(tally_levels(p2pi_scan_levels(s, i), self->level_rows[at], c, s->arena));
        else
            P2P_TRY(p2pi_codes_tally(&self->codes[at], c, s->arena));
    }
    if (self->fits != NULL)
        p2pi_site_fit_finish(self->fits[k], &self->sites[k]);
    return P2P_OK;
}

p2p_status
p2pi_sites_in_file_profiles(p2pi_profile **out, p2pi_scan *scan, const uint32_t *owners, size_t count, bool fits)
{
    census self = { .scan = scan, .owners = owners, .count = count };

    if (fits && (self.fits = p2pi_arena_array(scan->arena, count, sizeof(p2pi_site_fit *))) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; fits && k < count; k++)
        P2P_TRY(p2pi_site_fit_new(&self.fits[k], &scan->table, scan->arena));
    P2P_TRY(allocate_census(&self));
    P2P_TRY(p2pi_scan_read(scan, add_row, &self));
    for (size_t k = 0; k < count; k++)
        P2P_TRY(complete_site(&self, k));
    *out = self.sites;
    return P2P_OK;
}

static p2p_status
compare_sites_with_pool(p2pi_scan *s, bool fits, p2pi_differences *out)
{
    p2pi_profile *sites;

    P2P_TRY(p2pi_sites_in_file_profiles(&sites, s, s->sites, s->site_count, fits));
    p2pi_profile sum = sites[0];

    if ((sum.columns = p2pi_arena_array(s->arena, sum.count, sizeof *sum.columns)) == NULL)
        return P2P_ENOMEM;
    memcpy(sum.columns, sites[0].columns, sum.count * sizeof *sum.columns);
    for (size_t k = 1; k < s->site_count; k++)
        P2P_TRY(p2pi_profile_sum(&sum, "the other sites", &sites[k], s->site_names[k], s->arena));
    for (size_t k = 0; k < s->site_count; k++)
        P2P_TRY(p2pi_site_compare(out, &sites[k], (uint32_t)k, &sum, true));
    return P2P_OK;
}

p2p_status
p2pi_sites_in_file_compare(p2pi_scan *scan, const p2pi_differences *known, bool is_robust, p2p_data *data)
{
    p2pi_differences *found = p2pi_arena_array(data->whole->arena, 1, sizeof *found);
    char text[P2PI_NOTICE_MAX];

    if (found == NULL)
        return P2P_ENOMEM;
    *found = *known;
    if (scan->site_count > 1)
        P2P_TRY(compare_sites_with_pool(scan, !is_robust, found));
    data->differences = found;
    for (size_t i = 0; i < found->count; i++)
        if (p2pi_differences_explain(found, i, &data->schema, text))
            p2pi_guess(&data->whole->read.guesses, "%s", text);
    return P2P_OK;
}
