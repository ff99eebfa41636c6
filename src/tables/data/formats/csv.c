/* Presents a file of delimited text as tabular data, and reports what the reader (sheet.h) has guessed. */
#include "tables/data/formats/csv_header.h"
#include "tables/data/formats/lines.h"
#include "tables/data/table/cells.h"

#include <string.h>

static const char *const suffixes[] = { ".csv.gz", ".csv", ".tsv.gz", ".tsv", NULL };

/* In the order of the choices of the options `delimiter` and `decimal`, after "auto". */
static const char delimiters[] = ",;\t |", decimals[] = ".,";
static const char *const delimiter_names[] = { "comma", "semicolon", "tab", "space", "bar" };

static const char *
name_of(char delimiter)
{
    const char *found = strchr(delimiters, delimiter);

    return found != NULL ? delimiter_names[found - delimiters] : "the delimiter after sep=";
}

static p2p_status
read_lines(const void *input, p2pi_visit_line *visit, void *user)
{
    return p2pi_lines_read(input, suffixes, visit, user);
}

static bool
is_missing(const void *input, const char *text)
{
    return p2pi_cell_is_missing(text, ((const p2pi_input *)input)->param.na.s) || p2pi_cell_is_marker(text);
}

static void
report_layout(const p2pi_grid *grid)
{
    const p2pi_sheet *sheet = grid->sheet;

    if (sheet->other_delimiter != 0)
        p2pi_guess(grid->guesses, "the delimiter is read as %s; delimiter=%s also fits the first lines",
                   grid->dialect, name_of(sheet->other_delimiter));
    if (sheet->titles > 0)
        p2pi_guess(grid->guesses, "the table begins in line %zu, and the text above it is left out",
                   sheet->head->line);
    if (sheet->has_header && sheet->header_count > 1)
        p2pi_guess(grid->guesses, "line %zu is read as part of the header; rows=all reads it as a row",
                   sheet->head[1].line);
    /* numpy.savetxt writes this prefix, but it could also be part of a name, as in "# visits". */
    if (sheet->has_header && sheet->head->is_comment)
        p2pi_guess(grid->guesses, "the \"# \" before the first name is left out; quotes around the name keep it");
}

/* Empty columns before a header stay as columns without names, so that options count columns as a spreadsheet does. */
static p2p_status
csv_open(p2pi_grid *grid)
{
    const p2pi_table_param *param = &grid->input->param;
    p2pi_sheet *sheet = grid->sheet = p2pi_arena_take(grid->arena, sizeof *sheet);

    if (sheet == NULL)
        return P2P_ENOMEM;
    *sheet = (p2pi_sheet){ .path = grid->input->path,
                           .read_lines = read_lines,
                           .file = grid->input,
                           .is_missing = is_missing,
                           .known = grid->expected,
                           .delimiter = param->delimiter != P2PI_GUESSED ? delimiters[param->delimiter - 1] : '\0',
                           .decimal = param->decimal != P2PI_GUESSED ? decimals[param->decimal - 1] : '\0',
                           .keeps_all_rows = param->rows != P2PI_GUESSED,
                           .arena = grid->arena };
    P2P_TRY(p2pi_sheet_open(sheet));
    grid->dialect = name_of(sheet->delimiter);
    P2P_TRY(p2pi_csv_header(grid));
    if (grid->names != NULL) {
        sheet->width += sheet->left;
        sheet->left = 0;
    }
    P2P_TRY(p2pi_sheet_begin(sheet, grid->names != NULL));
    grid->width = sheet->width;
    report_layout(grid);
    return P2P_OK;
}

static p2p_status
csv_read(const p2pi_grid *grid, p2pi_visit_cells *visit, void *user)
{
    return p2pi_sheet_read(grid->sheet, visit, user);
}

static const p2p_option options[] = {
    P2PI_TABLE_OPTIONS,
    P2PI_TABLE_OPTION(delimiter, P2P_OPT_CHOICE, "auto", "auto|comma|semicolon|tab|space|bar", "column separator"),
    P2PI_TABLE_OPTION(header, P2P_OPT_CHOICE, "auto", "auto|yes|no", "whether the first line names the columns"),
    P2PI_TABLE_OPTION(rows, P2P_OPT_CHOICE, "auto", "auto|all", "all: keep what looks like totals, notes or headers"),
    P2PI_TABLE_OPTION(decimal, P2P_OPT_CHOICE, "auto", "auto|point|comma", "decimal mark"),
    P2PI_TABLE_OPTION(encoding, P2P_OPT_TEXT, "UTF-8", NULL, "character encoding, as for iconv"),
    P2PI_TABLE_OPTION(na, P2P_OPT_TEXT, "", NULL, "words that mark a missing value, replacing the defaults"),
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
const p2pi_format p2pi_format_csv = {
    .entry = { .name = "csv",
               .help = "delimited text with one row per line",
               .source = "RFC 4180",
               .options = options,
               .param_size = sizeof(p2pi_table_param) },
    .suffixes = suffixes,
    .open = csv_open,
    .read_cells = csv_read,
};
