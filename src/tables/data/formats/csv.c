/* Reader for delimited text files whose columns are separated by commas, semicolons, tabs or spaces. */
#include "tables/data/formats/csv_fields.h"
#include "tables/data/formats/csv_header.h"
#include "tables/data/formats/lines.h"
#include "tables/data/table/cells.h"

#include <string.h>

/* In the order of the choices of the `delimiter` option, after "auto". */
static const char delimiters[] = { ',', ';', '\t', ' ' };
static const char *const delimiter_names[] = { "comma", "semicolon", "tab", "space" };

enum { DELIMITERS = sizeof delimiters, SAMPLE = 20 };

/* ---- the delimiter */

/* The result of one delimiter on the first records. */
typedef struct {
    size_t records, width; /* width: fields of the first record */
    size_t regular;        /* records with this width, or with a row name in addition */
    size_t fields, numbers;
} attempt;

/* Counts the evidence for a candidate delimiter: records as wide as the first (or one wider), fields and numbers. */
static p2p_status
try_record(void *user, const p2pi_cells *row)
{
    attempt *self = user;
    double value;

    if (self->records++ == 0)
        self->width = row->count;
    self->regular += row->count == self->width || row->count == self->width + 1;
    self->fields += row->count;
    for (size_t k = 0; k < row->count; k++)
        self->numbers += p2pi_cell_number(row->texts[k], &value) != 0;
    return self->records < SAMPLE && self->width > 1 ? P2P_OK : P2PI_ENOUGH;
}

/* The right delimiter gives records of equal width, and leaves the numbers whole. */
static double
score_of(const attempt *a)
{
    return a->width < 2 ? 0 : 2 * (double)a->regular / (double)a->records + (double)a->numbers / (double)a->fields;
}

/* A wrong delimiter can cause P2P_EPARSE. With the right one, the error occurs again when the rows are read. */
static p2p_status
guess_delimiter(p2pi_grid *grid, size_t *best)
{
    attempt tried[DELIMITERS] = { { 0 } };

    *best = 0;
    for (size_t i = 0; i < DELIMITERS; i++) {
        const p2p_status st = p2pi_csv_fields(grid->input, delimiters[i], try_record, &tried[i]);

        if (st != P2P_OK && st != P2PI_ENOUGH && st != P2P_EPARSE)
            return st;
        /* Blanks also stand inside fields and around other delimiters, so they must be clearly better. */
        if (score_of(&tried[i]) > score_of(&tried[*best]) + (delimiters[i] == ' ' ? 0.25 : 0))
            *best = i;
    }
    for (size_t i = 0; delimiters[i] != ' '; i++)
        if (i != *best && tried[i].width > 1 && tried[i].regular == tried[i].records)
            p2pi_guess(grid->guesses, "the delimiter is read as %s; delimiter=%s also fits the first lines",
                       delimiter_names[*best], delimiter_names[i]);
    return P2P_OK;
}

/* Reports that a leading "# " was removed from the header. numpy.savetxt writes this prefix, but it could also be
 * part of a name, as in "# visits". */
static p2p_status
report_header_mark(void *user, char *line)
{
    const p2pi_grid *grid = user;

    if (strncmp(line, "# ", 2) == 0)
        p2pi_guess(grid->guesses, "the \"# \" before the first name is left out; quotes around the name keep it");
    return line[strspn(line, " \t")] == '\0' ? P2P_OK : P2PI_ENOUGH;
}

static p2p_status
csv_open(p2pi_grid *grid)
{
    size_t choice = (size_t)grid->input->param.delimiter - 1;
    p2p_status st;

    if (grid->input->param.delimiter == P2PI_GUESSED)
        P2P_TRY(guess_delimiter(grid, &choice));
    grid->delimiter = delimiters[choice];
    grid->dialect = delimiter_names[choice];
    st = p2pi_csv_header(grid);
    if (st == P2P_OK && grid->names != NULL)
        st = p2pi_lines_read(grid->input, p2pi_csv_suffixes, report_header_mark, grid);
    return st == P2PI_ENOUGH ? P2P_OK : st;
}

/* ---- the rows */

typedef struct {
    const p2pi_grid *grid;
    p2pi_visit_cells *visit;
    void *user;
    size_t records;
} csv_reader;

static p2p_status
take_record(void *user, const p2pi_cells *row)
{
    csv_reader *self = user;

    if (self->records++ == 0 && self->grid->names != NULL)
        return P2P_OK;
    if (row->count != self->grid->width && self->grid->delimiter == ' ')
        return p2p_fail(P2P_EPARSE,
                        "%zu column%s: expected %zu; in a space-separated file, write an empty cell as NA (pandas: "
                        "na_rep=\"NA\")",
                        row->count, p2pi_plural(row->count), self->grid->width);
    if (row->count != self->grid->width)
        return p2p_fail(P2P_EPARSE, "%zu columns: expected %zu, as in the preceding rows", row->count,
                        self->grid->width);
    return self->visit(self->user, row);
}

static p2p_status
csv_read(const p2pi_grid *grid, p2pi_visit_cells *visit, void *user)
{
    return p2pi_csv_fields(grid->input, grid->delimiter, take_record,
                           &(csv_reader){ .grid = grid, .visit = visit, .user = user, .records = 0 });
}

static const p2p_option options[] = {
    P2PI_TABLE_OPTIONS,
    P2PI_TABLE_OPTION(delimiter, P2P_OPT_CHOICE, "auto", "auto|comma|semicolon|tab|space", "column separator"),
    P2PI_TABLE_OPTION(header, P2P_OPT_CHOICE, "auto", "auto|yes|no", "whether the first line names the columns"),
    P2PI_TABLE_OPTION(decimal, P2P_OPT_CHOICE, "auto", "auto|point|comma", "decimal mark"),
    P2PI_TABLE_OPTION(encoding, P2P_OPT_TEXT, "", NULL,
                      "character encoding, as for iconv; empty: UTF-8, falling back to Latin-1"),
    P2PI_TABLE_OPTION(na, P2P_OPT_TEXT, "", NULL, "words that mark a missing value, replacing the defaults"),
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};
const p2pi_format p2pi_format_csv = {
    .entry = { .name = "csv",
               .help = "delimited text with one row per line",
               .source = "RFC 4180",
               .options = options,
               .param_size = sizeof(p2pi_table_param) },
    .suffixes = p2pi_csv_suffixes,
    .open = csv_open,
    .read_cells = csv_read,
};
