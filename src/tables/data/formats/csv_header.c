/* Guesses whether the first record of a CSV file is a header (csv_header.h). */
#include "tables/data/formats/csv_header.h"

#include "tables/data/table/cells.h"

#include <string.h>

enum { FIRST_YEAR = 1900 };
enum { NUMBER_BELOW = 1, REPEATED_BELOW = 2, ANYTHING_BELOW = 4 };

/* The numbers of one record. */
typedef struct {
    size_t count;
    double first, last;
    bool ascending, consecutive;
} sequence;

/* The first records of the file. */
typedef struct {
    p2pi_grid *grid;
    size_t records, width;
    size_t consecutive;   /* later records that have only consecutive numbers */
    const char **fields;  /* of the first record */
    unsigned char *below; /* per column: what was observed in the later records */
    sequence numbers;     /* of the first record */
} head;

/* Finds whether the numeric cells of a row ascend, and whether they are consecutive numbers written as integers. */
static sequence
sequence_of(const p2pi_sheet_record *row)
{
    sequence s = { .ascending = true, .consecutive = true };
    double value;

    for (size_t k = 0; k < row->count; k++)
        if (p2pi_cell_number(row->texts[k], &value)) {
            s.ascending &= s.count == 0 || value > s.last;
            s.consecutive &= s.count == 0 || value == s.last + 1;
            s.consecutive = s.consecutive && strpbrk(row->texts[k], ".,e") == NULL;
            s.first = s.count++ == 0 ? value : s.first;
            s.last = value;
        }
    return s;
}

static bool
is_number(const char *text)
{
    p2pi_spelled_number number;

    return p2pi_spelled_number_read(text, &number);
}

/* Notes for each column whether a later record holds a number, or repeats the cell of the first record. */
static void
observe(head *self, const p2pi_sheet_record *row)
{
    self->records++;
    self->consecutive += (size_t)sequence_of(row).consecutive;
    for (size_t k = 0; k < self->width && k < row->count; k++) {
        self->below[k] |= ANYTHING_BELOW;
        if (!(self->below[k] & NUMBER_BELOW) && is_number(row->texts[k]))
            self->below[k] |= NUMBER_BELOW;
        if (strcmp(row->texts[k], self->fields[k]) == 0)
            self->below[k] |= REPEATED_BELOW;
    }
}

/* Count the words in the first record for which this observation was made. */
static size_t
count_words(const head *self, int finding)
{
    size_t count = 0;

    for (size_t k = 0; k < self->width; k++)
        count += (self->below[k] & finding) && !is_number(self->fields[k]) &&
                 !p2pi_cell_is_missing(self->fields[k], self->grid->input->param.na.s);
    return count;
}

/* Numbers in the first record are column names if they are pandas' default names 0, 1, 2, ..., consecutive years, or
 * ascending numbers beside a word that heads a numeric column. */
static bool
numbers_are_names(const head *self)
{
    const sequence *s = &self->numbers;

    if (count_words(self, NUMBER_BELOW) > 0)
        return s->ascending;
    if (!s->consecutive || 2 * self->consecutive + 1 >= self->records)
        return false;
    if (s->count == 2 && (self->below[self->width - 1] & REPEATED_BELOW)) /* 0,1 is also a common row */
        return false;
    return s->count >= 2 && (s->first == 0 || s->first >= FIRST_YEAR);
}

/*
 * A first line without numbers is a header if it has words above numbers or lacks its first name. Otherwise the
 * result is a guess: a line of words is a header unless most of them recur in their columns.
 */
static bool
guess_header(const head *self)
{
    const sequence *s = &self->numbers;
    bool header;

    if (s->count == 0 && count_words(self, ANYTHING_BELOW) == 0 && self->records > 1) /* numbers such as 45% */
        return false;
    if (s->count == 0 && (self->grid->sheet->has_row_names || count_words(self, NUMBER_BELOW) > 0))
        return true;
    header = s->count > 0 ? numbers_are_names(self) : 2 * count_words(self, REPEATED_BELOW) <= self->width;
    if (header)
        p2pi_guess(self->grid->guesses, "the first line is read as column names; header=no reads it as a row");
    else if (s->ascending && self->width > 1)
        p2pi_guess(self->grid->guesses, "the first line is read as a row; header=yes reads it as column names");
    return header;
}

/* Returns true if the supposed header is probably data. A word that heads a numeric column indicates a real header.
 * Failing that, a word that recurs in its column is probably a category. */
static bool
looks_like_row(const head *self)
{
    if (self->numbers.count > 0)
        return !numbers_are_names(self);
    return count_words(self, NUMBER_BELOW) == 0 && count_words(self, REPEATED_BELOW) > 0;
}

static p2p_status
take_names(p2pi_grid *grid)
{
    const p2pi_sheet *sheet = grid->sheet;
    const size_t width = sheet->left + sheet->width;

    if ((grid->names = p2pi_arena_array(grid->arena, width, sizeof *grid->names)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < width; k++)
        grid->names[k] = k == 0 && sheet->has_row_names ? "" : sheet->head->texts[k - sheet->has_row_names];
    return P2P_OK;
}

static p2p_status
decide(p2pi_grid *grid)
{
    const int64_t option = grid->input->param.header;
    const p2pi_sheet *sheet = grid->sheet;
    head self = { .grid = grid,
                  .records = 1,
                  .width = sheet->head->count,
                  .fields = sheet->head->texts,
                  .below = p2pi_arena_take(grid->arena, sheet->head->count),
                  .numbers = sequence_of(sheet->head) };

    if (self.below == NULL)
        return P2P_ENOMEM;
    for (size_t i = sheet->header_count; i < sheet->head_count; i++)
        if (!sheet->has_row_names && !sheet->head[i].is_comment)
            observe(&self, &sheet->head[i]);
    if (option == P2PI_GUESSED ? !guess_header(&self) : option == P2PI_NO)
        return P2P_OK;
    grid->names_are_cells = looks_like_row(&self);
    return take_names(grid);
}

p2p_status
p2pi_csv_header(p2pi_grid *grid)
{
    if (grid->sheet->head_count > 0)
        P2P_TRY(decide(grid));
    if (grid->sheet->head_count > (grid->names != NULL))
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "%s: contains no rows", grid->input->path);
}
