/* Blanks the lines and removes the columns that surround the table of a graph (graph_sheet.h). */
#include "core/topology/files/graph_sheet.h"

#include "core/base/delimited/fields.h"
#include "core/base/delimited/sheet.h"
#include "core/base/grow.h"
#include "core/base/token.h"

#include <math.h>

typedef struct {
    p2pi_sheet sheet;
    p2pi_word_index words; /* the cells of the rows that are no numbers */
    bool *is_row;          /* by line */
    size_t rows;
    bool has_names;   /* each row begins with a name of the first record, as in a matrix */
    bool has_numbers; /* all other cells are numbers or empty */
    bool has_words_first, has_diagonal, is_above_one; /* some row has these */
    bool lacks_row_names;                             /* a matrix whose header has the names */
    size_t named_rows;
    p2pi_word_index names;
    bool is_matrix;
    bool is_wrong;    /* a part of the graph may have been cut off */
    bool follows_gap; /* the previous line was empty */
    size_t line, len, capacity;
    char *text;
} cropper;

static p2p_status
note_row(void *user, const p2pi_cells *row)
{
    cropper *self = user;

    self->is_row[self->sheet.line] = true;
    self->rows++;
    self->has_names &= row->texts[0][0] != '\0' && p2pi_word_index_twin(&self->names, row->texts[0]) != P2PI_NO_WORD;
    for (size_t k = 0; k < row->count; k++) {
        const char *text = row->texts[k];

        self->has_words_first |= k == 0 && text[0] != '\0' && isnan(row->numbers[k]);
        self->has_diagonal |= k + 1 == self->rows && fabs(row->numbers[k]) > 0;
        self->is_above_one |= row->numbers[k] > 1;
        self->has_numbers &= k == 0 || text[0] == '\0' || !isnan(row->numbers[k]);
        if (!isnan(row->numbers[k]) || text[0] == '\0' || p2pi_word_index_exact(&self->words, text) != P2PI_NO_WORD)
            continue;
        if ((text = p2pi_arena_text(self->sheet.arena, text)) == NULL)
            return P2P_ENOMEM;
        P2P_TRY(p2pi_word_index_add(&self->words, text));
    }
    return P2P_OK;
}

static p2p_status
append(cropper *self, p2pi_span text)
{
    P2P_TRY(p2pi_grow("graph", &self->text, &self->capacity, self->len + text.len + 1, 1));
    memcpy(self->text + self->len, text.at, text.len);
    self->text[self->len += text.len] = '\0';
    return P2P_OK;
}

/* The parsers of lists would take a semicolon in a name for the separator of its line. */
static p2p_status
append_cell(cropper *self, p2pi_span cell)
{
    const bool is_plain = memchr(cell.at, '"', cell.len) == NULL && memchr(cell.at, '#', cell.len) == NULL;
    const p2pi_span quote = { "\"",
                              is_plain && self->sheet.delimiter == ',' && memchr(cell.at, ';', cell.len) != NULL };

    P2P_TRY(append(self, quote));
    P2P_TRY(append(self, cell));
    return append(self, quote);
}

/* An empty cell of a matrix is 0, and a word in its corner means nothing. */
static p2p_status
append_cells(cropper *self, p2pi_span line)
{
    const p2pi_sheet *sheet = &self->sheet;
    const bool is_known = strchr(",;\t ", sheet->delimiter) != NULL;
    const char delimiter = is_known ? sheet->delimiter : '\t';

    if (self->lacks_row_names) {
        const bool is_header = self->line == sheet->head->line;

        P2P_TRY(append(self, p2pi_span_of("\"")));
        P2P_TRY(append(self, p2pi_span_of(is_header ? "" : sheet->head->texts[sheet->left + self->named_rows++])));
        P2P_TRY(append(self, (p2pi_span){ (char[]){ '"', delimiter }, 2 }));
    }
    for (size_t k = 0; k < sheet->left + sheet->width; k++) {
        p2pi_span cell = p2pi_text_field_take(&line, sheet->delimiter).raw;

        if (k < sheet->left)
            continue;
        if (self->is_matrix && self->has_names && k == sheet->left && self->line == sheet->head->line)
            cell = p2pi_span_of("\"\"");
        else if (cell.len == 0 && (self->is_matrix || k == sheet->left))
            cell = p2pi_span_of(self->is_matrix ? "0" : "\"\"");
        P2P_TRY(append(self, (p2pi_span){ &delimiter, k > sheet->left }));
        P2P_TRY(append_cell(self, cell));
    }
    while (line.len > 0)
        self->is_wrong |= p2pi_text_field_take(&line, sheet->delimiter).text.len > 0;
    return P2P_OK;
}

/* A line that begins with a node is no title, but the count of the nodes or a short line of an adjacency list. */
static bool
may_belong_to_graph(const cropper *self, p2pi_span line)
{
    const p2pi_span first = p2pi_text_field_take(&line, self->sheet.delimiter).text;
    char word[P2PI_WORD] = "";

    if (first.len == 0 || first.len >= sizeof word)
        return false;
    memcpy(word, first.at, first.len);
    return word[strspn(word, "0123456789")] == '\0' || p2pi_word_index_twin(&self->words, word) != P2PI_NO_WORD;
}

static p2p_status
crop_line(void *user, char *line)
{
    cropper *self = user;
    const p2pi_span text = p2pi_span_of(line);
    const bool is_empty = line[strspn(line, ",;| \t")] == '\0';
    const bool is_note = ++self->line == self->sheet.skipped.notes.first;

    if (line[0] == '#' || line[0] == '%')
        P2P_TRY(append(self, text));
    else if (self->is_row[self->line] || self->line == self->sheet.head->line)
        P2P_TRY(append_cells(self, text));
    else if (!is_empty)
        self->is_wrong |= may_belong_to_graph(self, text) || (is_note && !self->follows_gap);
    self->follows_gap = is_empty;
    return append(self, p2pi_span_of("\n"));
}

/* ---- a matrix without names, whose empty cells are 0. Its outer rows and columns may be empty too. */

typedef struct {
    char delimiter;
    size_t lines, width, empty;
} square;

static p2p_status
measure_line(void *user, char *line)
{
    square *self = user;
    p2pi_span rest = p2pi_span_of(line);
    size_t width = 0;

    for (p2pi_text_field field = { .is_last = rest.len == 0 }; !field.is_last; width++) {
        field = p2pi_text_field_take(&rest, self->delimiter);
        if (strspn(field.text.at, "0123456789.,") < field.text.len || p2pi_span_is(field.text, "0"))
            return P2PI_ENOUGH;
        self->empty += field.text.len == 0;
    }
    if (self->lines++ == 0)
        self->width = width;
    return width == self->width ? P2P_OK : P2PI_ENOUGH;
}

static bool
is_sparse_square(cropper *self)
{
    p2pi_sheet *sheet = &self->sheet;
    square s = { .delimiter = sheet->delimiter };

    if (p2pi_text_file_lines(sheet->file, measure_line, &s) != P2P_OK || s.lines != s.width || s.empty == 0)
        return false;
    sheet->left = 0;
    sheet->width = s.width;
    memset(self->is_row + 1, true, s.lines);
    return true;
}

/* ---- the file */

/* As in list_guess.c, a square with both a diagonal and entries above 1 is a list. */
static bool
is_square_below_names(const cropper *self)
{
    const p2pi_sheet *sheet = &self->sheet;
    double value;

    if (self->rows < 3 || self->rows != sheet->width || sheet->head->is_comment)
        return false;
    for (size_t k = sheet->left; k < sheet->left + sheet->width; k++)
        if (sheet->head->texts[k][0] == '\0' || p2pi_token_real(sheet->head->texts[k], &value))
            return false;
    return self->has_numbers && !self->has_words_first && !(self->has_diagonal && self->is_above_one);
}

/* The parsers of lists recognise their headers, so the first record only counts as one to find its repetitions. */
static p2p_status
find_rows(cropper *self)
{
    p2pi_sheet *sheet = &self->sheet;
    const p2pi_sheet_record *first = sheet->head;
    double corner;

    for (size_t k = sheet->left + 1; k < first->count; k++)
        P2P_TRY(p2pi_word_index_add(&self->names, first->texts[k]));
    if (sheet->header_count > 1 && first[1].texts[0][0] != '\0') /* the names of nodes can look like units */
        sheet->header_count = 1;
    P2P_TRY(p2pi_sheet_begin(sheet, !first->is_comment));
    P2P_TRY(p2pi_sheet_read(sheet, note_row, self));
    self->has_names &= self->rows > 2 && self->rows + 1 == sheet->width;
    self->is_matrix = self->has_names && self->has_numbers && !p2pi_token_real(first->texts[sheet->left], &corner);
    self->lacks_row_names = is_square_below_names(self);
    self->is_matrix |= self->lacks_row_names;
    return P2P_OK;
}

static p2p_status
crop(cropper *self, size_t bytes)
{
    p2pi_sheet *sheet = &self->sheet;

    P2P_TRY(p2pi_sheet_open(sheet));
    if (sheet->head_count == 0 || sheet->has_row_names || sheet->width < 2)
        return P2P_EPARSE;
    if ((self->is_row = p2pi_arena_take(sheet->arena, bytes + 2)) == NULL)
        return P2P_ENOMEM;
    if (sheet->delimiter != ' ' && is_sparse_square(self)) {
        self->is_matrix = true;
        self->has_names = false;
    } else {
        P2P_TRY(find_rows(self));
    }
    /* Without a delimiter of its own, a line of another length is too likely to be part of an adjacency list. */
    if (sheet->delimiter == ' ' && (sheet->skipped.notes.count > 0 || sheet->titles == 0) && !self->is_matrix)
        return P2P_EPARSE;
    P2P_TRY(p2pi_text_file_lines(sheet->file, crop_line, self));
    return self->is_wrong ? P2P_EPARSE : P2P_OK;
}

p2p_status
p2pi_graph_sheet_crop(const char *path, p2pi_span text, char **out)
{
    const p2pi_text_file file = { path, text };
    cropper self = { .sheet = { .path = path, .read_lines = p2pi_text_file_lines, .file = &file },
                     .has_names = true,
                     .has_numbers = true };
    p2p_status st = p2pi_arena_new(&self.sheet.arena);

    if (st == P2P_OK)
        st = crop(&self, text.len);
    p2pi_word_index_clear(&self.words);
    p2pi_word_index_clear(&self.names);
    p2pi_arena_destroy(&self.sheet.arena);
    *out = NULL;
    if (st == P2P_OK)
        *out = self.text;
    else
        free(self.text);
    return st == P2P_ENOMEM ? st : P2P_OK;
}
