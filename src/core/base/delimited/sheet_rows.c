/* Separates the rows of a sheet from its totals, notes and repeated headers (sheet.h). */
#include "core/base/delimited/number_formats.h"
#include "core/base/delimited/sheet_head.h"
#include "core/base/delimited/sheet_records.h"
#include "core/base/delimited/totals.h"
#include "core/base/fail.h"
#include "core/base/token.h"

#include <stdlib.h>
#include <string.h>

typedef struct {
    p2pi_sheet *sheet;
    p2pi_visit_cells *visit;
    void *user;
    double *numbers;
    p2pi_running_sums totals;
    p2pi_skipped skipped;
    size_t first_row;    /* its line */
    size_t note;         /* line of a note that is an error if a row follows; 0: none */
    size_t note_width;   /* its fields */
    bool follows_totals; /* no row has come since the last totals */
} row_reader;

p2p_status
p2pi_sheet_begin(p2pi_sheet *self, bool has_header)
{
    self->has_header = has_header;
    if (self->has_row_names && !has_header)
        self->width = self->head->count - self->left;
    return p2pi_formats_begin(self);
}

static p2p_status
skip(p2pi_skipped_lines *lines, const p2pi_sheet_record *r)
{
    lines->first = lines->count++ == 0 ? r->line : lines->first;
    return P2P_OK;
}

static p2p_status
refuse_width(const p2pi_sheet *self, size_t count)
{
    const size_t expected = self->left + self->width;

    if (self->delimiter == ' ')
        return p2p_fail(P2P_EPARSE,
                        "%zu column%s: expected %zu; in a space-separated file, write an empty cell as NA (pandas: "
                        "na_rep=\"NA\")",
                        count, count == 1 ? "" : "s", expected);
    if (count == expected)
        return p2p_fail(P2P_EPARSE, "a cell to the left of the table: expected it to be empty, as in the first rows");
    return p2p_fail(P2P_EPARSE, "%zu column%s: expected %zu, as in the preceding rows", count, count == 1 ? "" : "s",
                    expected);
}

/* Returns true for 80 and $80, but not for "(80 rows)". */
static bool
is_amount(const char *text)
{
    p2pi_spelled_number number;

    return p2pi_spelled_number_read(text, &number) && (number.unit[0] == '\0' || number.is_money);
}

/* A row may have been appended with another delimiter. In prose, a blank follows a comma or a semicolon. */
static bool
has_other_delimiter(const char *text)
{
    while ((text = strpbrk(text, ",;\t|")) != NULL)
        if (*++text != ' ' && *text != '\0')
            return true;
    return false;
}

/* A record of another width is a note, such as "Source: plant log", unless it may be a row that was cut off. */
static p2p_status
take_misfit(row_reader *self, const p2pi_sheet_record *r)
{
    p2pi_sheet *sheet = self->sheet;
    const bool is_apart = r->follows_gap || self->follows_totals || self->note > 0;
    bool may_be_row = false, has_numbers = false;

    for (size_t k = 0; k < r->count; k++)
        may_be_row |= (k == 0 || !is_apart) && is_amount(r->texts[k]);
    for (size_t k = 0; k < sheet->width; k++)
        has_numbers |= p2pi_totals_is_numeric(&self->totals, k);
    may_be_row |= !is_apart && !has_numbers && r->count > 1;
    may_be_row |= !is_apart && has_other_delimiter(r->texts[0]);
    if (sheet->keeps_all_rows || self->totals.rows == 0 || may_be_row)
        return refuse_width(sheet, r->count);
    if (self->note == 0) {
        self->note = r->line;
        self->note_width = r->count;
    }
    return skip(&self->skipped.notes, r);
}

/* A spreadsheet pads a note with empty cells. It could be a row with missing values, unless it stands apart. */
static p2p_status
is_padded_note(row_reader *self, const p2pi_sheet_record *r, bool *out)
{
    p2pi_sheet *sheet = self->sheet;
    const char *const *texts = r->texts + sheet->left;
    const bool is_apart = r->follows_gap || self->follows_totals || self->skipped.notes.count > 0;
    const size_t k = p2pi_texts_only(texts, sheet->width);

    *out = false;
    if (k == sheet->width || !isnan(self->numbers[k]) || p2pi_sheet_is_missing(sheet, texts[k]))
        return P2P_OK;
    if (!is_apart && !p2pi_totals_is_numeric(&self->totals, k))
        return P2P_OK;
    P2P_TRY(p2pi_formats_survey(sheet));
    *out = r->line > sheet->last_row && self->totals.rows > 0;
    return P2P_OK;
}

/*
 * A label such as "Total" may be an ordinary level, so the numbers must confirm it. Sums without a label, and other
 * statistics, count only at the end of the file.
 */
static p2p_status
is_totals_row(row_reader *self, const p2pi_sheet_record *r, bool *out)
{
    p2pi_sheet *sheet = self->sheet;
    const char *const *texts = r->texts + sheet->left;

    *out = p2pi_totals_are_labelled(&self->totals, texts, self->numbers);
    if (*out)
        return P2P_OK;
    const bool are_sums = p2pi_totals_are_evident(&self->totals, self->numbers);
    const bool continues = self->follows_totals && p2pi_totals_label(texts, sheet->width) != P2PI_NO_LABEL;

    if (!are_sums && !continues && !p2pi_totals_are_means(&self->totals, texts, self->numbers))
        return P2P_OK;
    P2P_TRY(p2pi_formats_survey(sheet));
    *out = r->line + are_sums > sheet->last_row;
    return P2P_OK;
}

static p2p_status
take_record(void *user, const p2pi_sheet_record *r)
{
    row_reader *self = user;
    p2pi_sheet *sheet = self->sheet;
    bool is_note = false, is_totals = false;

    if (p2pi_sheet_repeats_header(sheet, r)) {
        self->note = 0; /* it was the title of the next file */
        return skip(&self->skipped.headers, r);
    }
    if (!p2pi_sheet_fits(sheet, r))
        return take_misfit(self, r);
    sheet->line = r->line;
    P2P_TRY(p2pi_formats_apply(sheet, r->texts + sheet->left, self->numbers));
    if (!sheet->keeps_all_rows && !p2pi_totals_is_ordinary(&self->totals, self->numbers)) {
        P2P_TRY(is_padded_note(self, r, &is_note));
        P2P_TRY(is_totals_row(self, r, &is_totals));
    }
    if (is_totals) {
        self->follows_totals = true;
        p2pi_totals_end_group(&self->totals);
    }
    if (is_note || is_totals)
        return skip(is_note ? &self->skipped.notes : &self->skipped.totals, r);
    if (self->note > 0)
        return p2pi_fail_context(refuse_width(sheet, self->note_width), "a row follows line %zu", self->note);
    self->follows_totals = false;
    self->first_row = self->totals.rows == 0 ? r->line : self->first_row;
    p2pi_totals_add(&self->totals, self->numbers);
    return self->visit(self->user, &(p2pi_cells){ sheet->width, r->texts + sheet->left, self->numbers });
}

p2p_status
p2pi_sheet_read(p2pi_sheet *self, p2pi_visit_cells *visit, void *user)
{
    row_reader reader = { .sheet = self, .visit = visit, .user = user };
    p2p_status st;

    if ((reader.numbers = calloc(self->width, sizeof *reader.numbers)) == NULL)
        return p2pi_fail_memory(self->path, self->width * sizeof *reader.numbers);
    st = p2pi_totals_begin(&reader.totals, self->width);
    if (st == P2P_OK)
        st = p2pi_sheet_records(self, take_record, &reader);
    if (st == P2P_OK && !self->keeps_all_rows && p2pi_totals_come_first(&reader.totals))
        st = p2p_fail(P2P_EPARSE,
                      "%s:%zu: the first row has the sums of the others: delete this totals row, or write "
                      "csv:rows=all:FILE to keep it",
                      self->path, reader.first_row);
    if (st == P2P_OK)
        self->skipped = reader.skipped;
    p2pi_totals_clear(&reader.totals);
    free(reader.numbers);
    return st;
}
