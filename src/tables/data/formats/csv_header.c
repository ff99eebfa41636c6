/* Guesses whether the first record of a CSV file is a header (csv_header.h). */
#include "tables/data/formats/csv_header.h"

#include "tables/data/formats/csv_fields.h"
#include "tables/data/table/cells.h"

#include <string.h>

enum { SAMPLE = 100, FIRST_YEAR = 1900 };
enum { NUMBER_BELOW = 1, REPEATED_BELOW = 2 };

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
    size_t longer;        /* records with one field more than the first */
    size_t consecutive;   /* later records that have only consecutive numbers */
    const char **fields;  /* of the first record, after an empty name */
    unsigned char *below; /* per column: what was observed in the later records */
    sequence numbers;     /* of the first record */
} head;

/* Finds whether the numeric cells of a row ascend, and whether they are consecutive numbers written as integers. */
static sequence
sequence_of(const p2pi_cells *row)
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

static p2p_status
keep_first(head *self, const p2pi_cells *row)
{
    p2pi_arena *arena = self->grid->arena;

    self->width = row->count;
    self->numbers = sequence_of(row);
    self->below = p2pi_arena_take(arena, row->count);
    if ((self->fields = p2pi_arena_array(arena, row->count + 1, sizeof *self->fields)) == NULL)
        return P2P_ENOMEM;
    *self->fields++ = "";
    for (size_t k = 0; k < row->count; k++)
        self->fields[k] = p2pi_arena_text(arena, row->texts[k]);
    return p2pi_arena_status(arena);
}

/* Keeps the first record, and notes for each column whether later records hold numbers or repeat its first cell. */
static p2p_status
sample_record(void *user, const p2pi_cells *row)
{
    head *self = user;
    double value;

    if (self->records++ == 0)
        return keep_first(self, row);
    self->longer += row->count == self->width + 1;
    self->consecutive += (size_t)sequence_of(row).consecutive;
    for (size_t k = 0; k < self->width && row->count == self->width; k++)
        self->below[k] |= (p2pi_cell_number(row->texts[k], &value) ? NUMBER_BELOW : 0) |
                          (strcmp(row->texts[k], self->fields[k]) == 0 ? REPEATED_BELOW : 0);
    return self->records < SAMPLE ? P2P_OK : P2PI_ENOUGH;
}

/* write.table of R gives the column of the row names no field in the header. */
static bool
lacks_first_name(const head *self)
{
    return self->longer > 0 && self->longer == self->records - 1;
}

/* Count the words in the first record for which this observation was made. */
static size_t
count_words(const head *self, int finding)
{
    size_t count = 0;
    double value;

    for (size_t k = 0; k < self->width; k++)
        count += (self->below[k] & finding) && !p2pi_cell_number(self->fields[k], &value) &&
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

    if (s->count == 0 && (lacks_first_name(self) || count_words(self, NUMBER_BELOW) > 0))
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

p2p_status
p2pi_csv_header(p2pi_grid *grid)
{
    const int64_t option = grid->input->param.header;
    head self = { .grid = grid };
    const p2p_status st = p2pi_csv_fields(grid->input, grid->delimiter, sample_record, &self);

    if (st != P2P_OK && st != P2PI_ENOUGH)
        return st;
    grid->width = self.width;
    if (self.records > 0 && (option == P2PI_GUESSED ? guess_header(&self) : option == P2PI_YES)) {
        grid->width += (size_t)lacks_first_name(&self);
        grid->names = self.fields - lacks_first_name(&self);
        grid->names_are_cells = looks_like_row(&self);
    }
    return self.records > (grid->names != NULL) ? P2P_OK
                                                : p2p_fail(P2P_EPARSE, "%s: contains no rows", grid->input->path);
}
