/*
 * Finds where the table lies in the head of a sheet (sheet.h). The lower half of the head shows which columns are in
 * use, and which hold numbers. A header is a line that has words in those columns. Skipping a row would change the
 * result silently, whereas keeping a title only causes an error, so lines are skipped only above an evident header, or
 * if they cannot be rows.
 */
#include "core/base/delimited/sheet_head.h"

#include <string.h>

enum { HEADER_RECORDS_MAX = 4 };

/* A record, as compared with the columns. */
typedef struct {
    size_t filled;         /* cells that are not empty */
    size_t numbers, words; /* in the columns of numbers, without missing values */
    size_t names, known;   /* words in any column, and those of them that the caller expects */
    size_t first;          /* the first column that is filled */
    bool fits;             /* it has the usual number of fields, apart from empty ones and a name for row names */
} record_shape;

typedef struct {
    p2pi_sheet *sheet;
    size_t usual;       /* fields */
    size_t used, first; /* the number of columns that have values, and the first one */
    size_t numeric;     /* columns */
    bool *is_numeric;
    record_shape *shapes;
} finder;

static bool
is_number(const char *text)
{
    p2pi_spelled_number number;

    return p2pi_spelled_number_read(text, &number);
}

static bool
is_blank(const char *text)
{
    return *p2pi_skip_spaces(text) == '\0';
}

static void
find_columns(finder *self)
{
    const p2pi_sheet *sheet = self->sheet;

    for (size_t k = self->usual; k-- > 0;) {
        size_t filled = 0, numbers = 0, words = 0;

        for (const p2pi_sheet_record *r = sheet->head + sheet->head_count / 2; r < sheet->head + sheet->head_count;
             r++) {
            if (r->is_comment || k >= r->count || r->count + 1 < self->usual || is_blank(r->texts[k]))
                continue;
            filled++;
            if (is_number(r->texts[k]))
                numbers++;
            else
                words += !p2pi_sheet_is_missing(sheet, r->texts[k]);
        }
        self->used += filled > 0;
        self->first = filled > 0 ? k : self->first;
        self->numeric += self->is_numeric[k] = numbers > words;
    }
}

static record_shape
shape_of(const finder *self, const p2pi_sheet_record *r)
{
    const size_t extent = p2pi_texts_extent(r->texts, r->count);
    record_shape s = { .fits = r->count + 1 >= self->usual && extent <= self->usual };

    for (size_t k = extent; k-- > 0;) {
        const bool is_numeric = k < self->usual && self->is_numeric[k];

        if (is_blank(r->texts[k]))
            continue;
        s.filled++;
        s.first = k;
        if (is_number(r->texts[k]))
            s.numbers += is_numeric;
        else if (!p2pi_sheet_is_missing(self->sheet, r->texts[k])) {
            s.words += is_numeric;
            s.names++;
            s.known += p2pi_word_index_twin(&self->sheet->known, r->texts[k]) != P2PI_NO_WORD;
        }
    }
    return s;
}

static bool
is_dense(const finder *self, const record_shape *s)
{
    return s->fits && 2 * s->filled > self->used;
}

static bool
is_header(const finder *self, const record_shape *s)
{
    return is_dense(self, s) && s->numbers == 0 && s->words > 0;
}

static bool
has_known_names(const finder *self, const record_shape *s)
{
    const size_t wanted = self->sheet->known.count < self->used ? self->sheet->known.count : self->used;

    return is_dense(self, s) && 2 * s->known > wanted;
}

static bool
is_row(const finder *self, size_t i)
{
    const record_shape *s = &self->shapes[i];

    return !self->sheet->head[i].is_comment && is_dense(self, s) && s->words == 0;
}

/* A title begins with a word, and has too few cells for a row. numpy.savetxt writes the header as the last comment. */
static bool
is_title(const finder *self, size_t i)
{
    const p2pi_sheet_record *r = &self->sheet->head[i];
    const record_shape *s = &self->shapes[i];

    if (r->is_comment)
        return r->count != self->usual || r[1].is_comment || (self->numeric > 0 && s->words == 0);
    if (r->texts[0][0] == '#' && r->count != self->usual)
        return true;
    if (self->usual < 2 || s->first > self->first || s->names == 0 || is_number(r->texts[s->first]))
        return false;
    if (s->filled == 1)
        return self->used > 1 || r->count == 1;
    if (r->count > self->usual && !r[1].follows_gap)
        return false;
    return !is_dense(self, s) && (s->numbers == 0 || !s->fits);
}

/*
 * Returns true if record i is a better header than the earlier one. Of two lines, the one with more words has the
 * names, whereas the other has groups of columns above them, or units below them.
 */
static bool
is_better(const finder *self, size_t i, size_t earlier)
{
    const p2pi_sheet_record *head = self->sheet->head;
    const record_shape *a = &self->shapes[i], *b = &self->shapes[earlier];

    if (a->known != b->known)
        return a->known > b->known;
    if (head[earlier].is_comment || (head[i].follows_gap && a->names == b->names))
        return true;
    /* The header of pandas or R has no name for the row names. */
    return !head[i].is_comment && a->names > b->names + (b->first > self->first);
}

/* Returns the record with the names, or head_count if none is evident. */
static size_t
find_header(const finder *self)
{
    const size_t count = self->sheet->head_count;
    size_t best = count, i = 0;

    for (; i + 1 < count && !is_row(self, i); i++)
        if (is_header(self, &self->shapes[i]) && !is_title(self, i) && (best == count || is_better(self, i, best)))
            best = i;
    if (best < count && (self->shapes[best].known > 0 || self->sheet->known.count == 0))
        return best;
    for (size_t k = 0; k + 1 < count; k++)
        if (has_known_names(self, &self->shapes[k]) && !is_title(self, k))
            return k;
    /* A logger's settings, such as "rate,100", can look like rows. An empty line then separates them. */
    for (; best == count && i < count / 2; i++)
        if (self->sheet->head[i].follows_gap && is_header(self, &self->shapes[i]) && is_row(self, i + 1))
            best = i;
    return best;
}

static size_t
find_top(const finder *self)
{
    size_t top = find_header(self);

    if (top < self->sheet->head_count)
        return top;
    for (top = 0; top + 1 < self->sheet->head_count && is_title(self, top);)
        top++;
    return top;
}

static bool
is_bracketed(const p2pi_sheet_record *r)
{
    for (size_t k = 0; k < r->count; k++)
        if (r->texts[k][0] != '\0' && strchr("([", r->texts[k][0]) == NULL)
            return false;
    return true;
}

/* Markdown and psql draw a line below the names. */
static bool
is_rule(const p2pi_sheet_record *r)
{
    bool has_dashes = false;

    for (size_t k = 0; k < r->count; k++) {
        if (r->texts[k][strspn(r->texts[k], "-=+: ")] != '\0')
            return false;
        has_dashes |= strlen(r->texts[k]) > 2;
    }
    return has_dashes;
}

/* A single word among numbers could be a typing error in the first row. */
static bool
continues_header(const finder *self, size_t i)
{
    const p2pi_sheet_record *r = &self->sheet->head[i];
    const record_shape *s = &self->shapes[i];

    if (is_rule(r))
        return true;
    return s->fits && s->numbers == 0 && s->words > !is_bracketed(r);
}

/* Drops the outer columns that are always empty. Only then can a longer row have a row name. */
static void
find_sides(p2pi_sheet *self, size_t usual)
{
    const size_t named = p2pi_texts_extent(self->head->texts, self->head->count);
    size_t left = 0, right = 0, longer = 0, rows = 0;

    while (left + 1 < named && is_blank(self->head->texts[left]))
        left++;
    for (const p2pi_sheet_record *r = self->head + self->header_count; r < self->head + self->head_count; r++) {
        const size_t extent = p2pi_texts_extent(r->texts, r->count);

        if (r->is_comment || r->count != usual)
            continue;
        for (size_t k = 0; k < left && k < extent; k++)
            left = is_blank(r->texts[k]) ? left : k;
        right = extent > right ? extent : right;
        longer += extent > self->head->count;
        rows++;
    }
    self->has_row_names = longer > 0 && usual == self->head->count + 1 && 2 * rows > self->head_count - 1;
    if (self->has_row_names)
        right = named + 1 > right ? named + 1 : right;
    else if (right > self->head->count || right < named)
        right = right < named ? named : self->head->count;
    self->left = left;
    self->width = right - left;
}

p2p_status
p2pi_sheet_open(p2pi_sheet *self)
{
    finder f = { .sheet = self };

    P2P_TRY(p2pi_sheet_read_head(self, &f.usual));
    if (self->head_count == 0)
        return P2P_OK;
    f.is_numeric = p2pi_arena_array(self->arena, f.usual, sizeof *f.is_numeric);
    f.shapes = p2pi_arena_array(self->arena, self->head_count, sizeof *f.shapes);
    P2P_TRY(p2pi_arena_status(self->arena));
    find_columns(&f);
    for (size_t i = 0; i < self->head_count; i++)
        f.shapes[i] = shape_of(&f, &self->head[i]);
    self->titles = find_top(&f);
    self->header_count = 1;
    while (!self->keeps_all_rows && self->header_count < HEADER_RECORDS_MAX &&
           self->titles + self->header_count + 1 < self->head_count &&
           continues_header(&f, self->titles + self->header_count))
        self->header_count++;
    self->head += self->titles;
    self->head_count -= self->titles;
    find_sides(self, f.usual);
    return P2P_OK;
}
