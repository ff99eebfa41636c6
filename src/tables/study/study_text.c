/* Formats the results of a study as human-readable text. */
#include "core/base/decimal.h"
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/text.h"
#include "tables/study/study_tables.h"

#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

static int
characters_of(const char *text)
{
    int count = 0;

    for (; *text != '\0'; text++)
        count += ((unsigned char)*text & 0xc0) != 0x80;
    return count;
}

/* ---- grids */

/** Returns the text of a cell. Line 0 is the heading. */
typedef p2p_text cell_fn(const void *grid, size_t line, size_t column);

/* The first `names` columns are flush left. */
static p2p_status
put_grid(FILE *out, cell_fn *cell, const void *grid, size_t lines, size_t columns, size_t names)
{
    int *widths = calloc(columns, sizeof *widths);

    if (widths == NULL)
        return p2pi_fail_memory("study", columns * sizeof *widths);
    for (size_t i = 0; i < lines * columns; i++)
        widths[i % columns] = (int)fmax(widths[i % columns], characters_of(cell(grid, i / columns, i % columns).s));
    for (size_t i = 0; i < lines * columns; i++) {
        const size_t k = i % columns;
        const p2p_text text = cell(grid, i / columns, k);
        const int space = widths[k] - characters_of(text.s);

        fprintf(out, "%*s%s%*s%s", k < names ? 0 : space, "", text.s, k < names ? space : 0, "",
                k + 1 < columns ? "  " : "\n");
    }
    free(widths);
    return P2P_OK;
}

static p2p_text
joined(const char *name, const char *level)
{
    p2p_text text = { "" };

    p2pi_text_append(text.s, sizeof text.s, "%s%s%s", name, level != NULL ? "=" : "", level != NULL ? level : "");
    return text;
}

/* ---- Table 1 */

static p2p_text
table1_cell(const void *grid, size_t line, size_t column)
{
    const p2pi_table1 *t = grid;
    p2pi_table1_cell c;
    p2p_text text;

    if (column == 0 && line < 2)
        return joined(line == 0 ? "" : "rows", NULL);
    if (column == 0)
        return joined(t->lines[line - 1].column, t->lines[line - 1].level);
    c = p2pi_table1_at(t, line > 0 ? line - 1 : 0, column - 1);
    if (line == 0)
        return joined(c.group != NULL ? t->by : "all", c.group);
    if (!isnan(c.deviation))
        p2pi_print(text.s, sizeof text.s, "%.*g (%.*g)", fabs(c.mean) < 1e3 ? 4 : 6, c.mean,
                   c.deviation < 1e3 ? 3 : 6, c.deviation);
    else if (!isnan(c.percent))
        p2pi_print(text.s, sizeof text.s, "%.0f (%.1f %%)", c.rows, c.percent);
    else
        p2pi_print(text.s, sizeof text.s, line == 1 ? "%.0f" : "-", c.rows);
    return text;
}

static p2p_status
put_table1(FILE *out, const p2p_study *self)
{
    const p2pi_table1 *t = &self->table1;

    if (self->lacks_table1)
        fputs("\nTable 1 has no result: a site refused to release it and logged the reason\n", out);
    if (t->line_count == 0)
        return P2P_OK;
    fputs("\nTable 1: mean (standard deviation), or rows (percent)\n", out);
    P2P_TRY(put_grid(out, table1_cell, t, 1 + t->line_count, 1 + p2pi_table1_width(t), 1));
    if (p2pi_table1_caveat(t) != NULL)
        fprintf(out, "caveat: %s\n", p2pi_table1_caveat(t));
    return P2P_OK;
}

/* ---- models and tests */

static p2p_status
put_model(FILE *out, const p2p_study *self, size_t i)
{
    const p2pi_study_model *m = &self->plan->models[i];
    const p2p_statistics *table = &self->tables[i];
    const size_t cap = P2P_STATISTICS_LINE * (table->term_count + table->caveat_count + 6);
    char *text;

    fprintf(out, "\n%s: %s%s%s\n", m->name, m->formula, m->where != NULL ? ", where " : "", m->subgroup);
    if (self->fits[i].stage != P2PI_FIT_DONE) {
        fprintf(out, "no result: %s\n", self->fits[i].failure);
        return P2P_OK;
    }
    if ((text = malloc(cap)) == NULL)
        return p2pi_fail_memory("study", cap);
    p2p_statistics_format(table, table->term_count, text, cap);
    fputs(text, out);
    free(text);
    return P2P_OK;
}

static p2p_text
test_cell(const void *grid, size_t line, size_t column)
{
    static const char *const heading[] = { "model", "against", "test", "degrees", "statistic", "p-value" };
    const p2pi_nested_test *t = (const p2pi_nested_test *)grid + (line > 0 ? line - 1 : 0);
    const char *const names[] = { t->small, t->large, t->kind != NULL ? t->kind : "none: robust errors" };
    const double numbers[] = { (double)t->degrees, t->statistic, t->p_value };
    p2p_text text = { "-" };

    if (line == 0 || column < 3)
        return joined(line == 0 ? heading[column] : names[column], NULL);
    if (!isnan(numbers[column - 3]))
        p2pi_print(text.s, sizeof text.s, column == 5 ? "%.3g" : "%.4g", numbers[column - 3]);
    return text;
}

static p2p_status
put_tests(FILE *out, const p2p_study *self)
{
    const size_t most = self->plan->model_count * self->plan->model_count;
    p2pi_nested_test *tests = calloc(most, sizeof *tests);
    size_t count = 0;
    p2p_status st = P2P_OK;

    if (tests == NULL)
        return p2pi_fail_memory("study", most * sizeof *tests);
    for (size_t cursor = 0; p2pi_study_next_test(self, &cursor, &tests[count]);)
        count++;
    if (count > 0) {
        fputs("\nTests between nested models\n", out);
        st = put_grid(out, test_cell, tests, 1 + count, 6, 3);
    }
    free(tests);
    return st;
}

static void
put_gaps(FILE *out, const p2p_study *self)
{
    size_t named = 0;

    for (size_t i = 0; i < self->plan->column_count; i++)
        if (self->gaps[i] > 0)
            fprintf(out, "%s%zu in %s", named++ == 0 ? ": " : ", ", self->gaps[i], self->plan->columns[i].name);
    fputc('\n', out);
}

static p2p_status
put_study(FILE *out, const p2p_study *self)
{
    fprintf(out, "A study with %s sums, of %zu complete rows: ", self->is_exact ? "exact" : "noisy", self->rows);
    for (size_t rank = 0; rank < self->setup.sites; rank++)
        fprintf(out, "%s%zu of %s", rank > 0 ? ", " : "", self->site_rows[rank], self->setup.names[rank]);
    fprintf(out, "\nRows left out: %zu outside the cohort, %zu with a missing value", self->outside,
            self->incomplete);
    put_gaps(out, self);
    P2P_TRY(put_table1(out, self));
    for (size_t i = 0; i < self->plan->model_count; i++)
        P2P_TRY(put_model(out, self, i));
    return put_tests(out, self);
}

p2p_status
p2p_study_format(const p2p_study *self, char **text)
{
    size_t len = 0;
    FILE *out;
    p2p_status st;
    bool failed;

    if (text != NULL)
        *text = NULL;
    if (self == NULL || text == NULL)
        return p2pi_fail_null(__func__);
    if ((out = open_memstream(text, &len)) == NULL)
        return p2pi_fail_memory("study", BUFSIZ);
    st = put_study(out, self);
    failed = ferror(out) != 0;
    if ((fclose(out) != 0 || failed || *text == NULL) && st == P2P_OK)
        st = p2pi_fail_memory("study", len);
    if (st != P2P_OK) {
        free(*text);
        *text = NULL;
    }
    return st;
}
