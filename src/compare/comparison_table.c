/* Formats the results of a comparison as a text, Markdown or LaTeX table. */
#include "compare/comparison_table.h"

#include "core/base/decimal.h"
#include "core/base/text.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { METHOD, TUNED, TRIED, MEDIAN, INTERVAL, VERDICT, COLUMNS };
enum { CELL_SIZE = 1024, DIGITS_MIN = 3, DIGITS_MAX = 10, SEEDS_OF_INTERVAL = 6 };

typedef struct {
    char cells[COLUMNS][CELL_SIZE];
} table_row;

typedef struct {
    p2p_comparison_format format;
    int digits;
    table_row *rows; /* the head, and one row for each contestant */
    size_t count;
} table;

/* ---- cells */

static void
append_escaped(char *cell, p2p_comparison_format format, char c)
{
    const bool latex = format == P2P_COMPARISON_LATEX, markdown = format == P2P_COMPARISON_MARKDOWN;

    if (latex && strchr("<>|*", c) != NULL)
        p2pi_text_append(cell, CELL_SIZE, "${%c}$", c);
    else if (latex && c == '\\')
        p2pi_text_append(cell, CELL_SIZE, "\\textbackslash{}");
    else if (latex && strchr("^~", c) != NULL)
        p2pi_text_append(cell, CELL_SIZE, "\\textascii%s{}", c == '^' ? "circum" : "tilde");
    else if (latex && c == '[') /* after the end of a row, it would begin an optional argument */
        p2pi_text_append(cell, CELL_SIZE, "{[}");
    else if ((latex && strchr("#$%&_{}", c) != NULL) || (markdown && strchr("\\|*`", c) != NULL))
        p2pi_text_append(cell, CELL_SIZE, "\\%c", c);
    else
        p2pi_text_append(cell, CELL_SIZE, "%c", (unsigned char)c < ' ' ? ' ' : c);
}

static void
append_text(const table *t, char *cell, const char *text)
{
    for (; *text != '\0'; text++)
        if (t->format == P2P_COMPARISON_LATEX && strchr("<>", *text) != NULL && text[1] == '=')
            p2pi_text_append(cell, CELL_SIZE, "$\\%s$", *text++ == '<' ? "le" : "ge");
        else
            append_escaped(cell, t->format, *text);
}

/* Append a value with t->digits significant digits, but avoid an exponent for four- and five-digit numbers. */
static void
append_number(const table *t, char *cell, double value)
{
    const bool whole = fabs(value) >= 1000 && fabs(value) < 1e5 && t->digits <= 5;
    char text[40], *exponent;

    p2pi_print(text, sizeof text, whole ? "%.*f" : "%.*g", whole ? 0 : t->digits, value);
    if (t->format != P2P_COMPARISON_LATEX)
        p2pi_text_append(cell, CELL_SIZE, "%s", text);
    else if (isinf(value))
        p2pi_text_append(cell, CELL_SIZE, "$%s\\infty$", value < 0 ? "-" : "");
    else if ((exponent = strchr(text, 'e')) != NULL)
        p2pi_text_append(cell, CELL_SIZE, "$%.*s\\cdot10^{%ld}$", (int)(exponent - text), text,
                         strtol(exponent + 1, NULL, 10));
    else
        p2pi_text_append(cell, CELL_SIZE, "$%s$", text);
}

/* Returns enough significant digits to distinguish the median of every winner or loser from that of the first row. */
static int
digits_of(const p2p_standing *standings, size_t count)
{
    double digits = DIGITS_MIN;

    for (size_t i = 1; i < count; i++) {
        const double a = standings[0].score.median, b = standings[i].score.median;

        if (standings[i].verdict != P2P_UNDECIDED && a != b)
            digits = fmax(digits, 1 - floor(log10(fabs(a - b) / fmax(fabs(a), fabs(b)))));
    }
    return (int)fmin(digits, DIGITS_MAX);
}

static void
fill_head(const table *t, table_row *row, const char *measure, size_t seeds)
{
    const char *const titles[COLUMNS] = {
        "method",           "tuned", "tried", measure, seeds >= SEEDS_OF_INTERVAL ? "95% interval" : "range",
        "against the first"
    };

    for (size_t c = 0; c < COLUMNS; c++)
        append_text(t, row->cells[c], titles[c]);
}

static void
fill_row(const table *t, table_row *row, const p2p_standing *s, const char *tuned, bool is_first)
{
    static const char *const verdicts[] = { "loses", "undecided", "wins" };
    size_t tried = 0;

    for (size_t k = 0; k < s->candidate_count; k++)
        tried += !isnan(s->candidates[k].score);
    append_text(t, row->cells[METHOD], s->label);
    append_text(t, row->cells[TUNED], tried > 0 ? tuned : "not tuned");
    append_text(t, row->cells[TUNED], s->at_edge ? " (at the edge)" : "");
    p2pi_text_append(row->cells[TRIED], CELL_SIZE, "%zu", tried);
    append_number(t, row->cells[MEDIAN], s->score.median);
    append_number(t, row->cells[INTERVAL], s->score.low);
    append_text(t, row->cells[INTERVAL], " to ");
    append_number(t, row->cells[INTERVAL], s->score.high);
    if (!is_first)
        append_text(t, row->cells[VERDICT], verdicts[s->verdict - P2P_WORSE]);
}

/* ---- layout */

typedef struct {
    const char *rule, *bottom;          /* after the head, and after the last row */
    const char *first, *between, *last; /* around the cells of a row */
} layout;

static const layout layouts[] = {
    [P2P_COMPARISON_TEXT] = { "", "", "", "  ", "\n" },
    [P2P_COMPARISON_MARKDOWN] = { "| --- | --- | ---: | ---: | ---: | --- |\n", "", "| ", " | ", " |\n" },
    [P2P_COMPARISON_LATEX] = { "\\hline\n", "\\hline\n\\end{tabular}\n", "", " & ", " \\\\\n" },
};

static int
width_of(const table *t, size_t column)
{
    size_t width = 0;

    for (size_t r = 0; r < t->count; r++)
        if (strlen(t->rows[r].cells[column]) > width)
            width = strlen(t->rows[r].cells[column]);
    return (int)width;
}

/* Numbers are aligned to the right. A line of plain text does not end with blanks. */
static void
append_row(const table *t, char *out, size_t capacity, const table_row *row)
{
    const layout *l = &layouts[t->format];
    const size_t columns = t->format == P2P_COMPARISON_TEXT && row->cells[VERDICT][0] == '\0' ? VERDICT : COLUMNS;

    for (size_t c = 0; c < columns; c++) {
        const int width = c == VERDICT ? 0 : width_of(t, c);

        p2pi_text_append(out, capacity, "%s%*s", c == 0 ? l->first : l->between, c < TRIED ? -width : width,
                         row->cells[c]);
    }
    p2pi_text_append(out, capacity, "%s", l->last);
}

/* The measure has its own line, because a page is narrow. */
static void
begin_latex(const table *t, char *out, size_t capacity, const char *measure)
{
    char cell[CELL_SIZE] = "";

    append_text(t, cell, measure);
    p2pi_text_append(out, capacity, "\\begin{tabular}{llrrrl}\n\\hline\n& & & \\multicolumn{2}{c}{%s} & \\\\\n",
                     cell);
}

char *
p2pi_comparison_table(const p2p_standing *standings, const p2pi_tuned_text *tuned, size_t count,
                      p2p_comparison_format format, const char *measure)
{
    const table t = { .format = format,
                      .digits = digits_of(standings, count),
                      .rows = calloc(count + 1, sizeof(table_row)),
                      .count = count + 1 };
    const size_t capacity = (count + 2) * sizeof(table_row);
    char *out = t.rows != NULL ? calloc(capacity, 1) : NULL;

    if (out != NULL) {
        fill_head(&t, t.rows, format == P2P_COMPARISON_LATEX ? "median" : measure, standings->seeds);
        for (size_t i = 0; i < count; i++)
            fill_row(&t, &t.rows[i + 1], &standings[i], tuned[i].s, i == 0);
        if (format == P2P_COMPARISON_LATEX)
            begin_latex(&t, out, capacity, measure);
        for (size_t r = 0; r < t.count; r++) {
            append_row(&t, out, capacity, &t.rows[r]);
            p2pi_text_append(out, capacity, "%s", r == 0 ? layouts[format].rule : "");
        }
        p2pi_text_append(out, capacity, "%s", layouts[format].bottom);
    }
    free(t.rows);
    return out;
}
