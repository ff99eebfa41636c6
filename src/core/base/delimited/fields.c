/*
 * Splits records into fields (fields.h). This parser is hand-written because no library was suitable: libcsv is under
 * the LGPL, fast-cpp-csv-parser needs the columns at compile time, and zsv is not in Debian 12. Nor do they accept a
 * run of spaces as a delimiter.
 */
#include "core/base/delimited/fields.h"

#include "core/base/delimited/text_lines.h"
#include "core/base/grow.h"

enum { QUOTED_LINES_MAX = 1000 };

static bool
is_padding(char c, char delimiter)
{
    return c == ' ' || (c == '\t' && delimiter != '\t');
}

static const char *
skip_padding(const char *at, const char *end, char delimiter)
{
    while (at < end && is_padding(*at, delimiter))
        at++;
    return at;
}

/* `at` is inside quotes. Returns `end` if the text does not close them. */
static const char *
find_closing_quote(const char *at, const char *end)
{
    while ((at = memchr(at, '"', (size_t)(end - at))) != NULL && at + 1 < end && at[1] == '"')
        at += 2;
    return at != NULL ? at : end;
}

p2pi_text_field
p2pi_text_field_take(p2pi_span *line, char delimiter)
{
    const char other = delimiter == ' ' ? '\t' : delimiter;
    const char *end = line->at + line->len, *start = skip_padding(line->at, end, delimiter);
    const char *quote = start < end && *start == '"' ? find_closing_quote(start + 1, end) : NULL;
    const char *at = quote != NULL ? quote : start, *stop;
    p2pi_text_field field = { .is_open = quote == end };

    while (at < end && *at != delimiter && *at != other)
        at++;
    for (stop = at; stop > start && is_padding(stop[-1], delimiter);)
        stop--;
    field.text = field.raw = (p2pi_span){ start, (size_t)(stop - start) };
    if (quote != NULL && quote == stop - 1)
        field.text = (p2pi_span){ start + 1, field.raw.len - 2 };
    field.is_last = (delimiter == ' ' ? skip_padding(at, end, ' ') : at) == end;
    at = field.is_last ? end : at + 1;
    *line = (p2pi_span){ at, (size_t)(end - at) };
    return field;
}

static bool
ends_inside_quotes(p2pi_span line, char delimiter, bool inside)
{
    p2pi_text_field field;

    if (inside) {
        const char *end = line.at + line.len, *quote = find_closing_quote(line.at, end);

        if (quote == end)
            return true;
        line = (p2pi_span){ quote + 1, (size_t)(end - quote - 1) };
    }
    do
        field = p2pi_text_field_take(&line, delimiter);
    while (!field.is_last);
    return field.is_open;
}

/* Ends the text of a field with a NUL, and halves its doubled quotes. */
static const char *
cut_out(char *text, const p2pi_text_field *field)
{
    char *to = text;

    if (field->text.len == field->raw.len)
        to += field->text.len;
    else
        for (const char *at = text; at < text + field->text.len; at += *at == '"' ? 2 : 1)
            *to++ = *at;
    *to = '\0';
    return text;
}

/* All quotes of the record must be closed. */
static p2p_status
split(p2pi_splitter *self, char *record, size_t len)
{
    p2pi_span rest = { record, len };
    size_t count = 0;

    for (p2pi_text_field field = { .is_last = false }; !field.is_last; count++) {
        self->is_too_wide = count == P2PI_WIDTH_MAX;
        if (self->is_too_wide)
            return p2p_fail(P2P_EPARSE, "too many columns: expected at most %d", P2PI_WIDTH_MAX);
        P2P_TRY(p2pi_grow("data row", &self->fields, &self->field_capacity, count + 1, sizeof *self->fields));
        field = p2pi_text_field_take(&rest, self->delimiter);
        if (field.raw.len > 0 && field.raw.at[0] == '"' && field.text.len == field.raw.len)
            return p2p_fail(P2P_EPARSE,
                            "column %zu: text after the closing quote: expected a delimiter; a quote between quotes "
                            "is written \"\"",
                            count + 1);
        self->fields[count] = cut_out(record + (field.text.at - record), &field);
    }
    self->count = count;
    return P2P_OK;
}

/* Most records have no quotes and no blanks. This loop has no branch that depends on the length of a field. */
static p2p_status
split_plain(p2pi_splitter *self, char *line, size_t len)
{
    const char delimiter = self->delimiter, **fields;
    size_t count = 1;

    P2P_TRY(p2pi_grow("data row", &self->fields, &self->field_capacity, len + 1, sizeof *self->fields));
    *(fields = self->fields) = line;
    for (char *at = line; at < line + len; at++) {
        fields[count] = at + 1;
        count += *at == delimiter;
    }
    for (size_t k = 1; k < count; k++)
        line[fields[k] - line - 1] = '\0';
    self->count = count;
    return P2P_OK;
}

p2p_status
p2pi_splitter_end(const p2pi_splitter *self)
{
    if (self->pending_lines == 0)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "a quote in \"%.20s\" is still open after %zu line%s: expected a closing quote",
                    self->pending, self->pending_lines, self->pending_lines == 1 ? "" : "s");
}

static p2p_status
append_pending_line(p2pi_splitter *self, p2pi_span line)
{
    if (self->pending_lines == QUOTED_LINES_MAX || self->pending_len > P2PI_LINE_MAX)
        return p2pi_splitter_end(self);
    P2P_TRY(p2pi_grow("data row", &self->pending, &self->pending_capacity, self->pending_len + line.len + 2, 1));
    if (self->pending_lines++ > 0)
        self->pending[self->pending_len++] = ' ';
    memcpy(self->pending + self->pending_len, line.at, line.len + 1);
    self->pending_len += line.len;
    return P2P_OK;
}

/* Returns true for a line that is not empty, and in which each blank is one delimiter. */
static bool
has_single_blanks(p2pi_span line)
{
    if (line.len == 0 || line.len >= P2PI_WIDTH_MAX || line.at[0] == ' ' || line.at[line.len - 1] == ' ')
        return false;
    return strpbrk(line.at, "\"\t") == NULL && strstr(line.at, "  ") == NULL;
}

p2p_status
p2pi_splitter_add(p2pi_splitter *self, char *line)
{
    const bool continues = self->pending_lines > 0;
    size_t len = strcspn(line, self->delimiter == '\t' ? "\" " : "\" \t");

    self->count = 0;
    if (!continues && line[len] == '\0' && len < P2PI_WIDTH_MAX)
        return split_plain(self, line, len);
    const p2pi_span text = p2pi_span_of(line);

    if (!continues && self->delimiter == ' ' && has_single_blanks(text))
        return split_plain(self, line, text.len);
    if ((continues || strchr(line + len, '"') != NULL) && ends_inside_quotes(text, self->delimiter, continues))
        return append_pending_line(self, text);
    if (!continues)
        return split(self, line, text.len);
    P2P_TRY(append_pending_line(self, text));
    len = self->pending_len;
    self->pending_len = self->pending_lines = 0;
    return split(self, self->pending, len);
}

void
p2pi_splitter_clear(p2pi_splitter *self)
{
    free(self->fields);
    free(self->pending);
    *self = (p2pi_splitter){ .delimiter = self->delimiter };
}
