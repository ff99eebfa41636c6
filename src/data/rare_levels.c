#include "data/rare_levels.h"

#include "base/token.h"
#include "data/categories.h"

static int
is_allowed(const p2pi_scan *scan, size_t i, const char *allowed)
{
    const char *name = scan->profile.columns[i].name;
    p2pi_span list = p2pi_span_of(allowed != NULL ? allowed : ""), word;
    size_t number;

    while (p2pi_next_word(&list, &word))
        if ((name != NULL && p2pi_span_is(word, name)) || (i == 0 && p2pi_span_is(word, "label")) ||
            (p2pi_scan_is_table(scan) && p2pi_token_size(word, 1, scan->table.grid.width, &number) &&
             number - 1 == scan->table.roles.used[i]))
            return 1;
    return 0;
}

static int
allows_header(const char *allowed)
{
    p2pi_span list = p2pi_span_of(allowed != NULL ? allowed : ""), word;

    while (p2pi_next_word(&list, &word))
        if (p2pi_span_is(word, "header"))
            return 1;
    return 0;
}

int
p2pi_level_limit_applies(p2pi_level_limit limit, const p2pi_scan *scan, size_t i)
{
    return limit.rows > 1 && !is_allowed(scan, i, limit.allowed);
}

void
p2pi_rare_level_find(p2pi_rare_level *out, const p2pi_scan *scan, p2pi_level_limit limit)
{
    *out = (p2pi_rare_level){ { "" }, "", 0 };
    if (limit.rows > 1 && scan->table.grid.names_are_cells && !allows_header(limit.allowed)) {
        *out = (p2pi_rare_level){ { "header" }, "", 1 };
        return;
    }
    for (size_t i = 0; i < scan->profile.count; i++) {
        const p2pi_categories categories = p2pi_categories_of(scan, i);
        const size_t rare = p2pi_category_below(&categories, limit.rows);

        if (rare == categories.count || !p2pi_level_limit_applies(limit, scan, i))
            continue;
        p2pi_category_mention(&categories, rare, out->level, sizeof out->level);
        out->column = p2pi_scan_is_table(scan) ? p2pi_column_title(&scan->table.grid, scan->table.roles.used[i])
                                               : (p2pi_title){ "label" };
        return;
    }
}

p2p_status
p2pi_rare_level_refuse(const p2pi_rare_level *self, p2pi_level_limit limit)
{
    if (self->is_header)
        return p2p_fail(P2P_EREFUSED, "the first line of its table looks like a row, which must not leave the site "
                                      "as names: use header=no, or start that node with --allow-rare header");
    return p2p_fail(
        P2P_EREFUSED,
        "column %s has a level with fewer than %zu rows, which can identify a person: leave the column out "
        "with skip=COLUMN, merge such levels, or start that node with --allow-rare %s",
        self->column.s, limit.rows, self->column.s);
}

void
p2pi_rare_codes_forget(p2pi_profile *profile, p2pi_level_limit limit)
{
    for (p2pi_column_profile *c = profile->columns; c < profile->columns + profile->count; c++) {
        size_t kept = 0;

        for (size_t k = 0; k < c->tally_count; k++)
            if (c->level_count > 0 || c->tallies[k].rows >= limit.rows)
                c->tallies[kept++] = c->tallies[k];
        c->tally_count = kept;
    }
}
