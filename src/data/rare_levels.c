#include "data/rare_levels.h"

#include "base/token.h"
#include "data/categories.h"

/* column: in the grid of a table. */
static int
is_listed(const p2pi_scan *scan, size_t column, const char *name, const char *allowed)
{
    p2pi_span list = p2pi_span_of(allowed != NULL ? allowed : ""), word;
    size_t number;

    while (p2pi_next_word(&list, &word))
        if ((name != NULL && p2pi_span_is(word, name)) ||
            (p2pi_scan_is_table(scan) && p2pi_token_size(word, 1, scan->table.grid.width, &number) &&
             number - 1 == column))
            return 1;
    return 0;
}

int
p2pi_level_limit_covers(p2pi_level_limit limit, const p2pi_scan *scan, size_t column)
{
    const p2pi_grid *grid = &scan->table.grid;

    return limit.rows > 1 &&
           !is_listed(scan, column, grid->names != NULL ? grid->names[column] : NULL, limit.allowed);
}

int
p2pi_level_limit_applies(p2pi_level_limit limit, const p2pi_scan *scan, size_t i)
{
    const size_t column = p2pi_scan_is_table(scan) ? scan->table.roles.used[i] : P2PI_NO_COLUMN;

    return limit.rows > 1 && !is_listed(scan, column, scan->profile.columns[i].name, limit.allowed) &&
           !(i == 0 && is_listed(scan, column, "label", limit.allowed));
}

/* A weight or an offset changes the Hessian, but not the sums of the columns. Their difference shows unusual rows. */
static int
find_rare_auxiliary(p2pi_rare_level *out, const p2pi_scan *scan, p2pi_level_limit limit, size_t kind)
{
    const p2pi_codes *codes = &scan->auxiliary[kind];
    const p2pi_grid *grid = &scan->table.grid;
    const size_t *columns = scan->table.roles.auxiliary;
    const size_t column = columns[kind] != P2PI_NO_COLUMN ? columns[kind] : columns[P2PI_EXPOSURES];

    for (size_t k = 0; k < codes->count && codes->count > 1 && codes->count <= P2PI_CODES_MAX; k++)
        if (scan->rows - codes->of[k].rows < limit.rows && p2pi_level_limit_covers(limit, scan, column)) {
            strcpy(out->level, "the set of unusual values");
            out->column = p2pi_column_title(grid, column);
            return 1;
        }
    return 0;
}

void
p2pi_rare_level_find(p2pi_rare_level *out, const p2pi_scan *scan, p2pi_level_limit limit)
{
    *out = (p2pi_rare_level){ { "" }, "", 0, 0 };
    if (limit.rows > 1 && scan->table.grid.names_are_cells &&
        !is_listed(scan, P2PI_NO_COLUMN, "header", limit.allowed)) {
        *out = (p2pi_rare_level){ { "header" }, "", 1, 0 };
        return;
    }
    for (size_t kind = 0; kind < P2PI_AUXILIARIES; kind++)
        if (find_rare_auxiliary(out, scan, limit, kind))
            return;
    for (size_t i = 0; i < scan->profile.count; i++) {
        const p2pi_categories categories = p2pi_categories_of(scan, i);
        const size_t rare = p2pi_category_below(&categories, limit.rows);

        if (rare == categories.count || !p2pi_level_limit_applies(limit, scan, i))
            continue;
        out->is_missing = p2pi_category_is_missing(&categories, rare);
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
                                      "as names: use header=no, or start that node with `allow_rare` header");
    if (self->is_missing)
        return p2p_fail(P2P_EREFUSED,
                        "column %s has fewer than %zu missing values, whose rows can identify a person: use "
                        "missing=drop, or start that node with `allow_rare` %s",
                        self->column.s, limit.rows, self->column.s);
    return p2p_fail(
        P2P_EREFUSED,
        "column %s has a level with fewer than %zu rows, which can identify a person: leave the column out "
        "with skip=COLUMN, merge such levels, or start that node with `allow_rare` %s",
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
