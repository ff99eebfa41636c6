/* Turns the lines below the header of a sheet into records (sheet_records.h). */
#include "core/base/delimited/sheet_records.h"

#include "core/base/delimited/fields.h"
#include "core/base/delimited/sheet_head.h"
#include "core/base/fail.h"
#include "core/base/token.h"

#include <string.h>

typedef struct {
    const p2pi_sheet *sheet;
    p2pi_visit_record *visit;
    void *user;
    p2pi_splitter splitter;
    size_t line;
    size_t skipped; /* the line in which the last record of the header begins, or 0 */
    p2pi_sheet_record record;
} record_reader;

/* Returns true for a record that is no part of the table, whatever its place. */
static bool
is_void(const p2pi_sheet *self, const p2pi_sheet_record *r)
{
    if (self->keeps_all_rows)
        return false;
    if (r->texts[0][0] == '#' && !p2pi_sheet_fits(self, r))
        return true;
    return p2pi_texts_extent(r->texts, r->count) == 0;
}

static p2p_status
take_line(void *user, char *line)
{
    record_reader *self = user;
    const p2pi_sheet *sheet = self->sheet;
    p2pi_sheet_record *r = &self->record;
    p2p_status st;

    if (++self->line < sheet->head->line)
        return P2P_OK;
    if (self->splitter.pending_lines == 0) {
        const bool is_comment = p2pi_line_is_comment(line);

        r->line = self->line;
        if (is_comment && r->line == sheet->head->line)
            line++;
        else if (is_comment && !sheet->keeps_all_rows)
            return P2P_OK;
        else if ((unsigned char)line[0] <= ' ' && line[strspn(line, " \t")] == '\0') {
            r->follows_gap = true;
            return P2P_OK;
        }
    }
    P2P_TRY(p2pi_splitter_add(&self->splitter, line));
    r->count = self->splitter.count;
    r->texts = self->splitter.fields;
    if (r->count == 0 || r->line <= self->skipped)
        return P2P_OK;
    if (is_void(sheet, r)) {
        r->follows_gap = true;
        return P2P_OK;
    }
    st = self->visit(self->user, r);
    r->follows_gap = false;
    return st;
}

p2p_status
p2pi_sheet_records(const p2pi_sheet *self, p2pi_visit_record *visit, void *user)
{
    record_reader reader = { .sheet = self,
                             .visit = visit,
                             .user = user,
                             .splitter.delimiter = self->delimiter,
                             .skipped = self->has_header ? self->head[self->header_count - 1].line : 0 };
    p2p_status st = self->read_lines(self->file, take_line, &reader);

    if (st == P2P_OK && p2pi_splitter_end(&reader.splitter) != P2P_OK)
        st = p2pi_fail_context(P2P_EPARSE, "%s:%zu", self->path, reader.record.line);
    p2pi_splitter_clear(&reader.splitter);
    return st;
}

p2p_status
p2pi_sheet_head_records(const p2pi_sheet *self, p2pi_visit_record *visit, void *user)
{
    for (size_t i = self->has_header ? self->header_count : 0; i < self->head_count; i++)
        if (!self->head[i].is_comment && !is_void(self, &self->head[i]))
            P2P_TRY(visit(user, &self->head[i]));
    return P2P_OK;
}

bool
p2pi_sheet_fits(const p2pi_sheet *self, const p2pi_sheet_record *record)
{
    const size_t right = self->left + self->width;

    if (self->left > 0 && (record->count < right || p2pi_texts_extent(record->texts, self->left) > 0))
        return false;
    return record->count == right ||
           (record->count > right && p2pi_texts_extent(record->texts, record->count) <= right);
}

/* A header of numbers, such as 0,1,2, could equal a row. */
static bool
repeats(const p2pi_sheet_record *record, const p2pi_sheet_record *header)
{
    const size_t count = p2pi_texts_extent(header->texts, header->count);
    bool has_word = false;
    double value;

    if (record->count < count)
        return false;
    for (size_t k = count; k-- > 0;) {
        if (strcmp(record->texts[k], header->texts[k]) != 0)
            return false;
        has_word |= header->texts[k][0] != '\0' && !p2pi_token_real(header->texts[k], &value);
    }
    return has_word && p2pi_texts_extent(record->texts, record->count) == count;
}

bool
p2pi_sheet_repeats_header(const p2pi_sheet *self, const p2pi_sheet_record *record)
{
    for (size_t i = 0; self->has_header && !self->keeps_all_rows && i < self->header_count; i++)
        if (repeats(record, &self->head[i]))
            return true;
    return false;
}
