/* Describes how a file was read (data_summary.h). */
#include "tables/data/data_summary.h"

#include "core/base/text.h"

#include <math.h>
#include <stdio.h>

enum { LISTED = 4 };
static const double apart = 1e3; /* ratio of the sizes of two features that makes first-order methods slow */

/* ---- the summary */

/* Integer labels with more than one gap in their range are probably not classes. */
static size_t
count_classes(const p2pi_profile *p)
{
    const p2pi_class_list *c = &p->classes;

    return c->count > 0 && c->values[c->count - 1] - c->values[0] <= (double)c->count ? c->count
                                                                                      : p->columns[0].level_count;
}

static void
add_label(char *line, const p2pi_scan *s)
{
    const size_t k = p2pi_scan_is_table(s) ? s->table.roles.used[0] : 0, classes = count_classes(&s->profile);
    const p2pi_grid *grid = &s->table.grid;

    if (k == P2PI_NO_COLUMN)
        p2pi_text_append(line, P2PI_NOTICE_MAX, "no labels");
    else if (classes > 0)
        p2pi_text_append(line, P2PI_NOTICE_MAX, "%zu class%s", classes, classes == 1 ? "" : "es");
    else
        p2pi_text_append(line, P2PI_NOTICE_MAX, "numeric labels");
    if (!p2pi_scan_is_table(s) || k == P2PI_NO_COLUMN)
        return;
    p2pi_text_append(line, P2PI_NOTICE_MAX, " in column %s", p2pi_column_title(grid, k).s);
    if (k == 0 || k + 1 == grid->width)
        p2pi_text_append(line, P2PI_NOTICE_MAX, " (%s)", k == 0 ? "first" : "last");
}

static bool
has_decimal_comma(const p2pi_scan *s)
{
    for (size_t i = 0; s->table.grid.sheet != NULL && i < s->profile.count; i++) {
        const p2pi_number_format *format = p2pi_grid_format(&s->table.grid, s->table.roles.used[i]);

        if (format != NULL && format->decimal == ',' && s->profile.columns[i].count > 0)
            return true;
    }
    return false;
}

static void
write_summary(char *line, const p2pi_scan *s, size_t features)
{
    const size_t columns = s->profile.count - 1;
    const p2pi_grid *grid = &s->table.grid;

    add_label(line, s);
    p2pi_text_append(line, P2PI_NOTICE_MAX, ", %zu feature%s", features, p2pi_plural(features));
    if (columns > 0 && columns != features)
        p2pi_text_append(line, P2PI_NOTICE_MAX, " from %zu column%s", columns, p2pi_plural(columns));
    p2pi_text_append(line, P2PI_NOTICE_MAX, ", %zu row%s", s->rows, p2pi_plural(s->rows));
    if (grid->sheet != NULL)
        p2pi_text_append(line, P2PI_NOTICE_MAX, ", %s", grid->names != NULL ? "header" : "no header");
    p2pi_text_append(line, P2PI_NOTICE_MAX, ", %s%s", p2pi_scan_is_table(s) ? grid->dialect : "LIBSVM",
                     has_decimal_comma(s) ? ", decimal comma" : "");
}

/* ---- notices */

static bool
is_guessed_text(const p2pi_scan *s, size_t i)
{
    return p2pi_scan_levels(s, i)->count > 0 && s->table.roles.types[s->table.roles.used[i]] == P2PI_WORDS;
}

static void
report_categories(p2pi_guesses *out, const p2pi_scan *s)
{
    char list[P2PI_NOTICE_MAX] = "";
    size_t count = 0;

    for (size_t i = 0; i < s->profile.count; i++) {
        const size_t levels = p2pi_scan_levels(s, i)->count;

        if (i > 0 && is_guessed_text(s, i) && count++ < LISTED)
            p2pi_text_append(list, sizeof list, "%s%s (%zu)", count > 1 ? ", " : "",
                             p2pi_column_title(&s->table.grid, s->table.roles.used[i]).s, levels);
    }
    if (count > 0)
        p2pi_guess(out,
                   "text is read as categories, with one feature for each level, in column%s %s%s; skip=COLUMN "
                   "leaves a column out",
                   p2pi_plural(count), list, count > LISTED ? " and others" : "");
}

static void
report_skipped(p2pi_guesses *out, p2pi_skipped_lines lines, const char *what)
{
    if (lines.count == 1)
        p2pi_guess(out, "line %zu is left out as %s; rows=all keeps it", lines.first, what);
    else if (lines.count > 1)
        p2pi_guess(out, "line %zu and %zu more are each left out as %s; rows=all keeps them", lines.first,
                   lines.count - 1, what);
}

static void
report_sheet(p2pi_guesses *out, const p2pi_scan *s)
{
    const p2pi_sheet *sheet = s->table.grid.sheet;
    char list[P2PI_NOTICE_MAX] = "";
    size_t count = 0;

    report_skipped(out, sheet->skipped.totals, "a totals row");
    report_skipped(out, sheet->skipped.notes, "a note");
    report_skipped(out, sheet->skipped.headers, "a repeated header");
    for (size_t i = 0; i < s->profile.count && !s->table.for_schema; i++)
        if (s->profile.columns[i].unit != NULL && count++ < LISTED)
            p2pi_text_append(list, sizeof list, "%s%.42s (%s)", count > 1 ? ", " : "",
                             p2pi_column_title(&s->table.grid, s->table.roles.used[i]).s, s->profile.columns[i].unit);
    if (count > 0)
        p2pi_guess(out, "numbers are read without their unit in column%s %s%s; text=COLUMN reads them as categories",
                   p2pi_plural(count), list, count > LISTED ? " and others" : "");
}

static void
report_cells(p2pi_guesses *out, const p2pi_table *table)
{
    const p2pi_table_counts *c = &table->counts;

    if (c->dropped > 0)
        p2pi_guess(out, "%zu of %zu rows %s dropped because of missing values", c->dropped, c->rows,
                   c->dropped == 1 ? "is" : "are");
    if (c->weightless > 0)
        p2pi_guess(out, "%zu of %zu rows %s left out because the weight or the number of trials is 0", c->weightless,
                   c->rows, c->weightless == 1 ? "is" : "are");
    if (c->gaps > 0)
        p2pi_guess(out,
                   "%zu missing value%s: a number is replaced by its column mean, and a category gets no level (the "
                   "reference level, in an unpenalised fit); missing=drop leaves such rows out",
                   c->gaps, p2pi_plural(c->gaps));
}

/* Warns if the features differ greatly in magnitude, ignoring those that are 0 in all rows. */
static void
report_sizes(char *line, const p2pi_ranges *r)
{
    double largest = 0, smallest = INFINITY;
    size_t most = 0, least = 0;

    for (size_t k = 0; k < r->cols; k++) {
        const double size = fmax(-r->low[k], r->high[k]);

        if (size > largest)
            largest = size, most = k;
        if (size > 0 && size < smallest)
            smallest = size, least = k;
    }
    if (largest >= apart * smallest)
        p2pi_text_append(line, P2PI_NOTICE_MAX,
                         "feature %zu reaches %.3g, feature %zu only %.3g, which slows convergence: scale=standard "
                         "standardises them, skip leaves columns out; see p2popt-data(7)",
                         most + 1, largest, least + 1, smallest);
}

void
p2pi_scan_interpret(const p2pi_scan *scan, size_t features, p2pi_interpretation *out)
{
    *out = (p2pi_interpretation){ .guesses = scan->guesses, .names_are_cells = scan->table.grid.names_are_cells };
    for (size_t i = 1; p2pi_scan_is_table(scan) && i < scan->table.roles.count; i++)
        out->label_place += scan->table.roles.used[i] < scan->table.roles.used[0];
    write_summary(out->summary, scan, features);
    snprintf(out->identifier, sizeof out->identifier, "%s", scan->identifiers.of_rows.s);
    if (out->identifier[0] != '\0')
        p2pi_guess(&out->guesses, "column %s seems to identify the rows; skip=COLUMN leaves it out", out->identifier);
    report_categories(&out->guesses, scan);
    report_cells(&out->guesses, &scan->table);
    if (scan->table.grid.sheet != NULL)
        report_sheet(&out->guesses, scan);
}

void
p2pi_data_summarise(p2p_data *data, const p2pi_scan *scan)
{
    data->whole->is_user_table = p2pi_origin_is_user_table(&scan->origin);
    p2pi_scan_interpret(scan, data->schema.features, &data->whole->read);
    if (p2pi_scan_is_table(scan) && data->schema.scale == P2P_SCALE_NONE)
        report_sizes(data->whole->unequal, &data->whole->ranges);
}
